// Each client counts its messages and latencies in a `Tally`, one for each run, which then becomes
// its `ClientReport`. The tally also writes its counts to shared memory, so that reading the
// progress interrupts no client. Reports are sent by agents that can have another version, so the
// names of their fields must not change.
// Latencies are recorded in milliseconds, kept in nanoseconds, and reported in microseconds.

import {
  build,
  decodeFromCompressedBase64,
  encodeIntoCompressedBase64,
  type Histogram,
} from 'hdr-histogram-js'
import {describeError, type ErrorDescription} from '#core/base/errors.ts'
import {maxOfList, minOfList} from '#core/base/integers.ts'
import type {GroupMember} from '../plan/plan.ts'
import {clock} from './clock.ts'
import type {ClientRecord} from './delivery/records.ts'
import type {LatencyRecorder} from './latency-timeline.ts'

/** Maximum number of different error messages; others are counted together. */
const MAX_ERROR_MESSAGES = 20

/** Totals of some clients in one run. */
export type Totals = {
  /** Confirmed by the server, received or answered. */
  messages: number
  /** Bytes of their bodies and headers. */
  bytes: number
  /** From the synchronized start to the end of the last client. */
  seconds: number
  /** Messages and bytes per second. */
  rate: number
  byte_rate: number
  /** Operations that failed permanently. */
  errors: number
  /** By frequency, highest first. */
  error_messages: {message: string; count: number}[]
  /** Sent again after a temporary failure. */
  retries: number
  reconnects: number
  /** Expected but not received. Always 0 if `loss_measured` is false. */
  lost: number
  /** Received more than once; for `js pubsub`, stored more than once. */
  duplicates: number
  /** Delivered again by the server. */
  redelivered: number
  /**
   * Without repetitions: `messages` + `errors` + `lost` + `unanswered`. Missing for clients that only
   * receive, and in results of older versions.
   */
  sent?: number
  /** Due by the rate or the number of messages, but never sent. Missing if `sent` is. */
  not_sent?: number
  /**
   * Still open when the run ended; for subscribers, published but not received yet. Missing if not
   * measured.
   */
  unanswered?: number
  /** In microseconds; missing if no latency is measured. */
  latency?: LatencyStats
  /** Why `latency` is missing, for a kind that measures one. */
  latency_not_measured?: string
}

/** All times in microseconds. */
export type LatencyStats = {
  /** What was measured: `request`, `flush round trip`, … */
  of: string
  count: number
  min: number
  mean: number
  max: number
  stddev: number
  p50: number
  p90: number
  /** Missing in results of older versions. */
  p95?: number
  p99: number
  p999: number
  p9999: number
  /** HdrHistogram V2, compressed, base64; its values are nanoseconds. */
  histogram: string
}

/** The work of one client in one run. Times are those of clock.ts. */
export type ClientReport = GroupMember &
  Omit<Totals, 'seconds' | 'rate' | 'byte_rate' | 'error_messages'> & {
    started: number
    ended: number
    errorMessages: [message: string, count: number][]
    /** The error that ended the work of the client. */
    failure?: ErrorDescription
    /** For `js pubsub`: which messages were acknowledged or received. */
    record?: ClientRecord
    unsent?: Unsent
    /** The name of its server, and the round trip to it in milliseconds, when the run began. */
    server?: string
    rtt?: number
    /** As `Tally.quickestAnswer`. */
    quickest_answer?: number
  }

/**
 * Messages that were due by the rate, but never sent. `longest` and `shortest` are the milliseconds
 * for which the first and the last of them had waited at the end of the run.
 */
export type Unsent = {count: number; longest: number; shortest: number}

/** An unfinished message counts less than 1. */
const MAX_PARTIAL = 0.999

/**
 * Memory shared by all threads, with two 8-byte floats for each client. The first half has the
 * messages of each client in this run, and the second half has their errors.
 */
export const sharedCounters = (clients: number): SharedArrayBuffer =>
  new SharedArrayBuffer(16 * Math.max(1, clients))

