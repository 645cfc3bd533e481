// This file draws a line chart as SVG, without scripts. An axis has labelled ticks, and maps a
// value to a position from 0 to 1. `toX` and `toY` map a value to pixels, and all other numbers in
// the markup are pixels too. A `color` is an index into the colours of the page, counted from 0.

import {formatNumber} from '#core/output/human.ts'
import {html, type Markup, px} from './markup.ts'

export type Point = [x: number, y: number]

export type ChartLine = {
  points: Point[]
  color: number
  /** For runs without the median rate. */
  isFaint?: boolean
  /** For means over intervals: the line has the `y` of each point from the previous `x` on. */
  isStaircase?: boolean
  isFilled?: boolean
  /** For P50 next to P99. */
  isDotted?: boolean
}

/** A measurement: a dot, or a cross if it failed. */
export type ChartMarker = {point: Point; color: number; failed: boolean; title: string}

/** A box with values, which is shown while the pointer is over a part of the chart. */
export type Tip = {
  /** The part of the horizontal axis, in its values. */
  from: number
  to: number
  title: string
  /** The rows of the box, each for one line of the chart. `value` is the text for `y`. */
  values: {label: string; value: string; color: number; y: number}[]
}

export type Chart = {
  /** Unique in the page. */
  id: string
  title: string
  /** For screen readers. */
  description: string
  x: ChartAxis
  y: ChartAxis
  lines: ChartLine[]
  markers?: ChartMarker[]
  /** A labelled horizontal line at this value of the vertical axis. */
  goal?: {value: number; label: string} | undefined
  tips?: Tip[]
}

/** Maps a value to a position. */
type Scale = (value: number) => number
type Size = {width: number; height: number}
const MARGIN = {top: 14, right: 18, bottom: 30, left: 58}
const TIP_WIDTH = 190
const TIP_LINE_HEIGHT = 17
/** An estimate for the characters of a label. */
const HALF_CHARACTER_WIDTH = 3.6
/** The least space between two labels. */
const LABEL_GAP = 8
/** The relative error of floating-point numbers that must not add or remove a tick. */
const EPSILON = 1e-9

/** The number of colours. Higher indexes repeat them, with dashed lines. */
export const COLOR_COUNT = 8

const getColorClass = (color: number) => `c${color % COLOR_COUNT}`

export function drawChart(chart: Chart, {width, height}: Size): Markup {
  const {id, x, y, lines, markers = [], goal, tips = []} = chart
  const right = width - MARGIN.right
  const bottom = height - MARGIN.bottom
  const toX = (value: number) => MARGIN.left + x.at(value) * (right - MARGIN.left)
  const toY = (value: number) => bottom - y.at(value) * (bottom - MARGIN.top)
  const gridLines = y.ticks.map(({value, label}) => {
    const lineY = px(toY(value))
    return html`<line class="grid" x1="${MARGIN.left}" x2="${right}" y1="${lineY}" y2="${lineY}"/><text x="${MARGIN.left - 8}" y="${lineY}" dy=".35em" text-anchor="end">${label}</text>`
  })

  return html`<svg viewBox="0 0 ${width} ${height}" role="img" aria-labelledby="${id}-t ${id}-d">
<title id="${id}-t">${chart.title}</title><desc id="${id}-d">${chart.description}</desc>
${gridLines}${drawHorizontalTicks(x, toX, bottom, right)}
${lines.map((line) => drawLine(line, toX, toY, bottom))}
${markers.map((marker) => drawMarker(marker, toX, toY))}
${goal && drawGoal(goal, toY, right)}
${tips.map((tip) => drawTip(tip, toX, toY, {width, height}))}
</svg>`
}

/** The ticks of the horizontal axis, without labels that would overlap. */
export function drawHorizontalTicks(
  {ticks}: ChartAxis,
  toX: Scale,
  bottom: number,
  right: number,
): Markup[] {
  const drawn: Markup[] = []
  let previousEnd = -Infinity
  for (const {value, label} of ticks) {
    const tickX = toX(value)
    const halfWidth = label.length * HALF_CHARACTER_WIDTH
    // A label is centred on its tick, unless it would then leave the chart.
    const wouldOverflow = tickX + halfWidth > right + MARGIN.right
    const anchor = wouldOverflow ? 'end' : 'middle'
    const labelStart = wouldOverflow ? tickX - 2 * halfWidth : tickX - halfWidth
    if (labelStart < previousEnd + LABEL_GAP) continue

    previousEnd = labelStart + 2 * halfWidth
    drawn.push(
      html`<line class="mark" x1="${px(tickX)}" x2="${px(tickX)}" y1="${bottom}" y2="${bottom + 5}"/><text x="${px(tickX)}" y="${bottom + 20}" text-anchor="${anchor}">${label}</text>`,
    )
  }
  return drawn
}

