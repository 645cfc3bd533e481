import {UsageError} from '#core/base/errors.ts'
import {confirmationFlags, examples} from '#core/flags/flags.ts'
import {ifOnline, type JetStreamApi} from '#core/jetstream/api/api.ts'
import {type ConsumerInfo, consumerInfo, pickBoth} from '#core/jetstream/api/consumers.ts'
import {deleteConsumer} from '#core/jetstream/api/destructive/requests.ts'
import {pickFromAllFlag, pickOptions} from '#core/jetstream/api/pick.ts'
import {forecastDeletedConsumers} from '#core/jetstream/loss/forecast.ts'
import {checkSame, inspectForRemoval, isRemovable} from '#core/jetstream/loss/remove.ts'
import {counted} from '#core/output/human.ts'
import {renderConsumers} from '#topics/consumer/table.ts'
import {BulkCommand, type BulkStep} from '#topics/stream/bulk/command.ts'
import {
  areConsumers,
  consumersArgs,
  PATTERNS,
  refuseAll,
  selectConsumers,
} from '#topics/stream/bulk/select.ts'

type Removed = {stream: string; consumer: string; deleted: boolean; dry_run?: boolean}

export default class ConsumerRm extends BulkCommand {
  readonly impact = 'deletes'
  static override summary = 'Delete consumers'
  static override description = PATTERNS
  static override aliases = ['consumer:delete', 'consumer:del']
  static override examples = examples(
    'ORDERS DISPATCH',
    'ORDERS DISPATCH --force',
    "ORDERS 'TEST_*' OLD --dry-run",
  )
  static override args = consumersArgs
  static override flags = {all: pickFromAllFlag, ...confirmationFlags}

  /** With several names or a pattern, an array of these objects. */
  async run(): Promise<Removed | Removed[]> {
    const {args, flags} = await this.parse(ConsumerRm)
    const words = args.consumer ?? []
    refuseAll(words, flags)
    if (flags.force && words.length === 0) {
      throw new UsageError('--force needs the names of the stream and of the consumer')
    }

    const api = await this.jetstream()

    if (args.stream !== undefined && (await areConsumers(api, args.stream, words))) {
      const {stream} = args
      const consumers = await selectConsumers(api, stream, words)
      const {info: parent} = await inspectForRemoval(api, stream)
      const forecasts = [forecastDeletedConsumers(stream, parent, consumers.length)]
      const steps = consumers.map((info) =>
        this.removal(api, stream, info.name, flags.force ? undefined : info),
      )
      const effect = `delete ${counted(consumers.length, 'consumer')} of Stream ${stream}`
      return this.changeSeveral(
        {table: renderConsumers(consumers), effect, forecasts, steps},
        flags,
      )
    }

    const {stream, consumer} = await pickBoth(
      api,
      {stream: args.stream, consumer: words[0]},
      pickOptions(flags),
    )

    const read = async (api: JetStreamApi) =>
      (await ifOnline(consumerInfo(api, stream, consumer))) ?? ('offline' as const)
    const found = flags.force && !flags['dry-run'] ? undefined : await api.ifPermitted(read)
    const shown = found === 'offline' ? undefined : found
    const {info: parent} = await inspectForRemoval(api, stream)
    const forecasts = [forecastDeletedConsumers(stream, parent, 1)]
    const status = found === 'offline' ? ' (offline, position unknown)' : ''
    const effect = `delete Consumer ${stream} > ${consumer}${status}`
    const change = {effect, forecasts, isChange: isRemovable(api, stream, consumer)}
    return this.changeOne(change, this.removal(api, stream, consumer, shown), flags)
  }

  /** @param shown the consumer as the user saw it before the question */
  private removal(
    api: JetStreamApi,
    stream: string,
    name: string,
    shown: ConsumerInfo | undefined,
  ): BulkStep<Removed> {
    const removed = {stream, consumer: name, deleted: true}
    return {
      name,
      expected: removed,
      run: async (announcement) => {
        if (shown) checkSame(shown, await consumerInfo(api, stream, name))
        await deleteConsumer(api, stream, name, announcement)
        this.changes.reportDeletion(`Deleted Consumer ${stream} > ${name}`)
        return removed
      },
    }
  }
}
