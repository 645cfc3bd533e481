import {type Integer, maxOfList, minOfList, minus, plus} from '#core/base/integers.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import {countRedeliveries} from '#core/jetstream/health/consumer.ts'
import type {Answer} from './answer.ts'
import {ROUTE_MS, type Snapshot, UnseenAnswers} from './unseen.ts'

/** Limits the memory. Beyond it, the older half of the open deliveries is forgotten. */
const MAX_OPEN = 100_000

/** An answer after the ack wait. Both are in milliseconds; `after` is a lower bound. */
export type Lateness = {after: number; wait: number; isFromBefore: boolean}

/** A delivery without an answer, other than progress reports. */
type OpenDelivery = {
  /** Its wait began between these two times. */
  earliest: number
  latest: number
  /** The sequence of its message, if the snapshots show it. */
  message?: Integer
  /** Known after a progress report. */
  deliveries?: number
  /** Set if a progress report was late. */
  late?: Lateness
  /**
   * `overdue` has outlasted its wait. `settled` has ended at the server before that, although we
   * have seen no answer.
   */
  state: 'waiting' | 'overdue' | 'settled'
}

/** The deliveries that were made before we could see all answers. */
type Earlier = {floor: number; last: number; time: number}

/** The ack waits of the first, second and further deliveries of a message, in milliseconds. */
export const listWaits = ({backoff, ack_wait: wait = 0}: ConsumerConfig): number[] =>
  (backoff?.length ? backoff : [wait]).map((nanoseconds) => Number(nanoseconds) / 1e6)

export const needsAnswers = ({ack_policy: policy}: ConsumerConfig): boolean =>
  policy === 'explicit' || policy === 'all'

/**
 * Matches the answers of workers with the deliveries of a consumer.
 *
 * Deliveries cannot be seen, but each one takes the next consumer sequence. So a snapshot or an
 * answer with a sequence proves that all deliveries up to it have been made. Times are bounds that
 * favour the workers: what is called late or overdue certainly is.
 */
export class Deliveries {
  count = 0
  /** The longest time (ms) that an answer has taken, at least. */
  slowest = 0
  /** The time (ms) in which workers had unacknowledged messages, and the most of these. */
  readonly load = {time: 0, peak: 0}
  /** Whether there were answers to deliveries that this consumer has not made. */
  hasForeignAnswers = false
  /** By consumer sequence, in ascending order. */
  private readonly open = new Map<number, OpenDelivery>()
  /** The highest consumer sequence that was delivered. */
  private last = 0
  /** With the ack policy `all`: the highest consumer sequence that was acknowledged. */
  private covered = 0
  /** Undefined until the first snapshot, and after `forget`. */
  private earlier: Earlier | undefined
  private snapshot: Snapshot
  private lastAtSnapshot = 0
  private waits: number[]
  /** The highest consumer sequence at the first snapshot. */
  private first: number | undefined
  private hasOverflowed = false
  private readonly unseen = new UnseenAnswers()

  constructor(first: Snapshot) {
    this.snapshot = first
    this.waits = listWaits(first.info.config)
  }

  /**
   * The time before which no further answer was sent. The present would be wrong if this process
   * was suspended or is behind.
   */
  private get clock(): number {
    return this.snapshot.requested
  }

  /** To be called when answers may have been missed, or deliveries lost. */
  forget(): void {
    this.open.clear()
    this.earlier = undefined
  }

  /** @returns `isRepeated` if its delivery was answered before, and how late it is */
  addAnswer(answer: Answer, now: number): {isRepeated: boolean; late?: Lateness} {
    const {type, consumer_sequence: sequence, deliveries} = answer
    this.unseen.addAnswer(now)
    this.addDeliveries(sequence, now)

    const own = this.open.get(sequence) ?? this.findEarlier(sequence)
    if (!own) return {isRepeated: !this.hasOverflowed}

    const late = this.judge(own, deliveries)
    if (type === 'progress') {
      const earliest = this.clock
      this.open.set(sequence, {
        earliest,
        latest: now,
        message: answer.sequence,
        deliveries,
        late,
        state: 'waiting',
      })
      return {isRepeated: false, late}
    }

    this.open.delete(sequence)
    const coversOthers = type !== 'nak' && this.snapshot.info.config.ack_policy === 'all'
    const lateForOthers = coversOthers ? this.cover(sequence) : undefined
    return {isRepeated: false, late: late ?? lateForOthers}
  }

