// A stream with `max_bytes` reserves that size in the storage limit of its account, once for each
// copy that counts. Servers since 2.10 that lack the behaviour `countsOwnReplicas` count the new
// size of a stream only once, however many replicas it has.

import {serverHas} from '#core/base/server-versions.ts'
import {
  type ConfigForLimits,
  findStorageKind,
  findStorageLimit,
  findTierOrAccount,
} from './account-limits.ts'
import type {AccountInfo} from './requirements.ts'

const readSize = (config?: ConfigForLimits): number => Math.max(0, Number(config?.max_bytes ?? 0))
const readReplicas = (config?: ConfigForLimits): number => config?.num_replicas || 1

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
  config: ConfigForLimits,
  streams: ConfigForLimits[],
  rule: 'mild' | 'accepted' | 'strict' = 'mild',
): number {
  const tier = findTierOrAccount(account, config)
  const kind = findStorageKind(config)
  const limit = findStorageLimit(account, config)

  // Since 2.10, the limit of a tier is for one replica.
  const countsReplicas = tier === account || !serverHas(version, 'limitsPerReplica')
  const countCopies = (one?: ConfigForLimits) => (countsReplicas ? readReplicas(one) : 1)
  const others = streams.filter(
    (one) =>
      one.name !== config.name &&
      findTierOrAccount(account, one) === tier &&
      findStorageKind(one) === kind,
  )
  const findLeftByOthers = (copiesOf: (one: ConfigForLimits) => number) =>
    limit - others.reduce((sum, one) => sum + readSize(one) * copiesOf(one), 0)

  // The size with which all copies fit.
  const exact = Math.floor(findLeftByOthers(countCopies) / countCopies(config))
  if (!serverHas(version, 'limitsPerReplica') || serverHas(version, 'countsOwnReplicas')) {
    return Math.max(0, exact)
  }

  // Server 2.10 multiplies the sizes of all other streams by the replicas of this stream. If this
  // stream exists, its further copies count with their present size.
  const existing = streams.find(({name}) => name === config.name)
  const byRuleOf210 =
    findLeftByOthers(() => countCopies(config)) - readSize(existing) * (countCopies(existing) - 1)
  // Later versions may count each stream with its own replicas. Which of them do is not known.
  const byNewerRule = serverHas(version, 'mayCountOtherReplicas')
    ? findLeftByOthers(countCopies)
    : byRuleOf210
  if (rule === 'mild') return Math.max(0, byRuleOf210, byNewerRule)
  return Math.max(0, Math.min(byRuleOf210, byNewerRule, rule === 'strict' ? exact : Infinity))
}
