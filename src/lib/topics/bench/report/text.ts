// The report of one result as text. Its first lines have the format of the Go client. A "group" is
// all clients with one role: a run has one group, or else publishers and subscribers.

import {maxOfList, minOfList} from '#core/base/integers.ts'
import {bytes, counted, duration, formatNumber} from '#core/output/human.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import {type Cell, renderTable} from '#core/output/layout/table.ts'
import {type Bar, renderLogBars} from '#core/output/live/plot.ts'
import {createSpan, join, type Span, styled, type Text} from '#core/output/sanitize.ts'
import {type BenchmarkPlan, getGroupTitle, kinds} from '../kinds/index.ts'
import type {LatencyStats, Totals} from '../measure/tally.ts'
import type {ClientRole} from '../plan/plan.ts'
import {
  createPercentileReader,
  FAILED_MESSAGE_COUNTS,
  formatCell,
  getFigure,
  isUnmeasuredLoss,
  NOT_MEASURED,
} from '../result/figures.ts'
import {
  formatLatency,
  formatLatencyTick,
  formatMicroseconds,
  formatRate,
  formatRates,
} from '../result/format.ts'
import type {BenchmarkResult, BenchServerFacts, ClientResult, Run} from '../result/result.ts'
import {medianRun, selectColumns} from '../result/selection.ts'
import {sum, toSpread} from '../result/totals.ts'
import {listDeliveryRows} from './delivery.ts'

const MAX_ERROR_MESSAGES = 5
/**
 * The faults that `js pubsub` shows under the title `Delivery`. They are set to 0 in the totals of
 * a group, so that they get no second row there.
 */
const ZERO_DELIVERY_FAULTS = {lost: 0, unanswered: 0, duplicates: 0, redelivered: 0}

/**
 * Renders the rates, the faults and the distribution of latencies of the run with the median rate,
 * and a table of all runs if there are several.
 */
export function renderResult(result: BenchmarkResult): Text {
  const median = medianRun(result)
  if (!median) return '\nNo runs. Nothing to report.\n'
  // Only `nats latency` receives on another server.
  if (result.receiver) return renderLatencyBetweenServers(result)

  const {run, index} = median
  const hasDeliveryCheck = run.delivery !== undefined
  const lossLine =
    isUnmeasuredLoss(result, 'lost') && !hasDeliveryCheck ? `Lost: ${NOT_MEASURED}\n` : ''
  const backlogLine = run.backlog === undefined ? '' : `Backlog: ${formatNumber(run.backlog)}\n`
  // Each part ends with a newline, so that joining them leaves an empty line.
  const parts: Text[] = [join([renderLines(result.plan, run), lossLine, backlogLine], '')]
  if (result.runs.length > 1) {
    parts.push(`Run ${index + 1} of ${result.runs.length}, with the median rate.\n`)
  }

  for (const [i, {title, totals}] of listGroups(result.plan, run).entries()) {
    // The first group sends the messages, so the target rate applies to it.
    const rows = [
      ...(i === 0 ? targetRows(result.plan, run, totals) : []),
      ...faultRows(hasDeliveryCheck ? {...totals, ...ZERO_DELIVERY_FAULTS} : totals),
    ]
    if (rows.length > 0) parts.push(`${renderRecord(title, [{rows}])}\n`)
  }

  if (hasDeliveryCheck) parts.push(`${renderRecord('Delivery', [{rows: listDeliveryRows(run)}])}\n`)
  if (run.latency) parts.push(join([renderDistribution(run.latency), ''], '\n'))
  if (result.runs.length > 1) parts.push(join([renderRuns(result), ''], '\n'))
  return join(parts, '\n')
}

const withoutEmptyRows = (rows: Row[]): Row[] => rows.filter(([, value]) => value !== undefined)

function targetRows(plan: BenchmarkPlan, run: Run, {rate: achieved}: Totals): Row[] {
  const target = run.wanted_rate ?? plan.rate
  const percent = target ? ` (${((100 * achieved) / target).toFixed(1)}%)` : ''
  return withoutEmptyRows([
    ['Target Rate', target ? `${formatRate(target)} msgs/sec` : undefined],
    ['Achieved Rate', target ? `${formatRate(achieved)} msgs/sec${percent}` : undefined],
    ['Interrupted', run.interrupted ? `after ${counted(run.messages, 'message')}` : undefined],
  ])
}