/** Counts the work of one client in one run, and copies the counts to the shared counters. */
export class Tally {
  // Each sent message is counted in `messages`, `errors` or `lost`. Until then it is `unanswered`.
  /** Messages that were sent at least once. */
  sent = 0
  messages = 0
  bytes = 0
  retries = 0
  lost = 0
  duplicates = 0
  redelivered = 0
  /** The shortest time from sending a message to its answer, in milliseconds. */
  quickestAnswer: number | undefined
  readonly latencies = new Latencies()
  /**
   * The measured time, by `clock()`. It starts with the run, or with the first message for `sub`
   * and `service serve`. It ends with the last message or error.
   */
  started = 0
  ended = 0
  /** For `js pubsub`: which messages were acknowledged or received. */
  recorder: {toRecord(): ClientRecord} | undefined
  /** Called after each `addMessages`. */
  onMessages: (() => void) | undefined
  private retriesAtLastMessage = 0
  private errors = 0
  private readonly errorMessages = new Map<string, number>()
  /** A view of `sharedCounters`, and the two indexes of this client in it. */
  private readonly counters: Float64Array
  private readonly messagesIndex: number
  private readonly errorsIndex: number

  constructor(counters: Float64Array, client: number) {
    this.counters = counters
    this.messagesIndex = client
    this.errorsIndex = client + counters.length / 2
    counters[this.messagesIndex] = counters[this.errorsIndex] = 0
  }

  /** Counts messages, and extends the measured time until `now`. */
  addMessages(messages: number, bytes: number, now = clock()): void {
    this.messages += messages
    this.bytes += bytes
    this.ended = now
    this.retriesAtLastMessage = this.retries
    this.counters[this.messagesIndex] = this.messages
    this.onMessages?.()
  }

  /**
   * Extends the measured time until now if the client was still waiting for an answer or retrying,
   * or has counted nothing. Otherwise the time after the last message is left out.
   *
   * @param wasHeldUp whether something else kept it from sending, such as a lost connection
   */
  endMeasuredTime(wasHeldUp: boolean): void {
    const wasTrying = this.unanswered > 0 || this.retries > this.retriesAtLastMessage
    const hasCountedNothing = this.ended === 0
    if (wasHeldUp || wasTrying || hasCountedNothing) this.ended = clock()
  }

  /** For clients that send some messages again: the first `count` messages have been sent. */
  sentUpTo(count: number): void {
    this.sent = Math.max(this.sent, count)
  }

  /**
   * Shows in the shared counter that a long transfer advances, so that the engine does not end the
   * run as idle.
   *
   * @param part how much of the next message or batch is done, from 0 to 1
   */
  showPartialProgress(part: number): void {
    this.counters[this.messagesIndex] = this.messages + Math.min(part, MAX_PARTIAL)
  }

  addErrors(count: number, error: unknown, now = clock()): void {
    const {counters, errorMessages} = this
    this.errors += count
    this.ended = now
    counters[this.errorsIndex] = this.errors
    const {message} = describeError(error)
    const countedAs =
      errorMessages.has(message) || errorMessages.size < MAX_ERROR_MESSAGES
        ? message
        : 'other errors'
    errorMessages.set(countedAs, (errorMessages.get(countedAs) ?? 0) + count)
  }

  /** The messages that all clients on this machine have counted in this run, with partial ones. */
  get messagesOfAll(): number {
    return this.counters.subarray(0, this.counters.length / 2).reduce((sum, count) => sum + count)
  }

  /** For a client that sends: the sent messages that have no outcome yet. */
  get unanswered(): number {
    return Math.max(0, this.sent - this.messages - this.errors - this.lost)
  }

  /** For a client that should have sent `due` messages: how many it did and did not send. */
  summarizeSending(due: number): Required<Pick<Totals, 'sent' | 'not_sent' | 'unanswered'>> {
    const {sent, unanswered} = this
    return {sent, not_sent: Math.max(0, due - sent), unanswered}
  }

