import {type Styles, sanitize, type Text} from '../sanitize.ts'
import type {Severity} from './findings.ts'
import {type Cell, findColumns, fitColumns, formatRow} from './table.ts'
import {cut, pad, textWidth} from './width.ts'

/** A row is red or yellow if it has a problem. */
export type ListRow = {cells: Cell[]; severity?: Severity | undefined}

/** Columns are given by their titles. */
export type ListLayout = {
  /**
   * The most important column, such as the one that describes a problem. It gets more than half of
   * the line if necessary, and the room that the others leave.
   */
  main?: string
  /**
   * Columns with names and other texts of any length. They are shortened before any column is
   * omitted.
   */
  shorten?: string[]
  /** Columns that may be omitted if that is not enough, in this order. */
  drop?: string[]
  /** Columns to right-align, in addition to those that contain only amounts. */
  right?: string[]
}

type ListOptions = ListLayout & {
  width: number
  /** Index of the selected row. */
  selected: number
  styles: Styles
}

const MARKER = '❯ '
const NO_MARKER = '  '
const COLUMN_GAP = 2
/** Names are not shortened below this width, unless the window is narrow. */
const NAME_WIDTH = 20
/** In a narrow window, names are shortened down to this share of the line. */
const NAME_SHARE = 0.4
/** The share of the line that the main column gets, if it needs it. */
const MAIN_SHARE = 0.55

/**
 * Renders a list for `LiveView`: a line with the titles of the columns, and one for each row. Empty
 * columns are omitted. The selected row has a marker, which is also visible without colours.
 */
export function renderList(head: string[], list: ListRow[], options: ListOptions): Text[] {
  const {width, selected, styles, right} = options
  const room = width - MARKER.length
  const rows = list.map(({cells}) =>
    cells.map((cell) => sanitize(String(cell)).replace(/[\t\n]/g, ' ')),
  )
  const widths = fitWidths(head, rows, options, room)
  const visibleColumns = [...widths]
  const cutCells = (row: string[]) =>
    visibleColumns.map(([column, maxWidth]) => cut(row[column] ?? '', maxWidth))
  const texts = {head: cutCells(head), rows: rows.map(cutCells)}
  // The cells fit already. This only measures the columns, and decides which are right-aligned.
  const {columns} = fitColumns(texts, {right}, Infinity, COLUMN_GAP)!
  const formatLine = (row: string[]) => cut(formatRow(columns, row), room)

  return [
    styles.bold(NO_MARKER + formatLine(texts.head)),
    ...texts.rows.map((row, i) => {
      const text = formatLine(row)
      const whole = i === selected ? styles.inverse(MARKER + pad(text, room)) : NO_MARKER + text
      const {severity} = list[i]!
      if (!severity) return whole
      return severity === 'critical' ? styles.red(whole) : styles.yellow(whole)
    }),
  ]
}

/** The full widths of the columns that are not empty, by their position. */
function measureUsedColumns(head: string[], rows: string[][]): Map<number, number> {
  const widths = new Map<number, number>()
  for (const [column, title] of head.entries()) {
    const widest = rows.reduce((most, row) => Math.max(most, textWidth(row[column] ?? '')), 0)
    if (widest > 0 || rows.length === 0) widths.set(column, Math.max(textWidth(title), widest))
  }
  return widths
}

/** The widths of the visible columns, by their position. They can still exceed the room. */
function fitWidths(
  head: string[],
  rows: string[][],
  layout: ListLayout,
  room: number,
): Map<number, number> {
  const main = layout.main === undefined ? -1 : head.indexOf(layout.main)
  const shorten = findColumns(head, layout.shorten)
  const drop = findColumns(head, layout.drop)

  const fullWidths = measureUsedColumns(head, rows)
  const reservedForMain = Math.min(fullWidths.get(main) ?? 0, Math.floor(room * MAIN_SHARE))
  const minWidth = Math.min(NAME_WIDTH, Math.floor(room * NAME_SHARE))

  /** `spare` is the room that is left, and negative if the columns do not fit. */
  const shortenWithout = (omitted: number[]) => {
    const widths = new Map([...fullWidths].filter(([column]) => !omitted.includes(column)))
    if (widths.has(main)) widths.set(main, reservedForMain)

    const gaps = (widths.size - 1) * COLUMN_GAP
    let spare = room - gaps - widths.values().reduce((sum, width) => sum + width, 0)
    for (const column of shorten) {
      const width = widths.get(column)
      if (width === undefined || spare >= 0) continue
      const shortened = Math.max(Math.min(width, minWidth), width + spare)
      widths.set(column, shortened)
      spare += width - shortened
    }
    return {widths, spare}
  }

  let fitted = shortenWithout([])
  for (let dropped = 1; fitted.spare < 0 && dropped <= drop.length; dropped++) {
    fitted = shortenWithout(drop.slice(0, dropped))
  }

  // The main column gets the room that the others have left.
  const {widths, spare} = fitted
  if (widths.has(main)) {
    widths.set(main, Math.min(fullWidths.get(main)!, reservedForMain + Math.max(0, spare)))
  }
  return widths
}
