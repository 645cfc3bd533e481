import {serverHas} from '../../base/server-versions.ts'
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
 * @param choose between the rules that a server may have: by default the milder one
 */
export function findReservable(
  account: AccountInfo,
  version: string,
  config: Placed,
  streams: Placed[],
  choose = Math.max,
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

  if (!serverHas(version, 'limitsPerReplica') || serverHas(version, 'countsOwnReplicas')) {
    return Math.max(0, Math.floor(findFree(count) / count(config)))
  }

  // Server 2.10 counts other streams with the replicas of this one, and what this one adds once.
  const before = streams.find(({name}) => name === config.name)
  const old = findFree(() => count(config)) - readSize(before) * (count(before) - 1)
  const later = serverHas(version, 'mayCountOtherReplicas') ? findFree(count) : old
  return Math.max(0, choose(old, later))
}
