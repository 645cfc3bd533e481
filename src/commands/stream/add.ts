import {CliError, ExitCode} from '../../lib/core/base/errors.ts'
import {toJson} from '../../lib/core/base/json.ts'
import {NatsCommand} from '../../lib/core/command.ts'
import {
  Args,
  examples,
  Flags,
  ignoredAll,
  lossFlags,
  textFlag,
  withGroups,
} from '../../lib/core/flags/flags.ts'
import {ifFound} from '../../lib/core/jetstream/api/api.ts'
import type {LossFlags} from '../../lib/core/jetstream/api/destructive/announcement.ts'
import {checkName} from '../../lib/core/jetstream/api/name.ts'
import {type StreamConfig, streamInfo} from '../../lib/core/jetstream/api/streams.ts'
import {
  type ConfigFile,
  checkKnownFields,
  readConfigFile,
  withFile,
} from '../../lib/core/jetstream/change/edit.ts'
import {addRequiredLimit, createStream} from '../../lib/core/jetstream/change/make-stream.ts'
import {findUnlikelyInStream, toWarnings} from '../../lib/core/jetstream/change/plausibility.ts'
import {DryRun} from '../../lib/core/jetstream/change/refusals/dry-run.ts'
import {durationFlags, equivalentCommand} from '../../lib/core/jetstream/config/command-line.ts'
import {withFieldNames} from '../../lib/core/jetstream/config/field-names.ts'
import {checkConfig} from '../../lib/core/jetstream/config/fields.ts'
import {newStream, STREAM_FIELDS} from '../../lib/core/jetstream/config/stream-fields.ts'
import {forecastNewStream} from '../../lib/core/jetstream/loss/forecast.ts'
import {writeNamedFile} from '../../lib/core/os/files.ts'
import {describeDefaults} from '../../lib/core/output/prompt/ask.ts'
import {streamAdvice} from '../../lib/topics/diagnosis/lint/rules.ts'
import {
  addFlags,
  buildStream,
  contradictions,
  createDraft,
  type StreamOptions,
  streamGroups,
} from '../../lib/topics/stream/config/flags.ts'
import {askStream} from '../../lib/topics/stream/config/questions.ts'
import {renderStreamInfo} from '../../lib/topics/stream/info.ts'

export default class StreamAdd extends NatsCommand {
  readonly impact = 'writes'
  static override summary = 'Create a stream'
  static override description =
    'In a terminal it prompts for missing settings and then prints the equivalent command. With --defaults, with CI set or without a terminal, they get their defaults. --config reads a file; flags override it.'
  static override aliases = ['stream:create', 'stream:new']
  static override examples = examples(
    'ORDERS --subjects "orders.>" --defaults',
    'EVENTS --subjects "events.>" --max-age 7d --max-bytes 1GB --discard old --defaults',
    'DRAFT --subjects draft --defaults --output draft.json && nats stream add --config draft.json',
  )
  static override args = {stream: Args.string({description: 'Name of the stream'})}
  static override commonFlags = [
    'subjects',
    'storage',
    'max-age',
    'max-bytes',
    'replicas',
    'defaults',
  ]
  static override flags = withFieldNames(
    STREAM_FIELDS,
    withGroups(streamGroups, {
      ...addFlags,
      all: ignoredAll,
      config: textFlag(
        'FILE',
        'Read the configuration from a JSON file, such as the output of `stream info --json`',
      ),
      defaults: Flags.boolean({summary: 'Use defaults for missing settings instead of prompting'}),
      output: textFlag('FILE', 'Write the configuration to a file instead of creating the stream'),
      validate: Flags.boolean({
        summary: 'Validate and print the configuration instead of creating the stream',
      }),
      ...lossFlags,
    }),
  )
  static override takesPrintedValues = true
  static override argumentAdvice = {
    invalid: "give subjects with --subjects 'a.*,b.>', and a file with --config",
  }
  static override contradictions = [contradictions, {'dry-run': ['output']}]

