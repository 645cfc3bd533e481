// Creating a consumer that exists replaces its whole configuration.
import type {Json} from '../../../core/base/json.ts'
import {quoteForShell} from '../../../core/base/text.ts'
import type {Changes} from '../../../core/changes.ts'
import {ifFound, type JetStreamApi} from '../../../core/jetstream/api/api.ts'
import {
  type ConsumerConfig,
  type ConsumerInfo,
  consumerInfo,
} from '../../../core/jetstream/api/consumers.ts'
import type {LossFlags} from '../../../core/jetstream/api/destructive/announcement.ts'
import {
  findUnlikelyInConsumer,
  readStreamForFilters,
  toWarnings,
} from '../../../core/jetstream/change/plausibility.ts'
import {CONSUMER_FIELDS} from '../../../core/jetstream/config/consumer-fields.ts'
import {type Difference, differences} from '../../../core/jetstream/config/fields.ts'
import {INDIRECT_FLAGS} from '../../../core/jetstream/config/indirect-flags.ts'
import {withoutServerMetadata} from '../../../core/jetstream/config/metadata.ts'
import {toReplacedSetting} from '../../../core/jetstream/config/replaced.ts'
import {ifSuccessful} from '../../../core/jetstream/hints/failure.ts'
import {forecastSavedConsumer, mayCauseLoss} from '../../../core/jetstream/loss/forecast.ts'
import type {ReplacedSetting, Replacement} from '../../../core/output/layout/replaced.ts'
import {writeWarning} from '../../../core/output/warning.ts'
import {isServerDefault} from './existing.ts'
import type {Place} from './proposals.ts'

type Request = {
  config: ConsumerConfig
  /** The flags on the command line. Answers do not count, because prompts offer the defaults. */
  given: Set<string>
  /** The fields of --config. */
  file?: Json
  /** Whether an existing consumer is known to stay as it is. */
  onlyCreates?: boolean
}

/**
 * Reports the settings that saving a consumer replaces and the messages that it deletes.
 *
 * @throws as Changes.announceLoss
 */
export async function announceConsumer(
  changes: Changes,
  place: Place,
  request: Request,
  flags: LossFlags,
) {
  const {api, stream} = place
  const {config} = request
  const [existing, parent] = await Promise.all([
    findExisting(place, request),
    readStreamForFilters(api, stream, config),
  ])
  const forecast = await forecastSavedConsumer(api, stream, config, existing)
  for (const warning of toWarnings(forecast.title, findUnlikelyInConsumer(config, parent))) {
    writeWarning(warning)
  }

  const replacement =
    existing && !request.onlyCreates ? await compare(place, existing, request) : undefined
  const announcement = await changes.announceLoss(
    {effect: `save ${forecast.title}`, forecasts: [forecast], replacement},
    flags,
  )
  return {
    announcement,
    exists: existing !== undefined,
    isChanged: Boolean(replacement?.settings.length),
  }
}

async function findExisting(
  {api, stream}: Place,
  {config, onlyCreates}: Request,
): Promise<ConsumerInfo | undefined> {
  const name = config.name || config.durable_name
  if (!name || (onlyCreates && !mayCauseLoss(config))) return undefined

  const read = async (api: JetStreamApi) => ({info: await ifFound(consumerInfo(api, stream, name))})
  const found = await (mayCauseLoss(config)
    ? api.ifPermitted(read)
    : ifSuccessful(api.safetyCheck(read)))
  if (!found && !onlyCreates) {
    writeWarning(`Consumer ${stream} > ${name}: not checked whether this replaces its settings`)
  }
  return found?.info
}

async function compare(
  place: Place,
  {name, config: saved}: ConsumerInfo,
  request: Request,
): Promise<Replacement> {
  const before = {...withoutServerMetadata(saved), name}
  const after = {...withoutServerMetadata(request.config), name}
  // Servers take the ack wait from the backoff.
  if (after.backoff?.length) after.ack_wait = after.backoff[0]

  const settings: ReplacedSetting[] = []
  for (const difference of differences(before, after, CONSUMER_FIELDS)) {
    if (await isServerDefault(place, difference, after)) continue
    const setting = toReplacedSetting(difference, CONSUMER_FIELDS, before, after)
    // The limits of the stream, account or server decide on this value.
    if (difference.field === 'max_ack_pending' && !difference.new) setting.new = 'default'
    settings.push({...setting, isNamed: isNamed(difference, request)})
  }

  const names = [place.stream, name].map(quoteForShell).join(' ')
  return {
    title: `the existing Consumer ${place.stream} > ${name}`,
    settings,
    hint: `To change single settings: nats consumer edit ${names}`,
  }
}

function isNamed({field, new: fresh}: Difference, {config, given, file = {}}: Request): boolean {
  // Giving one entry of the metadata does not name the others.
  const [name = field, entry] = field.split('.')
  if (entry !== undefined && fresh === undefined) return false

  if (name === 'ack_wait' && config.ack_policy === 'none') return true

  const cause = name === 'ack_wait' && config.backoff?.length ? 'backoff' : name
  const flags = [CONSUMER_FIELDS[cause]?.flag, ...(INDIRECT_FLAGS[cause] ?? [])]
  return cause in file || flags.some((flag) => flag !== undefined && given.has(flag))
}
