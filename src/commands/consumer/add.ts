import type {GoClient} from '../../lib/core/base/compat.ts'
import {toJson} from '../../lib/core/base/json.ts'
import {NatsCommand} from '../../lib/core/command.ts'
import {Args, Flags, lossFlags, textFlag, withGroups} from '../../lib/core/flags/flags.ts'
import {namesOfGiven} from '../../lib/core/flags/usage.ts'
import {withErrorPrefix} from '../../lib/core/jetstream/api/api.ts'
import type {ConsumerConfig, ConsumerInfo} from '../../lib/core/jetstream/api/consumers.ts'
import type {LossFlags, LossRecord} from '../../lib/core/jetstream/api/destructive/announcement.ts'
import {all, pickStream, streamArg} from '../../lib/core/jetstream/api/pick.ts'
import {
  type ConfigFile,
  checkKnownFields,
  readConfigFile,
  withFile,
} from '../../lib/core/jetstream/change/edit.ts'
import {findUnlikelyInConsumer, toWarnings} from '../../lib/core/jetstream/change/plausibility.ts'
import {DryRun} from '../../lib/core/jetstream/change/refusals/dry-run.ts'
import {CONSUMER_FIELDS} from '../../lib/core/jetstream/config/consumer-fields.ts'
import {withFieldNames} from '../../lib/core/jetstream/config/field-names.ts'
import {checkConfig} from '../../lib/core/jetstream/config/fields.ts'
import {writeNamedFile} from '../../lib/core/os/files.ts'
import {describeDefaults} from '../../lib/core/output/prompt/ask.ts'
import {buildConsumer, named, putConsumer} from '../../lib/topics/consumer/config/build.ts'
import {createOnly, refuseChange, tryToCreate} from '../../lib/topics/consumer/config/existing.ts'
import {
  addFlags,
  type ConsumerOptions,
  consumerGroups,
  contradictions,
} from '../../lib/topics/consumer/config/flags.ts'
import {fromFlags, type NewConsumer} from '../../lib/topics/consumer/config/from-flags.ts'
import type {Place} from '../../lib/topics/consumer/config/proposals.ts'
import {checkAnswers} from '../../lib/topics/consumer/config/questions.ts'
import {announceConsumer} from '../../lib/topics/consumer/config/replace.ts'
import {checkStart, correctStart} from '../../lib/topics/consumer/config/start.ts'
import {renderConsumerInfo} from '../../lib/topics/consumer/info.ts'
import {consumerAdvice} from '../../lib/topics/diagnosis/lint/rules.ts'

