import {type ConsumerInfo, isPush} from '#core/jetstream/api/consumers.ts'

/** The state of a consumer at some time between the request and its response. */
export type Snapshot = {info: ConsumerInfo; requested: number; received: number}

/** In a cluster, an answer can reach the consumer this much (ms) earlier or later than us. */
export const ROUTE_MS = 1000

const readTime = (time: string | undefined): number => Date.parse(time ?? '') || 0

const hasSameCounts = ({info: one}: Snapshot, {info: other}: Snapshot): boolean =>
  one.delivered?.consumer_seq === other.delivered?.consumer_seq &&
  one.num_ack_pending === other.num_ack_pending

/** Notices that the server has processed answers while none has arrived here. */
export class UnseenAnswers {
  private snapshots: Snapshot[] = []
  private lastAnswer = Number.NEGATIVE_INFINITY
  /** When the server first reported an answer that we had not seen. */
  private since: number | undefined

  /** Whether some have certainly been missed. */
  get exist(): boolean {
    const clock = this.snapshots.at(-1)?.requested ?? 0
    return clock - (this.since ?? Infinity) > ROUTE_MS
  }

  addAnswer(now: number): void {
    this.lastAnswer = now
    if (this.since !== undefined && now - this.since < ROUTE_MS) this.since = undefined
  }

  /**
   * @param isFirst whether earlier snapshots say nothing about this one, as after an election
   * @param hasOverdue whether a delivery has outlasted its wait by ROUTE_MS
   */
  addSnapshot(snapshot: Snapshot, isFirst: boolean, hasOverdue: boolean): void {
    const [previous, beforeThat] = isFirst ? [] : this.snapshots.toReversed()
    this.snapshots = previous ? [previous, snapshot] : [snapshot]
    if (!previous || this.lastAnswer > previous.requested - ROUTE_MS) return

    const isNewer = (field: 'ack_floor' | 'delivered') =>
      readTime(snapshot.info[field]?.last_active) > readTime(previous.info[field]?.last_active)

    // Progress reports and delayed rejections renew the time of the last delivery. Replicas renew
    // it, too, a moment after a delivery.
    const isQuiet = beforeThat !== undefined && hasSameCounts(snapshot, beforeThat)
    const isPostponed =
      (isQuiet && isNewer('delivered')) ||
      (hasOverdue && this.lastAnswer === -Infinity && couldRedeliver(snapshot))
    if (isNewer('ack_floor') || isPostponed) this.since ??= snapshot.received
  }
}

/** Whether a worker is ready for pending messages, and yet none of them was redelivered. */
function couldRedeliver({info}: Snapshot): boolean {
  const {config, num_waiting: pulls = 0, num_ack_pending: pending = 0} = info
  const hasWorker = isPush(config) ? info.push_bound === true : pulls > 0
  const redelivers = !info.paused && config.max_deliver !== 1 && !config.priority_groups?.length
  return hasWorker && redelivers && pending > 0 && !info.num_redelivered
}
