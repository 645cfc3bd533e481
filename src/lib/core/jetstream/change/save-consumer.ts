// Creates and edits consumers. Both functions compare the wanted configuration with the existing
// one, forecast what the server will delete, let the user review the change, and send it with the
// `Announcement` that proves this review. save-stream.ts describes these steps.
//
// The request that creates a consumer also replaces the configuration of an existing one. So `add`
// looks for that consumer, and shows what it would replace. If it uses defaults that nobody chose
// (`assumesDefaults`), it refuses to replace anything. Servers since 2.10 can refuse that
// themselves, if the request has the action `create` (`consumerActions`).
import {CliError, Exit, ExitCode} from '#core/base/errors.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ApiError, hasErrorCode, ifFound, withErrorPrefix} from '../api/api-error.ts'
import {type ConsumerInfo, consumerInfo} from '../api/consumers.ts'
import {Announcement, type LossFlags} from '../api/destructive/announcement.ts'
import {NO_LOSS} from '../api/destructive/loss.ts'
import {ErrorCode} from '../api/error-codes.ts'
import {isAnsweredByConnected, jetstreamHas} from '../api/requirements.ts'
import type {LeaderInfo} from '../api/streams.ts'
import {CONSUMER_FIELDS} from '../config/consumer-fields.ts'
import {type Difference, listDifferences} from '../config/fields.ts'
import {forecastLoss, forecastSavedConsumer, isRiskyConfig} from '../loss/forecast.ts'
import {
  adviseOnExistingConsumer,
  compareConsumer,
  isLeftToServer,
  keepRelativeTimes,
  toReplacement,
} from './compare.ts'
import {readStreamForFilters} from './plausibility.ts'
import {
  type Added,
  type ChangeDialog,
  type Edited,
  keepEffectiveDifferences,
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
  dialog: ChangeDialog,
  api: JetStreamApi,
  given: WantedConsumer,
  flags: LossFlags,
): Promise<Added<ConsumerInfo>> {
  const {stream, assumesDefaults} = given
  // A terminal shows whether the consumer is new, which the response to a creation does not say.
  const reportsIfNew = dialog.isReadInTerminal()
  const mustLookUpFirst = flags['dry-run'] || reportsIfNew || assumesDefaults
  // If this succeeds, nothing is lost or replaced, and the steps below only print warnings.
  const alreadyCreated = mustLookUpFirst ? undefined : await tryToCreateWithoutLookup(api, given)
  const [existing, streamConfig] = await Promise.all([
    alreadyCreated ? undefined : findExisting(api, given),
    readStreamForFilters(api, stream, given.config),
  ])

  const timed = existing ? await keepRelativeTimes(api, given, existing) : given.config
  const keepsAckPolicy = existing && given.assumesAckPolicy
  const config = keepsAckPolicy ? {...timed, ack_policy: existing.config.ack_policy} : timed
  const wanted = {...given, config}
  const compared = existing ? await compareConsumer(api, wanted, existing) : []
  // Only `consumer edit` and `resume` end a pause.
  const wouldEndPause = ({field, new: until}: Difference) => field === 'pause_until' && !until
  const differences = compared.filter((difference) => !wouldEndPause(difference))
  if (assumesDefaults) await refuseIfDifferent(api, wanted, differences, flags)

  if (existing && differences.length === 0 && flags['dry-run']) {
    api.reporter.inform(`Consumer ${stream} > ${existing.name} exists with this configuration`)
    throw new Exit(ExitCode.Done, {dry_run: true})
  }

  const forecast = await forecastSavedConsumer(api, stream, config, existing)
  const isChanged = differences.length > 0 && !assumesDefaults
  const plan = {
    effect: `save ${forecast.title}`,
    // Only a dry run uses the operation, and it takes the name of the consumer from `after`.
    operation: {kind: 'consumer', stream, consumer: '', action: 'create', after: config} as const,
    fields: CONSUMER_FIELDS,
    warnings: findConsumerWarnings(forecast.title, config, undefined, streamConfig),
    forecast,
    replacement:
      existing && isChanged ? toReplacement(api, wanted, existing, differences) : undefined,
  }
  const announcement = await reviewAddition(dialog, api, plan, flags)
  if (alreadyCreated) return {info: alreadyCreated, isNew: true}

  const info = await sendCreation(api, wanted, announcement, {refusesExisting: assumesDefaults})
  return {info, isNew: !existing, isChanged}
}

/** @param refusesExisting whether servers since 2.10 must refuse to change an existing consumer */
function sendCreation(
  api: JetStreamApi,
  wanted: WantedConsumer,
  announcement: Announcement,
  {refusesExisting = false},
): Promise<ConsumerInfo> {
  const {stream, config} = wanted
  const action = refusesExisting ? 'create' : undefined
  const sending = putConsumer(api, stream, config, announcement, action)
  return withErrorPrefix('Consumer creation failed', sending).catch((error) => {
    if (hasErrorCode(error, ErrorCode.ConsumerAlreadyExists)) {
      // The server does not say which fields differ.
      error.hint = adviseOnExistingConsumer(api, wanted, [])
    }
    throw error
  })
}

