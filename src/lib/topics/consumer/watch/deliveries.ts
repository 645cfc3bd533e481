// A watcher sees the answers of workers (ack, nak, term, progress) and regular snapshots of the
// consumer's state, but not the deliveries. However, each delivery takes the next consumer
// sequence, so a snapshot or an answer with a sequence proves that all deliveries up to it have
// been made. The time of a delivery is therefore known only within bounds, and the bound that
// favours the workers is used. Sequences are consumer sequences, and times are `performance.now()`.
import {type Integer, maxOfList, minOfList, minus, plus} from '#core/base/integers.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import {countRedeliveries} from '#core/jetstream/health/consumer.ts'
import type {Answer} from './answer.ts'
import {ROUTE_MS, type Snapshot, UnseenAnswers} from './unseen.ts'

/** Limits the memory. Beyond it, the older half of the open deliveries is forgotten. */
const MAX_OPEN = 100_000

/** The `earliestStart` of a delivery that was made before the baseline. */
const BEFORE_BASELINE = -Infinity

/** An answer after the ack wait. */
export type Lateness = {
  /** A lower bound of the time (ms) from the delivery to its answer. */
  after: number
  /** The ack wait (ms) of this delivery. */
  wait: number
  /** Whether the delivery was made before the baseline, so that it may have taken much longer. */
  isBeforeBaseline: boolean
}

/** A delivery without an answer, other than progress reports. */
type OpenDelivery = {
  /** Its ack wait began between these two times. `latestStart` is Infinity if it is unknown. */
  earliestStart: number
  latestStart: number
  /** The sequence of its message in the stream, if the snapshots or a progress report show it. */
  streamSequence?: Integer
  /** 1 for the first delivery of a message. Known only after a progress report. */
  attempt?: number
  /** Set if a progress report was late. */
  lateProgressReport?: Lateness
  /**
   * `overdue` has outlasted its ack wait. For `endedEarly`, the server has stopped waiting before
   * that, although we have seen no answer.
   */
  state: 'waiting' | 'overdue' | 'endedEarly'
}

/**
 * The snapshot from which deliveries are tracked one by one. Those after `ackFloor` and up to
 * `highestKnown` were made earlier, and their ack wait began no later than `latestStart`.
 */
type Baseline = {ackFloor: number; highestKnown: number; latestStart: number}

/** The ack waits of the first, second and further deliveries of a message, in milliseconds. */
export const listAckWaits = ({backoff, ack_wait: wait = 0}: ConsumerConfig): number[] =>
  (backoff?.length ? backoff : [wait]).map((nanoseconds) => Number(nanoseconds) / 1e6)

export const needsAnswers = ({ack_policy: policy}: ConsumerConfig): boolean =>
  policy === 'explicit' || policy === 'all'

/** The number of deliveries that a consumer has made, which is its highest sequence. */
const countDelivered = ({info}: Snapshot): number => Number(info.delivered?.consumer_seq ?? 0)

/** Matches the answers of workers with the deliveries of a consumer. */
export class Deliveries {
  /** The deliveries since the first snapshot, and earlier ones for which an answer has arrived. */
  deliveryCount = 0
  /** The longest time (ms) that an answer has taken, at least. */
  slowestAnswerMs = 0
  /** For how long workers held unacknowledged messages, and the most that they held at once. */
  readonly workerLoad = {busyMs: 0, mostHeld: 0}
  /** Whether an answer had a sequence that this consumer has not reached, and so is another's. */
  hasForeignAnswers = false

  private latestSnapshot: Snapshot
  /** The result of `listAckWaits` for `latestSnapshot`. */
  private ackWaits: number[]
  private readonly unseenAnswers = new UnseenAnswers()

  /** The highest sequence that a snapshot or an answer has shown. */
  private highestKnown = 0
  /** `highestKnown` when the latest snapshot arrived. */
  private highestKnownAtSnapshot = 0
  /** `highestKnown` at the first baseline of the watch; undefined until then. */
  private highestKnownAtStart: number | undefined

  // Once a snapshot has set the baseline, each new delivery is added to `open`, and its answer
  // removes it. `restartTracking` clears both, until a later snapshot sets a new baseline.
  private baseline: Baseline | undefined
  /** By sequence, ascending, except for those from before the baseline that reported progress. */
  private readonly open = new Map<number, OpenDelivery>()
  /** Whether deliveries were left out of `open`, because it was full or they need no answer. */
  private hasUntrackedDeliveries = false
  /** With the ack policy `all`: the highest sequence that was acknowledged. */
  private acknowledgedUpTo = 0

