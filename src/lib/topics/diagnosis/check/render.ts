import type {Integer} from '#core/base/integers.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import {type CheckStatus, isInverted, type Level, type Measure} from '../thresholds/status.ts'
import {type CheckResult, findWorstLevel, LEVELS} from './run.ts'

export const FORMATS = ['nagios', 'json', 'prometheus', 'text'] as const
export type CheckFormat = (typeof FORMATS)[number]

/** The default prefix of Prometheus metrics. */
export const NAMESPACE = 'nats_server_check'

/** The worst level in capitals, such as `CRITICAL`. */
export const formatStatus = (statuses: readonly CheckStatus[]): string =>
  findWorstLevel(statuses).toUpperCase()

const selectTexts = (statuses: readonly CheckStatus[], wanted: Level): string[] =>
  statuses.filter(({level}) => level === wanted).map(({text}) => text)

export type CheckRecord = {
  name?: string
  status: string
  check_suite: string
  check_name: string
  perf_data: {name: string; value: Integer; warning: Integer; critical: Integer; unit?: string}[]
} & {[level in Level]?: string[]}

/** Converts a result to the JSON format of the Go client. A limit of 0 means no limit. */
export function toRecord({name, suite, item, statuses, measures}: CheckResult): CheckRecord {
  const texts = LEVELS.map((level) => [level, selectTexts(statuses, level)] as const)
  return {
    name,
    status: formatStatus(statuses),
    check_suite: suite,
    check_name: item,
    ...Object.fromEntries(texts.filter(([, found]) => found.length > 0)),
    perf_data: measures.map(({name, value, warn: warning = 0, critical = 0, unit}) => {
      return {name, value, warning, critical, unit}
    }),
  }
}

/** Converts many results to JSON, with a summary: `12 checks: 1 critical, 11 ok`. */
export function summarizeResults(results: CheckResult[]) {
  const levels = results.map(({statuses}) => findWorstLevel(statuses))
  const counts = LEVELS.flatMap((level) => {
    const count = levels.filter((found) => found === level).length
    return count > 0 ? [`${formatNumber(count)} ${level}`] : []
  })

  return {
    status: formatStatus(results.flatMap(({statuses}) => statuses)),
    text: `${counted(results.length, 'check')}: ${counts.join(', ')}`,
    checks: results.map(toRecord),
  }
}

const LABELS = {critical: 'Crit', warning: 'Warn', unknown: 'Unknown', ok: 'OK'}

/** Nagios expects numbers after the first `|`, and other data after a line break. */
const toNagiosText = (text: string) => text.replaceAll('|', '¦').replace(/\s+/g, ' ')

/** Formats a result like Nagios plugins: `CRITICAL ORDERS Crit:2 messages | messages=2;10;5`. */
export const renderNagios = (result: CheckResult): string =>
  appendPerfData(headline(result), result.measures.map(renderMeasure))

/**
 * Formats many results: a summary, a line for each, and all measured values with the names of their
 * checks.
 */
export function renderNagiosSummary(results: CheckResult[]): string {
  const {status, text} = summarizeResults(results)
  const data = results.flatMap(({name, measures}) =>
    measures.map((measure) =>
      renderMeasure({...measure, name: quoteLabel(`${name}::${measure.name}`)}),
    ),
  )
  return appendPerfData([`${status} ${text}`, ...results.map(headline)].join('\n'), data)
}

/** Quotes a label. Nagios does not support equals signs in it. */
const quoteLabel = (name: string) =>
  `'${toNagiosText(name).replaceAll('=', '_').replaceAll("'", "''")}'`

const appendPerfData = (text: string, data: string[]) =>
  data.length > 0 ? `${text} | ${data.join(' ')}` : text

function headline({name, item, statuses}: CheckResult): string {
  const texts = LEVELS.flatMap((level) =>
    selectTexts(statuses, level).map((text) => `${LABELS[level]}:${text}`),
  )
  return toNagiosText(
    [formatStatus(statuses), ...(name === undefined ? [] : [`${name}:`]), item, ...texts].join(' '),
  )
}

/**
 * `rtt=0.0001s;0.5000;1.0000`: value, warning, critical. A lower bound ends with a colon:
 * `uptime=60.0000s;;600.0000:`.
 */
function renderMeasure({name, value, unit, warn, critical, isLow}: Measure): string {
  const show = (amount: Integer) => (unit === 's' ? Number(amount).toFixed(4) : String(amount))
  const showLimit = (limit: Integer | undefined, isLowerBound: boolean) =>
    limit ? `${show(limit)}${isLowerBound ? ':' : ''}` : ''
  const areBothLowerBounds = isLow !== 'warn' && isInverted({warn, critical, isLow})
  const limits = [
    showLimit(warn, areBothLowerBounds || isLow === 'warn'),
    showLimit(critical, areBothLowerBounds),
  ]
  return `${name}=${show(value)}${unit ?? ''};${limits.join(';')}`.replace(/;+$/, '')
}
