// Latencies over time, as coarse histograms that can be merged over threads and agents.
import {largest} from '../../core/base/integers.ts'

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
   */
  sample(elapsed: number): void {
    while (elapsed / this.recorded.interval >= MAX_INTERVALS) {
      this.recorded = mergeIntervals([this.recorded], 2 * this.recorded.interval)
    }

    const {interval, histograms} = this.recorded
    const index = Math.floor(Math.max(0, elapsed) / interval)
    while (histograms.length <= index) histograms.push([])
    const added = [...this.counts.entries()].filter(([, count]) => count > 0)
    histograms[index] = addUp([histograms[index]!, added])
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
  const interval = largest([least, ...parts.map((part) => part.interval)])
  const histograms: Histogram[] = []
  for (const part of parts) {
    for (const [i, histogram] of part.histograms.entries()) {
      const index = Math.floor((i * part.interval) / interval)
      histograms[index] = addUp([histograms[index] ?? [], histogram])
    }
  }
  return {interval, histograms}
}

/** In microseconds; null without latencies. */
function readPercentile(histogram: Histogram, share: number): number | null {
  let below = share * histogram.reduce((sum, [, count]) => sum + count, 0)
  for (const [bucket, count] of histogram) {
    below -= count
    if (below <= 0) return Number((2 ** ((bucket + 0.5) / RESOLUTION) / 1000).toPrecision(3))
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