  constructor(initial: Snapshot) {
    this.latestSnapshot = initial
    this.ackWaits = listAckWaits(initial.info.config)
  }

  /**
   * When the latest snapshot was requested. Answers that were sent before that have arrived ahead
   * of its response. Ages are measured up to this time and not up to now, so that workers are not
   * blamed if this process was suspended or is behind.
   */
  private get caughtUpAt(): number {
    return this.latestSnapshot.requested
  }

  /** To be called when answers may have been missed, or deliveries lost. */
  restartTracking(): void {
    this.open.clear()
    this.baseline = undefined
  }

  /** @returns `isRepeated` if its delivery was answered before, and `late` if it is late */
  addAnswer(answer: Answer, now: number): {isRepeated: boolean; late?: Lateness} {
    const {type, consumer_sequence: sequence, deliveries: attempt} = answer
    this.unseenAnswers.addAnswer(now)
    this.openDeliveriesUpTo(sequence, now)

    const delivery = this.open.get(sequence) ?? this.countEarlierDelivery(sequence)
    // A delivery that is not open was answered before, unless it was never tracked.
    if (!delivery) return {isRepeated: !this.hasUntrackedDeliveries}

    const late = this.measureLateness(delivery, attempt)
    if (type === 'progress') {
      // A progress report restarts the ack wait.
      const earliestStart = this.caughtUpAt
      this.open.set(sequence, {
        earliestStart,
        latestStart: now,
        streamSequence: answer.sequence,
        attempt,
        lateProgressReport: late,
        state: 'waiting',
      })
      return {isRepeated: false, late}
    }

    this.open.delete(sequence)
    const coversEarlier = type !== 'nak' && this.latestSnapshot.info.config.ack_policy === 'all'
    const lateForEarlier = coversEarlier ? this.closeDeliveriesBefore(sequence) : undefined
    return {isRepeated: false, late: late ?? lateForEarlier}
  }

  /** Returns the number of deliveries that have become overdue. */
  addSnapshot(snapshot: Snapshot): number {
    const previous = this.latestSnapshot
    const reportedSequence = countDelivered(snapshot)
    const isBelowKnown = reportedSequence < this.highestKnownAtSnapshot
    if (isBelowKnown) this.fallBackTo(snapshot)

    // New deliveries were made after `caughtUpAt`, so `latestSnapshot` must still be the previous.
    const lacksBaseline = !this.baseline
    this.openDeliveriesUpTo(reportedSequence, snapshot.received)
    if (lacksBaseline && !isBelowKnown) this.setBaseline(snapshot)

    this.deriveStreamSequences(previous, snapshot)
    this.addWorkerLoad(previous, snapshot)

    this.latestSnapshot = snapshot
    this.highestKnownAtSnapshot = this.highestKnown
    this.ackWaits = listAckWaits(snapshot.info.config)
    if (this.open.size >= MAX_OPEN) this.forgetOlderHalf()

    // The answers from before the previous snapshot have had time to arrive.
    const overdue = this.markEndedAtServer(previous) + this.markOverdueByAge()
    this.unseenAnswers.addSnapshot(snapshot, lacksBaseline, this.isOldestLongOverdue())
    return overdue
  }

  /** Handles a new snapshot with fewer deliveries than were known before it was requested. */
  private fallBackTo(snapshot: Snapshot): void {
    const reportedSequence = countDelivered(snapshot)
    // The state of a replicated consumer can be a moment behind its deliveries.
    const isSnapshotExact = this.baseline !== undefined && !snapshot.info.cluster?.replicas
    // If the consumer's own count has not gone back, the higher sequence was another consumer's.
    const hasGoneBack = reportedSequence < countDelivered(this.latestSnapshot)
    this.hasForeignAnswers ||= isSnapshotExact && !hasGoneBack
    this.restartTracking()
    this.highestKnown = reportedSequence
  }

  private addWorkerLoad(previous: Snapshot, snapshot: Snapshot): void {
    const held = Number(snapshot.info.num_ack_pending ?? 0)
    this.workerLoad.mostHeld = Math.max(this.workerLoad.mostHeld, held)
    if (held > 0) this.workerLoad.busyMs += snapshot.received - previous.received
  }

  /** Whether the oldest open delivery has outlasted the longest ack wait by more than ROUTE_MS. */
  private isOldestLongOverdue(): boolean {
    const [oldest] = this.open.values()
    const age = this.caughtUpAt - (oldest?.latestStart ?? Infinity)
    return age > maxOfList(this.ackWaits) + ROUTE_MS
  }

