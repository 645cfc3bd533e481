import {growth, type Integer, plus} from '#core/base/integers.ts'
import type {ClusterInfo} from '#core/jetstream/api/cluster.ts'
import type {ConsumerInfo} from '#core/jetstream/api/consumers.ts'
import {describeMove} from '#core/jetstream/cluster/cluster-info.ts'
import {formatNumber} from '#core/output/human.ts'
import type {Problem} from '#core/output/layout/findings.ts'
import {formatCommandLine, type KeyAction, problemCell} from './view.ts'

// Cells and keys that the lists of streams, buckets and consumers share.

/**
 * The number of messages that a consumer has not processed: not delivered yet, or not acknowledged
 * yet.
 */
export const getLag = ({num_pending = 0, num_ack_pending = 0}: ConsumerInfo): Integer =>
  plus(num_pending, num_ack_pending)

export const formatRate = (rate: number | undefined): string =>
  rate === undefined ? '-' : formatNumber(Math.round(rate))

/** Computes the rates at which several counters grow, each with its own name. */
export function trackRates(): (name: string, count: Integer) => number | undefined {
  const known = new Map<string, ReturnType<typeof growth>>()
  return (name, count) => {
    const grown = known.getOrInsertComputed(name, growth)
    return grown(count)
  }
}

/** Empty without a cluster. */
export const getLeader = (cluster: ClusterInfo | null | undefined): string =>
  cluster?.name ? (cluster.leader ?? 'none') : ''

/** The text of the column Problem. Without a problem, it shows a move of replicas. */
export const describeState = (
  problem: Problem | undefined,
  cluster: ClusterInfo | null | undefined,
): string => problemCell(problem) || (describeMove(cluster) ?? '')

/** The command does not ask for confirmation, so the user confirms the command line. */
export const newLeader = (
  topic: string,
  cluster: ClusterInfo | null | undefined,
  ...names: string[]
): KeyAction[] =>
  cluster?.name
    ? [{key: 'l', line: `${formatCommandLine(`${topic} cluster step-down`, ...names)} `}]
    : []