  report({client, role}: GroupMember, latencyOf: string, reconnects: number): ClientReport {
    const {messages, bytes, started, ended, errors, retries, lost, duplicates, redelivered} = this
    return {
      client,
      role,
      messages,
      bytes,
      started,
      ended,
      errors,
      retries,
      reconnects,
      lost,
      duplicates,
      redelivered,
      errorMessages: [...this.errorMessages],
      latency: this.latencies.summary(latencyOf),
      latency_not_measured: this.latencies.notMeasuredReason,
      record: this.recorder?.toRecord(),
    }
  }
}

/** The maximum latency that is recorded: an hour. */
const MAX_LATENCY_NS = 3_600_000_000_000
const NS_PER_MICROSECOND = 1000

/** A histogram of latencies. `record` adds single ones, and `merge` the summary of another. */
export class Latencies {
  private readonly histogram: Histogram = build({
    bitBucketSize: 32,
    autoResize: true,
    useWebAssembly: false,
    lowestDiscernibleValue: 1,
    highestTrackableValue: 10_000_000_000,
    numberOfSignificantValueDigits: 3,
  })
  /**
   * Latencies that are not in the histogram yet, each followed by its count: messages that are
   * answered together have the same latency. Adding many pairs at once is faster than adding one
   * after each round trip. The first `pendingLength` elements are in use.
   */
  private readonly pendingPairs = new Float64Array(128)
  private pendingLength = 0
  /** Calculates the mean and the standard deviation faster than the histogram. */
  private readonly statistics = new MeanAndDeviation()

  /** Why there is no summary, although latencies were recorded. */
  notMeasuredReason: string | undefined
  /** Also gets each latency. */
  timeline: LatencyRecorder | undefined

  record(milliseconds: number, times = 1): void {
    const {pendingPairs, pendingLength} = this
    if (pendingLength > 0 && pendingPairs[pendingLength - 2] === milliseconds) {
      pendingPairs[pendingLength - 1]! += times
      return
    }
    pendingPairs[this.pendingLength++] = milliseconds
    pendingPairs[this.pendingLength++] = times
    if (this.pendingLength === pendingPairs.length) this.flush()
  }

  /** Adds the pending pairs to the histogram. `record` and `summary` do that if necessary. */
  flush(): void {
    for (let i = 0; i < this.pendingLength; i += 2) {
      this.storeInHistogram(this.pendingPairs[i]!, this.pendingPairs[i + 1]!)
    }
    this.pendingLength = 0
  }

  private storeInHistogram(milliseconds: number, times: number): void {
    if (times === 0) return
    const nanoseconds = Math.min(Math.round(milliseconds * 1e6), MAX_LATENCY_NS)
    if (nanoseconds >= 0) {
      this.histogram.recordValueWithCount(nanoseconds, times)
      this.statistics.add(times, nanoseconds)
      this.timeline?.add(nanoseconds, times)
    } else {
      this.notMeasuredReason =
        'messages seemed to arrive before they were sent, so the clocks of the clients differ'
    }
  }

  merge({histogram, count, mean, stddev}: LatencyStats): void {
    this.histogram.add(decodeHistogram(histogram))
    this.statistics.add(count, mean * NS_PER_MICROSECOND, stddev * NS_PER_MICROSECOND)
  }

  /** @param of what the latencies measure */
  summary(of: string): LatencyStats | undefined {
    this.flush()
    const {histogram, statistics} = this
    const {totalCount: count, minNonZeroValue: min, maxValue: max} = histogram
    if (count === 0 || this.notMeasuredReason) return undefined

    const areAllZero = min === Number.MAX_SAFE_INTEGER
    const at = (percentile: number) =>
      histogram.getValueAtPercentile(percentile) / NS_PER_MICROSECOND
    return clampToExtremes({
      of,
      count,
      min: areAllZero ? 0 : min / NS_PER_MICROSECOND,
      max: max / NS_PER_MICROSECOND,
      mean: statistics.mean / NS_PER_MICROSECOND,
      stddev: statistics.deviation / NS_PER_MICROSECOND,
      p50: at(50),
      p90: at(90),
      p95: at(95),
      p99: at(99),
      p999: at(99.9),
      p9999: at(99.99),
      histogram: encodeIntoCompressedBase64(histogram),
    })
  }
}