  private setBaseline(snapshot: Snapshot): void {
    const {ts, delivered, ack_floor: floor} = snapshot.info
    const {highestKnown} = this
    this.highestKnownAtStart ??= highestKnown
    this.acknowledgedUpTo = Number(floor?.consumer_seq ?? 0)

    // No ack wait began after `last_active`, which progress reports renew, too. That does not hold
    // if an answer has shown a later delivery. If the server omits a time, `idleMs` is NaN.
    const idleMs = Date.parse(ts ?? '') - Date.parse(delivered?.last_active ?? '')
    const wasIdle = idleMs > 0 && countDelivered(snapshot) === highestKnown
    const latestStart = snapshot.received - (wasIdle ? idleMs : 0)
    this.baseline = {ackFloor: this.acknowledgedUpTo, highestKnown, latestStart}
  }

  /** If each delivery between two snapshots took the next message, their sequences are known. */
  private deriveStreamSequences(
    {info: {delivered: from}}: Snapshot,
    {info: {delivered: to}}: Snapshot,
  ): void {
    const first = Number(from?.consumer_seq ?? 0)
    const count = Number(to?.consumer_seq ?? 0) - first
    if (count !== minus(to?.stream_seq ?? 0, from?.stream_seq ?? 0)) return
    for (let i = 1; i <= Math.min(count, MAX_OPEN); i++) {
      const delivery = this.open.get(first + i)
      if (delivery) delivery.streamSequence = plus(from?.stream_seq ?? 0, i)
    }
  }

  /**
   * The known stream sequences of overdue deliveries, the age (ms) of the first of them, and
   * whether the ack floor is still before the start of the watch.
   */
  describeOverdue(): {messages: Integer[]; age: number; hasUnacknowledgedFromBefore: boolean} {
    const overdue = [...this.open.values()].filter(({state}) => state === 'overdue')
    const messages = overdue.flatMap(({streamSequence}) => streamSequence ?? [])
    const hasUnacknowledgedFromBefore =
      (this.latestSnapshot.info.ack_floor?.consumer_seq ?? 0) < (this.highestKnownAtStart ?? 0)
    return {
      messages,
      hasUnacknowledgedFromBefore,
      age: this.caughtUpAt - (overdue[0]?.latestStart ?? this.caughtUpAt),
    }
  }

  /** Whether the snapshots prove that the server has processed answers that we did not see. */
  get hasProofOfUnseenAnswers(): boolean {
    return this.unseenAnswers.isCertain
  }

  /**
   * Counts the open deliveries. A slow worker may still answer those that are overdue, so they are
   * only `unanswered` if some are much older than the slowest answer.
   *
   * `hasUnseenAnswers` extends `hasProofOfUnseenAnswers` by a weaker sign: a delivery has
   * `endedEarly` long ago, and its answer has still not arrived here.
   */
  countOpen(): {open: number; overdue: number; unanswered: number; hasUnseenAnswers: boolean} {
    const all = [...this.open.values()]
    const overdue = all.filter(({state}) => state === 'overdue')
    const isBeyondSlowestAnswer = ({latestStart}: OpenDelivery) =>
      this.caughtUpAt - latestStart > 2 * this.slowestAnswerMs
    const hasEndedLongAgo = (delivery: OpenDelivery) =>
      delivery.state === 'endedEarly' &&
      isBeyondSlowestAnswer(delivery) &&
      this.caughtUpAt - delivery.latestStart > ROUTE_MS

    // A late acknowledgement also ends the redelivery of its message, which then gets no answer
    // of its own. So with late answers, an early end is no sign of an unseen answer.
    const hasLateAnswers = this.slowestAnswerMs > minOfList(this.ackWaits)
    return {
      open: all.length,
      overdue: overdue.length,
      unanswered: overdue.some(isBeyondSlowestAnswer) ? overdue.length : 0,
      hasUnseenAnswers:
        this.hasProofOfUnseenAnswers || (!hasLateAnswers && all.some(hasEndedLongAgo)),
    }
  }

  /** Notes that the deliveries up to this sequence have been made, and opens the new ones. */
  private openDeliveriesUpTo(upTo: number, now: number): void {
    const previous = this.highestKnown
    this.highestKnown = Math.max(previous, upTo)
    if (this.highestKnownAtStart !== undefined) this.deliveryCount += this.highestKnown - previous
    if (!this.baseline) return

    const room = needsAnswers(this.latestSnapshot.info.config) ? MAX_OPEN - this.open.size : 0
    this.hasUntrackedDeliveries ||= upTo - previous > room
    for (let sequence = Math.max(previous, upTo - room) + 1; sequence <= upTo; sequence++) {
      this.open.set(sequence, {earliestStart: this.caughtUpAt, latestStart: now, state: 'waiting'})
    }
  }

