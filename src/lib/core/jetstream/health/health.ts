import {serverClock} from '../../output/human.ts'
import type {Problem} from '../../output/layout/findings.ts'
import type {ClusterInfo} from '../api/cluster.ts'
import {leaderWarning, replicaWarnings, stuckMoveWarning} from '../cluster/cluster-info.ts'

/**
 * Problems in the state of streams and consumers, by the names of their checks in `lint` and
 * `server doctor`. All commands that show problems use these.
 */
type HealthCheck =
  | 'leader'
  | 'interest'
  | 'blocked'
  | 'lost'
  | 'full'
  | 'mirrors'
  | 'origin'
  | 'lagging-replicas'
  | 'stuck-moves'
  | 'no-client'
  | 'skipped'
  | 'ahead'
  | 'behind'
  | 'stuck-messages'
  | 'redelivered'
  | 'paused'
  | 'thresholds'

/** A problem of a stream or consumer. Critical problems lose or stop messages. */
export type HealthProblem = Problem & {
  check: HealthCheck
  /** Among the problems of a stream: the consumer that has it. */
  consumer?: string
}

export const critical = (check: HealthCheck, evidence: string): HealthProblem => ({
  check,
  severity: 'critical',
  evidence,
})

export const warning = (check: HealthCheck, evidence: string): HealthProblem => ({
  check,
  severity: 'warning',
  evidence,
})

/** Problems of the servers that replicate a stream or consumer. */
export function clusterProblems(info: {
  cluster?: ClusterInfo | null
  ts?: string
}): HealthProblem[] {
  const {cluster} = info
  const stuck = stuckMoveWarning(cluster, serverClock(info))
  const leaderless = leaderWarning(cluster)
  return [
    ...(leaderless ? [critical('leader', leaderless)] : []),
    ...(stuck ? [warning('stuck-moves', stuck)] : []),
    ...replicaWarnings(cluster).map((evidence) => warning('lagging-replicas', evidence)),
  ]
}
