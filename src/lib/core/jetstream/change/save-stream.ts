// Creates and edits streams and buckets.

import {Exit, ExitCode} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import {ifFound, type JetStreamApi, withErrorPrefix} from '../api/api.ts'
import type {Announcement, LossFlags} from '../api/destructive/announcement.ts'
import {isAnsweredByConnected} from '../api/requirements.ts'
import {type StreamConfig, type StreamInfo, streamInfo} from '../api/streams.ts'
import {isZero, listDifferences, sameValue} from '../config/fields.ts'
import {defaultDuplicateWindow, deriveStream, getsFirstWindow} from '../config/stream-fields.ts'
import {ifSuccessful} from '../hints/failure.ts'
import {forecastLoss, forecastNewStream} from '../loss/forecast.ts'
import {checkInterestMove} from '../loss/interest-move.ts'
import {listOrigins} from '../loss/origins.ts'
import {checkSameStream} from './compare.ts'
import {AccountDefaults, keepSizeAndReplicas} from './complete.ts'
import {checkMirrorTtl} from './mirror-ttl.ts'
import {tryDryRunRequest} from './refusals/dry-run.ts'
import {
  type Added,
  type ChangeDialog,
  type Edited,
  keepEffective,
  reviewAddition,
  reviewEdit,
} from './review.ts'
import {createStream, toOverwritten, updateStream, updateSubjects} from './send.ts'
import {checkAddedSources} from './skipped-sources.ts'
import {readSaved, warnOfIgnored} from './verify.ts'
import {chooseDuplicateWindow, formatTitle, getFields, type WantedStream} from './wanted.ts'
import {findHarmedConsumers, findMissingOrigins, findStreamWarnings} from './warnings.ts'

/**
 * Creates a stream or bucket. An existing one with the same configuration is left unchanged.
 *
 * @throws as reviewAddition and createStream
 */
export async function addStream(
  changes: ChangeDialog,
  api: JetStreamApi,
  given: WantedStream,
  flags: LossFlags,
): Promise<Added<StreamInfo>> {
  const title = formatTitle(given)
  const {name: stream, sources, max_bytes: size = -1} = given.config
  const isDry = flags['dry-run']
  const isReported = changes.isWatched() || given.assumesDefaults
  const existing = await findExisting(api, given.config, isDry, isReported)
  // Clusters before 2.15 do not respond if a stream with sources is created again.
  const isKept = existing && (isDry || (sources?.length && !isAnsweredByConnected(api)))
  if (isKept) await checkKept(api, given, existing, isDry)

  // Read the account first only if necessary. Otherwise we try the creation, and choose a size or
  // replicas after the server has refused it.
  const needsAccount = !existing && (isDry || (size > 0 && given.open?.includes('max_bytes')))
  const defaults = new AccountDefaults(isDry ? api.asOptional : api)
  const config = needsAccount ? await defaults.complete(given) : given.config

  const operation = {kind: 'stream', stream, action: 'create', after: config} as const
  const checks = existing ? [] : [findMissingOrigins, checkAddedSources, checkMirrorTtl]
  const [forecast, ...warnings] = await Promise.all([
    forecastNewStream(api, title, config, existing !== undefined),
    ...checks.map((check) => check(api, title, config)),
  ])
  const plan = {
    effect: `create ${title}`,
    operation: existing ? undefined : operation,
    fields: getFields(given),
    warnings: [
      ...findStreamWarnings(title, {...config, ...chooseDuplicateWindow(given)}),
      ...warnings.flat(),
    ],
    forecast,
  }
  const announcement = await reviewAddition(changes, api, plan, flags)
  if (isKept) return {info: existing, isNew: false}

  const {info, isExisting} = await createStream(api, {...given, config}, announcement)
  const isNew = !existing && !isExisting
  // Servers without a cluster omit their name after a change.
  return {info: given.bucket && !info.cluster ? await readAgain(api, info) : info, isNew}
}

/**
 * Compares a stream that is not sent to the server again.
 *
 * @throws as checkSameStream; Exit (0) in the dry run of a bucket
 */
async function checkKept(api: JetStreamApi, given: WantedStream, kept: StreamInfo, isDry = false) {
  const title = formatTitle(given)
  const prefix = isDry ? `${title} would be refused` : 'could not create Stream'
  const comparing = checkSameStream(api, given, kept.config)
  await (given.bucket ? comparing : withErrorPrefix(prefix, comparing))
  if (!isDry) return

  api.reporter.inform(`${title} exists with this configuration, and would not change`)
  // Scripts rely on the exit code 10 of `stream add`.
  if (given.bucket) throw new Exit(ExitCode.Done, {dry_run: true})
}

