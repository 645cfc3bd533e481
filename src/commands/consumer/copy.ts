import type {GoCompatibility} from '#core/base/compat.ts'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {NatsCommand} from '#core/command.ts'
import {Args, examples, lossFlags, withGroups} from '#core/flags/flags.ts'
import {namesOfGiven} from '#core/flags/usage.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {withErrorPrefix} from '#core/jetstream/api/api-error.ts'
import {type ConsumerInfo, consumerInfo, pickConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {allStreamsFlag} from '#core/jetstream/api/pick.ts'
import {describeAdded} from '#core/jetstream/change/review.ts'
import {addConsumer} from '#core/jetstream/change/save-consumer.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {withFieldNames} from '#core/jetstream/config/field-names.ts'
import {checkConfig} from '#core/jetstream/config/fields.ts'
import {toCopiedConfig} from '#core/jetstream/config/set-marks.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {buildConsumer, readNow, withName} from '#topics/consumer/config/build.ts'
import {consumerFlags, consumerHelpGroups, contradictions} from '#topics/consumer/config/flags.ts'
import {toWantedConsumer} from '#topics/consumer/config/wanted.ts'
import {toAddedConsumerViews} from '#topics/consumer/info.ts'

export default class ConsumerCopy extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Copy a consumer'
  static override description =
    'The state is not copied: the new consumer starts where its deliver policy says. For a push consumer, pass --target or --pull: otherwise its subscribers get the messages twice.'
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
    withGroups(consumerHelpGroups, {
      all: allStreamsFlag,
      ...consumerFlags,
      ...lossFlags,
      force: {
        ...lossFlags.force,
        summary: 'Skip the confirmation if this replaces settings or deletes messages',
      },
    }),
  )
  static override takesPrintedValues = true
  static override keepsSettings = true
  static override contradictions = [contradictions]
  static override goClient: GoCompatibility = {utcTimeInputs: ['deliver', 'pause']}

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
      this.reporter,
      withName(toCopiedConfig(source.config), args.destination, flags.ephemeral),
      flags,
      await readNow({api, stream}, flags),
    )
    // The values of the source are accepted, even if this program does not know them.
    checkConfig(config, CONSUMER_FIELDS, source.config)
    if (config.deliver_subject && !flags.target) {
      await this.checkTarget(api, source, config.name)
    }

    // The destination may exist, and is then updated. `wanted` notes which fields the user gave.
    const wanted = await toWantedConsumer({api, stream}, {config}, flags, namesOfGiven(raw))
    const added = await addConsumer(this.changes, api, wanted, flags)

    const {info, isChanged} = added
    const outcome = describeAdded(`Consumer ${stream} > ${info.name}`, added)
    const endsWithOutcome = this.changes.logAdded(outcome, toAddedConsumerViews(info))
    // Outside of a terminal, only an update is reported.
    if (!endsWithOutcome && isChanged) this.notice(outcome)
    return info
  }

  /** @throws CliError (8) if the copy would deliver to the inbox of a running application */
  private async checkTarget(
    api: JetStreamApi,
    source: ConsumerInfo,
    copyName?: string,
  ): Promise<void> {
    const {deliver_subject: target = ''} = source.config
    const effect = `the copy delivers to ${target}, like ${source.name}, so its subscribers get the messages twice`
    const hint = 'give the copy its own subject with --target, or use --pull'
    const isInbox =
      target.startsWith('_INBOX') || target.startsWith(`${inboxPrefix(api.connection)}.`)
    if (!isInbox || !source.push_bound) {
      this.warn(`${effect}; ${hint}`)
      return
    }

    // Repeating an earlier copy delivers nothing.
    const existing =
      copyName && (await ifSuccessful(consumerInfo(api, source.stream_name, copyName)))
    if (existing && existing.config.deliver_subject === target) return
    throw new CliError(`nothing was copied: ${effect}`, {exitCode: ExitCode.Conflict, hint})
  }
}