function drawLine(
  {points, color, isFaint, isStaircase, isFilled, isDotted}: ChartLine,
  toX: Scale,
  toY: Scale,
  bottom: number,
): Markup {
  const moves = points.map(([x, y], i) => {
    if (i === 0) return `M${px(toX(x))} ${px(toY(y))}`
    return isStaircase ? `V${px(toY(y))}H${px(toX(x))}` : `L${px(toX(x))} ${px(toY(y))}`
  })
  const path = moves.join('')
  const [start] = points
  const area =
    isFilled &&
    start &&
    html`<path class="area ${getColorClass(color)}" d="${path}V${bottom}H${px(toX(start[0]))}Z"/>`
  const style = `${isFaint ? ' faint' : ''}${color >= COLOR_COUNT ? ' dashed' : ''}${isDotted ? ' dotted' : ''}`
  return html`${area}<path class="line ${getColorClass(color)}${style}" d="${path}"/>`
}

function drawMarker(
  {point: [x, y], color, failed, title}: ChartMarker,
  toX: Scale,
  toY: Scale,
): Markup {
  const shape = failed
    ? html`<path class="line" d="M-5 -5L5 5M-5 5L5 -5"/>`
    : html`<circle class="dot" r="4.5"/>`
  return html`<g class="marker ${getColorClass(color)}" transform="translate(${px(toX(x))} ${px(toY(y))})"><title>${title}</title><circle class="catch" r="7"/>${shape}</g>`
}

function drawGoal(
  {value, label}: {value: number; label: string},
  toY: Scale,
  right: number,
): Markup {
  const lineY = toY(value)
  return html`<line class="goal" x1="${MARGIN.left}" x2="${right}" y1="${px(lineY)}" y2="${px(lineY)}"/><text class="goal" x="${right}" y="${px(lineY - 6)}" text-anchor="end">${label}</text>`
}

/** Draws a tip. CSS shows its group `tip` while the pointer is over the invisible area `catch`. */
function drawTip(
  {from, to, title, values}: Tip,
  toX: Scale,
  toY: Scale,
  {width, height}: Size,
): Markup {
  const start = toX(from)
  const end = toX(to)
  const middle = (start + end) / 2
  // The box is to the right of the cursor, unless it does not fit there.
  const boxLeft = middle + 12 + TIP_WIDTH > width ? middle - 12 - TIP_WIDTH : middle + 12
  const dot = (color: number, x: number, y: number) =>
    html`<circle class="dot ${getColorClass(color)}" cx="${px(x)}" cy="${px(y)}" r="4"/>`

  const rows = values.map(({label, value, color}, i) => {
    const y = MARGIN.top + 38 + i * TIP_LINE_HEIGHT
    const name = label.length > 14 ? `${label.slice(0, 13)}…` : label
    return html`${dot(color, boxLeft + 14, y - 4)}<text x="${px(boxLeft + 24)}" y="${y}">${name}</text><text class="value" x="${px(boxLeft + TIP_WIDTH - 10)}" y="${y}" text-anchor="end">${value}</text>`
  })

  const dots = values.map(({color, y}) => dot(color, middle, toY(y)))
  const hoverArea = html`<rect class="catch" x="${px(start)}" y="${MARGIN.top}" width="${px(Math.max(1, end - start))}" height="${height - MARGIN.top - MARGIN.bottom}"/>`
  const cursor = html`<line class="cursor" x1="${px(middle)}" x2="${px(middle)}" y1="${MARGIN.top}" y2="${height - MARGIN.bottom}"/>`
  const box = html`<rect class="box" x="${px(boxLeft)}" y="${MARGIN.top}" width="${TIP_WIDTH}" height="${30 + values.length * TIP_LINE_HEIGHT}" rx="6"/>`
  const head = html`<text class="head" x="${px(boxLeft + 10)}" y="${MARGIN.top + 18}">${title}</text>`
  return html`<g class="spot">${hoverArea}<g class="tip">${cursor}${dots}${box}${head}${rows}</g></g>`
}

