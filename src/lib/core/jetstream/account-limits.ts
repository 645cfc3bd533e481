import {type Integer, least, minus} from '../base/integers.ts'
import {bytes} from '../output/human.ts'
import type {AccountInfo} from './requirements.ts'
import type {StreamConfig} from './streams.ts'

/** The size limit of a stream if the account requires one, and the user gives none. */
export const DEFAULT_MAX_BYTES = 256 * 1024 * 1024

type Placed = Partial<Pick<StreamConfig, 'name' | 'storage' | 'num_replicas'>>

export const findTier = (account: AccountInfo, {num_replicas: replicas}: Placed) =>
  account.tiers?.[`R${replicas || 1}`] ?? account

/** An account with tiers has no limits of its own: servers report them as 0. */
export const lacksTier = (account: AccountInfo, config: Placed): boolean =>
  Boolean(account.tiers) && findTier(account, config) === account

/** The word for the storage of a stream in the limits of an account. */
export const findStorageKind = ({storage}: Placed) => (storage === 'memory' ? 'memory' : 'storage')

/** The bytes that a new stream can reserve; Infinity without a limit. */
function findFree(account: AccountInfo, config: Placed): number {
  const tier = findTier(account, config)
  const kind = findStorageKind(config)
  const total = tier.limits?.[`max_${kind}`] ?? -1
  if (total < 0 || lacksTier(account, config)) return Infinity

  // Without tiers, each replica counts.
  const replicas = tier === account ? config.num_replicas || 1 : 1
  return Math.max(0, Math.floor(Number(minus(total, tier[`reserved_${kind}`] ?? 0)) / replicas))
}

/** The largest `max_bytes` that the account allows for a new stream; Infinity without a limit. */
function findLargestSize(account: AccountInfo, config: Placed): Integer {
  const {limits} = findTier(account, config)
  const perStream = limits?.[`${findStorageKind(config)}_max_stream_bytes`] ?? 0
  return least(perStream > 0 ? perStream : Infinity, findFree(account, config))
}

/** A default for `max_bytes`, lowered to what the account allows. Servers read 0 as no limit. */
export const fitMaxBytes = (account: AccountInfo, config: Placed, wanted: Integer): Integer =>
  least(wanted, findLargestSize(account, config) || Infinity)

/**
 * The warning about a size limit that the user has not chosen, if it reserves more than half of
 * what the account has left.
 *
 * @param setting with which the user chooses it
 */
export function describeReservation(
  account: AccountInfo,
  config: Placed,
  size: Integer,
  setting = sizeFlag(config),
): string | undefined {
  const free = findFree(account, config)
  if (size <= free / 2 || size > free) return undefined
  return `WARNING: Stream ${config.name} reserves ${bytes(size)} of the ${bytes(free)} that the account has left; to leave room for other streams and buckets, set ${setting}`
}

const sizeFlag = ({name = ''}: Placed): string =>
  /^(KV|OBJ)_/.test(name) ? '--max-bucket-size' : '--max-bytes'

export const SEE_LIMITS = '`nats account info` shows the limits of the account'
