import {maxOfList, minOfList} from '#core/base/integers.ts'
import {pad, textWidth} from '../layout/width.ts'
import {perScreen, type Span} from '../sanitize.ts'

type PlotSize = {
  /** Including labels. */
  width: number
  /** Including the caption. */
  height: number
}

/** Width of the axis with its labels. */
const LABEL = 9

/** Number of values in a plot of this width. */
export const plotCapacity = (width: number) => Math.max(10, width - LABEL - 4)

/** Draws the latest values as a line above an axis that starts at 0. Missing values are 0. */
export function plot(values: number[], caption: string, {width, height}: PlotSize): string {
  const points = plotCapacity(width)
  const series = [
    ...Array(Math.max(0, points - values.length)).fill(0),
    ...values.slice(-points),
  ] as number[]
  const top = niceTop(maxOfList(series))
  const rows = Math.max(2, height - 2)
  const level = series.map((value) => Math.round((value / top) * rows))

  const grid = Array.from({length: rows + 1}, () => Array<string>(points).fill(' '))
  const put = (row: number, column: number, character: string) => {
    grid[rows - row]![column] = character
  }

  for (const [column, to] of level.entries()) {
    // The first column has no previous level.
    const from = level[column - 1] ?? to
    if (from === to) {
      put(to, column, '─')
    } else {
      put(from, column, from < to ? '╯' : '╮')
      put(to, column, from < to ? '╭' : '╰')
      for (let row = Math.min(from, to) + 1; row < Math.max(from, to); row++) put(row, column, '│')
    }
  }

  const lines = grid.map((cells, i) => {
    const row = rows - i
    return `${label((top * row) / rows)} ${row === level[0] ? '┼' : '┤'}${cells.join('')}`.trimEnd()
  })
  const indent = LABEL + Math.max(0, Math.floor((points - caption.length) / 2))
  return [...lines, ' '.repeat(indent) + caption].join('\n')
}

/** Rounds up to 2, 4, 5, 10, 20, 40, …, to keep the axis steady. */
function niceTop(value: number): number {
  if (value <= 2) return 2
  const power = 10 ** Math.floor(Math.log10(value))
  const factor = [1, 2, 4, 5].find((step) => step * power >= value) ?? 10
  return factor * power
}

/** At most 7 characters. */
function label(value: number): string {
  const {divisor, unit} = chooseUnit(value)
  const digits = unit === '' && value >= 1000 ? 0 : 2
  return `${(value / divisor).toFixed(digits)}${unit}`.padStart(LABEL - 2)
}

function chooseUnit(value: number): {divisor: number; unit: string} {
  if (value >= 1e9) return {divisor: 1e9, unit: 'G'}
  if (value >= 1e6) return {divisor: 1e6, unit: 'M'}
  if (value >= 1e5) return {divisor: 1e3, unit: 'K'}
  return {divisor: 1, unit: ''}
}

/** Wider plots are harder to read. */
const MAX_WIDTH = 100
/** Width without a terminal. */
const DEFAULT_WIDTH = 80
const SCALE = 'log scale'

/** `text` is the formatted value. */
export type Bar = {name: string; value: number; text: string}

/**
 * Draws values on a logarithmic scale with a mark at each power of ten.
 *
 * @param format formats the marks
 */
export const renderLogBars = (bars: Bar[], format: (value: number) => string): Span =>
  perScreen(({columns}) => {
    const values = bars.map(({value}) => value).filter((value) => value > 0)
    const from = Math.floor(Math.log10(minOfList(values)) - 1e-9)
    const to = Math.max(from + 1, Math.ceil(Math.log10(maxOfList(values)) - 1e-9))
    const name = maxOfList(bars.map((bar) => textWidth(bar.name)))
    const text = maxOfList(bars.map((bar) => textWidth(bar.text)))
    const indent = 2 + name + 2 + text + 2
    const width = Math.max(
      8,
      (Number.isFinite(columns) ? Math.min(columns, MAX_WIDTH) : DEFAULT_WIDTH) - indent - 1,
    )
    const axis = values.length > 0 ? [scale(from, to, width, indent, format)] : []
    const lines = bars.map(
      (bar) =>
        `  ${pad(bar.name, name, true)}  ${pad(bar.text, text, true)}  ${line(bar.value, from, to, width)}`,
    )
    return [...axis, ...lines.map((line) => line.trimEnd())].join('\n')
  })

function line(value: number, from: number, to: number, width: number): string {
  if (value <= 0) return ''
  const length = Math.round(((Math.log10(value) - from) / (to - from)) * width)
  return `${'─'.repeat(length)}●`
}

/** The marks and their labels, without labels that would overlap. */
function scale(
  from: number,
  to: number,
  width: number,
  indent: number,
  format: (value: number) => string,
): string {
  let labels = ''
  const line = Array<string>(width + 1).fill('─')
  for (let power = from; power <= to; power++) {
    const at = Math.round(((power - from) / (to - from)) * width)
    if (power === from) line[at] = '├'
    else if (power === to) line[at] = '┤'
    else line[at] = '┼'

    const label = format(10 ** power)
    const start = Math.max(0, indent + (power === to ? at + 1 - textWidth(label) : at))
    if (textWidth(labels) + (labels ? 2 : 0) <= start) labels = pad(labels, start) + label
  }

  return `${labels}\n${pad(SCALE, indent - 2, true)}  ${line.join('')}`
}
