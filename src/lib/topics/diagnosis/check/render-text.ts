import type {Integer} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {bytes, duration, formatNumber} from '#core/output/human.ts'
import {NOT_CHECKED} from '#core/output/layout/findings.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {join, type Styles, styled, styles, type Text} from '#core/output/sanitize.ts'
import type {Level, Measure} from '../thresholds/status.ts'
import {type CheckFormat, formatStatus, renderNagiosSummary, summarizeResults} from './render.ts'
import {type CheckResult, findWorstLevel} from './run.ts'

const painted = ({red, green, bold}: Styles, level: Level): Text => {
  const text = level.toUpperCase()
  if (level === 'ok') return green(text)
  return level === 'critical' ? red(text) : bold(text)
}

export async function renderCheckText({item, statuses, measures}: CheckResult): Promise<Text> {
  const found = statuses.map(({level, text}) => [level.toUpperCase(), text])
  const tables = [
    ...(found.length > 0 ? [renderTable('Status Detail', ['Status', 'Message'], found)] : []),
    ...(measures.length > 0 ? [measuresTable(measures)] : []),
  ]
  return join(
    [styled`${item}: ${painted(await styles(), findWorstLevel(statuses))}`, ...tables],
    '\n\n',
  )
}

function measuresTable(measures: Measure[]): Text {
  const rows = measures.map(({name, value, unit, warn, critical, help}) => {
    const show = (limit: Integer | undefined) => (limit ? inUnit(limit, unit) : '')
    return [name, inUnit(value, unit), show(warn), show(critical), help]
  })
  const head = ['Metric', 'Value', 'Warning', 'Critical', 'Description']
  return renderTable('Check Metrics', head, rows, {
    right: ['Value', 'Warning', 'Critical'],
    drop: ['Description'],
  })
}

function inUnit(value: Integer, unit: Measure['unit']): string {
  if (unit === 's') return duration(Number(value) * 1000)
  if (unit === 'B') return bytes(value)
  return unit === '%' ? `${value}%` : formatNumber(value)
}

async function renderSummary(results: CheckResult[]): Promise<Text> {
  const rows = results.map(({name = '', item, statuses}) => {
    const shown = statuses.filter(({level, text}) => level !== 'ok' || text.includes(NOT_CHECKED))
    return [name, formatStatus(statuses), item, shown.map(({text}) => text).join('\n')]
  })
  const {text} = summarizeResults(results)
  const status = painted(await styles(), findWorstLevel(results.flatMap(({statuses}) => statuses)))

  return join(
    [
      renderTable('Checks', ['Name', 'Status', 'Item', 'Message'], rows),
      styled`${status}: ${text}`,
    ],
    '\n\n',
  )
}

export const renderSummaryAs = (
  results: CheckResult[],
  namespace?: string,
): {[format in CheckFormat]: () => Text | Promise<Text>} => ({
  nagios: () => renderNagiosSummary(results),
  json: () => toJson(summarizeResults(results), 2),
  text: () => renderSummary(results),
  prometheus: async () => (await import('./prometheus.ts')).renderMetrics(results, namespace),
})
