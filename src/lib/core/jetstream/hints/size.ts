// The size limit of a stream (`max_bytes`) reserves that much storage of the account and the
// server, even while the stream is empty. So a stream can be refused for what other streams have
// reserved, or for what is really stored. These hints tell the two apart, and suggest a limit.
import {ifSuccessful} from '#core/base/if-successful.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {bytes} from '#core/output/human.ts'
import {
  DEFAULT_MAX_BYTES,
  findStorageKind,
  findStorageLimit,
  findTierOrAccount,
  findUnusedBytes,
  lacksTier,
  SEE_LIMITS,
} from '../api/account-limits.ts'
import {isOnline} from '../api/offline.ts'
import {type AccountInfo, accountInfo, jetstreamVersion} from '../api/requirements.ts'
import {findReservable} from '../api/reservation.ts'
import {listReachableStreams, type StreamConfig} from '../api/streams.ts'
import {either, isBenchmark, isRestore, isUpdate, RESERVED, type RequestFailure} from './failure.ts'
import {findFlag, suggestValue} from './settings.ts'

type Backup = {config: StreamConfig; state?: {bytes?: number}}

/** The configuration in a request that creates, updates or restores a stream. */
export function readStreamConfig(failure: RequestFailure): StreamConfig | undefined {
  if (isRestore(failure)) return (failure.payload as Backup).config
  const hasConfig = failure.action === 'create' || isUpdate(failure)
  return hasConfig ? (failure.payload as StreamConfig) : undefined
}

/** The setting of a server that limits the storage of a stream. */
export const nameServerLimit = ({storage}: StreamConfig): string =>
  storage === 'memory' ? 'max_memory_store' : 'max_file_store'

/** What the account allows for a stream, and what the stream needs. In bytes. */
type StorageBudget = {
  account: AccountInfo
  /** The limit for each stream. */
  maxPerStream: number
  /** The largest size limit that the other streams leave. Undefined if they cannot be listed. */
  reservable?: number
  /** The size limit before an update; 0 without one. */
  currentLimit: number
  /** The size of the messages in the stream or its backup. */
  storedBytes: number
}

async function findBudget(
  failure: RequestFailure,
  config: StreamConfig,
): Promise<StorageBudget | undefined> {
  const {api} = failure
  const account = await ifSuccessful(accountInfo(api))
  if (!account || lacksTier(account, config)) return undefined

  const {limits} = findTierOrAccount(account, config)
  const kind = findStorageKind(config)
  const isLimited = findStorageLimit(account, config) < Infinity
  const needsStreams = isLimited || isUpdate(failure)
  const responses = needsStreams
    ? await ifSuccessful(Promise.all([jetstreamVersion(api), listReachableStreams(api)]))
    : undefined
  const [version, listing] = responses ?? []
  const streams = listing?.items.map((info) => info.config)
  const existing = listing?.items.find((info) => info.config.name === config.name)
  const maxPerStream = Number(limits?.[`${kind}_max_stream_bytes`] ?? 0)
  // Of all payloads, only that of a restore has a state. So a new stream has stored nothing.
  const {state} = existing && isOnline(existing) ? existing : (failure.payload as Backup)
  const storedBytes = Number(state?.bytes ?? 0)
  const unreserved =
    version && streams ? findReservable(account, version, config, streams, 'accepted') : undefined
  const backupBytes =
    version && needsRoomForBackupFiles(failure, config, version) ? storedBytes + METADATA_BYTES : 0
  const reservable = unreserved === undefined ? undefined : Math.max(0, unreserved - backupBytes)

  return {
    account,
    maxPerStream: maxPerStream > 0 ? maxPerStream : Infinity,
    reservable: isLimited ? reservable : Infinity,
    currentLimit: Math.max(0, Number(existing?.config.max_bytes ?? 0)),
    storedBytes,
  }
}

/** An estimate of the files in a backup besides the messages. */
const METADATA_BYTES = 64 * 1024

/** Servers 2.10 to 2.14 need room for the files of a backup in addition to its size limit. */
const needsRoomForBackupFiles = (
  failure: RequestFailure,
  config: StreamConfig,
  version: string,
): boolean =>
  isRestore(failure) &&
  Number(config.max_bytes) > 0 &&
  serverHas(version, 'checksRestoreSize') &&
  !serverHas(version, 'reservesRestoreOnce')

/** Rounds `size` down to a whole unit for a flag: by at most 1%, and not below `least`. */
function formatSize(size: number, least: number): string {
  for (const [unit, factor] of Object.entries({GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10})) {
    const whole = Math.floor(size / factor)
    if (whole * factor >= Math.max(0.99 * size, least)) return `${whole}${unit}`
  }
  return String(size)
}

/**
 * Explains that the size limit of a stream is missing or too large for the account or the server
 * (10028, 10047, 10113, 10122). Never suggests a limit that shrinks a stream or removes messages.
 */
