import {type ConsumerInfo, isPush} from '#core/jetstream/api/consumers.ts'

/** The state of a consumer at some time between `requested` and `received`. */
export type Snapshot = {info: ConsumerInfo; requested: number; received: number}

/** In a cluster, an answer can reach the consumer this much (ms) earlier or later than us. */
export const ROUTE_MS = 1000

const readTime = (time: string | undefined): number => Date.parse(time ?? '') || 0

const hasSameCounts = ({info: one}: Snapshot, {info: other}: Snapshot): boolean =>
  one.delivered?.consumer_seq === other.delivered?.consumer_seq &&
  one.num_ack_pending === other.num_ack_pending

/** Whether the server's time of the last acknowledgement or delivery has advanced. */
const hasAdvanced = (field: 'ack_floor' | 'delivered', before: Snapshot, after: Snapshot) =>
  readTime(after.info[field]?.last_active) > readTime(before.info[field]?.last_active)

/**
 * Notices that the server has processed answers while none has arrived here. A snapshot that shows
 * an answer raises a suspicion, which becomes certain unless an answer arrives within ROUTE_MS.
 *
 * All times in this class are `performance.now()`. The server's are only compared with each other.
 */
export class UnseenAnswers {
  private latest: Snapshot | undefined
  private beforeLatest: Snapshot | undefined
  private lastAnswerAt: number | undefined
  /** When the snapshot arrived that raised the suspicion; undefined without a suspicion. */
  private suspectedAt: number | undefined

  /** Whether answers have certainly been missed. */
  get isCertain(): boolean {
    const {latest, suspectedAt} = this
    if (!latest || suspectedAt === undefined) return false
    return latest.requested - suspectedAt > ROUTE_MS
  }

  addAnswer(now: number): void {
    this.lastAnswerAt = now
    const isInTime = this.suspectedAt !== undefined && now - this.suspectedAt < ROUTE_MS
    if (isInTime) this.suspectedAt = undefined
  }

  /**
   * @param startsAnew whether both stored snapshots are to be discarded, as after an election
   * @param hasOverdue whether a delivery has outlasted its wait by ROUTE_MS
   */
  addSnapshot(snapshot: Snapshot, startsAnew: boolean, hasOverdue: boolean): void {
    if (startsAnew) this.latest = undefined
    if (this.showsUnseenAnswer(snapshot, hasOverdue)) this.suspectedAt ??= snapshot.received
    this.beforeLatest = this.latest
    this.latest = snapshot
  }

  /** @param snapshot is not stored yet, so `latest` is the one before it */
  private showsUnseenAnswer(snapshot: Snapshot, hasOverdue: boolean): boolean {
    const {latest, beforeLatest, lastAnswerAt} = this
    if (!latest) return false

    // A recent answer explains any change.
    const hasSeenAnswer = lastAnswerAt !== undefined
    if (hasSeenAnswer && lastAnswerAt > latest.requested - ROUTE_MS) return false
    // The server has noted an acknowledgement since the previous snapshot.
    if (hasAdvanced('ack_floor', latest, snapshot)) return true

    // If the time of the last delivery advances without a delivery, a progress report or a delayed
    // rejection has renewed it. Replicas also renew that time a moment after a delivery, so there
    // must have been no delivery for two snapshots.
    const hadNoDelivery = beforeLatest !== undefined && hasSameCounts(snapshot, beforeLatest)
    if (hadNoDelivery && hasAdvanced('delivered', latest, snapshot)) return true

    // The server has not redelivered an overdue message although it could. So an answer must have
    // postponed the redelivery.
    return hasOverdue && !hasSeenAnswer && couldRedeliver(snapshot)
  }
}

/**
 * Whether a worker is ready for pending messages, and yet none of them was redelivered. With
 * priority groups, a waiting pull request does not prove that the server may serve it.
 */
function couldRedeliver({info}: Snapshot): boolean {
  const {config, num_waiting: pulls = 0, num_ack_pending: pending = 0} = info
  const hasWorker = isPush(config) ? info.push_bound === true : pulls > 0
  const redelivers = !info.paused && config.max_deliver !== 1 && !config.priority_groups?.length
  return hasWorker && redelivers && pending > 0 && !info.num_redelivered
}