  async run() {
    const {args, flags} = await this.parse(StreamAdd)
    this.checkOutputFile(flags.output)
    if (args.stream !== undefined) checkName('stream', args.stream)
    const file = flags.config ? readConfigFile(flags.config, STREAM_FIELDS) : undefined

    // A draft needs no server.
    const isDraft = flags.validate || flags.output !== undefined
    const {name, options, asked, assumesDefaults} = file
      ? {
          name: args.stream ?? ((file.config.name ?? file.name) as string),
          options: flags,
          asked: false,
          assumesDefaults: false,
        }
      : await askStream(args.stream, flags, {
          checkFree: async (name) => (isDraft ? undefined : this.checkFree(name)),
          openApi: async () => (isDraft ? undefined : this.jetstream()),
        })

    const base = file ? ({...file.config, name} as StreamConfig) : newStream(name)
    const config = buildStream(base, options)
    checkConfig(config, STREAM_FIELDS)
    if (assumesDefaults) this.warn(describeDefaults(describeFixed(config)))
    toWarnings(`Stream ${config.name}`, findUnlikelyInStream(config)).forEach(this.warn)

    if (isDraft) {
      if (file) checkKnownFields(file, STREAM_FIELDS)
      const draft = file ? config : createDraft(config)
      if (flags.validate) this.log(`${toJson(draft, 2)}\n\nConfiguration is a valid Stream`)

      if (flags.output !== undefined) {
        writeNamedFile(flags.output, `${toJson(draft, 2)}\n`, this.warn)
        this.notice(`Wrote the configuration of ${config.name} to ${flags.output}`)
      }

      return draft
    }

    const showCommand = () => {
      const command = equivalentCommand(['stream', 'add', name], options, {
        build: (changed: StreamOptions) => buildStream(base, changed),
        durations: durationFlags(STREAM_FIELDS),
        fields: STREAM_FIELDS,
      })
      this.notice(`Equivalent command:\n${command}`)
    }

    const creating = this.create(config, file, {
      ...flags,
      defaults: flags.defaults || assumesDefaults,
    })
    if (!asked) return creating

    const info = await creating.finally(showCommand)
    this.notice(`Stream ${name} was created`)
    return info
  }

  private async create(
    config: StreamConfig,
    file: ConfigFile | undefined,
    flags: StreamOptions & LossFlags & {defaults?: boolean},
  ) {
    const api = await this.jetstream()
    const chooseLimit = flags.defaults && flags['max-bytes'] === undefined
    if (flags['dry-run']) {
      const limited = chooseLimit ? await addRequiredLimit(api, config, this.warn) : config
      const dryRun = await DryRun.begin(api)
      await withFile(api, file, STREAM_FIELDS, () => dryRun.createStream(limited))
    }

    const forecasts = [await forecastNewStream(api, config)]
    const announcement = await this.changes.announceLoss(
      {effect: `create Stream ${config.name}`, forecasts},
      flags,
    )

    const createOptions = {
      chooseLimit,
      warn: this.warn,
      requestWindow: !file && flags['dupe-window'] === undefined,
    }
    const info = await withFile(api, file, STREAM_FIELDS, () =>
      createStream(api, config, announcement, createOptions),
    )

    this.log(`Stream ${info.config.name} was created\n`)
    this.log(renderStreamInfo(info))
    for (const advice of streamAdvice(info)) this.notice(advice)
    return info
  }

  private async checkFree(name: string): Promise<void> {
    const api = await this.jetstream()
    const exists = await api.optional((api) => ifFound(streamInfo(api, name)))
    if (exists) {
      throw new CliError(`stream name already in use: ${name}`, {
        exitCode: ExitCode.Conflict,
        hint: `change it: nats stream edit ${name}`,
      })
    }
  }
}

const describeFixed = ({storage, retention}: StreamConfig): string =>
  `These cannot be changed later: the storage (${storage}), and whether it is a work queue (retention: ${retention})`
