import {maxOfList, minOfList} from '#core/base/integers.ts'
import {pad, textWidth} from '../layout/width.ts'
import {createSpan, type Span} from '../sanitize.ts'

type PlotSize = {
  /** Including labels. */
  width: number
  /** Including the caption. */
  height: number
}

/** Width of the axis with its labels. */
const AXIS_WIDTH = 9

/** Number of values in a plot of this width, with a margin of four columns. */
export const plotCapacity = (width: number) => Math.max(10, width - AXIS_WIDTH - 4)

/** Draws the latest values as a line above an axis that starts at 0. Missing values are 0. */
export function plot(values: number[], caption: string, {width, height}: PlotSize): string {
  const points = plotCapacity(width)
  const series = [
    ...Array(Math.max(0, points - values.length)).fill(0),
    ...values.slice(-points),
  ] as number[]
  const top = niceTop(maxOfList(series))
  // The number of rows above the line of 0. That line and the caption take the other two.
  const rows = Math.max(2, height - 2)
  const levels = series.map((value) => Math.round((value / top) * rows))

  const grid = Array.from({length: rows + 1}, () => Array<string>(points).fill(' '))
  const put = (row: number, column: number, character: string) => {
    grid[rows - row]![column] = character
  }

  for (const [column, to] of levels.entries()) {
    // The first column has no previous level.
    const from = levels[column - 1] ?? to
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
    return `${formatAxisLabel((top * row) / rows)} ${row === levels[0] ? '┼' : '┤'}${cells.join('')}`.trimEnd()
  })
  const indent = AXIS_WIDTH + Math.max(0, Math.floor((points - caption.length) / 2))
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
function formatAxisLabel(value: number): string {
  const {divisor, unit} = chooseUnit(value)
  const digits = unit === '' && value >= 1000 ? 0 : 2
  return `${(value / divisor).toFixed(digits)}${unit}`.padStart(AXIS_WIDTH - 2)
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
const MIN_SCALE_WIDTH = 8
const SCALE_CAPTION = 'log scale'

/** `text` is the formatted value. */
export type Bar = {name: string; value: number; text: string}

/**
 * Draws values on a logarithmic scale with a mark at each power of ten.
 *
 * @param format formats the marks
 */
export const renderLogBars = (bars: Bar[], format: (value: number) => string): Span =>
  createSpan(({columns}) => {
    const values = bars.map(({value}) => value).filter((value) => value > 0)
    // The scale runs between two powers of ten. The tiny subtraction matters for an exact power: as
    // the smallest value it still gets a bar, and as the largest it adds no further power.
    const fromPower = Math.floor(Math.log10(minOfList(values)) - 1e-9)
    const toPower = Math.max(fromPower + 1, Math.ceil(Math.log10(maxOfList(values)) - 1e-9))
    const nameWidth = maxOfList(bars.map((bar) => textWidth(bar.name)))
    const textColumnWidth = maxOfList(bars.map((bar) => textWidth(bar.text)))
    // The name and the text, with two spaces before, between and after them.
    const indent = 2 + nameWidth + 2 + textColumnWidth + 2
    const lineWidth = Number.isFinite(columns) ? Math.min(columns, MAX_WIDTH) : DEFAULT_WIDTH
    // The dot at the end of a bar needs one column.
    const width = Math.max(MIN_SCALE_WIDTH, lineWidth - indent - 1)
    const axis = values.length > 0 ? [drawScale(fromPower, toPower, width, indent, format)] : []
    const lines = bars.map(
      (bar) =>
        `  ${pad(bar.name, nameWidth, true)}  ${pad(bar.text, textColumnWidth, true)}  ${drawBar(bar.value, fromPower, toPower, width)}`,
    )
    return [...axis, ...lines.map((line) => line.trimEnd())].join('\n')
  })

function drawBar(value: number, fromPower: number, toPower: number, width: number): string {
  if (value <= 0) return ''
  const length = Math.round(((Math.log10(value) - fromPower) / (toPower - fromPower)) * width)
  return `${'─'.repeat(length)}●`
}

/** The marks and their labels, without labels that would overlap. */
function drawScale(
  fromPower: number,
  toPower: number,
  width: number,
  indent: number,
  format: (value: number) => string,
): string {
  let labels = ''
  const ruler = Array<string>(width + 1).fill('─')
  for (let power = fromPower; power <= toPower; power++) {
    const at = Math.round(((power - fromPower) / (toPower - fromPower)) * width)
    if (power === fromPower) ruler[at] = '├'
    else if (power === toPower) ruler[at] = '┤'
    else ruler[at] = '┼'

    const label = format(10 ** power)
    // A label begins at its mark, but the last one ends there. It needs two spaces before it.
    const start = Math.max(0, indent + (power === toPower ? at + 1 - textWidth(label) : at))
    if (textWidth(labels) + (labels ? 2 : 0) <= start) labels = pad(labels, start) + label
  }

  return `${labels}\n${pad(SCALE_CAPTION, indent - 2, true)}  ${ruler.join('')}`
}
