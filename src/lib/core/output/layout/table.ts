import CliTable from 'cli-table3'
import {followsGoClient} from '#core/base/compat.ts'
import {maxOfList} from '#core/base/integers.ts'
import {colorScheme, Span, sanitize} from '../sanitize.ts'
import type {Screen} from '../terminal.ts'
import {ASCII, cut, pad, textWidth} from './width.ts'
import {wrap} from './wrap.ts'

export type Cell = string | number

/** These options name columns by their text in the head. Names that it lacks are ignored. */
export type TableOptions = {
  totals?: Cell[]
  /** Columns to right-align, in addition to those that contain only amounts. */
  right?: string[]
  /** Columns that may be shortened to fit the terminal, in this order. */
  shorten?: string[]
  /** Columns in `shorten` keep this width as long as another column can be omitted. */
  preferredWidth?: number
  /** Columns that may be omitted if that is not enough, in this order. */
  drop?: string[]
  /** The column that identifies a row. It is shortened last, and only if its cells still differ. */
  key?: string
  /** Another table that is shown if this one cannot fit. */
  narrower?: () => Span
  /** Without a frame. */
  plain?: boolean
}

/** Longer tables have no frame. */
const MAX_FRAMED_ROWS = 1000
/** A table is yielded in pieces of this many rows. */
const ROWS_PER_PIECE = 250
/** Cells are not shortened below this width. */
const MIN_CELL_WIDTH = 8
/** In a frame, a cell or title has a space on each side. */
const PADDING = 2
/** The width of a vertical line of the frame. */
const BAR = 1
/** The space between two columns without a frame. */
const GAP = 2

/**
 * A number, size, duration, rate or percentage from human.ts: `1,234`, `-5%`, `1.5 MiB`, `5m8s`.
 */
const AMOUNT = String.raw`[-+]?(?:\d+[ydhm])*\d[\d,]*(?:\.\d+)?(?: ?[KMGTPE]?i?B| ?%|[KMGTPE]|[nµum]?s|[ydhm])?(?:/s)?`
/** One or more of them: `902 / 567 KiB`, `990 (-1%)`. */
const AMOUNTS = new RegExp(`^${AMOUNT}(?:(?: / |\\n)${AMOUNT}| \\(${AMOUNT}\\))*$`)
/** Placeholders for a missing amount. */
const NO_AMOUNT = new Set(['', '-', 'n/a', 'never', 'unlimited'])

/**
 * Renders a table that fits the terminal: cells are shortened, then columns are omitted, and
 * finally each row becomes lines of `Name: value`. Tables with more than 1,000 rows have no frame.
 * All this happens when the result is printed, because only then is the screen known.
 */
export function renderTable(
  name: string,
  head: string[],
  cells: Cell[][],
  options: TableOptions = {},
): Span {
  return new Span((screen) => {
    const framed = !options.plain && cells.length <= MAX_FRAMED_ROWS
    const clean = (cell: Cell): string => {
      if (typeof cell === 'number' || ASCII.test(cell)) return `${cell}`
      // Also for a pipe: cli-table3 would interpret escape codes.
      const text = sanitize(cell).replaceAll('\t', ' ')
      return framed ? text : text.replaceAll('\n', ' ')
    }

    const title = clean(name)
    const rows = cells.map((row) => row.map(clean))
    const totals = options.totals?.map(clean)
    const extraPerColumn = framed ? BAR + PADDING : GAP
    // A frame needs one more bar to end the line. Without a frame, the last column needs no gap.
    const available = framed ? screen.columns - BAR : screen.columns + GAP
    const fitted = fitColumns({head, rows, totals}, options, available, extraPerColumn)
    if (!fitted && options.narrower) return options.narrower().renderPieces(screen)
    if (!fitted) {
      return renderAsRecords(title, head, totals ? [...rows, totals] : rows, screen.columns)
    }

    const parts = {title, ...fitted}
    // Scripts for the Go client count the bars as fields.
    const needsBars = !options.plain && !screen.terminal && followsGoClient()
    return framed || needsBars ? renderFramed(parts, screen) : renderUnframed(parts)
  })
}

type Texts = {head: string[]; rows: string[][]; totals?: string[] | undefined}

/** `right` is true for a right-aligned column. */
type Column = {width: number; right: boolean}

/** The columns that fit, and their texts, which are cut to the widths. */
export type Fitted = Texts & {columns: Column[]}

type TableParts = Fitted & {title: string}

/**
 * Shortens cells and omits columns until the table fits; undefined if it cannot.
 *
 * @param available the width for all columns, each with `extraPerColumn` additional characters
 */