/**
 * Looks the stream up only where that is worth a round trip. A new stream with a mirror or sources
 * can delete messages, so that must be known first. And the response to a creation does not show
 * whether the stream existed, so look if we report that to the user.
 */
function findExisting(api: JetStreamApi, config: StreamConfig, isDry = false, isReported = false) {
  const find = (api: JetStreamApi) => ifFound(streamInfo(api, config.name))
  if (isDry) return tryDryRunRequest(`Stream ${config.name}`, find(api.asOptional), api.reporter)
  if (listOrigins(config).length > 0) return api.safetyCheck(find)
  return isReported ? ifSuccessful(streamInfo(api.asOptional, config.name)) : undefined
}

const readAgain = async (api: JetStreamApi, info: StreamInfo): Promise<StreamInfo> =>
  (await ifSuccessful(streamInfo(api, info.config.name))) ?? info

/**
 * Gives a stream or bucket another configuration.
 *
 * @param flags.interactive whether an editor was open, so that `existing` is outdated
 * @throws as checkInterestMove, reviewEdit and updateStream; CliError (8) if another client undoes the change at once
 */
export async function editStream(
  changes: ChangeDialog,
  api: JetStreamApi,
  existing: StreamInfo,
  edited: WantedStream,
  flags: LossFlags & {interactive?: boolean; file?: object},
): Promise<Edited<StreamInfo>> {
  const {config: before} = existing
  const given = withFirstWindow(edited, before)
  const title = formatTitle(given)
  const fields = getFields(given)
  const wanted = await keepSizeAndReplicas(api.asOptional, given, before)
  const derived = deriveStream(wanted, before)
  const after = {...derived, ...pickNamed(before, wanted, flags.file !== undefined)}
  const found = keepEffective(
    listDifferences(before, given.config, fields),
    listDifferences(before, after, fields),
  )
  if (found.length === 0) {
    // In the API, a window of 0 is the default, and not the end of duplicate detection.
    const sent = {duplicate_window: given.config.duplicate_window}
    warnOfIgnored(title, {before, sent, saved: before, fields}, api.reporter)
    return {info: existing, differences: []}
  }

  const moveWarnings = checkInterestMove(title, existing, {kind: 'edit', after})
  const operation = {kind: 'stream', stream: before.name, action: 'update', before, after} as const
  const [forecast, ...warnings] = await Promise.all([
    forecastLoss(
      api,
      title,
      {...operation, after: derived},
      flags.interactive ? undefined : existing,
    ),
    findHarmedConsumers(api, title, existing, after),
    findMissingOrigins(api, title, after, before),
    checkAddedSources(api, title, after, existing),
    checkMirrorTtl(api, title, after, {before}),
  ])
  const plan = {
    operation,
    fields,
    differences: found,
    warnings: [...findStreamWarnings(title, after, before), ...warnings.flat(), ...moveWarnings],
    forecast,
    isBucket: given.bucket !== undefined,
    isOutdated: flags.interactive,
  }
  const announcement = await reviewEdit(changes, api, plan, flags)
  if (!announcement) return {info: existing, differences: found, forecast}

  const info = found.every(({field}) => field === 'subjects')
    ? await updateSubjects(api, before, after, announcement)
    : await updateAndRead(api, before, {...given, config: after}, announcement)
  return {info, differences: found, forecast, announcement}
}

/** The default of the server for a stream with sources is to detect no duplicates. */
function withFirstWindow(wanted: WantedStream, before: StreamConfig): WantedStream {
  const {config, open = []} = wanted
  if (config.duplicate_window !== undefined || !getsFirstWindow(config, before)) return wanted
  return {
    ...wanted,
    config: {...config, duplicate_window: defaultDuplicateWindow(config)},
    open: [...open, 'duplicate_window'],
  }
}

/**
 * The settings that the user has changed. They are sent even if we expect the server to ignore
 * them, because it may accept or refuse them. Zero values in a file are left out: generated files
 * have them for every setting that is not set.
 */
function pickNamed(before: StreamConfig, wanted: StreamConfig, isFromFile: boolean): Json {
  const isNamed = ([field, value]: [string, unknown]) =>
    !sameValue(value, before[field]) && !(isFromFile && isZero(value))
  return Object.fromEntries(Object.entries(wanted).filter(isNamed))
}

async function updateAndRead(
  api: JetStreamApi,
  before: StreamConfig,
  wanted: WantedStream,
  announcement: Announcement,
): Promise<StreamInfo> {
  const response = await updateStream(api, before, wanted, announcement)
  const sent = {...response.config, subjects: wanted.config.subjects ?? response.config.subjects}
  const change = {before, sent, fields: getFields(wanted)}
  const {info, unsaved} = await readSaved(api, change, () => readAgain(api, response))
  if (unsaved.length > 0) throw toOverwritten(formatTitle(wanted), unsaved)
  return info
}