/** `at` returns the position of a value: 0 at the start of the axis, and 1 at its end. */
export type ChartAxis = {ticks: {value: number; label: string}[]; at: Scale}

/** An axis from 0 with about `count` ticks at round numbers. It ends at a tick. */
export function linearAxis(
  largest: number,
  count: number,
  format: (value: number) => string,
): ChartAxis {
  const span = largest > 0 ? largest : 1
  const roughStep = span / count
  const power = 10 ** Math.floor(Math.log10(roughStep))
  const factor = [1, 2, 2.5, 5].find((digit) => digit * power >= roughStep * (1 - EPSILON)) ?? 10
  const step = factor * power
  const stepCount = Math.max(1, Math.ceil(span / step - EPSILON))
  return {
    ticks: Array.from({length: stepCount + 1}, (_, i) => ({
      value: i * step,
      label: format(i * step),
    })),
    at: (value) => value / (stepCount * step),
  }
}

/** An axis of time, which ends with the last value. */
export function timeAxis(seconds: number, count: number): ChartAxis {
  const {ticks} = linearAxis(seconds, count, (value) => `${Number(value.toPrecision(6))} s`)
  return {
    ticks: ticks.filter(({value}) => value <= seconds * (1 + EPSILON)),
    at: (value) => value / (seconds || 1),
  }
}

/**
 * A logarithmic axis with ticks at 1, 2 and 5 of each power of ten; with more than `maxTicks`,
 * only at the powers.
 */
export function logAxis(
  smallest: number,
  largest: number,
  maxTicks: number,
  format: (value: number) => string,
): ChartAxis {
  const listTickValues = (digits: number[]) => {
    const from = Math.floor(Math.log10(smallest))
    const powers = Array.from(
      {length: Math.ceil(Math.log10(largest)) - from + 1},
      (_, i) => 10 ** (from + i),
    )
    const values = powers.flatMap((power) => digits.map((digit) => digit * power))
    // From the last tick at or below the smallest value to the first at or above the largest.
    const first = values.findLastIndex((value) => value <= smallest * (1 + EPSILON))
    const last = values.findIndex((value) => value >= largest * (1 - EPSILON))
    return values.slice(Math.max(0, first), last < 0 ? values.length : last + 1)
  }

  const fine = listTickValues([1, 2, 5])
  const found = fine.length <= maxTicks ? fine : listTickValues([1])
  // An axis needs two different ends.
  const values = found.length > 1 ? found : found.flatMap((value) => [value, value * 10])
  const low = Math.log(values[0]!)
  const high = Math.log(values.at(-1)!)
  return {
    ticks: values.map((value) => ({value, label: format(value)})),
    at: (value) => (Math.log(value) - low) / (high - low),
  }
}

/** A percentile p is at 1/(1 - p) on its axis: 99% is at 100, because 1 in 100 is slower. */
const PERCENTILE_TICKS = [
  {value: 1, label: '0%'},
  {value: 2, label: '50%'},
  {value: 10, label: '90%'},
  {value: 100, label: '99%'},
  {value: 1e3, label: '99.9%'},
  {value: 1e4, label: '99.99%'},
  {value: 1e5, label: '99.999%'},
  {value: 1e6, label: '99.9999%'},
  {value: 1e7, label: '99.99999%'},
]

/**
 * The axis of percentiles, logarithmic in 1/(1 - p).
 *
 * @param largest the highest 1/(1 - p): the number of samples
 */
export function percentileAxis(largest: number): ChartAxis {
  const end = Math.max(10, largest)
  return {
    ticks: PERCENTILE_TICKS.filter(({value}) => value <= end),
    at: (value) => Math.log(value) / Math.log(end),
  }
}

const MAGNITUDES: [size: number, unit: string][] = [
  [1e9, 'G'],
  [1e6, 'M'],
  [1e3, 'k'],
]

/** A number with up to three digits: `5.87M`, `120k`, `48`. */
export function abbreviateNumber(value: number): string {
  const [size, unit] = MAGNITUDES.find(([least]) => value >= least) ?? [1, '']
  const amount = value / size
  return amount >= 1000
    ? formatNumber(Math.round(amount)) + unit
    : `${Number(amount.toPrecision(3))}${unit}`
}
