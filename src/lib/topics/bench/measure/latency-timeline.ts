// Latencies over time, as coarse histograms that can be merged over threads and agents.
import {maxOfList} from '#core/base/integers.ts'

export const INTERVAL_MS = 100
/** With more intervals, their length doubles. */
const MAX_INTERVALS = 120
/** Buckets for each doubling of the latency: the values are within 2.2%. */
const RESOLUTION = 16
/** Up to an hour in nanoseconds. */
const BUCKETS = 42 * RESOLUTION

type Histogram = [bucket: number, count: number][]
export type LatencyIntervals = {interval: number; histograms: Histogram[]}

/** Microseconds, by when the messages were answered; null for an interval without any. */
export type LatencyTimeline = {interval_ms: number; p50: (number | null)[]; p99: (number | null)[]}

export class LatencyRecorder {
  private readonly counts = new Float64Array(BUCKETS)
  private recorded: LatencyIntervals = {interval: INTERVAL_MS, histograms: []}

  add(nanoseconds: number, count: number): void {
    this.counts[Math.floor(Math.log2(nanoseconds + 1) * RESOLUTION)]! += count
  }

  /**
   * Assigns the latencies since the last call to their interval.
   *
   * @param elapsed milliseconds from the start to the middle of that time
   * @param length of that time. After a late timer, it covers several intervals.
   */
  sample(elapsed: number, length = 0): void {
    while ((elapsed + length / 2) / this.recorded.interval >= MAX_INTERVALS) {
      this.recorded = mergeIntervals([this.recorded], 2 * this.recorded.interval)
    }

    const {interval, histograms} = this.recorded
    const toIndex = (time: number) => Math.floor(Math.max(0, time) / interval)
    // The intervals whose middles lie in that time, or else the one that it lies in.
    const first = Math.min(toIndex(elapsed - length / 2 + interval / 2), toIndex(elapsed))
    const last = Math.max(toIndex(elapsed + length / 2 - interval / 2), toIndex(elapsed))
    while (histograms.length <= last) histograms.push([])

    let index = first
    for (const [bucket, count] of this.counts.entries()) {
      for (let left = count, shares = last - first + 1; left > 0; shares--) {
        const share = Math.ceil(left / shares)
        histograms[index]!.push([bucket, share])
        left -= share
        index = index === last ? first : index + 1
      }
    }
    for (let i = first; i <= last; i++) histograms[i] = addUp([histograms[i]!])
    this.counts.fill(0)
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

/** @param least the shortest interval of the result */
export function mergeIntervals(parts: LatencyIntervals[], least = INTERVAL_MS): LatencyIntervals {
  const interval = maxOfList([least, ...parts.map((part) => part.interval)])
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
  let below = share * histogram.reduce((sum, [, count]) => sum + count, 0)
  for (const [bucket, count] of histogram) {
    below -= count
    if (below <= 0) return Number((toNanoseconds(bucket) / 1000).toPrecision(3))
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