/** Mean and standard deviation of groups of values (Chan, Golub and LeVeque, 1979). */
class MeanAndDeviation {
  mean = 0
  private count = 0
  private sumOfSquares = 0

  /** Adds a group of `count` values. Without a deviation, they are all equal. */
  add(count: number, mean: number, deviation = 0): void {
    const distance = mean - this.mean
    const all = this.count + count
    this.sumOfSquares += count * deviation ** 2 + (distance ** 2 * this.count * count) / all
    this.mean += (distance * count) / all
    this.count = all
  }

  get deviation(): number {
    return Math.sqrt(this.sumOfSquares / this.count)
  }
}

/**
 * Keeps the mean and the percentiles between `min` and `max`. A histogram is only accurate to three
 * digits, so its values can be just beyond them.
 */
function clampToExtremes(latency: LatencyStats): LatencyStats {
  const clamp = (value: number) => Math.min(Math.max(value, latency.min), latency.max)
  const {mean, p50, p90, p95, p99, p999, p9999} = latency
  return {
    ...latency,
    mean: clamp(mean),
    p50: clamp(p50),
    p90: clamp(p90),
    p95: p95 && clamp(p95),
    p99: clamp(p99),
    p999: clamp(p999),
    p9999: clamp(p9999),
  }
}

/** Decodes the histogram of a result. Its values are nanoseconds. */
export const decodeHistogram = (encoded: string): Histogram =>
  decodeFromCompressedBase64(encoded, 32, false)

/** Merges the latencies of several clients or runs; undefined if there are none. */
export function mergeLatencies(latencies: (LatencyStats | undefined)[]): LatencyStats | undefined {
  const all = latencies.filter((latency) => latency !== undefined)
  if (all.length === 1) return all[0]

  const merged = new Latencies()
  for (const latency of all) merged.merge(latency)
  const summary = all[0] && merged.summary(all[0].of)

  // The extremes of encoded histograms are not exact.
  const extremes = {
    min: minOfList(all.map(({min}) => min)),
    max: maxOfList(all.map(({max}) => max)),
  }
  return summary && clampToExtremes({...summary, ...extremes})
}

/** The waits of unsent messages are recorded as this many different values at most. */
const MAX_UNSENT_VALUES = 1000

/**
 * Returns the latencies of a client, and counts the wait of each unsent message as a latency too.
 * Those were due at even intervals, so their waits fall evenly from `longest` to `shortest`.
 *
 * @param unsentOfSenders of the client itself, or for a subscriber of all publishers
 */
export function includeUnsent({latency, messages}: ClientReport, unsentOfSenders: Unsent[]) {
  if (!latency || unsentOfSenders.length === 0) return latency

  const waits = new Latencies()
  const quickestMs = latency.min / 1000
  for (const {count, longest, shortest} of unsentOfSenders) {
    // Some kinds have one latency for a batch of messages.
    const latenciesPerMessage = Math.min(1, latency.count / messages)
    const latencyCount = Math.ceil(count * latenciesPerMessage)
    const timesPerValue = Math.ceil(latencyCount / MAX_UNSENT_VALUES)
    for (let i = 0; i < latencyCount; i += timesPerValue) {
      const wait = longest - ((longest - shortest) * i) / latencyCount
      // No message would have been quicker than the quickest one that was sent.
      waits.record(Math.max(wait, quickestMs), Math.min(timesPerValue, latencyCount - i))
    }
  }
  return mergeLatencies([latency, waits.summary(latency.of)])
}
