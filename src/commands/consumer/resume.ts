import {CliError} from '#core/base/errors.ts'
import {confirmationFlags} from '#core/flags/flags.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type ConsumerInfo, pickConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag} from '#core/jetstream/api/pick.ts'
import {counted, dateTime} from '#core/output/human.ts'
import {renderConsumers} from '#topics/consumer/table.ts'
import {BulkCommand, type BulkStep} from '#topics/stream/bulk/command.ts'
import {
  consumersArgs,
  PATTERNS_HELP,
  refuseForcedWildcard,
  selectConsumers,
  selectsMultipleConsumers,
} from '#topics/stream/bulk/select.ts'

type Resumed = {
  stream: string
  consumer: string
  paused: boolean
  paused_until?: string
  dry_run?: boolean
}

export default class ConsumerResume extends BulkCommand {
  readonly impact = 'writes'
  static override summary = 'Resume paused consumers'
  static override description =
    `${PATTERNS_HELP} Of several consumers, those that are not paused are left out.`
  static override examples = [
    'nats consumer pause ORDERS DISPATCH 1h -f && nats consumer resume ORDERS DISPATCH -f',
  ]
  static override args = consumersArgs
  static override flags = {all: allStreamsFlag, ...confirmationFlags}

  /** With several names or a pattern, an array of these objects. */
  async run(): Promise<Resumed | Resumed[]> {
    const {args, flags} = await this.parse(ConsumerResume)
    const words = args.consumer ?? []
    refuseForcedWildcard(words, flags)
    const api = await this.jetstream()

    if (args.stream !== undefined && (await selectsMultipleConsumers(api, args.stream, words))) {
      const {stream} = args
      const paused = (await selectConsumers(api, stream, words)).filter((info) => info.paused)
      if (paused.length === 0) throw new CliError(`none of these consumers of ${stream} is paused`)
      const steps = paused.map((info) => this.createResumeStep(api, stream, info))
      const effect = `resume ${counted(paused.length, 'consumer')} of Stream ${stream}`
      return this.changeSeveral({table: renderConsumers(paused), effect, steps}, flags)
    }

    const picked = {stream: args.stream, consumer: words[0]}
    const {stream, consumer, info} = await pickConsumerInfo(api, picked, {
      all: flags.all,
      select: !flags.force,
    })
    if (!info.paused) throw new CliError(`${stream} > ${consumer} is not paused`)

    const effect = `resume Consumer ${stream} > ${consumer}, paused until ${pausedUntil(info)}`
    return this.changeOne({effect}, this.createResumeStep(api, stream, info), flags)
  }

  private createResumeStep(
    api: JetStreamApi,
    stream: string,
    info: ConsumerInfo,
  ): BulkStep<Resumed> {
    const {name, config} = info
    const resumed = {stream, consumer: name, paused: false, paused_until: config.pause_until}
    return {
      name,
      dryRunResult: resumed,
      run: async () => {
        // The API has no request to resume: a pause without an end time does that.
        await api.request(`CONSUMER.PAUSE.${stream}.${name}`)
        this.log(
          `Consumer ${stream} > ${name} was resumed while previously paused until ${pausedUntil(info)}`,
        )
        return resumed
      },
    }
  }
}

const pausedUntil = ({config}: ConsumerInfo): string => dateTime(new Date(config.pause_until!))
