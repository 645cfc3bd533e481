// The parts of the HTML report that show numbers as text: tables, lists of facts, and the tiles at
// the top. A figure is a named number of a result, such as `rate` or `p99`. With --repeat, a result
// has several runs, and the tables of percentiles and clients show the run with the median rate.

import {toJson} from '#core/base/json.ts'
import {bytes, counted, formatNumber} from '#core/output/human.ts'
import type {Totals} from '../../measure/tally.ts'
import {
  createPercentileReader,
  FAILED_MESSAGE_COUNTS,
  type FigureName,
  formatCell,
  getFigure,
  isUnmeasuredLoss,
  NOT_MEASURED,
  summarizeFigure,
} from '../../result/figures.ts'
import {formatLatency, formatRate} from '../../result/format.ts'
import type {BenchmarkResult, Environment, Run} from '../../result/result.ts'
import {medianRun, selectColumns} from '../../result/selection.ts'
import {listGroups} from '../text.ts'
import {COLOR_COUNT} from './chart.ts'
import {describeOutcome, type ShownResult} from './charts.ts'
import {html, type Markup} from './markup.ts'

const MAX_CLIENTS = 200
const PERCENTILES = [50, 75, 90, 95, 99, 99.9, 99.99, 99.999]
/** The tile of faults shows the first of these that is not 0 in large digits, then the rest. */
const FAULTS_BY_SEVERITY: FigureName[] = [
  'errors',
  'lost',
  'unanswered',
  'not_sent',
  'duplicates',
  'redelivered',
  'out_of_order',
  'unknown',
  'retries',
  'reconnects',
]
const RESULT_COLUMNS: FigureName[] = [
  ...(['rate', 'byte_rate', 'p50', 'p90', 'p99', 'p999', 'max'] as const),
  ...([...FAILED_MESSAGE_COUNTS, 'duplicates', 'redelivered', 'backlog'] as const),
  ...(['out_of_order', 'unknown', 'ack_pause', 'delivery_pause'] as const),
]
const CLIENT_COLUMNS: FigureName[] = [
  'messages',
  'rate',
  'byte_rate',
  'seconds',
  'p50',
  'p99',
  ...FAILED_MESSAGE_COUNTS,
  'duplicates',
]

const formatSeconds = (run: Run) => formatCell('seconds', run.seconds)

export function percentileTable(shown: ShownResult[]): Markup {
  const rows = shown.flatMap(({result, label}) => {
    const latency = medianRun(result)?.run.latency
    if (!latency) return []

    const {count, min, max} = latency
    const readPercentile = createPercentileReader(latency)
    // P99 needs 100 samples. The 1e-6 makes up for rounding errors, as in 100 - 99.9.
    const hasSamples = (percentile: number) => count >= 100 / (100 - percentile) - 1e-6
    const values = PERCENTILES.map((percentile) =>
      hasSamples(percentile) ? formatLatency(readPercentile(percentile)) : '',
    )
    return [[label, formatNumber(count), formatLatency(min), ...values, formatLatency(max)]]
  })

  const head = [
    'Result',
    'Samples',
    'Min',
    ...PERCENTILES.map((percentile) => `P${percentile}`),
    'Max',
  ]
  return html`<details><summary>Exact values</summary>${table('Latency by percentile', head, rows)}</details>`
}

/** The steps of --find-rate; undefined without any. */
export function stepTable(
  {result: {steps = []}, label}: ShownResult,
  isOnlyResult: boolean,
): Markup | undefined {
  if (steps.length === 0) return undefined

  const rows = steps.map((step, i) => [
    i + 1,
    formatRate(step.wanted_rate),
    formatRate(step.rate),
    formatCell('seconds', step.seconds),
    formatCell('p50', step.p50),
    formatCell('p99', step.p99),
    describeOutcome(step),
  ])
  const head = ['Step', 'Target Rate', 'Messages/s', 'Seconds', 'P50', 'P99', 'Outcome']
  const title = isOnlyResult ? 'Steps' : `Steps of ${label}`
  return html`<details class="steps"><summary>${title}</summary>${table(title, head, rows)}</details>`
}

