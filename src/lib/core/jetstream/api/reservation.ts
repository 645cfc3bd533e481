import {serverHas} from '#core/base/server-versions.ts'
import {findStorageKind, findStorageLimit, findTier, type Placed} from './account-limits.ts'
import type {AccountInfo} from './requirements.ts'

const readSize = (config?: Placed): number => Math.max(0, Number(config?.max_bytes ?? 0))
const readReplicas = (config?: Placed): number => config?.num_replicas || 1

/**
 * The largest `max_bytes` that the storage limit of the account leaves for a stream
 * (`checkAccountLimits` of the server); Infinity without a limit. The reserved bytes in the info of
 * the account do not tell, because they count each stream once.
 *
 * @param streams all of the account, including this one if it exists
 * @param rule how to treat servers that count too few replicas. `mild` gives the largest size that
 *   such a server may accept, `accepted` one that it certainly accepts, and `strict` one with which
 *   all replicas really fit into the account.
 */
export function findReservable(
  account: AccountInfo,
  version: string,
  config: Placed,
  streams: Placed[],
  rule: 'mild' | 'accepted' | 'strict' = 'mild',
): number {
  const tier = findTier(account, config)
  const kind = findStorageKind(config)
  const limit = findStorageLimit(account, config)

  // Since 2.10, the limit of a tier is for one replica.
  const countsReplicas = tier === account || !serverHas(version, 'limitsPerReplica')
  const count = (one?: Placed) => (countsReplicas ? readReplicas(one) : 1)
  const others = streams.filter(
    (one) =>
      one.name !== config.name && findTier(account, one) === tier && findStorageKind(one) === kind,
  )
  const findFree = (countCopies: (one: Placed) => number) =>
    limit - others.reduce((sum, one) => sum + readSize(one) * countCopies(one), 0)

  const strict = Math.floor(findFree(count) / count(config))
  if (!serverHas(version, 'limitsPerReplica') || serverHas(version, 'countsOwnReplicas')) {
    return Math.max(0, strict)
  }

  // Server 2.10 multiplies the sizes of all other streams by the replicas of this stream. It counts
  // the growth of this stream only once.
  const before = streams.find(({name}) => name === config.name)
  const old = findFree(() => count(config)) - readSize(before) * (count(before) - 1)
  const later = serverHas(version, 'mayCountOtherReplicas') ? findFree(count) : old
  if (rule === 'mild') return Math.max(0, old, later)
  return Math.max(0, Math.min(old, later, rule === 'strict' ? strict : Infinity))
}
