// Creates and edits consumers.
import {CliError, ExitCode} from '#core/base/errors.ts'
import {ApiError, hasErrorCode, ifFound, type JetStreamApi, withErrorPrefix} from '../api/api.ts'
import {type ConsumerInfo, consumerInfo} from '../api/consumers.ts'
import {Announcement, type LossFlags} from '../api/destructive/announcement.ts'
import {NO_LOSS} from '../api/destructive/loss.ts'
import {ErrorCode} from '../api/error-codes.ts'
import {isAnsweredByConnected, jetstreamHas} from '../api/requirements.ts'
import type {StreamInfo} from '../api/streams.ts'
import {CONSUMER_FIELDS} from '../config/consumer-fields.ts'
import {type Difference, listDifferences} from '../config/fields.ts'
import {forecastLoss, forecastSavedConsumer, mayCauseLoss} from '../loss/forecast.ts'
import {
  compareConsumer,
  isLeftToServer,
  keepRelativeTimes,
  suggestChange,
  toReplacement,
} from './compare.ts'
import {readStreamForFilters} from './plausibility.ts'
import {
  type Added,
  type ChangeDialog,
  type Edited,
  keepEffective,
  reviewAddition,
  reviewEdit,
} from './review.ts'
import {putConsumer} from './send.ts'
import type {WantedConsumer} from './wanted.ts'
import {findConsumerWarnings} from './warnings.ts'

/**
 * Creates a consumer, or replaces the configuration of the one that has its name.
 *
 * @throws CliError (8) if assumed defaults would change it; as reviewAddition and putConsumer
 */
export async function addConsumer(
  changes: ChangeDialog,
  api: JetStreamApi,
  given: WantedConsumer,
  flags: LossFlags,
): Promise<Added<ConsumerInfo>> {
  const {stream, assumesDefaults} = given
  // The response to a creation does not show whether the consumer existed.
  const looksFirst = flags['dry-run'] || changes.isWatched() || assumesDefaults
  const created = looksFirst ? undefined : await tryToCreate(api, given)
  const [existing, parent] = await Promise.all([
    created ? undefined : findExisting(api, given),
    readStreamForFilters(api, stream, given.config),
  ])

  const config = existing ? await keepRelativeTimes(api, given, existing) : given.config
  const wanted = {...given, config}
  const compared = existing ? await compareConsumer(api, wanted, existing) : []
  // Only `consumer edit` and `resume` end a pause.
  const found = compared.filter(({field, new: until}) => field !== 'pause_until' || until)
  if (assumesDefaults) await refuseChange(api, wanted, found, flags)

  const forecast = await forecastSavedConsumer(api, stream, config, existing)
  const isChanged = found.length > 0 && !assumesDefaults
  const plan = {
    effect: `save ${forecast.title}`,
    operation: {kind: 'consumer', stream, consumer: '', action: 'create', after: config} as const,
    fields: CONSUMER_FIELDS,
    warnings: findConsumerWarnings(forecast.title, config, undefined, parent),
    forecast,
    replacement: existing && isChanged ? toReplacement(api, wanted, existing, found) : undefined,
  }
  const announcement = await reviewAddition(changes, api, plan, flags)
  if (created) return {info: created, isNew: true}

  const info = await create(api, wanted, announcement, assumesDefaults)
  return {info, isNew: !existing, isChanged}
}

/** @param isExclusive whether servers since 2.10 must refuse to change an existing consumer */
function create(
  api: JetStreamApi,
  wanted: WantedConsumer,
  announcement: Announcement,
  isExclusive = false,
): Promise<ConsumerInfo> {
  const {stream, config} = wanted
  const sending = putConsumer(api, stream, config, announcement, isExclusive ? 'create' : undefined)
  return withErrorPrefix('Consumer creation failed', sending).catch((error) => {
    if (hasErrorCode(error, ErrorCode.ConsumerAlreadyExists)) {
      error.hint = suggestChange(api, wanted, [])
    }
    throw error
  })
}

