import {largest} from '../../../core/base/integers.ts'
import type {ConsumerConfig, ConsumerInfo} from '../../../core/jetstream/api/consumers.ts'
import {countRedeliveries} from '../../../core/jetstream/health/consumer.ts'
import type {Answer} from './answer.ts'

/** Limits the memory. Beyond it, the older half of the open deliveries is forgotten. */
const MAX_OPEN = 100_000
/** In a cluster, an answer can reach the consumer this much (ms) earlier or later than us. */
const ROUTE_MS = 1000

/** The state of a consumer at some time between the request and its response. */
export type Snapshot = {info: ConsumerInfo; requested: number; received: number}

/** An answer after the ack wait. Both are in milliseconds; `after` is a lower bound. */
export type Lateness = {after: number; wait: number}

/** A delivery without an answer, other than progress reports. */
type OpenDelivery = {
  /** Its wait began between these two times. */
  earliest: number
  latest: number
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

/** When the server last processed an acknowledgement, by its own clock; 0 if it has not. */
const readLastAck = ({info}: Snapshot): number => Date.parse(info.ack_floor?.last_active ?? '') || 0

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
  private lastAck = Number.NEGATIVE_INFINITY
  /** When the server first reported an acknowledgement that we had not seen. */
  private unseenAck: number | undefined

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

  /** Returns how late the answer is, if it is. */
  addAnswer(answer: Answer, now: number): Lateness | undefined {
    const {type, consumer_sequence: sequence, deliveries} = answer
    const isFinal = type === 'ack' || type === 'term'
    if (isFinal) this.noteAck(now)

    this.addDeliveries(sequence, now)
    const own = this.open.get(sequence) ?? this.findEarlier(sequence)
    const late = own && this.judge(own, deliveries)
    if (type === 'progress') {
      if (!own) return undefined
      const earliest = this.clock
      this.open.set(sequence, {earliest, latest: now, deliveries, late, state: 'waiting'})
      return late
    }

    this.open.delete(sequence)
    const coversOthers = isFinal && this.snapshot.info.config.ack_policy === 'all'
    const lateForOthers = coversOthers ? this.cover(sequence) : undefined
    return late ?? lateForOthers
  }

  /** Returns the number of deliveries that have become overdue. */
  addSnapshot(snapshot: Snapshot): number {
    const previous = this.snapshot
    const {config, cluster, delivered, ack_floor: floor} = snapshot.info
    const last = Number(delivered?.consumer_seq ?? 0)
    this.waits = listWaits(config)

    // An election can lose deliveries and answers.
    if (cluster?.leader !== previous.info.cluster?.leader) this.forget()

    if (last < this.lastAtSnapshot) {
      // The consumer was reset, and its sequences begin again.
      this.forget()
      this.last = 0
    } else if (this.earlier) {
      this.addDeliveries(last, snapshot.received)
      const hasNewAck = readLastAck(snapshot) > readLastAck(previous)
      if (hasNewAck && this.lastAck < previous.requested - ROUTE_MS) {
        this.unseenAck ??= snapshot.received
      }
    } else {
      this.last = Math.max(this.last, last)
      this.covered = Number(floor?.consumer_seq ?? 0)
      this.earlier = {floor: this.covered, last: this.last, time: snapshot.received}
    }

    this.snapshot = snapshot
    this.lastAtSnapshot = this.last
    if (this.open.size >= MAX_OPEN) this.forgetOlderHalf()
    // The answers from before the previous snapshot have had time to arrive.
    return this.markEnded(previous) + this.markOverdue()
  }

  /**
   * Counts the open deliveries. Those that a slow worker may still answer are neither `unanswered`
   * nor a reason for `hasUnseenAnswers`.
   */
  countOpen(): {open: number; unanswered: number; hasUnseenAnswers: boolean} {
    let unanswered = 0
    let hasUnseenAnswers = this.clock - (this.unseenAck ?? Infinity) > ROUTE_MS
    for (const {state, latest} of this.open.values()) {
      const age = this.clock - latest
      if (age <= 2 * this.slowest) continue
      if (state === 'overdue') unanswered++
      if (state === 'settled' && age > ROUTE_MS) hasUnseenAnswers = true
    }
    return {open: this.open.size, unanswered, hasUnseenAnswers}
  }

  private noteAck(now: number): void {
    this.lastAck = now
    if (this.unseenAck !== undefined && now - this.unseenAck < ROUTE_MS) this.unseenAck = undefined
  }

  /** Notes that the deliveries up to this consumer sequence have been made. */
  private addDeliveries(last: number, now: number): void {
    const previous = this.last
    this.last = Math.max(previous, last)
    if (!this.earlier) return

    this.count += this.last - previous
    const room = needsAnswers(this.snapshot.info.config) ? MAX_OPEN - this.open.size : 0
    for (let sequence = Math.max(previous, last - room) + 1; sequence <= last; sequence++) {
      this.open.set(sequence, {earliest: this.clock, latest: now, state: 'waiting'})
    }
  }

  /** A delivery from before the first snapshot is counted when its first answer arrives. */
  private findEarlier(sequence: number): OpenDelivery | undefined {
    const {earlier} = this
    if (earlier && sequence > earlier.last) return undefined

    this.count++
    const isKnown = earlier && sequence > earlier.floor
    return {earliest: -Infinity, latest: isKnown ? earlier.time : Infinity, state: 'waiting'}
  }

  private judge(delivery: OpenDelivery, deliveries: number | undefined): Lateness | undefined {
    const after = this.clock - delivery.latest
    const wait = this.findWait(deliveries)
    this.slowest = Math.max(this.slowest, after)
    return delivery.late ?? (after > wait ? {after, wait} : undefined)
  }

  /** @param deliveries of the message; if that is unknown, the result is the longest wait */
  private findWait(deliveries: number | undefined): number {
    if (deliveries === undefined) return largest(this.waits)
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
    const shortestWait = Math.min(...this.waits)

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
    for (const sequence of this.open.keys()) {
      if (this.open.size <= MAX_OPEN / 2) return
      this.open.delete(sequence)
    }
  }
}