const unlessZero = (value = 0) => (value > 0 ? formatNumber(value) : undefined)

function faultRows({error_messages: errors, ...totals}: Totals): Row[] {
  const messages = errors
    .slice(0, MAX_ERROR_MESSAGES)
    .map(({message, count}) => `${formatNumber(count)} x ${message}`)
  const more = errors.length - MAX_ERROR_MESSAGES
  if (more > 0) messages.push(`and ${counted(more, 'other message')}`)

  return withoutEmptyRows([
    ['Not Sent', unlessZero(totals.not_sent)],
    ['Unanswered', unlessZero(totals.unanswered)],
    ['Lost', unlessZero(totals.lost)],
    ['Duplicates', unlessZero(totals.duplicates)],
    ['Redelivered', unlessZero(totals.redelivered)],
    ['Retries', unlessZero(totals.retries)],
    ['Reconnects', unlessZero(totals.reconnects)],
    ['Errors', totals.errors > 0 ? [formatNumber(totals.errors), ...messages] : undefined],
  ])
}

function renderRuns(result: BenchmarkResult): Text {
  const {runs} = result
  const columns = selectColumns(runs, [
    'rate',
    'p50',
    'p99',
    'p999',
    ...FAILED_MESSAGE_COUNTS,
    'backlog',
    'ack_pause',
    'delivery_pause',
  ])
  const rows = runs.map((run, i): Cell[] => [
    i + 1,
    ...columns.map((name) => formatCell(name, getFigure(name).read(run))),
  ])

  const spreads = columns.map((name) => {
    const {min, median, max} = toSpread(
      runs.map(getFigure(name).read).filter((value) => value !== undefined),
    )
    return [min, median, max].map((value) => formatCell(name, value)).join('\n')
  })
  return renderTable('Runs', ['Run', ...columns.map((name) => getFigure(name).head)], rows, {
    totals: ['min\nmedian\nmax', ...spreads],
  })
}

const MAX_CLIENT_LINES = 100

type Group = {title: string; role: ClientRole; totals: Totals; clients: ClientResult[]}

export function listGroups({kind}: BenchmarkPlan, run: Run): Group[] {
  const {title, clients} = kinds[kind]
  if (!run.publishers) return [{title, role: clients.role, totals: run, clients: run.clients}]

  const group = (role: ClientRole, totals: Totals): Group => ({
    title: getGroupTitle(kind, role),
    role,
    totals,
    clients: run.clients.filter((client) => client.role === role),
  })
  // The totals of such a run are those of its subscribers.
  const {publishers, ...subscribers} = run
  return [group('publisher', publishers), group('subscriber', subscribers)]
}

/**
 * Renders a run like the Go client: a line for each client, and their totals. In a terminal the
 * lines have no latencies, because a chart of them follows.
 */
export const renderLines = (plan: BenchmarkPlan, run: Run): Span =>
  createSpan(({terminal}) => {
    const lines = listGroups(plan, run).flatMap((group, i) => [
      ...(i === 0 ? [] : ['']),
      ...formatGroup(group, terminal),
    ])
    return `\n${lines.join('\n')}\n`
  })

function formatGroup({title, totals, clients}: Group, isTerminal: boolean): string[] {
  const name = isTerminal ? title : `NATS ${title}`
  const latencySuffix = (latency: LatencyStats | undefined) =>
    latency && !isTerminal ? formatLineLatencies(latency) : ''
  if (clients.length <= 1) {
    return [`${name} stats: ${formatRates(totals)}${latencySuffix(totals.latency)}`]
  }

  const lines = clients
    .slice(0, MAX_CLIENT_LINES)
    .map(
      (client, n) =>
        `  [${n + 1}] ${formatRates(client)}${latencySuffix(client.latency)} (${formatNumber(client.messages)} msgs)`,
    )

  return [
    ...lines,
    ...(clients.length > MAX_CLIENT_LINES
      ? [`  … and ${counted(clients.length - MAX_CLIENT_LINES, 'client')} more`]
      : []),
    '',
    ` ${name} aggregated stats: ${formatRates(totals)}`,
    ` message rates ${formatRateSpread(clients.map((client) => client.rate))} msgs`,
    ...(totals.latency && !isTerminal
      ? [` latencies per operation ${formatAggregatedLatencies(totals.latency)}`]
      : []),
  ]
}