export function fitColumns(
  texts: Texts,
  options: TableOptions,
  available: number,
  extraPerColumn: number,
): Fitted | undefined {
  const {head, rows, totals} = texts
  const fullWidths = measureColumns([head, ...rows, ...(totals ? [totals] : [])])
  const widths = fitWidths(fullWidths, head, options, available, extraPerColumn)
  if (!widths) return undefined

  const keyColumn = head.indexOf(options.key ?? '')
  const isKeyShortened = options.key && widths[keyColumn]! < fullWidths[keyColumn]!
  if (isKeyShortened) {
    const distinctKeys = new Set(rows.map((row) => cut(row[keyColumn]!, widths[keyColumn]!)))
    if (distinctKeys.size < rows.length) return undefined
  }

  const shownColumns = head.flatMap((_, i) => {
    const width = widths[i]
    return width === undefined ? [] : [{i, width}]
  })
  const rightColumns = findColumns(head, options.right)
  const columns = shownColumns.map(
    ({i, width}): Column => ({width, right: rightColumns.includes(i) || hasOnlyAmounts(rows, i)}),
  )
  const cutCells = (row: string[]) => shownColumns.map(({i, width}) => cut(row[i] ?? '', width))
  return {
    columns,
    head: cutCells(head),
    rows: rows.map(cutCells),
    totals: totals && cutCells(totals),
  }
}

/** The positions of the columns with these texts in the head. */
export const findColumns = (head: string[], titles: string[] = []): number[] =>
  titles.map((title) => head.indexOf(title)).filter((position) => position >= 0)

function measureColumns(rows: string[][]): number[] {
  const widths: number[] = []
  for (const row of rows) {
    for (const [i, cell] of row.entries()) widths[i] = Math.max(widths[i] ?? 0, textWidth(cell))
  }
  return widths
}

/** Whether a column has at least one amount, and besides amounts only placeholders. */
function hasOnlyAmounts(rows: string[][], column: number): boolean {
  let found = false
  for (const row of rows) {
    const cell = row[column] ?? ''
    if (NO_AMOUNT.has(cell)) continue
    if (!AMOUNTS.test(cell)) return false
    found = true
  }
  return found
}

/**
 * Tries to fit all columns, and then omits one more in each try. A try shortens columns as far as
 * necessary.
 *
 * @returns the width of each column, with undefined for an omitted one; undefined if no try fits
 */
function fitWidths(
  fullWidths: number[],
  head: string[],
  options: TableOptions,
  available: number,
  extraPerColumn: number,
): (number | undefined)[] | undefined {
  const shortenable = findColumns(head, options.shorten)
  const omittable = findColumns(head, options.drop)
  const keyColumns = findColumns(head, options.key ? [options.key] : [])

  for (let omittedCount = 0; omittedCount <= omittable.length; omittedCount++) {
    const widths = fullWidths.map((width, i) =>
      omittable.slice(0, omittedCount).includes(i) ? undefined : width,
    )
    const needed = widths.reduce<number>(
      (sum, width) => sum + (width === undefined ? 0 : width + extraPerColumn),
      0,
    )
    let excess = needed - available

    const isLastTry = omittedCount === omittable.length
    const minWidth = isLastTry ? MIN_CELL_WIDTH : options.preferredWidth || MIN_CELL_WIDTH
    for (const column of isLastTry ? [...shortenable, ...keyColumns] : shortenable) {
      const width = widths[column]
      if (width === undefined) continue
      const shortest = Math.max(minWidth, textWidth(head[column]!))
      const fitting = width - Math.max(0, excess)
      // A column that is narrower than `shortest` must not grow.
      widths[column] = Math.min(width, Math.max(shortest, fitting))
      excess -= width - widths[column]
    }

    if (excess <= 0) return widths
  }
  return undefined
}

/** A row without a frame. */
export const formatRow = (columns: Column[], row: string[]): string =>
  columns
    .map(({width, right}, i) => pad(row[i]!, width, right))
    .join('  ')
    .trimEnd()

/** A line for each row. */
function* renderUnframed({title, columns, head, rows, totals}: TableParts): Iterable<string> {
  const line = (row: string[]) => formatRow(columns, row)
  yield title ? `${title}\n${line(head)}` : line(head)
  for (let i = 0; i < rows.length; i += ROWS_PER_PIECE) {
    yield rows
      .slice(i, i + ROWS_PER_PIECE)
      .map((row) => `\n${line(row)}`)
      .join('')
  }

  if (totals) yield `\n${line(totals)}`
}

/** For a table that does not fit: a line `Title: value` for each cell, and a gap between rows. */
function* renderAsRecords(
  title: string,
  head: string[],
  rows: string[][],
  width: number,
): Iterable<string> {
  yield wrap(title, width, textWidth).join('\n')
  const labelWidth = head.reduce((widest, name) => Math.max(widest, textWidth(name)), 0)
  const indent = ' '.repeat(labelWidth + ': '.length)
  const room = width - indent.length
  const formatCell = (label: string, cell: string): string[] => {
    // On a very narrow screen, the values are not aligned.
    if (room < MIN_CELL_WIDTH) return wrap(`${label}: ${cell}`, width, textWidth)
    const start = `${pad(label, labelWidth, true)}: `
    return wrap(cell, room, textWidth).map((line, n) => (n === 0 ? start : indent) + line)
  }

  for (const row of rows) {
    yield '\n'
    for (const [i, cell] of row.entries()) {
      if (cell === '') continue
      for (const line of formatCell(head[i]!, cell)) yield `\n${line}`
    }
  }
}

