// Decides whether the backlog of a run with a rate has grown. It has if messages that were due late in
// the run waited longer than early ones. Slow responses alone prove nothing: they occur at any rate.
import {maxOfList} from '#core/base/integers.ts'
import {INTERVAL_MS, type LatencyIntervals, listSamples} from './latency-timeline.ts'

/** The run is cut into parts with equally many messages. */
const PARTS = 6
/** The share of the rate by which a backlog must grow. */
const MIN_GROWTH = 0.015
/** A pause at the end counts if it is longer than this share of the run. */
const MAX_PAUSE = 0.1
/** Standard errors by which the latencies of two parts can differ by chance. */
const CHANCE = 2.5
const JITTER_MS = 5
const FEW = 20

/** In milliseconds. */
type Sample = {due: number; latency: number; count: number}
/** The means of its samples, and the variance of that latency. */
type Part = {due: number; latency: number; variance: number}

/** Undefined with fewer than `least` latencies. */
export function hasBacklogGrown(intervals: LatencyIntervals, least: number): boolean | undefined {
  const samples = listSamples(intervals)
    .map(({answered, latency, count}) => ({due: answered - latency, latency, count}))
    .sort((a, b) => a.due - b.due)
  const total = samples.reduce((sum, {count}) => sum + count, 0)
  if (total < least) return undefined

  const parts = split(samples, total, Math.min(PARTS, total)).map(summarize)
  const length = samples.at(-1)!.due - samples[0]!.due
  // Compare the first and the last third of the run. In each, take the quicker part, because a
  // short pause usually slows down only one.
  const third = Math.ceil(parts.length / 3)
  const early = findQuickest(parts.slice(0, third))
  const late = findQuickest(parts.slice(-third))
  const last = parts.at(-1)!
  // With few samples, the variance within a part says little. That between neighbours is a minimum.
  const steps = samples
    .slice(1)
    .map((one, i) => ({...one, latency: one.latency - samples[i]!.latency}))
  const noise = total < FEW && steps.length > 0 ? summarize(steps).variance * parts.length : 0
  const isSlower = (part: Part, allowed: number) =>
    part.latency - early.latency >
    allowed + CHANCE * Math.sqrt(Math.max(noise, early.variance + part.variance)) + JITTER_MS

  return (
    isSlower(late, MIN_GROWTH * (late.due - early.due)) ||
    isSlower(last, MAX_PAUSE * length) ||
    hasStarved(samples, total)
  )
}

/**
 * A service that answers the newest request first is quick for most, and leaves its backlog until the
 * run has ended. Then messages from the first half waited much longer than any of the last ones.
 */
function hasStarved(samples: Sample[], total: number): boolean {
  const start = samples[0]!.due
  const end = samples.at(-1)!.due
  const last = samples.filter(({due}) => due > end - (end - start) / 4)
  const usual = maxOfList(last.map(({latency}) => latency))
  const isStarved = ({due, latency}: Sample) =>
    due < (start + end) / 2 && due + latency > end - INTERVAL_MS && latency > 1.5 * usual
  const starved = samples.filter(isStarved).reduce((sum, {count}) => sum + count, 0)
  return starved >= Math.max(2, (MIN_GROWTH * total) / 2)
}

const findQuickest = (parts: Part[]): Part =>
  parts.reduce((best, part) => (part.latency < best.latency ? part : best))

function split(samples: Sample[], total: number, count: number): Sample[][] {
  const parts: Sample[][] = Array.from({length: count}, () => [])
  let index = 0
  let placed = 0
  for (const sample of samples) {
    for (let left = sample.count; left > 0; ) {
      const end = Math.round((total * (index + 1)) / count)
      const taken = Math.min(left, end - placed)
      parts[index]!.push({...sample, count: taken})
      left -= taken
      placed += taken
      if (placed === end) index++
    }
  }
  return parts
}

function summarize(samples: Sample[]): Part {
  const total = samples.reduce((sum, {count}) => sum + count, 0)
  const average = (of: (sample: Sample) => number) =>
    samples.reduce((sum, sample) => sum + of(sample) * sample.count, 0) / total
  const latency = average((sample) => sample.latency)
  const variance = average((sample) => (sample.latency - latency) ** 2) / total
  return {due: average((sample) => sample.due), latency, variance}
}
