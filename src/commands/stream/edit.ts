import {NatsCommand} from '../../lib/core/command.ts'
import {examples, withGroups} from '../../lib/core/flags/flags.ts'
import {namesOfGiven} from '../../lib/core/flags/usage.ts'
import {all, streamArg} from '../../lib/core/jetstream/api/pick.ts'
import {pickStreamInfo, type StreamInfo, streamInfo} from '../../lib/core/jetstream/api/streams.ts'
import {
  changeConfig,
  changeDescription,
  changeFlags,
  type EditPreview,
  readConfigFile,
  STREAM,
  wantsEditor,
} from '../../lib/core/jetstream/change/edit.ts'
import {updateStream} from '../../lib/core/jetstream/change/make-stream.ts'
import {findUnlikelyInStream, toWarnings} from '../../lib/core/jetstream/change/plausibility.ts'
import {withFieldNames} from '../../lib/core/jetstream/config/field-names.ts'
import {STREAM_FIELDS} from '../../lib/core/jetstream/config/stream-fields.ts'
import {forecastLoss} from '../../lib/core/jetstream/loss/forecast.ts'
import {streamAdvice} from '../../lib/topics/diagnosis/lint/rules.ts'
import {
  aboutField,
  buildStream,
  contradictions,
  editOnlyFlags,
  streamFlags,
  streamGroups,
} from '../../lib/topics/stream/config/flags.ts'
import {renderStreamInfo} from '../../lib/topics/stream/info.ts'

export default class StreamEdit extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Edit a stream'
  static override description = changeDescription(
    'name, retention policy and storage of the stream',
  )
  static override aliases = ['stream:update']
  static override examples = examples(
    'ORDERS --max-age 30d --force',
    'ORDERS --add-subject "refunds.>" --force',
    'ORDERS --config orders.json --dry-run',
  )
  static override args = {stream: streamArg}
  static override commonFlags = [
    'subjects',
    'max-age',
    'max-bytes',
    'replicas',
    'interactive',
    'dry-run',
  ]
  static override flags = withFieldNames(
    STREAM_FIELDS,
    withGroups(streamGroups, {
      all,
      ...streamFlags,
      ...editOnlyFlags,
      ...changeFlags('stream'),
    }),
  )
  static override takesPrintedValues = true
  static override contradictions = [contradictions, {interactive: ['config']}]

  async run(): Promise<StreamInfo | EditPreview> {
    const {args, flags, raw} = await this.parse(StreamEdit)
    const file = flags.config ? readConfigFile(flags.config, STREAM_FIELDS) : undefined
    const api = await this.jetstream()
    const named = args.stream ?? (file?.config.name as string | undefined) ?? file?.name
    const present = await pickStreamInfo(api, named, {all: flags.all})
    const {config: before} = present
    const title = `Stream ${before.name}`
    const interactive = wantsEditor(namesOfGiven(raw), flags.interactive)
    // The stream can receive messages while the editor is open.
    const current = interactive ? undefined : present

    const info = await changeConfig(
      api,
      {
        title,
        before,
        fields: STREAM_FIELDS,
        identity: STREAM,
        about: aboutField,
        findWarnings: (after) =>
          toWarnings(title, findUnlikelyInStream(after), findUnlikelyInStream(before)),
        forecast: (after) =>
          forecastLoss(
            api,
            title,
            {kind: 'stream', stream: before.name, action: 'update', before, after},
            current,
          ),
        check: (dryRun, after) => dryRun.updateStream(before, after),
        build: (config) => buildStream(config, flags),
        update: async (config, announcement) => {
          await updateStream(api, before, config, announcement)
          // The answer to an update lacks the cluster and the number of subjects.
          return streamInfo(api, before.name)
        },
      },
      {file, interactive, 'dry-run': flags['dry-run']},
      {
        announce: (text) => this.changes.show(text, flags),
        warn: (text) => this.warn(this.changes.withTarget(text)),
        notice: this.notice,
        confirm: (plan) => this.changes.confirmLoss(plan, flags),
      },
    )
    if (!info) return flags['dry-run'] ? {differences: []} : present

    this.log(`Stream ${before.name} was updated\n`)
    this.log(renderStreamInfo(info))
    for (const advice of streamAdvice(info, present)) this.notice(advice)
    return info
  }
}
