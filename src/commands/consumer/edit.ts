import {NatsCommand} from '#core/command.ts'
import {examples, withGroups} from '#core/flags/flags.ts'
import {namesOfGiven} from '#core/flags/usage.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {type ConsumerInfo, pickConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {isName} from '#core/jetstream/api/name.ts'
import {allStreamsFlag, consumerArgs} from '#core/jetstream/api/pick.ts'
import {type LeaderInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {CONSUMER_IDENTITY, checkStreamOfFile} from '#core/jetstream/change/config-file.ts'
import {
  changeConfig,
  changeDescription,
  changeFlags,
  type EditPreview,
  wantsEditor,
} from '#core/jetstream/change/edit.ts'
import {editConsumer} from '#core/jetstream/change/save-consumer.ts'
import {CONSUMER_FIELDS} from '#core/jetstream/config/consumer-fields.ts'
import {withFieldNames} from '#core/jetstream/config/field-names.ts'
import {checkConfig} from '#core/jetstream/config/fields.ts'
import {readEditFile} from '#topics/apply/read/edit-file.ts'
import {buildConsumer, readNow} from '#topics/consumer/config/build.ts'
import {
  aboutField,
  consumerHelpGroups,
  contradictions,
  editableFlags,
} from '#topics/consumer/config/flags.ts'
import {renderConsumerInfo} from '#topics/consumer/info.ts'

export default class ConsumerEdit extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Edit a consumer'
  static override description = changeDescription(
    'name, deliver policy and ack policy of the consumer',
    ', but a pause continues',
  )
  static override aliases = ['consumer:update']
  static override examples = examples(
    'ORDERS DISPATCH --max-deliver 5 --force',
    'ORDERS DISPATCH --description "sends parcels" --dry-run',
  )
  static override args = consumerArgs
  static override commonFlags = ['wait', 'max-deliver', 'max-pending', 'filter', 'interactive']
  static override flags = withFieldNames(
    CONSUMER_FIELDS,
    withGroups(consumerHelpGroups, {
      all: allStreamsFlag,
      ...editableFlags,
      ...changeFlags('consumer'),
    }),
  )
  static override takesPrintedValues = true
  static override keepsSettings = true
  static override contradictions = [contradictions, {interactive: ['config']}]

  async run(): Promise<ConsumerInfo | EditPreview> {
    const {args, flags, raw} = await this.parse(ConsumerEdit)
    const file = await readEditFile(flags.config, CONSUMER_FIELDS, args, this.reporter)
    const api = await this.jetstream()
    const interactive = wantsEditor(namesOfGiven(raw), flags.interactive)
    // Requesting the stream together with the consumer saves a round trip. With an editor, the
    // response would be outdated by the time it is used.
    const streamRequest =
      !interactive && args.consumer ? requestStream(api, args.stream) : undefined
    const {stream, consumer, info: present} = await pickConsumerInfo(api, args, {all: flags.all})
    checkStreamOfFile(file, stream)
    const {config: before} = present
    const options = {...flags, file, interactive}

    const title = `Consumer ${stream} > ${consumer}`
    const asset = {
      title,
      before,
      fields: CONSUMER_FIELDS,
      identity: CONSUMER_IDENTITY,
      about: aboutField,
    }
    // `edited` has the changes of the file or the editor, if any. `info` is undefined if nothing
    // differs, and a dry run with differences throws.
    const info = await changeConfig(this.changes, api, asset, options, async (edited) => {
      const now = await readNow({api, stream}, flags)
      const config = buildConsumer(this.reporter, edited, flags, now)
      checkConfig(config, CONSUMER_FIELDS, before)
      return editConsumer(
        this.changes,
        api,
        {info: present, parent: streamRequest},
        {stream, config},
        options,
      )
    })
    if (!info) return flags['dry-run'] ? {differences: []} : present

    this.changes.logEdited(`${title} was updated`, () => renderConsumerInfo(info))
    return info
  }
}

/**
 * Starts the request early. If it fails, the error is thrown only where the stream is used. It
 * resolves to undefined if the stream does not exist or may not be read.
 */
function requestStream(api: JetStreamApi, name = ''): Promise<LeaderInfo | undefined> | undefined {
  if (!isName(name)) return undefined
  const request = api.safetyCheck((api) => ifFound(streamInfo(api, name)))
  request.catch(() => {})
  return request
}
