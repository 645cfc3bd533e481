import {bytes, number} from '#core/output/human.ts'
import {getMeasuredClients} from '../kinds/client-shares.ts'
import {type BenchmarkPlan, countsDuplicates, kinds, measuresLoss} from '../kinds/index.ts'
import {findLongestPause} from '../measure/delivery/pauses.ts'
import {decodeHistogram, type LatencyStats, type Totals} from '../measure/tally.ts'
import type {BenchmarkResult, Run} from './result.ts'
import {isLossMeasured, spread, sumMeasured} from './totals.ts'

/** Messages per second without the unit: `1,204,529`, `0.48`. */
export const rate = (perSecond: number): string =>
  perSecond < 9.995 ? String(Number(perSecond.toFixed(2))) : number(Math.round(perSecond))

/** `1,204,529 msgs/sec ~ 147 MiB/sec`, like the Go client */
export const rates = ({rate: messages, byte_rate}: {rate: number; byte_rate: number}): string =>
  `${rate(messages)} msgs/sec ~ ${bytes(byte_rate)}/sec`

/** Microseconds like in the Go client, with up to two decimals: `0.07us`, `1,851.11us`. */
export function micros(microseconds: number): string {
  const [whole, fraction] = String(Number(microseconds.toFixed(2))).split('.')
  return `${number(Number(whole))}${fraction ? `.${fraction}` : ''}us`
}

type Unit = [microseconds: number, name: string]

const NANOSECOND: Unit = [1e-3, 'ns']
const UNITS: Unit[] = [[1e6, 's'], [1e3, 'ms'], [1, 'µs'], NANOSECOND]

/**
 * Microseconds with three significant digits, the precision of latencies: `20.2µs`, `1.85ms`,
 * `12.3s`.
 */
export function formatLatency(microseconds: number): string {
  if (microseconds === 0) return '0s'
  const rounded = Number(microseconds.toPrecision(3))
  const [size, unit] = UNITS.find(([least]) => rounded >= least) ?? NANOSECOND
  const amount = rounded / size
  if (amount >= 1000 || unit === 'ns') return `${number(Math.round(amount))}${unit}`
  if (amount >= 100) return `${amount.toFixed(0)}${unit}`
  return `${amount.toFixed(amount >= 10 ? 1 : 2)}${unit}`
}

/** A latency on a scale, without zeros at the end: `10µs`. */
export const tick = (microseconds: number): string =>
  formatLatency(microseconds).replace(/\.0+(?=\D)/, '')

export type FigureUnit = 'rate' | 'byte_rate' | 'count' | 'seconds' | 'latency'

type Definition = {
  head: string
  unit: FigureUnit
  /** What a larger value means. */
  more?: 'better' | 'worse'
  of: (totals: Totals & Pick<Run, 'delivery' | 'publishers' | 'backlog'>) => number | undefined
  /** Combines the runs of a result; the default is the median. */
  over?: 'sum' | 'min' | 'max'
  /** Whether a benchmark has the figure at all. The default is that all have it. */
  isOf?: (plan: BenchmarkPlan) => boolean
}

const hasLatency = ({kind}: BenchmarkPlan) => getMeasuredClients(kind).latencyOf !== undefined
const sends = ({kind}: BenchmarkPlan) => kinds[kind].clients.share === 'split'
const checksDelivery = (plan: BenchmarkPlan) => measuresLoss(plan) && plan.stream !== undefined
const hasWorkers = ({kind}: BenchmarkPlan) =>
  kinds[kind].clients.role === 'consumer' && kinds[kind].clients.share === 'pool'

const time = (
  head: string,
  name: Exclude<keyof LatencyStats, 'of' | 'histogram' | 'count'>,
  over?: 'min' | 'max',
): Definition => ({
  head,
  unit: 'latency',
  more: 'worse',
  of: (run) => run.latency?.[name],
  over,
  isOf: hasLatency,
})

const fault = (head: string, of: Definition['of'], isOf?: Definition['isOf']): Definition => ({
  head,
  unit: 'count',
  more: 'worse',
  of,
  over: 'sum',
  isOf,
})

/** The totals of a run with subscribers leave out what happened to its publishers. */
const faultOfAll = (head: string, name: 'errors' | 'retries' | 'reconnects'): Definition =>
  fault(head, (run) => run[name] + (run.publishers?.[name] ?? 0))

const longestPause = (head: string, name: 'ack_pauses' | 'delivery_pauses'): Definition => ({
  head,
  unit: 'latency',
  more: 'worse',
  of({delivery}) {
    const longest = findLongestPause(delivery?.[name] ?? [])
    return longest && longest.duration * 1000
  },
  over: 'max',
  isOf: checksDelivery,
})

