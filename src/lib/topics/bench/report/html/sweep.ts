import {maxOfList} from '#core/base/integers.ts'
import {formatCell, summarizeFigure} from '../../result/figures.ts'
import {compareRates} from '../compare/compare.ts'
import {
  getRateFigure,
  listFields,
  listResults,
  listSweepNotes,
  listSweeps,
  type Sweep,
  toSweepTable,
} from '../sweep.ts'
import {COLOR_COUNT} from './chart.ts'
import type {ShownResult} from './charts.ts'
import {html, type Markup} from './markup.ts'
import {table} from './tables.ts'

/** For each sweep, its table and a bar for each rate. */
export function sweepCards(shown: ShownResult[]): Markup[] {
  const files = [...new Set(shown.map(({file = ''}) => file))]
  const results = files.map((name) =>
    shown.filter(({file = ''}) => file === name).map(({result}) => result),
  )
  const compared = files.length > 1 ? {files, compare: compareRates} : undefined

  return listSweeps(results).map((sweep) => {
    const {head, rows} = toSweepTable(sweep, compared)
    const notes = listSweepNotes(sweep).map((note) => html`<p>${note}</p>`)
    return html`<section class="card"><h2>${sweep.stage}</h2>${notes}${table(sweep.stage, head, rows)}${drawBars(sweep, files)}</section>`
  })
}

function drawBars(sweep: Sweep, files: string[]): Markup {
  const readRate = (result: ShownResult['result']) =>
    summarizeFigure(result, getRateFigure(result))?.value ?? 0
  const most = maxOfList(listResults(sweep).map(readRate), 1)
  const fields = listFields(sweep)

  const rows = sweep.rows.map(({values, resultsByFile}) => {
    const label = fields.flatMap((field) =>
      values.has(field) ? `${field}=${values.get(field)}` : [],
    )
    const bars = resultsByFile.map((result, i) => {
      if (!result) return undefined
      const rate = readRate(result)
      return html`<div class="c${i % COLOR_COUNT}"><span class="bar" style="width:${((70 * rate) / most).toFixed(1)}%"></span>${formatCell('rate', rate)}/s</div>`
    })
    return html`<dt>${label.join(' ')}</dt><dd>${bars}</dd>`
  })

  const keys = files.map(
    (file, i) =>
      html`<li><span class="c${i % COLOR_COUNT}"><span class="key"></span></span>${file}</li>`,
  )
  return html`${files.length > 1 && html`<ul class="legend">${keys}</ul>`}<dl class="bars">${rows}</dl>`
}
