import {bytes, duration} from '#core/output/human.ts'
import {formatLatency, formatRate} from '../result/format.ts'
import type {BenchmarkResult, RateLimit, RateRange, RateStep} from '../result/result.ts'

const listLatencies = ({p50, p99}: {p50?: number; p99?: number} = {}): string[] =>
  p50 === undefined || p99 === undefined
    ? []
    : [`p50 ${formatLatency(p50)}`, `p99 ${formatLatency(p99)}`]

/** `Step 3: 1,600 msgs/sec for 3s, p50 210µs, p99 1.20ms: passed` */
export function renderStep(step: RateStep, number: number): string {
  const length = duration(Number((1000 * step.seconds).toPrecision(2)))
  const figures = [`${formatRate(step.wanted_rate)} msgs/sec for ${length}`, ...listLatencies(step)]
  const verdict = step.limit ? `failed (${step.limit.reason})` : 'passed'
  return `Step ${number}: ${figures.join(', ')}: ${verdict}`
}

export const LIMITS: {[by in RateLimit['by']]: string} = {
  assertion: 'an assertion',
  errors: 'errors',
  system: 'the servers, the network or the service',
  client: 'the client',
  ceiling: 'the ceiling',
  interruption: 'an interruption',
}

export const describeLimit = ({by, reason, wanted_rate: failed}: RateLimit): string =>
  by === 'interruption'
    ? LIMITS[by]
    : `${LIMITS[by]}${failed ? ` at ${formatRate(failed)} msgs/sec` : ''}: ${reason}`

export const describeUnsteady = ({min, max}: RateRange): string =>
  `The system is unsteady: its highest rate varied between ${formatRate(min)} and ${formatRate(max)} msgs/sec. Repeat the search, or try a longer --duration`

/** The answer of a search, and what ended it. */
export function renderSearch(result: BenchmarkResult): string {
  const {highest_rate: highest = 0, limit, plan, runs, incomplete} = result
  const speed = `${formatRate(highest)} msgs/sec ~ ${bytes(highest * plan.size)}/sec`
  const answer = highest > 0 ? [speed, ...listLatencies(runs[0]?.latency)].join(', ') : 'none'
  const title = incomplete ? 'Highest rate so far, not confirmed' : 'Highest rate'
  return `\n${title}: ${answer}\nLimited by ${describeLimit(limit!)}`
}
