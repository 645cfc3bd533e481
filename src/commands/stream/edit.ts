import {NatsCommand} from '#core/command.ts'
import {examples, withGroups} from '#core/flags/flags.ts'
import {namesOfGiven} from '#core/flags/usage.ts'
import {NoLeaderError} from '#core/jetstream/api/api-error.ts'
import {allStreamsFlag, pickStream, streamArg} from '#core/jetstream/api/pick.ts'
import {
  infoFromAnyReplica,
  type StreamInfo,
  streamInfo,
  streamSettings,
} from '#core/jetstream/api/streams.ts'
import {STREAM_IDENTITY} from '#core/jetstream/change/config-file.ts'
import {
  changeConfig,
  changeDescription,
  changeFlags,
  type EditPreview,
  wantsEditor,
} from '#core/jetstream/change/edit.ts'
import {adviseOnFewerReplicas, fewerReplicasFlags} from '#core/jetstream/change/fewer-replicas.ts'
import {editStream} from '#core/jetstream/change/save-stream.ts'
import {listUnsetInFile} from '#core/jetstream/change/wanted.ts'
import {withFieldNames} from '#core/jetstream/config/field-names.ts'
import {checkConfig} from '#core/jetstream/config/fields.ts'
import {STREAM_FIELDS} from '#core/jetstream/config/stream-fields.ts'
import {join} from '#core/output/sanitize.ts'
import {readEditFile} from '#topics/apply/read/edit-file.ts'
import {streamAdvice} from '#topics/diagnosis/lint/catalog.ts'
import {
  aboutField,
  buildStream,
  contradictions,
  editOnlyFlags,
  streamFlags,
  streamHelpGroups,
} from '#topics/stream/config/flags.ts'
import {renderStreamInfo} from '#topics/stream/info.ts'

export default class StreamEdit extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Edit a stream'
  static override description = changeDescription(
    'name, retention policy and storage of the stream',
    ', except that direct gets stay on without allow_direct (with NATS_COMPAT=go, they are turned off)',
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
    withGroups(streamHelpGroups, {
      all: allStreamsFlag,
      ...streamFlags,
      ...editOnlyFlags,
      ...changeFlags('stream'),
      ...fewerReplicasFlags,
    }),
  )
  static override takesPrintedValues = true
  static override keepsSettings = true
  static override contradictions = [contradictions, {interactive: ['config']}]

  async run(): Promise<StreamInfo | EditPreview> {
    const {args, flags, raw} = await this.parse(StreamEdit)
    const file = await readEditFile(flags.config, STREAM_FIELDS, args, this.reporter)
    const api = await this.jetstream()
    // A file can have the name inside its `config`, or beside it.
    const streamName = args.stream ?? (file?.config.name as string | undefined) ?? file?.name
    // Other replicas can repair a stream that has lost its quorum.
    const readInfo = flags.replicas === undefined ? streamInfo : infoFromAnyReplica
    const name = await pickStream(api, streamName, {all: flags.all})
    const present: StreamInfo = await readInfo(api, name).catch(async (error) => {
      if (error instanceof NoLeaderError && file) {
        const {config} = await streamSettings(api, name)
        error.hint = adviseOnFewerReplicas(config, file.config.num_replicas) ?? error.hint
      }
      throw error
    })
    const {config: before} = present
    const options = {...flags, file, interactive: wantsEditor(namesOfGiven(raw), flags.interactive)}

    const title = `Stream ${before.name}`
    const asset = {
      title,
      before,
      fields: STREAM_FIELDS,
      identity: STREAM_IDENTITY,
      about: aboutField,
    }
    // `edited` has the changes of the file or the editor, if any, to which the flags are added.
    // `info` is undefined if nothing differs. A dry run with differences ends here.
    const info = await changeConfig(this.changes, api, asset, options, (edited) => {
      const config = buildStream(edited, flags)
      checkConfig(config, STREAM_FIELDS, before)
      // If a file leaves the size or the replicas open, and the account would not accept the
      // default, the stream keeps its present value.
      const open = file && listUnsetInFile(config, flags['max-bytes'])
      return editStream(this.changes, api, present, {config, open}, options)
    })
    if (!info) return flags['dry-run'] ? {differences: []} : present

    const outcome = `${title} was updated`
    this.changes.logEdited(outcome, () => join([outcome, renderStreamInfo(info)], '\n\n'))
    for (const advice of streamAdvice(info, present)) this.reporter.warnUnlessJson(advice)
    return info
  }
}
