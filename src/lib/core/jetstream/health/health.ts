import {serverClock} from '#core/output/human.ts'
import type {Problem} from '#core/output/layout/findings.ts'
import type {ClusterInfo} from '../api/cluster.ts'
import type {ConsumerInfo} from '../api/consumers.ts'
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

/** Chooses the advice if a check has several causes. It is no part of the JSON. */
export type ProblemCause = 'max consumers' | 'unmatched' | 'exhausted'

/** `causes` has several entries if the figures do not tell them apart. */
export type CausedProblem = HealthProblem & {causes?: ProblemCause[]}

/** Client libraries leave such a consumer to expire after they have listed or watched a bucket. */
export const isLeftToExpire = ({config, push_bound: isBound}: ConsumerInfo): boolean =>
  Boolean(config.deliver_subject) &&
  !config.durable_name &&
  config.ack_policy === 'none' &&
  !isBound

export const critical = (check: HealthCheck, evidence: string): HealthProblem => ({
  check,
  severity: 'critical',
  evidence,
})

export const warning = (
  check: HealthCheck,
  evidence: string,
  causes?: ProblemCause[],
): CausedProblem => ({
  check,
  severity: 'warning',
  evidence,
  ...(causes && {causes}),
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
