// Latencies over time, as coarse histograms that can be merged over threads and agents.
import {maxOfList} from '#core/base/integers.ts'

export const INTERVAL_MS = 100
/** With more intervals, their length doubles. */
const MAX_INTERVALS = 120
/** Buckets for each doubling of the latency: the values are within 2.2%. */
const RESOLUTION = 16
/** 2 ** 42 nanoseconds are a little more than an hour, the longest latency that is recorded. */
const BUCKETS = 42 * RESOLUTION

type Histogram = [bucket: number, count: number][]
export type LatencyIntervals = {interval: number; histograms: Histogram[]}

/** Microseconds, by when the messages were answered; null for an interval without any. */
export type LatencyTimeline = {interval_ms: number; p50: (number | null)[]; p99: (number | null)[]}

/** Collects latencies without reading the clock for each. A timer calls `assignToIntervals`. */
export class LatencyRecorder {
  /** The latencies that are in no interval yet, by bucket. */
  private readonly unassigned = new Float64Array(BUCKETS)
  private recorded: LatencyIntervals = {interval: INTERVAL_MS, histograms: []}

  add(nanoseconds: number, count: number): void {
    this.unassigned[Math.floor(Math.log2(nanoseconds + 1) * RESOLUTION)]! += count
  }

  /**
   * Moves the latencies of the period since the last call to the intervals of that period. After a
   * late timer, the period covers several intervals.
   *
   * @param middle milliseconds from the start of the run to the middle of the period
   * @param length of the period, in milliseconds
   */
  assignToIntervals(middle: number, length = 0): void {
    const start = middle - length / 2
    const end = middle + length / 2
    while (end / this.recorded.interval >= MAX_INTERVALS) {
      this.recorded = mergeIntervals([this.recorded], 2 * this.recorded.interval)
    }

    const {interval, histograms} = this.recorded
    const toIndex = (time: number) => Math.floor(Math.max(0, time) / interval)
    // The intervals whose middles lie in the period, or else the one that has the period's middle.
    const first = Math.min(toIndex(start + interval / 2), toIndex(middle))
    const last = Math.max(toIndex(end - interval / 2), toIndex(middle))
    while (histograms.length <= last) histograms.push([])

    // Divide each count evenly among the intervals. The next bucket continues with the next
    // interval, so that single latencies do not all go to the first one.
    let index = first
    for (const [bucket, count] of this.unassigned.entries()) {
      for (let left = count, intervalsLeft = last - first + 1; left > 0; intervalsLeft--) {
        const share = Math.ceil(left / intervalsLeft)
        histograms[index]!.push([bucket, share])
        left -= share
        index = index === last ? first : index + 1
      }
    }
    for (let i = first; i <= last; i++) histograms[i] = addUp([histograms[i]!])
    this.unassigned.fill(0)
  }

  get intervals(): LatencyIntervals {
    return this.recorded
  }
}

function addUp(histograms: Histogram[]): Histogram {
  const sums = new Map<number, number>()
  for (const [bucket, count] of histograms.flat()) sums.set(bucket, (sums.get(bucket) ?? 0) + count)
  return [...sums].sort(([a], [b]) => a - b)
}

/** Adds up timelines, in intervals as long as their longest ones, and at least `minInterval`. */
export function mergeIntervals(
  parts: LatencyIntervals[],
  minInterval = INTERVAL_MS,
): LatencyIntervals {
  const interval = maxOfList([minInterval, ...parts.map((part) => part.interval)])
  const histograms: Histogram[] = []
  for (const part of parts) {
    for (const [i, histogram] of part.histograms.entries()) {
      const index = Math.floor((i * part.interval) / interval)
      histograms[index] = addUp([histograms[index] ?? [], histogram])
    }
  }
  return {interval, histograms}
}

const toNanoseconds = (bucket: number): number => 2 ** ((bucket + 0.5) / RESOLUTION)

/** The latencies, and roughly when they ended. Times are in milliseconds. */
export const listSamples = ({interval, histograms}: LatencyIntervals) =>
  histograms.flatMap((histogram, i) =>
    histogram.map(([bucket, count]) => ({
      answered: (i + 0.5) * interval,
      latency: toNanoseconds(bucket) / 1e6,
      count,
    })),
  )

/** In microseconds; null without latencies. */
function readPercentile(histogram: Histogram, share: number): number | null {
  let remaining = share * histogram.reduce((sum, [, count]) => sum + count, 0)
  for (const [bucket, count] of histogram) {
    remaining -= count
    if (remaining <= 0) return Number((toNanoseconds(bucket) / 1000).toPrecision(3))
  }
  return null
}

/** Undefined if a part is missing, as that of an older agent, or if there are no latencies. */
export function toTimeline(parts: (LatencyIntervals | undefined)[]): LatencyTimeline | undefined {
  if (!parts.every((part) => part !== undefined)) return undefined
  const {interval, histograms} = mergeIntervals(parts)
  if (histograms.every(({length}) => length === 0)) return undefined
  return {
    interval_ms: interval,
    p50: histograms.map((histogram) => readPercentile(histogram, 0.5)),
    p99: histograms.map((histogram) => readPercentile(histogram, 0.99)),
  }
}
