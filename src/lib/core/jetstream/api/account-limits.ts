import type {AccountInfo} from './requirements.ts'
import type {StreamConfig} from './streams.ts'

export type Placed = Partial<Pick<StreamConfig, 'name' | 'storage' | 'num_replicas' | 'max_bytes'>>

/** The size limit of a stream if the account requires one, and has room for it. */
export const DEFAULT_MAX_BYTES = 256 * 1024 * 1024

export const findTier = (account: AccountInfo, {num_replicas: replicas}: Placed) =>
  account.tiers?.[`R${replicas || 1}`] ?? account

/** An account with tiers has no limits of its own: servers report them as 0. */
export const lacksTier = (account: AccountInfo, config: Placed): boolean =>
  Boolean(account.tiers) && findTier(account, config) === account

/** The word for the storage of a stream in the limits of an account. */
export const findStorageKind = ({storage}: Placed) => (storage === 'memory' ? 'memory' : 'storage')

/** The limit of the account for the tier and the storage of a stream, in bytes, or Infinity. */
export function findStorageLimit(account: AccountInfo, config: Placed): number {
  const limit = Number(findTier(account, config).limits?.[`max_${findStorageKind(config)}`] ?? -1)
  return limit < 0 ? Infinity : limit
}

/** The bytes that stored messages leave of that limit, for all replicas together. */
export function findUnused(account: AccountInfo, config: Placed): number {
  const tier = findTier(account, config)
  // The usage includes all replicas, and so does the limit of an account without tiers.
  const copies = tier === account ? 1 : config.num_replicas || 1
  return findStorageLimit(account, config) * copies - Number(tier[findStorageKind(config)] ?? 0)
}

export const SEE_LIMITS = '`nats account info` shows the limits of the account'
