// A figure is a number that can be shown, compared and asserted, such as `rate` or `p99`. FIGURES
// defines how each is read from one run, and `summarizeFigure` combines the runs of a result.
// A "fault" is anything that went wrong, even if the message then succeeded, such as a retry.
// A run with subscribers has their totals at the top, and those of its publishers in `publishers`.

import {bytes, formatNumber} from '#core/output/human.ts'
import {getMeasuredClients} from '../kinds/client-shares.ts'
import {type BenchmarkPlan, countsDuplicates, kinds, measuresLoss} from '../kinds/index.ts'
import {findLongestPause} from '../measure/delivery/pauses.ts'
import {decodeHistogram, type LatencyStats, type Totals} from '../measure/tally.ts'
import {formatLatency, formatRate} from './format.ts'
import type {BenchmarkResult, Run} from './result.ts'
import {isLossMeasured, sumMeasured, toSpread} from './totals.ts'

/** `rate` and `byte_rate` are per second, and `latency` is in microseconds. */
export type FigureUnit = 'rate' | 'byte_rate' | 'count' | 'seconds' | 'latency'

type FigureDefinition = {
  /** The title of its column. */
  head: string
  unit: FigureUnit
  higherIs?: 'better' | 'worse'
  /** The value of one run; undefined if it was not measured. */
  read: (totals: Totals & Pick<Run, 'delivery' | 'publishers' | 'backlog'>) => number | undefined
  /** Combines the runs of a result; the default is the median. Only counts of faults use `sum`. */
  combine?: 'sum' | 'min' | 'max'
  /** Whether a benchmark has the figure at all. The default is that all have it. */
  appliesTo?: (plan: BenchmarkPlan) => boolean
}

const hasLatency = ({kind}: BenchmarkPlan) => getMeasuredClients(kind).latencyOf !== undefined
/** A client that gets its own part of the messages (`split`) publishes or requests them. */
const sendsMessages = ({kind}: BenchmarkPlan) => kinds[kind].clients.distribution === 'split'
/** Only `js pubsub` follows each message through a stream. */
const checksDelivery = (plan: BenchmarkPlan) => measuresLoss(plan) && plan.stream !== undefined
/** True for `js consume` and `js fetch`, where the server decides which client gets a message. */
const sharesOneConsumer = ({kind}: BenchmarkPlan) =>
  kinds[kind].clients.role === 'consumer' && kinds[kind].clients.distribution === 'pool'

const latencyFigure = (
  head: string,
  name: Exclude<keyof LatencyStats, 'of' | 'histogram' | 'count'>,
  combine?: 'min' | 'max',
): FigureDefinition => ({
  head,
  unit: 'latency',
  higherIs: 'worse',
  read: (run) => run.latency?.[name],
  combine,
  appliesTo: hasLatency,
})

const faultCount = (
  head: string,
  read: FigureDefinition['read'],
  appliesTo?: FigureDefinition['appliesTo'],
): FigureDefinition => ({
  head,
  unit: 'count',
  higherIs: 'worse',
  read,
  combine: 'sum',
  appliesTo,
})

/** Adds the faults of the publishers to those of the subscribers. */
const faultCountOfBothSides = (
  head: string,
  name: 'errors' | 'retries' | 'reconnects',
): FigureDefinition => faultCount(head, (run) => run[name] + (run.publishers?.[name] ?? 0))

const longestPause = (head: string, name: 'ack_pauses' | 'delivery_pauses'): FigureDefinition => ({
  head,
  unit: 'latency',
  higherIs: 'worse',
  read({delivery}) {
    const longest = findLongestPause(delivery?.[name] ?? [])
    // Pauses are in milliseconds.
    return longest && longest.duration * 1000
  },
  combine: 'max',
  appliesTo: checksDelivery,
})