function formatLineLatencies({min, mean, max, p50, p90, p99, p999}: LatencyStats): string {
  const values = {min, avg: mean, max, P50: p50, P90: p90, P99: p99, 'P99.9': p999}
  return Object.entries(values)
    .map(([name, value]) => ` ~ ${name}: ${formatMicroseconds(value)}`)
    .join('')
}

const joinNamedValues = (
  values: {[name: string]: number},
  format: (value: number) => string,
): string =>
  Object.entries(values)
    .map(([name, value]) => `${name} ${format(value)}`)
    .join(' | ')

/** Only P99.9 has a colon, like in the Go client. */
const formatAggregatedLatencies = ({
  min,
  mean,
  max,
  stddev,
  p50,
  p90,
  p99,
  p999,
}: LatencyStats): string =>
  joinNamedValues(
    {min, avg: mean, max, stddev, P50: p50, P90: p90, P99: p99, 'P99.9:': p999},
    formatMicroseconds,
  )

function formatRateSpread(values: number[]): string {
  const avg = sum(values) / values.length
  const variance = sum(values.map((value) => (value - avg) ** 2)) / values.length
  return joinNamedValues(
    {min: minOfList(values), avg, max: maxOfList(values), stddev: Math.sqrt(variance)},
    formatRate,
  )
}

/** The report of `nats latency`, like in the Go client. That command has only one run. */
function renderLatencyBetweenServers({
  plan,
  server,
  receiver = server,
  runs: [run],
}: BenchmarkResult): Text {
  const {latency, messages, rate, lost, not_sent: notSent, unanswered} = run!
  const labelServer = ({name, url}: BenchServerFacts) => name || url
  const rows: Row[] = [
    ['Pub Server RTT', duration(server.rtt)],
    ['Sub Server RTT', duration(receiver.rtt)],
    ['Message Payload', bytes(plan.size)],
    ['Target Msgs/Sec', formatNumber(plan.rate!)],
    ['Actual Msgs/Sec', formatNumber(Math.round(rate))],
    ['Messages', formatNumber(messages)],
    ['Not Sent', unlessZero(notSent)],
    ['Unanswered', unlessZero(unanswered)],
    ['Lost', unlessZero(lost)],
    ['Minimum Latency', latency && formatLatency(latency.min)],
    ['Median Latency', latency && formatLatency(latency.p50)],
    ['Maximum Latency', latency && formatLatency(latency.max)],
  ]

  const record = renderRecord(`Latency from ${labelServer(server)} to ${labelServer(receiver)}`, [
    {rows},
  ])
  return latency ? styled`${record}\n\n${renderDistribution(latency)}` : record
}

/** Percentiles, and the samples that each needs. With fewer samples it would equal the maximum. */
const PERCENTILES: [percentile: number, samples: number][] = [
  [50, 1],
  [75, 4],
  [90, 10],
  [99, 100],
  [99.9, 1000],
  [99.99, 10_000],
]

/** A bar for each percentile, on a logarithmic scale. */
export function renderDistribution(latency: LatencyStats): Span {
  const {of, count, min, mean, max, stddev} = latency
  const readPercentile = createPercentileReader(latency)
  const percentiles = PERCENTILES.filter(([, samples]) => count >= samples)
  const values = [
    ['min', min],
    ...percentiles.map(([p]) => [`P${p}`, readPercentile(p)]),
    ['max', max],
  ] as [string, number][]
  const bars = values.map(([name, value]): Bar => ({name, value, text: formatLatency(value)}))
  const title = `Latency of ${of}: ${counted(count, 'sample')}, mean ${formatLatency(mean)}, standard deviation ${formatLatency(stddev)}`
  return styled`${title}\n\n${renderLogBars(bars, formatLatencyTick)}`
}
