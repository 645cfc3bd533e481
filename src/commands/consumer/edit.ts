import {NatsCommand} from '../../lib/core/command.ts'
import {examples, withGroups} from '../../lib/core/flags/flags.ts'
import {namesOfGiven} from '../../lib/core/flags/usage.ts'
import {ifFound, type JetStreamApi} from '../../lib/core/jetstream/api/api.ts'
import {type ConsumerInfo, pickConsumerInfo} from '../../lib/core/jetstream/api/consumers.ts'
import {isName} from '../../lib/core/jetstream/api/name.ts'
import {all, consumerArgs} from '../../lib/core/jetstream/api/pick.ts'
import {type StreamInfo, streamInfo} from '../../lib/core/jetstream/api/streams.ts'
import {
  CONSUMER,
  changeConfig,
  changeDescription,
  changeFlags,
  type EditPreview,
  readConfigFile,
  wantsEditor,
} from '../../lib/core/jetstream/change/edit.ts'
import {
  findUnlikelyInConsumer,
  readStreamForFilters,
  toWarnings,
} from '../../lib/core/jetstream/change/plausibility.ts'
import {CONSUMER_FIELDS} from '../../lib/core/jetstream/config/consumer-fields.ts'
import {withFieldNames} from '../../lib/core/jetstream/config/field-names.ts'
import {forecastLoss} from '../../lib/core/jetstream/loss/forecast.ts'
import {buildConsumer, putConsumer} from '../../lib/topics/consumer/config/build.ts'
import {
  aboutField,
  consumerGroups,
  contradictions,
  editableFlags,
} from '../../lib/topics/consumer/config/flags.ts'
import {renderConsumerInfo} from '../../lib/topics/consumer/info.ts'

export default class ConsumerEdit extends NatsCommand {
  readonly impact = 'deletes'
  static override summary = 'Edit a consumer'
  static override description = changeDescription(
    'name, deliver policy and ack policy of the consumer',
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
    withGroups(consumerGroups, {
      all,
      ...editableFlags,
      ...changeFlags('consumer'),
    }),
  )
  static override takesPrintedValues = true
  static override contradictions = [contradictions, {interactive: ['config']}]

  async run(): Promise<ConsumerInfo | EditPreview> {
    const {args, flags, raw} = await this.parse(ConsumerEdit)
    const file = flags.config ? await readConfigFile(flags.config, CONSUMER_FIELDS) : undefined
    const api = await this.jetstream()
    const interactive = wantsEditor(namesOfGiven(raw), flags.interactive)
    // The stream is requested with the consumer. After an editor or a list, it would be outdated.
    const early = !interactive && args.consumer ? requestStream(api, args.stream) : undefined
    const {stream, consumer, info: present} = await pickConsumerInfo(api, args, {all: flags.all})
    const current = stream === args.stream && consumer === args.consumer ? early : undefined
    const {config: before} = present
    const title = `Consumer ${stream} > ${consumer}`

    const info = await changeConfig(
      api,
      {
        title,
        before,
        fields: CONSUMER_FIELDS,
        identity: CONSUMER,
        about: aboutField,
        findWarnings: async (after) => {
          const parent =
            (await current)?.config ?? (await readStreamForFilters(api, stream, after, before))
          const known = findUnlikelyInConsumer(before, parent)
          return toWarnings(title, findUnlikelyInConsumer(after, parent), known)
        },
        forecast: async (after) =>
          forecastLoss(
            api,
            title,
            {kind: 'consumer', stream, consumer, action: 'update', before, after},
            await current,
          ),
        check: (dryRun, after) => dryRun.saveConsumer(stream, after),
        build: (config) => buildConsumer(config, flags),
        update: (config, announcement) => putConsumer(api, stream, config, announcement, 'update'),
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

    this.log(renderConsumerInfo(info))
    return info
  }
}

/** Its error only counts if the result is needed. */
function requestStream(api: JetStreamApi, name = ''): Promise<StreamInfo | undefined> | undefined {
  if (!isName(name)) return undefined
  const request = api.safetyCheck((api) => ifFound(streamInfo(api, name)))
  request.catch(() => {})
  return request
}