/** The figures of a result that can be compared and asserted. */
export const FIGURES = {
  // It belongs to no single run, so `summarizeFigure` takes it from the result.
  highest_rate: {
    head: 'Highest Rate',
    unit: 'rate',
    higherIs: 'better',
    read: () => undefined,
    appliesTo: ({findRate}) => findRate === true,
  },
  rate: {head: 'Messages/s', unit: 'rate', higherIs: 'better', read: (run) => run.rate},
  byte_rate: {head: 'Bytes/s', unit: 'byte_rate', higherIs: 'better', read: (run) => run.byte_rate},
  messages: {head: 'Messages', unit: 'count', read: (run) => run.messages},
  sent: {
    head: 'Sent',
    unit: 'count',
    read: (run) => (run.publishers ?? run).sent,
    appliesTo: sendsMessages,
  },
  seconds: {head: 'Seconds', unit: 'seconds', read: (run) => run.seconds},
  errors: faultCountOfBothSides('Errors', 'errors'),
  lost: faultCount('Lost', (run) => run.lost, measuresLoss),
  not_sent: faultCount('Not Sent', (run) => (run.publishers ?? run).not_sent, sendsMessages),
  // Both sides can have some: subscribers wait for deliveries, and publishers for confirmations.
  unanswered: faultCount(
    'Unanswered',
    (run) => sumMeasured([run.unanswered, run.publishers ? run.publishers.unanswered : 0]),
    sendsMessages,
  ),
  duplicates: faultCount('Duplicates', (run) => run.duplicates, countsDuplicates),
  redelivered: faultCount('Redelivered', (run) => run.redelivered),
  backlog: {
    head: 'Backlog',
    unit: 'count',
    higherIs: 'worse',
    read: (run) => run.backlog,
    combine: 'max',
    appliesTo: sharesOneConsumer,
  },
  retries: faultCountOfBothSides('Retries', 'retries'),
  reconnects: faultCountOfBothSides('Reconnects', 'reconnects'),
  out_of_order: faultCount('Out of Order', (run) => run.delivery?.out_of_order, checksDelivery),
  unknown: faultCount('Unknown Outcome', (run) => run.delivery?.unknown, checksDelivery),
  ack_pause: longestPause('Ack Pause', 'ack_pauses'),
  delivery_pause: longestPause('Delivery Pause', 'delivery_pauses'),
  min: latencyFigure('Min', 'min', 'min'),
  mean: latencyFigure('Mean', 'mean'),
  p50: latencyFigure('P50', 'p50'),
  p90: latencyFigure('P90', 'p90'),
  p95: {
    ...latencyFigure('P95', 'p95'),
    // Results of older versions have P95 only in their histogram.
    read: ({latency}) => latency && (latency.p95 ?? createPercentileReader(latency)(95)),
  },
  p99: latencyFigure('P99', 'p99'),
  p999: latencyFigure('P99.9', 'p999'),
  p9999: latencyFigure('P99.99', 'p9999'),
  max: latencyFigure('Max', 'max', 'max'),
} satisfies Record<string, FigureDefinition>

export type FigureName = keyof typeof FIGURES

/** The messages that did not succeed, in the order of all tables. */
export const FAILED_MESSAGE_COUNTS: FigureName[] = ['errors', 'lost', 'not_sent', 'unanswered']

export const getFigure = (name: FigureName): FigureDefinition => FIGURES[name]

/** Whether a figure counts faults, such as errors or retries. */
export const isFaultCount = (name: FigureName): boolean => getFigure(name).combine === 'sum'

/** The value of a figure over all runs, and its value in each run that has one. */
export type FigureSummary = {value: number; runs: number[]}

export const NOT_MEASURED = 'not measured'

/** Whether the figure is `lost`, and the result has a 0 for it only because it was not measured. */
export const isUnmeasuredLoss = (result: BenchmarkResult, name: FigureName): boolean =>
  name === 'lost' && !isLossMeasured(result)

/**
 * The figure over all runs of a result; undefined if it was not measured. The exception is
 * `duplicates`, which is 0 if no client has counted them.
 */
export function summarizeFigure(
  result: BenchmarkResult,
  name: FigureName,
): FigureSummary | undefined {
  if (isUnmeasuredLoss(result, name)) return undefined
  const {highest_rate: highest} = result
  if (name === 'highest_rate' && highest !== undefined) return {value: highest, runs: [highest]}

  const {read, combine} = getFigure(name)
  const runs = result.runs.map(read).filter((value) => value !== undefined)
  if (runs.length === 0) return undefined
  if (combine === 'sum') return {value: runs.reduce((sum, value) => sum + value, 0), runs}
  return {value: toSpread(runs)[combine ?? 'median'], runs}
}

const FORMATTERS: Record<FigureUnit, (value: number) => string> = {
  rate: formatRate,
  byte_rate: bytes,
  count: formatNumber,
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
  value === undefined ? '' : FORMATTERS[getFigure(name).unit](value)

/** A figure with its unit. */
export const formatAmount = (name: FigureName, value: number | undefined): string =>
  value === undefined ? '' : formatCell(name, value) + (SUFFIXES[getFigure(name).unit] ?? '')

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
  // The histogram has nanoseconds.
  return (percentile) =>
    Math.min(max, Math.max(min, values.getValueAtPercentile(percentile) / 1000))
}
