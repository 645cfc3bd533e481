import type {ClusterInfo} from '#core/jetstream/api/cluster.ts'
import {isOneFailureAway} from '#core/jetstream/cluster/cluster-info.ts'
import {formatNames} from '../thresholds/status.ts'
import type {LintFinding} from './catalog.ts'

const isOfReplicas = ({check}: LintFinding) => check === 'leader' || check === 'lagging-replicas'

/**
 * A server that is down affects a stream and all its consumers in the same way. This makes one
 * problem of them. Consumers keep their own if it is worse than that of the stream.
 *
 * @param cluster of the stream
 */
export function mergeReplicaProblems(
  problems: LintFinding[],
  cluster: ClusterInfo | null | undefined,
): LintFinding[] {
  const own = problems.filter((problem) => isOfReplicas(problem) && !problem.consumer)
  const [first] = own
  if (!first) return problems

  const shared = problems.filter(
    ({check, consumer}) => consumer && (check === first.check || check === 'lagging-replicas'),
  )
  const consumers = [...new Set(shared.flatMap(({consumer}) => consumer ?? []))]
  const parts = own.map(({evidence}) => evidence)
  if (isOneFailureAway(cluster)) parts.push('one more failure stops it')
  if (consumers.length > 0) parts.push(`also affected: its consumers ${formatNames(consumers)}`)

  const merged = new Set([...own, ...shared])
  return [
    {...first, evidence: parts.join('; ')},
    ...problems.filter((problem) => !merged.has(problem)),
  ]
}