  /**
   * For an answer whose delivery is not open: counts that delivery if it is from before the watch,
   * and returns the bounds of its start. Undefined if the delivery was made after the baseline.
   */
  private countEarlierDelivery(sequence: number): OpenDelivery | undefined {
    const {baseline} = this
    if (baseline && sequence > baseline.highestKnown) return undefined

    if (sequence <= (this.highestKnownAtStart ?? Infinity)) this.deliveryCount++
    // Without an upper bound of its start, a delivery is never late.
    const hasUpperBound = baseline && sequence > baseline.ackFloor
    return {
      earliestStart: BEFORE_BASELINE,
      latestStart: hasUpperBound ? baseline.latestStart : Infinity,
      state: 'waiting',
    }
  }

  /** Also updates `slowestAnswerMs`. A delivery stays late once a progress report was late. */
  private measureLateness(
    delivery: OpenDelivery,
    attempt: number | undefined,
  ): Lateness | undefined {
    const minAnswerMs = this.caughtUpAt - delivery.latestStart
    const ackWaitMs = this.findAckWait(attempt)
    this.slowestAnswerMs = Math.max(this.slowestAnswerMs, minAnswerMs)
    const isBeforeBaseline = delivery.earliestStart === BEFORE_BASELINE
    return (
      delivery.lateProgressReport ??
      (minAnswerMs > ackWaitMs
        ? {after: minAnswerMs, wait: ackWaitMs, isBeforeBaseline}
        : undefined)
    )
  }

  /** The ack wait (ms) of an attempt. If the attempt is unknown, it is the longest wait. */
  private findAckWait(attempt: number | undefined): number {
    if (attempt === undefined) return maxOfList(this.ackWaits)
    return this.ackWaits[Math.min(attempt, this.ackWaits.length) - 1]!
  }

  /**
   * With the ack policy `all`, an acknowledgement also answers the deliveries before it.
   *
   * @returns the lateness of the first of them that is late
   */
  private closeDeliveriesBefore(upTo: number): Lateness | undefined {
    let late: Lateness | undefined
    const first = Math.max(this.acknowledgedUpTo, upTo - MAX_OPEN) + 1
    for (let sequence = first; sequence < upTo; sequence++) {
      const delivery = this.open.get(sequence)
      if (delivery) late ??= this.measureLateness(delivery, delivery.attempt)
      this.open.delete(sequence)
    }
    this.acknowledgedUpTo = Math.max(this.acknowledgedUpTo, upTo)
    return late
  }

  /**
   * Finds the deliveries for which the server no longer waited at a snapshot: those up to its ack
   * floor, and the oldest ones beyond its number of pending acknowledgements. Deliveries with a
   * progress report are left to `markOverdueByAge`.
   *
   * @returns how many of them are overdue
   */
  private markEndedAtServer({info, received}: Snapshot): number {
    const reportedSequence = Number(info.delivered?.consumer_seq ?? 0)
    const floor = Number(info.ack_floor?.consumer_seq ?? 0)
    const waiting = [...this.open].filter(
      ([sequence, {state, attempt}]) =>
        sequence <= reportedSequence && state === 'waiting' && attempt === undefined,
    )
    const noLongerPending = waiting.length - Number(info.num_ack_pending ?? 0)
    const shortestWait = minOfList(this.ackWaits)

    let overdue = 0
    for (const [i, [sequence, delivery]] of waiting.entries()) {
      if (sequence > floor && i >= noLongerPending) break
      // If it ended before any ack wait could expire, an answer must have ended it.
      delivery.state = received - delivery.earliestStart < shortestWait ? 'endedEarly' : 'overdue'
      if (delivery.state === 'overdue') overdue++
    }
    return overdue
  }

  /** Marks the deliveries that have outlasted their ack wait, and returns their number. */
  private markOverdueByAge(): number {
    const areFirstDeliveries = countRedeliveries(this.latestSnapshot.info) === 0
    const usualWait = this.findAckWait(areFirstDeliveries ? 1 : undefined)

    let overdue = 0
    for (const delivery of this.open.values()) {
      const wait = delivery.attempt ? this.findAckWait(delivery.attempt) : usualWait
      if (delivery.state !== 'waiting' || this.caughtUpAt - delivery.latestStart <= wait) continue
      delivery.state = 'overdue'
      overdue++
    }
    return overdue
  }

  private forgetOlderHalf(): void {
    this.hasUntrackedDeliveries = true
    for (const sequence of this.open.keys()) {
      if (this.open.size <= MAX_OPEN / 2) return
      this.open.delete(sequence)
    }
  }
}