  /** Returns the number of deliveries that have become overdue. */
  addSnapshot(snapshot: Snapshot): number {
    const previous = this.snapshot
    const {config, delivered, ack_floor: floor} = snapshot.info
    const last = Number(delivered?.consumer_seq ?? 0)
    const isReset = last < this.lastAtSnapshot
    // The state of a replicated consumer can be a moment behind its deliveries.
    const isCurrent = this.earlier !== undefined && !snapshot.info.cluster?.replicas
    const hasGoneBack = last < Number(previous.info.delivered?.consumer_seq ?? 0)
    this.hasForeignAnswers ||= isReset && isCurrent && !hasGoneBack
    if (isReset) {
      this.forget()
      this.last = last
    }

    const isFirst = !this.earlier
    this.addDeliveries(last, snapshot.received)
    if (isFirst && !isReset) {
      this.first ??= this.last
      this.covered = Number(floor?.consumer_seq ?? 0)
      // No wait began after the last activity, which progress reports renew, too.
      const idle = Date.parse(snapshot.info.ts ?? '') - Date.parse(delivered?.last_active ?? '')
      const time = snapshot.received - (idle > 0 && last === this.last ? idle : 0)
      this.earlier = {floor: this.covered, last: this.last, time}
    }

    this.nameMessages(previous, snapshot)
    const pending = Number(snapshot.info.num_ack_pending ?? 0)
    this.load.peak = Math.max(this.load.peak, pending)
    if (pending > 0) this.load.time += snapshot.received - previous.received

    this.snapshot = snapshot
    this.lastAtSnapshot = this.last
    this.waits = listWaits(config)
    if (this.open.size >= MAX_OPEN) this.forgetOlderHalf()

    // The answers from before the previous snapshot have had time to arrive.
    const overdue = this.markEnded(previous) + this.markOverdue()
    const [oldest] = this.open.values()
    const age = this.clock - (oldest?.latest ?? Infinity)
    this.unseen.addSnapshot(snapshot, isFirst, age > maxOfList(this.waits) + ROUTE_MS)
    return overdue
  }

  /** If each delivery between two snapshots took the next message, their sequences are known. */
  private nameMessages(
    {info: {delivered: from}}: Snapshot,
    {info: {delivered: to}}: Snapshot,
  ): void {
    const first = Number(from?.consumer_seq ?? 0)
    const count = Number(to?.consumer_seq ?? 0) - first
    if (count !== minus(to?.stream_seq ?? 0, from?.stream_seq ?? 0)) return
    for (let i = 1; i <= Math.min(count, MAX_OPEN); i++) {
      const delivery = this.open.get(first + i)
      if (delivery) delivery.message = plus(from?.stream_seq ?? 0, i)
    }
  }

  /**
   * The known messages of overdue deliveries, the age (ms) of the oldest, and whether the ack floor
   * is still before the start of the watch.
   */
  describeOverdue(): {messages: Integer[]; age: number; hasEarlier: boolean} {
    const overdue = [...this.open.values()].filter(({state}) => state === 'overdue')
    const messages = overdue.flatMap(({message}) => message ?? [])
    const hasEarlier = (this.snapshot.info.ack_floor?.consumer_seq ?? 0) < (this.first ?? 0)
    return {messages, hasEarlier, age: this.clock - (overdue[0]?.latest ?? this.clock)}
  }

  /** Whether the server has processed answers that we have certainly missed. */
  get hasMissedAnswers(): boolean {
    return this.unseen.exist
  }

  /**
   * Counts the open deliveries. A slow worker may still answer those that are overdue, so they are
   * only `unanswered` if some are much older than the slowest answer.
   */
  countOpen(): {open: number; overdue: number; unanswered: number; hasUnseenAnswers: boolean} {
    const all = [...this.open.values()]
    const overdue = all.filter(({state}) => state === 'overdue')
    const isOld = ({latest}: OpenDelivery) => this.clock - latest > 2 * this.slowest
    const isMissed = (one: OpenDelivery) =>
      one.state === 'settled' && isOld(one) && this.clock - one.latest > ROUTE_MS

    // A late acknowledgement also settles the redelivery of its message.
    const hasLateAnswers = this.slowest > minOfList(this.waits)
    return {
      open: all.length,
      overdue: overdue.length,
      unanswered: overdue.some(isOld) ? overdue.length : 0,
      hasUnseenAnswers: this.hasMissedAnswers || (!hasLateAnswers && all.some(isMissed)),
    }
  }