/** The clients of the run with the median rate, and their totals. */
export function clientTable(result: BenchmarkResult): Markup | undefined {
  const run = medianRun(result)?.run
  if (!run) return undefined

  const hasAgents = run.clients.some(({agent}) => agent !== undefined)
  const columns = selectColumns([run, ...run.clients], CLIENT_COLUMNS)
  const row = (
    client: string | number,
    role: string,
    agent: string | undefined,
    totals: Totals,
  ): Cells => [
    client,
    role,
    ...(hasAgents ? [agent] : []),
    ...columns.map((name) => formatCell(name, getFigure(name).read(totals))),
  ]

  const head = ['Client', 'Role', ...(hasAgents ? ['Agent'] : []), ...listHeads(columns)]
  const rows = run.clients
    .slice(0, MAX_CLIENTS)
    .map((client) => row(client.client, client.role, client.agent, client))
  const totals = listGroups(result.plan, run).map(({role, totals}) =>
    row('All', `${role}s`, '', totals),
  )
  const omittedClients = run.clients.length - MAX_CLIENTS
  return html`${table('Clients', head, [...rows, ...totals], totals.length)}${omittedClients > 0 && html`<p>${formatNumber(omittedClients)} more clients are listed in the JSON result.</p>`}`
}

const definitionList = (entries: Record<string, string | number | undefined>): Markup =>
  html`<dl>${Object.entries(entries)
    .filter(([, value]) => value !== undefined && value !== '')
    .map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}</dl>`

/** How a result was timed, and on which server, machines and stream. */
export function environmentDetails({
  server,
  environment,
  stream,
  agents,
  timed,
}: BenchmarkResult): Markup {
  const serverFacts = {
    Version: server.version,
    Name: server.name,
    Cluster: server.cluster,
    URL: server.url,
    'Round trip': formatLatency(server.rtt * 1000),
    JetStream: server.jetstream ? 'yes' : 'no',
    TLS: server.tls ? 'yes' : 'no',
    'Maximum payload': bytes(server.max_payload),
  }

  const agentLists = agents?.map(
    ({host, lost, late, clock_offset: offset, uncertainty, clients, environment: machine}) => {
      const agentFacts = {
        Clients: clients.join(', '),
        Clock: `${Math.abs(offset).toFixed(1)} ms ${offset < 0 ? 'behind' : 'ahead'}`,
        'Clock uncertainty': `±${uncertainty.toFixed(3)} ms`,
        'Late start': late === undefined ? undefined : `${late.toFixed(1)} ms`,
        Lost: lost,
        ...listMachineFacts(machine),
      }
      return html`<h3>Agent ${host}</h3>${definitionList(agentFacts)}`
    },
  )
  return html`<h3>Timing</h3><p>${timed.charAt(0).toUpperCase()}${timed.slice(1)}</p>
<div class="columns"><div><h3>Server</h3>${definitionList(serverFacts)}</div><div><h3>Clients</h3>${definitionList(listMachineFacts(environment))}</div></div>
${agentLists}
${stream && html`<details><summary>Configuration of the stream</summary><pre>${toJson(stream, 2)}</pre></details>`}`
}

const listMachineFacts = ({
  nats,
  node,
  bun,
  platform,
  arch,
  cpu,
  cpus,
  memory,
  load,
  threads,
}: Environment) => ({
  nats,
  ...(bun ? {Bun: bun} : {'Node.js': node}),
  System: `${platform} ${arch}`,
  CPU: `${formatNumber(cpus)} x ${cpu || 'unknown'}`,
  Memory: bytes(memory),
  'Load at the start': load.toFixed(2),
  Threads: formatNumber(threads),
})

/** The main figures of a single result, in large numbers. */
export function headlineTiles(result: BenchmarkResult): Markup {
  const {rate: rates, runs} = result
  const [run] = runs
  const singleRunNote = run && `${counted(run.messages, 'message')} in ${formatSeconds(run)} s`
  const rateNote =
    runs.length > 1
      ? `${formatRate(rates.min)} to ${formatRate(rates.max)} in ${runs.length} runs`
      : singleRunNote

  const targetRate = runs[0]?.wanted_rate ?? result.plan.rate
  const targetNote = targetRate ? `, with --rate ${formatNumber(targetRate)}` : ''

  const latencyTile = (name: FigureName, title: string) => {
    const measured = summarizeFigure(result, name)
    if (!measured) return undefined

    // A tile shows the unit in a smaller font.
    const [, amount = '', unit = ''] = /^([\d.,]+)(.*)$/.exec(formatLatency(measured.value)) ?? []
    const ofRuns = runs.length > 1 ? `, median of ${runs.length} runs` : ''
    return tile({title, amount, unit, note: `${run?.latency?.of ?? ''}${ofRuns}`})
  }

  const backlog = summarizeFigure(result, 'backlog')
  const [size = '', unit = ''] = bytes(summarizeFigure(result, 'byte_rate')?.value ?? 0).split(' ')
  return html`<section class="tiles" aria-label="Headline figures">
${tile({title: 'Messages per second', amount: formatRate(rates.median), note: rateNote && rateNote + targetNote, tileClass: 'main'})}
${tile({title: 'Bytes per second', amount: size, unit, note: 'including headers'})}
${latencyTile('p50', 'P50 latency')}${latencyTile('p99', 'P99 latency')}${backlog && tile({title: 'Backlog', amount: formatNumber(backlog.value), note: 'at the end'})}${faultTile(result)}
</section>`
}