export default class ConsumerAdd extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create a consumer'
  static override description =
    'In a terminal it prompts for missing settings. With --defaults, with CI set or without a terminal, they get their defaults. --config reads a file; flags override it. An existing consumer is updated, as far as the server allows, and settings without a flag are reset: it shows them, and asks in a terminal.'
  static override aliases = ['consumer:create', 'consumer:new']
  static override examples = [
    'nats consumer add ORDERS DISPATCH --pull --defaults',
    'nats consumer add ORDERS NEW --pull --filter orders.new --max-deliver 20 --backoff linear --defaults',
    'nats consumer add ORDERS MONITOR --target monitor.orders --deliver last --defaults',
    'nats consumer info ORDERS DISPATCH --json > c.json && nats consumer add ORDERS COPY --config c.json',
  ]
  static override args = {
    stream: streamArg,
    consumer: Args.string({description: 'Name of the consumer'}),
  }
  static override commonFlags = ['pull', 'filter', 'deliver', 'wait', 'max-deliver', 'defaults']
  static override flags = withFieldNames(
    CONSUMER_FIELDS,
    withGroups(consumerGroups, {
      all,
      ...addFlags,
      config: textFlag(
        'FILE',
        'Read the configuration from JSON, as `consumer info --json` prints it',
      ),
      defaults: Flags.boolean({
        summary: 'Do not prompt; use the defaults for settings without a flag',
      }),
      output: textFlag(
        'FILE',
        'Write the configuration to a file instead of creating the consumer',
      ),
      validate: Flags.boolean({
        summary: 'Validate and show the configuration without creating the consumer',
      }),
      ...lossFlags,
      force: {
        ...lossFlags.force,
        summary: 'Skip the confirmation if this replaces settings or deletes messages',
      },
    }),
  )
  static override takesPrintedValues = true
  static override contradictions = [contradictions, {'dry-run': ['output']}]
  static override argumentAdvice = {invalid: 'give a subject with --filter'}
  static override goClient: GoClient = {times: ['deliver', 'pause']}

  async run(): Promise<ConsumerConfig | ConsumerInfo | (LossRecord & {dry_run: true})> {
    const {args, flags, raw} = await this.parse(ConsumerAdd)
    this.checkOutputFile(flags.output)
    // An empty deliver subject is how the Go client asks for a pull consumer.
    const given = namesOfGiven(raw)
    if (!flags.target && given.has('target')) flags.pull = true

    const file = flags.config ? await readConfigFile(flags.config, CONSUMER_FIELDS) : undefined
    const isDraft = flags.validate || flags.output !== undefined
    if (!file) {
      const stream = args.stream || isDraft ? [] : ['STREAM']
      const names = [...stream, ...(args.consumer || flags.ephemeral ? [] : ['CONSUMER'])]
      checkAnswers(names, flags)
    }

    const place = isDraft ? undefined : await this.pickPlace(args.stream, flags.all)
    const wanted: NewConsumer = file
      ? {config: fromFile(file, args.consumer, flags)}
      : await fromFlags(args.consumer, flags, given, place)
    const {config, command, assumesDefaults} = wanted
    checkConfig(config, CONSUMER_FIELDS)
    if (assumesDefaults) this.warn(describeDefaults(describeFixed(config)))

    if (!place) {
      if (file) checkKnownFields(file, CONSUMER_FIELDS)
      toWarnings('Consumer', findUnlikelyInConsumer(config)).forEach(this.warn)
      if (flags.validate) this.log(`${toJson(config, 2)}\n\nConfiguration is a valid Consumer`)
      if (flags.output !== undefined) {
        writeNamedFile(flags.output, `${toJson(config, 2)}\n`, this.warn)
        this.notice(`Wrote the configuration to ${flags.output}`)
      }
      return config
    }

    const saving = this.save(place, wanted, file, flags, given)
    const {info, exists, isChanged} = await saving.finally(() => {
      if (command) this.notice(`Equivalent command:\n${command}`)
    })
    if (command || isChanged) {
      this.notice(`Consumer ${place.stream} > ${info.name} was ${exists ? 'updated' : 'created'}`)
    }
    return info
  }

  private async save(
    place: Place,
    {config, command, assumesDefaults}: NewConsumer,
    file: ConfigFile | undefined,
    flags: ConsumerOptions & LossFlags,
    given: Set<string>,
  ) {
    const {api, stream} = place
    if (!file || flags.deliver) await checkStart(api, stream, config, this.warn)
    let corrected = await correctStart(api, stream, config, this.warn)
    if (assumesDefaults) corrected = await refuseChange(place, corrected, flags)
    if (flags['dry-run']) {
      const dryRun = await DryRun.begin(api)
      await withFile(api, file, CONSUMER_FIELDS, () => dryRun.saveConsumer(stream, corrected))
    }
    if (file && !flags.ephemeral && !config.durable_name && !config.inactive_threshold) {
      this.warn(
        `WARNING: ${file.path} has no durable_name, so the consumer is ephemeral: the server deletes it when it is not used. To keep it, pass the argument CONSUMER`,
      )
    }

    const send = <T>(work: () => Promise<T>) =>
      withFile(api, file, CONSUMER_FIELDS, () =>
        withErrorPrefix('Consumer creation failed', work()),
      )
    // After prompts, the command reports whether the consumer existed.
    const looksFirst = assumesDefaults || command || flags['dry-run']
    const created = looksFirst ? undefined : await send(() => tryToCreate(place, corrected))

    const onlyCreates = assumesDefaults || created !== undefined
    const request = {config: corrected, given, file: file?.config, onlyCreates}
    const {announcement, ...outcome} = await announceConsumer(this.changes, place, request, flags)

    const put = assumesDefaults ? createOnly : putConsumer
    const info = created ?? (await send(() => put(api, stream, corrected, announcement)))

    this.log(renderConsumerInfo(info))
    for (const advice of consumerAdvice(info)) this.notice(advice)
    return {info, ...outcome}
  }

  private async pickPlace(name: string | undefined, all: boolean): Promise<Place> {
    const api = await this.jetstream()
    return {api, stream: await pickStream(api, name, {all})}
  }
}

/** The name is that of the argument, or else in the configuration, or else beside it. */
function fromFile(
  file: ConfigFile,
  given: string | undefined,
  flags: ConsumerOptions,
): ConsumerConfig {
  const {config} = file
  const name = given || (config.name || config.durable_name ? undefined : file.name)
  return buildConsumer(name ? named(config, name, flags.ephemeral) : config, flags)
}

const describeFixed = (config: ConsumerConfig): string =>
  `These cannot be changed later: ${config.deliver_subject ? 'push' : 'pull'} mode, deliver ${config.deliver_policy}, ack ${config.ack_policy}, replay ${config.replay_policy}`