  /** Notes that the deliveries up to this consumer sequence have been made. */
  private addDeliveries(last: number, now: number): void {
    const previous = this.last
    this.last = Math.max(previous, last)
    if (this.first !== undefined) this.count += this.last - previous
    if (!this.earlier) return

    const room = needsAnswers(this.snapshot.info.config) ? MAX_OPEN - this.open.size : 0
    this.hasOverflowed ||= last - previous > room
    for (let sequence = Math.max(previous, last - room) + 1; sequence <= last; sequence++) {
      this.open.set(sequence, {earliest: this.clock, latest: now, state: 'waiting'})
    }
  }

  private findEarlier(sequence: number): OpenDelivery | undefined {
    const {earlier} = this
    if (earlier && sequence > earlier.last) return undefined

    // A delivery from before the first snapshot is counted when its first answer arrives.
    if (sequence <= (this.first ?? Infinity)) this.count++
    const isKnown = earlier && sequence > earlier.floor
    return {earliest: -Infinity, latest: isKnown ? earlier.time : Infinity, state: 'waiting'}
  }

  private judge(delivery: OpenDelivery, deliveries: number | undefined): Lateness | undefined {
    const after = this.clock - delivery.latest
    const wait = this.findWait(deliveries)
    this.slowest = Math.max(this.slowest, after)
    const isFromBefore = delivery.earliest === -Infinity
    return delivery.late ?? (after > wait ? {after, wait, isFromBefore} : undefined)
  }

  /** @param deliveries of the message; if that is unknown, the result is the longest wait */
  private findWait(deliveries: number | undefined): number {
    if (deliveries === undefined) return maxOfList(this.waits)
    return this.waits[Math.min(deliveries, this.waits.length) - 1]!
  }

  /** With the ack policy `all`, an acknowledgement also answers the deliveries before it. */
  private cover(last: number): Lateness | undefined {
    let late: Lateness | undefined
    for (let sequence = Math.max(this.covered, last - MAX_OPEN) + 1; sequence < last; sequence++) {
      const delivery = this.open.get(sequence)
      if (delivery) late ??= this.judge(delivery, delivery.deliveries)
      this.open.delete(sequence)
    }
    this.covered = Math.max(this.covered, last)
    return late
  }

  /**
   * Finds the deliveries for which the server no longer waited at a snapshot: those up to its ack
   * floor, and the oldest ones beyond its number of pending acknowledgements.
   *
   * @returns how many of them are overdue
   */
  private markEnded({info, received}: Snapshot): number {
    const last = Number(info.delivered?.consumer_seq ?? 0)
    const floor = Number(info.ack_floor?.consumer_seq ?? 0)
    const waiting = [...this.open].filter(
      ([sequence, {state, deliveries}]) =>
        sequence <= last && state === 'waiting' && deliveries === undefined,
    )
    const excess = waiting.length - Number(info.num_ack_pending ?? 0)
    const shortestWait = minOfList(this.waits)

    let overdue = 0
    for (const [i, [sequence, delivery]] of waiting.entries()) {
      if (sequence > floor && i >= excess) break
      delivery.state = received - delivery.earliest < shortestWait ? 'settled' : 'overdue'
      if (delivery.state === 'overdue') overdue++
    }
    return overdue
  }

  private markOverdue(): number {
    const areFirstDeliveries = countRedeliveries(this.snapshot.info) === 0
    const usualWait = this.findWait(areFirstDeliveries ? 1 : undefined)

    let overdue = 0
    for (const delivery of this.open.values()) {
      const wait = delivery.deliveries ? this.findWait(delivery.deliveries) : usualWait
      if (delivery.state !== 'waiting' || this.clock - delivery.latest <= wait) continue
      delivery.state = 'overdue'
      overdue++
    }
    return overdue
  }

  private forgetOlderHalf(): void {
    this.hasOverflowed = true
    for (const sequence of this.open.keys()) {
      if (this.open.size <= MAX_OPEN / 2) return
      this.open.delete(sequence)
    }
  }
}