/** A large number. The classes are those of the style sheet. */
type Tile = {
  title: string
  amount: string
  unit?: string
  note: string | undefined
  tileClass?: 'main'
  amountClass?: 'bad'
}

const tile = ({title, amount, unit, note, tileClass, amountClass}: Tile) =>
  html`<div class="tile ${tileClass}"><div class="name">${title}</div><div class="number ${amountClass}">${amount}<small>${unit}</small></div><div class="more">${note}</div></div>`

function faultTile(result: BenchmarkResult): Markup {
  const faults = FAULTS_BY_SEVERITY.map((name) => ({
    name,
    count: summarizeFigure(result, name)?.value ?? 0,
  })).filter(({count}) => count > 0)
  const [worst, ...others] = faults
  const isLossMeasured = !isUnmeasuredLoss(result, 'lost')
  const title = isLossMeasured ? 'Errors and losses' : 'Errors'
  const toNote = (details: string[]) =>
    [...details, ...(isLossMeasured ? [] : [`loss ${NOT_MEASURED}`])].join(', ')
  if (!worst) return tile({title, amount: 'none', note: toNote(['no retries or reconnects'])})

  const note = toNote(
    others.map(({name, count}) => `${formatNumber(count)} ${name.replaceAll('_', ' ')}`),
  )
  const unit = worst.name.replaceAll('_', ' ')
  return tile({title, amount: formatNumber(worst.count), unit, note, amountClass: 'bad'})
}

/** A row. The first cell is its head. */
type Cells = (Markup | string | number | undefined)[]

/**
 * A table that scrolls if it is wider than the page.
 *
 * @param totalRows how many rows at the end are totals
 */
export const table = (caption: string, head: string[], rows: Cells[], totalRows = 0): Markup =>
  html`<div class="scroll" tabindex="0" role="region" aria-label="${caption}"><table><thead><tr>${head.map((cell) => html`<th scope="col">${cell}</th>`)}</tr></thead><tbody>${rows.map(
    ([first, ...rest], i) =>
      html`<tr class="${i >= rows.length - totalRows ? 'total' : ''}"><th scope="row">${first}</th>${rest.map((cell) => html`<td>${cell}</td>`)}</tr>`,
  )}</tbody></table></div>`

const listHeads = (columns: FigureName[]) => columns.map((name) => getFigure(name).head)

export function resultTable(shown: ShownResult[]): Markup {
  const runs = shown.flatMap(({result}) => result.runs)
  const measured = selectColumns(runs, RESULT_COLUMNS)
  // `lost` is always shown, to tell a loss of 0 from one that was not measured.
  const columns = RESULT_COLUMNS.filter((name) => name === 'lost' || measured.includes(name))
  const rows = shown.map(({result, label, color, base: baseResult}) => [
    html`<span class="c${color % COLOR_COUNT}"><span class="key"></span></span>${label}`,
    ...columns.map((name) => {
      if (isUnmeasuredLoss(result, name)) return NOT_MEASURED

      const value = summarizeFigure(result, name)?.value
      const baseValue = summarizeFigure(baseResult, name)?.value
      if (value === undefined) return undefined

      const ratio =
        result !== baseResult && baseValue
          ? html`<span class="ratio">${(value / baseValue).toFixed(2)}x</span>`
          : undefined
      return html`${formatCell(name, value)}${ratio}`
    }),
  ])
  return table('Results', ['Result', ...listHeads(columns)], rows)
}

export function runTable(result: BenchmarkResult): Markup {
  const columns = selectColumns(result.runs, RESULT_COLUMNS)
  const medianIndex = medianRun(result)?.index
  // The row of a run is the summary of a result that has only this run.
  const summarize = (summarized: BenchmarkResult) =>
    columns.map((name) => formatCell(name, summarizeFigure(summarized, name)?.value))
  const labelRun = (i: number) => `${i + 1}${i === medianIndex ? ' (median rate)' : ''}`
  const rows = result.runs.map(
    (run: Run, i): Cells => [
      labelRun(i),
      formatSeconds(run),
      ...summarize({...result, runs: [run]}),
    ],
  )

  const totalRows: Cells[] = [['All', '', ...summarize(result)]]
  const head = ['Run', 'Seconds', ...listHeads(columns)]
  return table('Runs', head, [...rows, ...totalRows], totalRows.length)
}
