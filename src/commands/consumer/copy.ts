import type {GoClient} from '../../lib/core/base/compat.ts'
import {UsageError} from '../../lib/core/base/errors.ts'
import {NatsCommand} from '../../lib/core/command.ts'
import {Args, examples, lossFlags, withGroups} from '../../lib/core/flags/flags.ts'
import {namesOfGiven} from '../../lib/core/flags/usage.ts'
import {withErrorPrefix} from '../../lib/core/jetstream/api/api.ts'
import {pickConsumerInfo} from '../../lib/core/jetstream/api/consumers.ts'
import {all} from '../../lib/core/jetstream/api/pick.ts'
import {describeAdded} from '../../lib/core/jetstream/change/review.ts'
import {addConsumer} from '../../lib/core/jetstream/change/save-consumer.ts'
import {CONSUMER_FIELDS} from '../../lib/core/jetstream/config/consumer-fields.ts'
import {withFieldNames} from '../../lib/core/jetstream/config/field-names.ts'
import {checkConfig} from '../../lib/core/jetstream/config/fields.ts'
import {withoutServerMetadata} from '../../lib/core/jetstream/config/metadata.ts'
import {buildConsumer, withName} from '../../lib/topics/consumer/config/build.ts'
import {
  consumerFlags,
  consumerGroups,
  contradictions,
} from '../../lib/topics/consumer/config/flags.ts'
import {toWantedConsumer} from '../../lib/topics/consumer/config/wanted.ts'
import {renderConsumerInfo} from '../../lib/topics/consumer/info.ts'

export default class ConsumerCopy extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Copy a consumer'
  static override description =
    'The state is not copied: the new consumer starts where its deliver policy says.'
  static override aliases = ['consumer:cp']
  static override examples = examples('ORDERS DISPATCH DISPATCH-EU --filter orders.eu')
  static override args = {
    stream: Args.string({required: true, description: 'Stream of both consumers'}),
    source: Args.string({required: true, description: 'Consumer whose configuration is copied'}),
    destination: Args.string({required: true, description: 'Name of the new consumer'}),
  }
  static override commonFlags = ['filter', 'deliver', 'wait', 'max-deliver']
  static override flags = withFieldNames(
    CONSUMER_FIELDS,
    withGroups(consumerGroups, {
      all,
      ...consumerFlags,
      ...lossFlags,
      force: {
        ...lossFlags.force,
        summary: 'Skip the confirmation if this replaces settings or deletes messages',
      },
    }),
  )
  static override takesPrintedValues = true
  static override contradictions = [contradictions]
  static override goClient: GoClient = {times: ['deliver', 'pause']}

  async run() {
    const {args, flags, raw} = await this.parse(ConsumerCopy)
    if (args.source === args.destination) {
      throw new UsageError('source and destination are the same consumer')
    }

    const api = await this.jetstream()
    const {stream, info: source} = await withErrorPrefix(
      'could not load source Consumer',
      pickConsumerInfo(api, {stream: args.stream, consumer: args.source}, {all: flags.all}),
    )
    const config = buildConsumer(
      withName(withoutServerMetadata(source.config), args.destination, flags.ephemeral),
      flags,
    )
    checkConfig(config, CONSUMER_FIELDS, source.config)

    const wanted = await toWantedConsumer({api, stream}, {config}, flags, namesOfGiven(raw))
    const added = await addConsumer(this.changes, api, wanted, flags)

    const {info, isChanged} = added
    this.log(renderConsumerInfo(info))
    const outcome = describeAdded(`Consumer ${stream} > ${info.name}`, added)
    this.changes.conclude(outcome, isChanged ? this.notice : undefined)
    return info
  }
}