/** The color schemes that colour the frame. The others are `double` and `rounded`, the default. */
const COLORS = ['red', 'green', 'yellow', 'blue', 'magenta', 'cyan'] as const

type FrameChars = Partial<Record<CliTable.CharName, string>>

/** The characters that replace the defaults of cli-table3. `chooseFrameStyle` adds the bars. */
const ROUNDED: FrameChars = {
  'top-left': '╭',
  'top-right': '╮',
  'bottom-left': '╰',
  'bottom-right': '╯',
}
const DOUBLE: FrameChars = {
  top: '═',
  'top-left': '╔',
  'top-mid': '╦',
  'top-right': '╗',
  mid: '═',
  'left-mid': '╠',
  'mid-mid': '╬',
  'right-mid': '╣',
  bottom: '═',
  'bottom-left': '╚',
  'bottom-mid': '╩',
  'bottom-right': '╝',
}

/** The widths of the columns with their padding, and the centred lines of the title. */
function measureFrame({title, columns}: TableParts, {columns: screenWidth}: Screen) {
  const widths = columns.map(({width}) => width + PADDING)
  // Between the outer bars are the columns, and a bar between each two.
  const innerWidth = widths.reduce((sum, width) => sum + width + BAR, -BAR)
  const maxTitleWidth = Math.max(innerWidth, screenWidth - 2 * BAR) - PADDING
  const titleLines = title ? wrap(title, maxTitleWidth, textWidth) : []

  // A title that is wider than the columns widens the last one.
  const titleExcess = Math.max(0, textWidth(titleLines.join('\n')) + PADDING - innerWidth)
  widths.push(widths.pop()! + titleExcess)
  const titleWidth = innerWidth + titleExcess - PADDING
  return {widths, titles: titleLines.map((line) => center(line, titleWidth))}
}

/** cli-table3 is slow for many rows. So it draws the lines around an empty one, which is replaced. */
function* renderFramed(parts: TableParts, screen: Screen): Iterable<string> {
  const {title, columns, head, rows, totals} = parts
  const {widths, titles} = measureFrame(parts, screen)
  const {chars, paint} = chooseFrameStyle(colorScheme(), screen.colors)
  const table = new CliTable({
    chars,
    colWidths: widths,
    colAligns: columns.map(({right}) => (right ? 'right' : 'left')),
    style: {head: [], border: []},
  })

  if (title) table.push([{content: titles.join('\n'), colSpan: columns.length, hAlign: 'left'}])
  table.push(head)
  if (rows.length > 0) table.push(columns.map(() => ''))
  if (totals) table.push(totals)
  const lines = table
    .toString()
    .split('\n')
    .map((line) => (/^[╭├╰╔╠╚]/.test(line) ? paint(line) : line))
  if (rows.length === 0) return yield lines.join('\n')

  // Totals add their lines, and the one above them, to the bottom line.
  const bottomHeight = totals ? splitRow(totals).length + 2 : 1
  const bar = chars.middle
  const formatLine = (cells: string[]) =>
    `\n${bar} ${columns.map(({right}, i) => pad(cells[i]!, widths[i]! - PADDING, right)).join(` ${bar} `)} ${bar}`

  yield lines.slice(0, -bottomHeight - 1).join('\n')
  for (let i = 0; i < rows.length; i += ROWS_PER_PIECE) {
    yield rows
      .slice(i, i + ROWS_PER_PIECE)
      .flatMap(splitRow)
      .map(formatLine)
      .join('')
  }
  yield `\n${lines.slice(-bottomHeight).join('\n')}`
}

/** The cells of each line of a row. */
function splitRow(row: string[]): string[][] {
  if (!row.some((cell) => cell.includes('\n'))) return [row]
  const cells = row.map((cell) => cell.split('\n'))
  const height = maxOfList(cells.map((lines) => lines.length))
  return Array.from({length: height}, (_, n) => cells.map((lines) => lines[n] ?? ''))
}

/**
 * Returns the characters of a color scheme, and `paint`, which colours a horizontal line. The
 * vertical bars in `chars` are coloured already.
 */
function chooseFrameStyle(scheme: string, hasColors: boolean) {
  const color = hasColors && COLORS.find((known) => known === scheme)
  // chalk would have to be loaded, and a table is rendered synchronously.
  const paint = (line: string) => {
    if (!color) return line
    return process.getBuiltinModule('node:util').styleText(color, line, {validateStream: false})
  }
  const bar = paint(scheme === 'double' ? '║' : '│')
  return {
    paint,
    chars: {...(scheme === 'double' ? DOUBLE : ROUNDED), left: bar, middle: bar, right: bar},
  }
}

const center = (text: string, width: number): string =>
  ' '.repeat(Math.ceil((width - textWidth(text)) / 2)) + text