/**
 * Saves the round trip of looking for an existing consumer, where the server is known to refuse a
 * change of it. Its version is certain only if the connected server answers the API itself.
 *
 * @returns undefined if the request was not sent, or was refused
 */
async function tryToCreateWithoutLookup(api: JetStreamApi, wanted: WantedConsumer) {
  if (isRiskyConfig(wanted.config) || !isAnsweredByConnected(api)) return undefined
  if (!(await jetstreamHas(api, 'consumerActions'))) return undefined

  // The request changes no existing consumer, and this new one deletes nothing.
  const announcement = Announcement.withoutLoss([{...NO_LOSS, stream: wanted.stream}])
  return sendCreation(api, wanted, announcement, {refusesExisting: true}).catch((error) => {
    if (!(error instanceof ApiError)) throw error
    return undefined
  })
}

/** Undefined if the consumer does not exist, or if it cannot be read and that is no obstacle. */
async function findExisting(api: JetStreamApi, {stream, config, assumesDefaults}: WantedConsumer) {
  const name = config.name || config.durable_name
  if (!name) return undefined

  const isLookupRequired = assumesDefaults || isRiskyConfig(config)
  // --minimal-requests omits a `safetyCheck`, but sends an `ifPermitted` request.
  const lookupApi = api.with({need: isLookupRequired ? 'ifPermitted' : 'safetyCheck'})
  return ifFound(consumerInfo(lookupApi, stream, name)).catch(async (error) => {
    if (isLookupRequired && !api.isDeniedOrNotImported(error)) throw error
    if (!assumesDefaults) {
      api.reporter.inform(
        `Consumer ${stream} > ${name}: not checked whether this replaces its settings`,
      )
    } else {
      // Assumed defaults must replace nothing, so they need a server that refuses a replacement.
      const serverRefusesReplacing = await jetstreamHas(api, 'consumerActions')
      if (!serverRefusesReplacing) throw error
    }
    return undefined
  })
}

/**
 * Refuses to change an existing consumer. If the server will compare the consumers too, the fields
 * whose values it chooses are left to it, because only the server knows all its limits.
 */
async function refuseIfDifferent(
  api: JetStreamApi,
  wanted: WantedConsumer,
  differences: Difference[],
  flags: LossFlags,
): Promise<void> {
  if (differences.length === 0) return
  const serverWillCompare = !flags['dry-run'] && (await jetstreamHas(api, 'consumerActions'))
  const certain = differences.filter(
    (difference) => !serverWillCompare || !isLeftToServer(difference),
  )
  if (certain.length === 0) return

  const fields = certain.map(({field}) => field).join(', ')
  throw new CliError(
    `consumer ${wanted.stream} > ${wanted.config.name} already exists with other settings: ${fields}`,
    {exitCode: ExitCode.Conflict, hint: adviseOnExistingConsumer(api, wanted, certain)},
  )
}

/**
 * Gives a consumer another configuration.
 *
 * @param existing.parent its stream, if that was requested just now
 * @throws as reviewEdit and putConsumer
 */
export async function editConsumer(
  dialog: ChangeDialog,
  api: JetStreamApi,
  {
    info: existing,
    parent: streamRequest,
  }: {info: ConsumerInfo; parent?: Promise<LeaderInfo | undefined>},
  wanted: WantedConsumer,
  flags: LossFlags & {interactive?: boolean},
): Promise<Edited<ConsumerInfo>> {
  const {name: consumer, config: before} = existing
  const {stream, config: after} = wanted
  const title = `Consumer ${stream} > ${consumer}`
  const differences = keepEffectiveDifferences(
    listDifferences(before, after, CONSUMER_FIELDS),
    await compareConsumer(api, wanted, existing),
  )
  if (differences.length === 0) return {info: existing, differences: []}

  const operation = {kind: 'consumer', stream, consumer, action: 'update', before, after} as const
  const streamInfo = await streamRequest
  const [forecast, streamConfig] = await Promise.all([
    forecastLoss(api, title, operation, streamInfo),
    streamInfo?.config ?? readStreamForFilters(api, stream, after, before),
  ])
  const plan = {
    operation,
    fields: CONSUMER_FIELDS,
    differences,
    warnings: findConsumerWarnings(title, after, before, streamConfig),
    forecast,
    needsRecheck: flags.interactive,
  }
  const announcement = await reviewEdit(dialog, api, plan, flags)
  const info =
    announcement && (await putConsumer(api, stream, after, announcement, 'update', before))
  return {info: info ?? existing, differences, forecast, announcement}
}