/** The figures of a result that can be compared and asserted. */
export const FIGURES = {
  // `summarizeFigure` takes it from the result.
  highest_rate: {
    head: 'Highest Rate',
    unit: 'rate',
    more: 'better',
    of: () => undefined,
    isOf: ({findRate}) => findRate === true,
  },
  rate: {head: 'Messages/s', unit: 'rate', more: 'better', of: (run) => run.rate},
  byte_rate: {head: 'Bytes/s', unit: 'byte_rate', more: 'better', of: (run) => run.byte_rate},
  messages: {head: 'Messages', unit: 'count', of: (run) => run.messages},
  sent: {head: 'Sent', unit: 'count', of: (run) => (run.publishers ?? run).sent, isOf: sends},
  seconds: {head: 'Seconds', unit: 'seconds', of: (run) => run.seconds},
  errors: faultOfAll('Errors', 'errors'),
  lost: fault('Lost', (run) => run.lost, measuresLoss),
  not_sent: fault('Not Sent', (run) => (run.publishers ?? run).not_sent, sends),
  unanswered: fault(
    'Unanswered',
    (run) => sumMeasured([run.unanswered, run.publishers ? run.publishers.unanswered : 0]),
    sends,
  ),
  duplicates: fault('Duplicates', (run) => run.duplicates, countsDuplicates),
  redelivered: fault('Redelivered', (run) => run.redelivered),
  backlog: {
    head: 'Backlog',
    unit: 'count',
    more: 'worse',
    of: (run) => run.backlog,
    over: 'max',
    isOf: hasWorkers,
  },
  retries: faultOfAll('Retries', 'retries'),
  reconnects: faultOfAll('Reconnects', 'reconnects'),
  out_of_order: fault('Out of Order', (run) => run.delivery?.out_of_order, checksDelivery),
  unknown: fault('Unknown Outcome', (run) => run.delivery?.unknown, checksDelivery),
  ack_pause: longestPause('Ack Pause', 'ack_pauses'),
  delivery_pause: longestPause('Delivery Pause', 'delivery_pauses'),
  min: time('Min', 'min', 'min'),
  mean: time('Mean', 'mean'),
  p50: time('P50', 'p50'),
  p90: time('P90', 'p90'),
  p95: {
    ...time('P95', 'p95'),
    of: ({latency}) => latency && (latency.p95 ?? createPercentileReader(latency)(95)),
  },
  p99: time('P99', 'p99'),
  p999: time('P99.9', 'p999'),
  p9999: time('P99.99', 'p9999'),
  max: time('Max', 'max', 'max'),
} satisfies Record<string, Definition>

export type FigureName = keyof typeof FIGURES

/** The messages that did not succeed, in the order of all tables. */
export const FAILURES: FigureName[] = ['errors', 'lost', 'not_sent', 'unanswered']

export const figure = (name: FigureName): Definition => FIGURES[name]

export type Figure = {value: number; runs: number[]}

export const NOT_MEASURED = 'not measured'

/** Whether a result has a 0 for the figure only because it was not measured. */
export const isUnmeasured = (result: BenchmarkResult, name: FigureName): boolean =>
  name === 'lost' && !isLossMeasured(result)

/** The figure over all runs of a result; undefined if it was not measured. */
export function summarizeFigure(result: BenchmarkResult, name: FigureName): Figure | undefined {
  if (isUnmeasured(result, name)) return undefined
  const {highest_rate: highest} = result
  if (name === 'highest_rate' && highest !== undefined) return {value: highest, runs: [highest]}

  const {of, over} = figure(name)
  const runs = result.runs.map(of).filter((value) => value !== undefined)
  if (runs.length === 0) return undefined
  if (over === 'sum') return {value: runs.reduce((sum, value) => sum + value, 0), runs}
  return {value: spread(runs)[over ?? 'median'], runs}
}

/** Selects the figures to show as columns: those that were measured, and faults that occurred. */
export const selectColumns = (totals: Totals[], names: FigureName[]): FigureName[] =>
  names.filter((name) => {
    const {of, over} = figure(name)
    return totals.map(of).some((value) => value !== undefined && (value > 0 || over !== 'sum'))
  })

/** The figures of workers that a table of these results shows. */
export const selectWorkerColumns = (results: BenchmarkResult[]): FigureName[] =>
  selectColumns(
    results.flatMap(({runs}) => runs),
    ['backlog', 'redelivered'],
  )

/** What the latencies of a table measure: `js fetch: latency of fetch`. */
export function describeLatencies(results: BenchmarkResult[]): string[] {
  const lines = results.flatMap(({plan, runs}) =>
    runs.flatMap(({latency}) => (latency ? `${plan.kind}: latency of ${latency.of}` : [])),
  )
  return [...new Set(lines)]
}

/**
 * The run with the median rate and its index; the slower of the two middle runs if their number is
 * even.
 */
export function medianRun({runs}: BenchmarkResult): {run: Run; index: number} | undefined {
  const sorted = runs.map((run, index) => ({run, index})).sort((a, b) => a.run.rate - b.run.rate)
  return sorted[Math.floor((sorted.length - 1) / 2)]
}

const WRITERS: Record<FigureUnit, (value: number) => string> = {
  rate,
  byte_rate: bytes,
  count: number,
  latency: formatLatency,
  seconds: (value) => String(Number(value.toPrecision(4))),
}
const SUFFIXES: {[unit in FigureUnit]?: string} = {
  rate: ' msgs/sec',
  byte_rate: '/sec',
  seconds: 's',
}

/** A figure in a column. */
export const formatCell = (name: FigureName, value: number | undefined): string =>
  value === undefined ? '' : WRITERS[figure(name).unit](value)

/** A figure with its unit. */
export const formatAmount = (name: FigureName, value: number | undefined): string =>
  value === undefined ? '' : formatCell(name, value) + (SUFFIXES[figure(name).unit] ?? '')

/**
 * Returns a function that reads a percentile (0 to 100) in microseconds. Extremes are exact, other
 * values have three digits.
 */
export function createPercentileReader({
  histogram,
  min,
  max,
}: LatencyStats): (percentile: number) => number {
  const values = decodeHistogram(histogram)
  return (percentile) =>
    Math.min(max, Math.max(min, values.getValueAtPercentile(percentile) / 1000))
}

/** A result in a report, and the result that it is compared with (`base`). */
export type LabelledResult = {
  result: BenchmarkResult
  label: string
  base: BenchmarkResult
  /** If several files are compared. */
  file?: string
}

/** Labels results with their names or numbers. All are compared with the first one. */
export function labelled(results: BenchmarkResult[]): LabelledResult[] {
  const [base] = results
  if (!base) return []
  return results.map((result, i) => ({result, label: result.name ?? `result ${i + 1}`, base}))
}
