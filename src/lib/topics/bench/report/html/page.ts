// Assembles the HTML report, a column of cards. A single result gets tiles with its main figures,
// and several results get a table. A result is "swept" if it is part of a sweep, which repeats a
// stage of a plan file with several values. Swept results have their own card.
// The `html` template leaves out false and undefined, so `a && b` is an optional part.

import {toJson} from '#core/base/json.ts'
import {dateTime} from '#core/output/human.ts'
import {kinds} from '../../kinds/index.ts'
import type {BenchmarkResult, ComparisonFindings} from '../../result/result.ts'
import {type LabelledResult, medianRun} from '../../result/selection.ts'
import {isSwept} from '../sweep.ts'
import {COLOR_COUNT} from './chart.ts'
import {
  latencyByRateChart,
  latencyPercentileChart,
  latencyTimeChart,
  rateChart,
  type ShownResult,
} from './charts.ts'
import {deliveryCard} from './delivery.ts'
import {assertionCards, failuresCard, highestRateCard} from './findings.ts'
import {html, type Markup, STYLE} from './markup.ts'
import {findSharedSettings, listSettings, type Settings, settingsList} from './settings.ts'
import {sweepCards} from './sweep.ts'
import {
  clientTable,
  environmentDetails,
  headlineTiles,
  percentileTable,
  resultTable,
  runTable,
  stepTable,
} from './tables.ts'

/** The page loads nothing and has no scripts. */
const CONTENT_SECURITY_POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:"

/**
 * Renders one result or several as a single page, which also contains the results as JSON.
 *
 * @param entries at least one
 */
export function toHtml(
  entries: LabelledResult[],
  {warnings, assertions}: ComparisonFindings = {},
): string {
  const shown = entries.map((entry, i): ShownResult => ({...entry, color: i}))
  const results = entries.map(({result}) => result)
  const [first] = results
  if (!first) throw new Error('a report needs at least one result')

  const onlyResult = results.length === 1 ? first : undefined
  // Charts with a line for each result of a sweep would be unreadable.
  const charted = shown.filter(({result}) => onlyResult || !isSwept(result))
  const titles = [...new Set(results.map(({plan}) => kinds[plan.kind].title))]
  const title = onlyResult
    ? kinds[onlyResult.plan.kind].title
    : `${titles.join(', ')}: ${results.length} results`

  const sharedSettings = findSharedSettings(results)

  return String(html`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${CONTENT_SECURITY_POLICY}"><title>${title} - nats bench</title><style>${STYLE}</style></head>
<body><main>
<header><div class="eyebrow">nats bench${onlyResult?.name && ` · ${onlyResult.name}`} · ${dateTime(new Date(first.started))}</div><h1>${title}</h1>${settingsList(sharedSettings)}</header>
${assertionCards(shown, assertions)}${failuresCard(shown)}${!onlyResult && sweepCards(shown)}${highestRateCard(charted)}
${warningsCard(warnings ?? collectWarnings(shown))}
${charted.length > 0 && (onlyResult ? headlineTiles(onlyResult) : resultsCard(charted))}
${stepsCard(shown)}${deliveryCard(shown)}${charted.length > 0 && chartCards(charted)}
${onlyResult ? detailCards(onlyResult) : shown.map((entry) => foldedDetailCard(entry, sharedSettings))}
<footer><span>Written by nats ${first.environment.nats}</span><a download="bench.json" href="data:application/json;base64,${toBase64Json(results)}">Download the ${onlyResult ? 'result' : 'results'} as JSON</a></footer>
</main></body></html>
`)
}

function resultsCard(shown: ShownResult[]): Markup {
  // Each result is compared with its `base`: the first result, or the first of its name or kind.
  const bases = new Set(shown.map(({base}) => base))
  const commonBase = bases.size === 1 ? shown.find(({result}) => bases.has(result)) : undefined
  const ratioNote = commonBase
    ? `Ratios compare with ${commonBase.label}.`
    : 'Ratios compare with the first result of the same name or kind.'
  return html`<section class="card"><h2>Results</h2><p>${ratioNote}</p>${resultTable(shown)}</section>`
}

const toBase64Json = (results: BenchmarkResult[]) =>
  Buffer.from(`${toJson(results.length === 1 ? results[0] : results, 2)}\n`).toString('base64')

const collectWarnings = (shown: ShownResult[]): string[] =>
  shown.flatMap(({result, label}) => {
    const prefix = shown.length > 1 ? `${label}: ` : ''
    const lost = (result.agents ?? []).flatMap(({host, lost}) =>
      lost ? `The agent ${host} was lost: ${lost}` : [],
    )
    const incomplete = result.incomplete ? ['The benchmark is incomplete.'] : []
    return [...incomplete, ...lost, ...result.warnings].map((warning) => prefix + warning)
  })

function warningsCard(all: string[]): Markup | undefined {
  if (all.length === 0) return undefined
  return html`<section class="card warn"><h2>Warnings</h2><ul>${all.map((warning) => html`<li>${warning}</li>`)}</ul></section>`
}

