// An account has either one set of JetStream limits, or tiers: one set for each number of replicas
// (`R1`, `R3`). Without tiers, the storage limit is for all replicas of the streams together. The
// limit of a tier is for one replica.

import type {AccountInfo} from './requirements.ts'
import type {StreamConfig} from './streams.ts'

/** The part of a stream's configuration that counts against the limits of the account. */
export type ConfigForLimits = Partial<
  Pick<StreamConfig, 'name' | 'storage' | 'num_replicas' | 'max_bytes'>
>

/** The size limit of a stream if the account requires one, and has room for it. */
export const DEFAULT_MAX_BYTES = 256 * 1024 * 1024

/** The usage and limits that apply to a stream. Without such a tier, this is the account itself. */
export const findTierOrAccount = (
  account: AccountInfo,
  {num_replicas: replicas}: ConfigForLimits,
) => account.tiers?.[`R${replicas || 1}`] ?? account

/**
 * Whether the account has tiers, but none for this stream. The limits of the account itself are
 * then no substitute: servers report them as 0.
 */
export const lacksTier = (account: AccountInfo, config: ConfigForLimits): boolean =>
  Boolean(account.tiers) && findTierOrAccount(account, config) === account

/** The word for the storage of a stream in the limits of an account. */
export const findStorageKind = ({storage}: ConfigForLimits) =>
  storage === 'memory' ? 'memory' : 'storage'

/** The limit of the account for the tier and the storage of a stream, in bytes, or Infinity. */
export function findStorageLimit(account: AccountInfo, config: ConfigForLimits): number {
  const limit = Number(
    findTierOrAccount(account, config).limits?.[`max_${findStorageKind(config)}`] ?? -1,
  )
  return limit < 0 ? Infinity : limit
}

/** The bytes of the storage limit that no messages use, for all replicas together. */
export function findUnusedBytes(account: AccountInfo, config: ConfigForLimits): number {
  const tier = findTierOrAccount(account, config)
  // The usage includes all replicas, so the limit of a tier has to be multiplied.
  const copies = tier === account ? 1 : config.num_replicas || 1
  return findStorageLimit(account, config) * copies - Number(tier[findStorageKind(config)] ?? 0)
}

export const SEE_LIMITS = '`nats account info` shows the limits of the account'
