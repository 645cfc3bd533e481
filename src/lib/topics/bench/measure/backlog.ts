// Decides whether the backlog of a run with a rate has grown. It has if messages that were due late
// in the run waited longer than early ones. Slow responses alone prove nothing: they occur at any
// rate.
import {maxOfList} from '#core/base/integers.ts'
import {INTERVAL_MS, type LatencyIntervals, listSamples} from './latency-timeline.ts'

/** The run is cut into parts with equally many messages. */
const PARTS = 6
/** The share of the rate by which a backlog must grow. */
const MIN_GROWTH = 0.015
/** A pause at the end counts if it is longer than this share of the run. */
const MAX_PAUSE = 0.1
/** Standard errors by which the latencies of two parts can differ by chance. */
const CHANCE_ERRORS = 2.5
/** By how much two parts can differ in any case. */
const JITTER_MS = 5
/** With fewer latencies, the variance within a part says little. */
const FEW_SAMPLES = 20

/** `count` messages that were due at about the same time, and had the same latency (both in ms). */
type Sample = {due: number; latency: number; count: number}
/** The means of its samples, and how uncertain the mean latency is: its squared standard error. */
type Part = {due: number; latency: number; varianceOfMean: number}

/** Undefined with fewer than `minLatencies` latencies. */
export function hasBacklogGrown(
  intervals: LatencyIntervals,
  minLatencies: number,
): boolean | undefined {
  const samples = listSamples(intervals)
    .map(({answered, latency, count}) => ({due: answered - latency, latency, count}))
    .sort((a, b) => a.due - b.due)
  const total = samples.reduce((sum, {count}) => sum + count, 0)
  if (total < minLatencies) return undefined

  const parts = splitEvenly(samples, total, Math.min(PARTS, total)).map(summarize)
  const runLength = samples.at(-1)!.due - samples[0]!.due
  // Compare the first and the last third of the run. In each, take the quicker part, because a
  // short pause usually slows down only one.
  const third = Math.ceil(parts.length / 3)
  const early = findQuickest(parts.slice(0, third))
  const late = findQuickest(parts.slice(-third))
  const last = parts.at(-1)!
  // For few samples, estimate the variance from the differences between neighbours, in which a
  // steady growth cancels out. A part has only its share of the samples, so its mean varies more.
  const differences = samples
    .slice(1)
    .map((one, i) => ({...one, latency: one.latency - samples[i]!.latency}))
  const minVariance =
    total < FEW_SAMPLES && differences.length > 0
      ? summarize(differences).varianceOfMean * parts.length
      : 0
  const isSlower = (part: Part, allowedMs: number) => {
    const variance = Math.max(minVariance, early.varianceOfMean + part.varianceOfMean)
    const byChance = CHANCE_ERRORS * Math.sqrt(variance)
    return part.latency - early.latency > allowedMs + byChance + JITTER_MS
  }

  return (
    isSlower(late, MIN_GROWTH * (late.due - early.due)) ||
    isSlower(last, MAX_PAUSE * runLength) ||
    hasStarved(samples, total)
  )
}

/**
 * A service that answers the newest request first is quick for most, and leaves its backlog until
 * the run has ended. Then messages from the first half waited much longer than any of the last
 * ones.
 */
function hasStarved(samples: Sample[], total: number): boolean {
  const start = samples[0]!.due
  const end = samples.at(-1)!.due
  const lastQuarter = samples.filter(({due}) => due > end - (end - start) / 4)
  const slowestOfLast = maxOfList(lastQuarter.map(({latency}) => latency))
  // Answer times are only known to an interval, so the last interval counts as after the run.
  const isStarved = ({due, latency}: Sample) =>
    due < (start + end) / 2 && due + latency > end - INTERVAL_MS && latency > 1.5 * slowestOfLast
  const starved = samples.filter(isStarved).reduce((sum, {count}) => sum + count, 0)
  // At least MIN_GROWTH of the first half must have starved, and more than a single message.
  return starved >= Math.max(2, (MIN_GROWTH * total) / 2)
}

const findQuickest = (parts: Part[]): Part =>
  parts.reduce((best, part) => (part.latency < best.latency ? part : best))

/** Cuts `total` messages into parts of equal size. A sample on a border is divided among them. */
function splitEvenly(samples: Sample[], total: number, partCount: number): Sample[][] {
  const parts: Sample[][] = Array.from({length: partCount}, () => [])
  let part = 0
  let placed = 0
  for (const sample of samples) {
    for (let left = sample.count; left > 0;) {
      const partEnd = Math.round((total * (part + 1)) / partCount)
      const taken = Math.min(left, partEnd - placed)
      parts[part]!.push({...sample, count: taken})
      left -= taken
      placed += taken
      if (placed === partEnd) part++
    }
  }
  return parts
}

function summarize(samples: Sample[]): Part {
  const total = samples.reduce((sum, {count}) => sum + count, 0)
  const average = (of: (sample: Sample) => number) =>
    samples.reduce((sum, sample) => sum + of(sample) * sample.count, 0) / total
  const latency = average((sample) => sample.latency)
  const varianceOfMean = average((sample) => (sample.latency - latency) ** 2) / total
  return {due: average((sample) => sample.due), latency, varianceOfMean}
}