export async function explainSize(failure: RequestFailure): Promise<string | undefined> {
  const config = readStreamConfig(failure)
  if (!config) return undefined

  const budget = await findBudget(failure, config)
  const lacksStorage = /insufficient \w+ resources/.test(failure.description)
  const wanted = Math.max(0, Number(config.max_bytes ?? 0))
  if (budget?.reservable === undefined) {
    return suggestWithoutSize(failure, {lacksStorage, mayLowerLimit: wanted > 0})
  }

  const {account, reservable, storedBytes} = budget
  const storage = config.storage ?? 'file'
  if (findTierOrAccount(account, config).limits?.[`max_${findStorageKind(config)}`] === 0) {
    const other = suggestValue(failure, 'storage', storage === 'file' ? 'memory' : 'file')
    return `the account allows no ${storage} storage: ${either(other, 'raise its limit')}; ${SEE_LIMITS}`
  }
  const fitsReservations = reservable >= Math.max(wanted, storedBytes, 1)
  if (lacksStorage && fitsReservations) return explainFullStorage(failure, config, budget)
  return suggestSize(failure, config, {...budget, reservable})
}

/** Names a size limit that the account allows, or how to make room for one. */
function suggestSize(
  failure: RequestFailure,
  config: StreamConfig,
  budget: Required<StorageBudget>,
): string {
  const {maxPerStream, reservable, currentLimit, storedBytes} = budget
  const storage = config.storage ?? 'file'
  const largestAllowed = Math.min(maxPerStream, reservable)
  const makeRoom =
    maxPerStream <= reservable || isBenchmark(failure.command)
      ? 'raise the limit of the account'
      : 'lower the size limit of another stream or bucket, or raise the limit of the account'
  if (largestAllowed === 0) {
    return `streams and buckets have reserved all ${storage} storage: ${makeRoom}; ${SEE_LIMITS}`
  }

  // A suggestion must hold the stored messages, and be above the present limit.
  const smallestUseful = Math.max(storedBytes, currentLimit + 1)
  const hasLimit = Number(config.max_bytes) > 0
  if (!hasLimit && largestAllowed >= smallestUseful) {
    // Never suggest all of the free storage: other streams cannot use what this one reserves.
    const modest = Math.min(DEFAULT_MAX_BYTES, maxPerStream, reservable / 2)
    // If that is too small, suggest twice the minimum, but at most halfway to the maximum.
    const size = Math.floor(
      modest > smallestUseful
        ? modest
        : Math.min(2 * smallestUseful, (smallestUseful + largestAllowed) / 2),
    )
    const example = suggestValue(failure, 'max_bytes', formatSize(size, smallestUseful + 1), size)
    return `each stream needs a size limit${example ? `: for example, ${example}` : ''}; ${SEE_LIMITS}`
  }

  const replicas = config.num_replicas ?? 1
  const withReplicas = replicas > 1 && reservable < maxPerStream ? ` with ${replicas} replicas` : ''
  const allowed = `the account allows stream ${config.name}${withReplicas} at most ${bytes(largestAllowed)}`
  if (largestAllowed < smallestUseful) {
    const present =
      currentLimit >= largestAllowed
        ? `its limit is ${bytes(currentLimit)}`
        : `it has ${bytes(storedBytes)}`
    return `${allowed}, and ${present}: ${makeRoom}; ${SEE_LIMITS}`
  }

  const smaller = suggestValue(
    failure,
    'max_bytes',
    formatSize(largestAllowed, smallestUseful),
    largestAllowed,
  )
  return `${allowed}: ${smaller ?? makeRoom}; ${SEE_LIMITS}`
}

/**
 * The hint if no size can be worked out, for example without the streams of the account. It advises
 * to lower the size limit of the stream only with `mayLowerLimit`.
 */
function suggestWithoutSize(
  failure: RequestFailure,
  {lacksStorage, mayLowerLimit}: {lacksStorage: boolean; mayLowerLimit: boolean},
): string {
  const flag = findFlag(failure, 'max_bytes')
  const change = flag && `${mayLowerLimit ? 'lower' : 'set'} ${flag}`
  if (!lacksStorage) return change ? `${change}; ${SEE_LIMITS}` : SEE_LIMITS

  const other = 'lower the size limit of another stream or bucket'
  const remedy = either(
    mayLowerLimit && change,
    isBenchmark(failure.command) ? 'raise its limit' : other,
  )
  return `the account or the server has too little storage left: ${remedy}; ${RESERVED}; ${SEE_LIMITS}`
}

/**
 * Explains a refusal although the size limits of the other streams leave enough room. The cause is
 * then the stored data, or a limit of the server.
 */
function explainFullStorage(
  failure: RequestFailure,
  config: StreamConfig,
  {account, storedBytes}: StorageBudget,
): string {
  const storage = config.storage ?? 'file'
  const unused = findUnusedBytes(account, config) / (config.num_replicas || 1)
  if (isRestore(failure) && storedBytes > unused) {
    return `the backup has ${bytes(storedBytes)}, and the account has ${bytes(Math.max(0, unused))} of ${storage} storage left: remove messages, or raise its limit; ${SEE_LIMITS}`
  }

  // The files of a backup can be larger than its messages.
  if (isRestore(failure) && unused < Infinity) {
    return suggestWithoutSize(failure, {lacksStorage: true, mayLowerLimit: false})
  }

  // A dry run knows only the limits of the account, and also counts the streams that it plans.
  if (failure.dryRunHint) return failure.dryRunHint

  const flag = Number(config.max_bytes) > 0 && findFlag(failure, 'max_bytes')
  const lowerAnyLimit = isBenchmark(failure.command)
    ? undefined
    : 'lower the size limit of a stream'
  const remedy = either(
    flag ? `lower ${flag}` : lowerAnyLimit,
    `raise ${nameServerLimit(config)} in its configuration`,
  )
  return `the server has too little ${storage} storage left, regardless of the account's limit: ${remedy}; ${RESERVED}`
}