/**
 * Saves the round trip of looking for an existing consumer, where the server is known to refuse a
 * change of it.
 *
 * @returns undefined if nothing was saved
 */
async function tryToCreate(api: JetStreamApi, wanted: WantedConsumer) {
  if (mayCauseLoss(wanted.config) || !isAnsweredByConnected(api)) return undefined
  if (!(await jetstreamHas(api, 'consumerActions'))) return undefined

  const announcement = Announcement.withoutLoss([{...NO_LOSS, stream: wanted.stream}])
  return create(api, wanted, announcement, true).catch((error) => {
    if (!(error instanceof ApiError)) throw error
    return undefined
  })
}

async function findExisting(api: JetStreamApi, {stream, config, assumesDefaults}: WantedConsumer) {
  const name = config.name || config.durable_name
  if (!name) return undefined

  const isNeeded = assumesDefaults || mayCauseLoss(config)
  const asking = api.with({need: isNeeded ? 'ifPermitted' : 'safetyCheck'})
  return ifFound(consumerInfo(asking, stream, name)).catch(async (error) => {
    if (isNeeded && !api.isDeniedOrNotImported(error)) throw error
    if (!assumesDefaults) {
      api.reporter.inform(
        `Consumer ${stream} > ${name}: not checked whether this replaces its settings`,
      )
    } else if (!(await jetstreamHas(api, 'consumerActions'))) throw error
    return undefined
  })
}

/** The server knows its own limits best, so it compares the fields that they decide. */
async function refuseChange(
  api: JetStreamApi,
  wanted: WantedConsumer,
  found: Difference[],
  flags: LossFlags,
): Promise<void> {
  if (found.length === 0) return
  const leavesToServer = !flags['dry-run'] && (await jetstreamHas(api, 'consumerActions'))
  const certain = found.filter((difference) => !leavesToServer || !isLeftToServer(difference))
  if (certain.length === 0) return

  const fields = certain.map(({field}) => field).join(', ')
  throw new CliError(
    `consumer ${wanted.stream} > ${wanted.config.name} already exists with other settings: ${fields}`,
    {exitCode: ExitCode.Conflict, hint: suggestChange(api, wanted, certain)},
  )
}

/**
 * Gives a consumer another configuration.
 *
 * @param existing.parent its stream, if that was requested just now
 * @throws as reviewEdit and putConsumer
 */
export async function editConsumer(
  changes: ChangeDialog,
  api: JetStreamApi,
  {info: existing, parent}: {info: ConsumerInfo; parent?: Promise<StreamInfo | undefined>},
  wanted: WantedConsumer,
  flags: LossFlags & {interactive?: boolean},
): Promise<Edited<ConsumerInfo>> {
  const {name: consumer, config: before} = existing
  const {stream, config: after} = wanted
  const title = `Consumer ${stream} > ${consumer}`
  const found = keepEffective(
    listDifferences(before, after, CONSUMER_FIELDS),
    await compareConsumer(api, wanted, existing),
  )
  if (found.length === 0) return {info: existing, differences: []}

  const operation = {kind: 'consumer', stream, consumer, action: 'update', before, after} as const
  const current = await parent
  const [forecast, streamConfig] = await Promise.all([
    forecastLoss(api, title, operation, current),
    current?.config ?? readStreamForFilters(api, stream, after, before),
  ])
  const plan = {
    operation,
    fields: CONSUMER_FIELDS,
    differences: found,
    warnings: findConsumerWarnings(title, after, before, streamConfig),
    forecast,
    isOutdated: flags.interactive,
  }
  const announcement = await reviewEdit(changes, api, plan, flags)
  const info =
    announcement && (await putConsumer(api, stream, after, announcement, 'update', before))
  return {info: info ?? existing, differences: found, forecast, announcement}
}