/** The steps of --find-rate: a table for each result, and a chart of those that are not swept. */
function stepsCard(shown: ShownResult[]): Markup | undefined {
  const withSteps = shown.filter(({result}) => result.steps?.length)
  if (withSteps.length === 0) return undefined

  const isOnlyResult = shown.length === 1
  const charted = withSteps.filter(({result}) => isOnlyResult || !isSwept(result))
  const chart = latencyByRateChart(charted)
  const markers = html`<li>● passed</li><li>✕ failed</li>`
  const tables = withSteps.map((entry) => stepTable(entry, isOnlyResult))
  if (charted.length === 0) return html`<section class="card"><h2>Steps</h2>${tables}</section>`
  return html`<section class="card"><h2>Latency by rate</h2><p>P50 and P99 of each step by its target rate, on logarithmic axes. Steps without latencies are only in the table.</p>${chart && percentileLegend(isOnlyResult ? [] : charted, markers)}${chart}${tables}</section>`
}

function latencyTimeCard(shown: ShownResult[]): Markup | undefined {
  const chart = latencyTimeChart(shown)
  if (!chart) return undefined

  const charted = shown.filter(({result}) => medianRun(result)?.run.latency_timeline)
  const hasSeveralRuns = charted.some(({result}) => result.runs.length > 1)
  return html`<section class="card"><h2>Latency over time</h2><p>P50 and P99 of the messages that were answered in each interval${hasSeveralRuns && ' of the run with the median rate'}, on a logarithmic axis. A gap means that none was answered.</p>${percentileLegend(shown.length > 1 ? charted : [])}${chart}</section>`
}

/** The number of timeline intervals up to which a chart is not meaningful. */
const FEW_INTERVALS = 5

function chartCards(shown: ShownResult[]): Markup {
  const rateLines = rateChart(shown)
  const latencyLines = latencyPercentileChart(shown)
  const runs = shown.flatMap(({result}) => result.runs)
  const isShort = runs.every(({timeline}) => timeline.messages.length <= FEW_INTERVALS)
  const latencyKinds = [...new Set(runs.flatMap(({latency}) => latency?.of ?? []))]
  const intervalMs = shown[0]!.result.runs[0]?.timeline.interval_ms
  const advice = isShort
    ? ' The runs were too short for a meaningful chart; try --duration 10s.'
    : ''
  const rateNote = rateLines
    ? `Mean rate per ${intervalMs} ms.${advice}`
    : 'The runs were too short for a chart.'
  return html`<section class="card"><h2>Messages per second over time</h2>
<p>${rateNote}</p>${rateLines && legend(shown)}${rateLines}</section>
${latencyTimeCard(shown)}
${latencyLines && html`<section class="card"><h2>Latency by percentile</h2><p>Latency of ${latencyKinds.join(' and ')}, on a logarithmic percentile axis.</p>${legend(shown)}${latencyLines}${percentileTable(shown)}</section>`}`
}

/** Explains the lines: runs of one result, or several results. */
function legend(shown: ShownResult[]): Markup | undefined {
  const hasSeveralRuns = shown.some(({result}) => result.runs.length > 1)
  const otherRunsKey = hasSeveralRuns && html`<li><span class="key faint"></span>other runs</li>`
  if (shown.length === 1) {
    return hasSeveralRuns
      ? html`<ul class="legend"><li><span class="c0"><span class="key"></span></span>run with the median rate</li>${otherRunsKey}</ul>`
      : undefined
  }

  return html`<ul class="legend">${shown.map(colorKey)}${otherRunsKey}</ul>`
}

const colorKey = ({label, color}: ShownResult) =>
  html`<li><span class="c${color % COLOR_COUNT}"><span class="key"></span></span>${label}</li>`

const percentileLegend = (resultsWithColorKey: ShownResult[], moreKeys?: Markup) =>
  html`<ul class="legend">${resultsWithColorKey.map(colorKey)}<li><span class="key"></span>P99</li><li><span class="key dotted"></span>P50</li>${moreKeys}</ul>`

function renderDetailSections(result: BenchmarkResult) {
  const clients = clientTable(result)
  const hasSeveralRuns = result.runs.length > 1
  const runSection = hasSeveralRuns && html`<h2>Runs</h2>${runTable(result)}`
  const medianNote = hasSeveralRuns && html`<p>From the run with the median rate.</p>`
  const clientSection = clients && html`<h2>Clients</h2>${medianNote}${clients}`
  return {runSection, clientSection}
}

/** The runs, clients and environment of one of several results, with the settings that differ. */
function foldedDetailCard({result, label}: ShownResult, sharedSettings: Settings): Markup {
  const {runSection, clientSection} = renderDetailSections(result)
  const ownSettings = [...listSettings(result)].filter(([name]) => !sharedSettings.has(name))
  return html`<section class="card"><h2>${label}</h2><p>${kinds[result.plan.kind].title}</p>${settingsList(new Map(ownSettings))}<details><summary>Runs, clients, server and machine</summary>${runSection}${clientSection}${environmentDetails(result)}</details></section>`
}

/** The runs, clients and environment on the page of a single result. */
function detailCards(result: BenchmarkResult): Markup {
  const {runSection, clientSection} = renderDetailSections(result)
  return html`${runSection && html`<section class="card">${runSection}</section>`}<section class="card">${clientSection}</section><section class="card"><h2>Environment</h2>${environmentDetails(result)}</section>`
}
