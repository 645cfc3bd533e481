// This file has the charts of the HTML report: rate and latency over time, latency by percentile,
// and latency by the rate of each step of --find-rate. A tip is a box with the values of the lines
// under the pointer. The page has no scripts, so each chart is cut into narrow areas, and the tip
// of each area is worked out here.

import {maxOfList, minOfList} from '#core/base/integers.ts'
import type {LatencyStats} from '../../measure/tally.ts'
import {createPercentileReader} from '../../result/figures.ts'
import {formatLatency, formatLatencyTick, formatRate} from '../../result/format.ts'
import type {RateStep, Run} from '../../result/result.ts'
import {type LabelledResult, medianRun} from '../../result/selection.ts'
import {
  abbreviateNumber,
  type Chart,
  type ChartAxis,
  type ChartLine,
  type ChartMarker,
  drawChart,
  linearAxis,
  logAxis,
  type Point,
  percentileAxis,
  type Tip,
  timeAxis,
} from './chart.ts'
import {html, type Markup} from './markup.ts'

/** A result in the report, with the number of its colour. */
export type ShownResult = LabelledResult & {color: number}

const WIDE = {width: 960, height: 320}
/** For phones, where a smaller chart would have tiny text. */
const NARROW = {width: 340, height: 260}
const MAX_TIP_VALUES = 12
const TIP_AREAS = 80
/** The axis of rates ends at least this much above the highest one. */
const HEADROOM = 1.02
/** The points of a latency curve from 90% to 99%, from 99% to 99.9%, and so on. */
const POINTS_PER_NINE = 24

/** A line with what its tips need. `valueAt` is undefined where the line has no value. */
type Curve = ChartLine & {label: string; valueAt: (x: number) => number | undefined}

/**
 * A curve for each run that has at least two points. Of each result, the run with the median rate
 * is drawn last, over the others, which are faint and have no tips.
 */
const createCurves = (
  shown: ShownResult[],
  getPoints: (run: Run) => Point[],
  createValueAt: (points: Point[]) => Curve['valueAt'],
): Curve[] =>
  shown.flatMap(({result, label, color}) => {
    const median = medianRun(result)?.run
    const runs = [...result.runs.filter((run) => run !== median), ...(median ? [median] : [])]
    const runLabel = result.runs.length > 1 ? 'median run' : ''
    const name = shown.length > 1 ? label : runLabel
    return runs.flatMap((run) => {
      const points = getPoints(run)
      return points.length > 1
        ? {points, color, isFaint: run !== median, label: name, valueAt: createValueAt(points)}
        : []
    })
  })

const listXValues = (curves: Curve[]) => curves.flatMap(({points}) => points.map(([x]) => x))
const listYValues = (curves: Curve[]) => curves.flatMap(({points}) => points.map(([, y]) => y))

/** A chart whose axes depend on its size. */
type ResizableChart = Omit<Chart, 'x' | 'y'> & {
  axes(size: {isNarrow: boolean}): {x: ChartAxis; y: ChartAxis}
}

/** Draws a chart in two sizes; the page shows the one that fits. */
function drawInBothSizes({id, axes, tips, ...chart}: ResizableChart): Markup {
  const wide = drawChart({...chart, id: `${id}-w`, ...axes({isNarrow: false}), tips}, WIDE)
  const narrow = drawChart({...chart, id: `${id}-n`, ...axes({isNarrow: true})}, NARROW)
  return html`<div class="wide">${wide}</div><div class="narrow">${narrow}</div>`
}

type ChartWithTips = Omit<ResizableChart, 'lines' | 'tips'> & {
  curves: Curve[]
  /** The values of x between which each tip is shown. */
  tipEdges: number[]
  /** The x at which the curves are read for a tip. */
  tipMiddle(from: number, to: number): number
  tipTitleAt(x: number): string
  formatTipValue(y: number): string
}

function drawWithTips({
  curves,
  tipEdges,
  tipMiddle,
  tipTitleAt,
  formatTipValue,
  ...chart
}: ChartWithTips): Markup {
  const medianCurves = curves.filter(({isFaint}) => !isFaint)
  const tips = tipEdges.slice(1).flatMap((to, i): Tip[] => {
    const from = tipEdges[i]!
    const middle = tipMiddle(from, to)
    const values = medianCurves.flatMap(({label, color, valueAt}) => {
      const y = valueAt(middle)
      return y === undefined ? [] : {label, color, y, value: formatTipValue(y)}
    })
    if (values.length === 0) return []
    return [{from, to, title: tipTitleAt(middle), values: values.slice(0, MAX_TIP_VALUES)}]
  })

  return drawInBothSizes({...chart, lines: curves, tips})
}

/** Reads a curve in which each point has the value of the interval that ends at it. */
const createStaircaseReader = (points: Point[]) => (x: number) =>
  x < points[0]![0] ? undefined : points.find(([at]) => at >= x)?.[1]

const placeTipsInTime = (seconds: number) => ({
  tipEdges: Array.from({length: TIP_AREAS + 1}, (_, i) => (i * seconds) / TIP_AREAS),
  tipMiddle: (from: number, to: number) => (from + to) / 2,
  tipTitleAt: (x: number) => `${x.toFixed(2)} s`,
})

/** A logarithmic axis has no 0. */
const toLogSafe = (value: number) => Math.max(0.001, value)

const latencyAxis = (values: number[], isNarrow: boolean) =>
  logAxis(minOfList(values), maxOfList(values), isNarrow ? 8 : 12, formatLatencyTick)

/** The rate over time; undefined if no run was long enough. */
export function rateChart(shown: ShownResult[]): Markup | undefined {
  const curves = createCurves(shown, listRates, createStaircaseReader).map(
    (curve): Curve => ({
      ...curve,
      isStaircase: true,
      isFilled: !curve.isFaint && shown.length === 1,
    }),
  )
  if (curves.length === 0) return undefined

  const seconds = maxOfList(listXValues(curves))
  const singleResult = shown.length === 1 ? shown[0]!.result : undefined
  const target = singleResult?.runs[0]?.wanted_rate ?? singleResult?.plan.rate
  const axisTop = HEADROOM * maxOfList(listYValues(curves), target)
  return drawWithTips({
    id: 'rate',
    title: 'Messages per second over time',
    description: shown
      .map(({result, label}) => `${label}: ${formatRate(result.rate.median)} messages per second`)
      .join('; '),
    curves,
    axes: ({isNarrow}) => ({
      x: timeAxis(seconds, isNarrow ? 4 : 10),
      y: linearAxis(axisTop, isNarrow ? 4 : 6, abbreviateNumber),
    }),
    goal: target ? {value: target, label: `target: ${formatRate(target)}/s`} : undefined,
    ...placeTipsInTime(seconds),
    formatTipValue: (y) => `${formatRate(y)}/s`,
  })
}

/**
 * A point with the mean rate at the end of each interval, and one at the start of the first.
 * `timeline.messages[i]` is the total number of messages after `i` intervals.
 */
export function listRates({timeline, seconds}: Run): Point[] {
  const {messages} = timeline
  const interval = timeline.interval_ms / 1000
  const lastProgressIndex = messages.indexOf(messages.at(-1) ?? 0)

  // A client that waits for its first message is timed from then on. Its timeline is then longer
  // than the run, and the zeros at its start are skipped.
  const isLongerThanRun = lastProgressIndex * interval - interval > seconds
  const startIndex = isLongerThanRun ? Math.max(0, messages.lastIndexOf(0)) : 0

  // The line continues to the end of the run, even if no message was done there.
  const endOfRunIndex = Math.min(messages.length - 1, startIndex + Math.ceil(seconds / interval))
  const endIndex = Math.max(lastProgressIndex, endOfRunIndex)
  const points: Point[] = []
  for (let i = startIndex + 1; i <= endIndex; i++) {
    const from = (i - 1 - startIndex) * interval
    const length = i === endIndex && seconds > from ? Math.min(seconds - from, interval) : interval
    const isTooShortForRate = length < interval / 5
    if (isTooShortForRate && points.length > 0) {
      // The previous rate continues to the end.
      points.at(-1)![0] += length
      continue
    }
    const perSecond = (messages[i]! - messages[i - 1]!) / length
    if (points.length === 0) points.push([from, perSecond])
    points.push([from + length, perSecond])
  }

  return points
}

const PERCENTILES = [
  {name: 'p99', title: 'P99', isDotted: false},
  {name: 'p50', title: 'P50', isDotted: true},
] as const

/** P50 and P99 over time, of the runs with the median rate; undefined if none has them. */
export function latencyTimeChart(shown: ShownResult[]): Markup | undefined {
  const curves = shown.flatMap(({result, label, color}) => {
    const timeline = medianRun(result)?.run.latency_timeline
    if (!timeline) return []

    return PERCENTILES.flatMap(({name, title, isDotted}) =>
      splitAtGaps(timeline[name], timeline.interval_ms / 1000).map(
        (points): Curve => ({
          points,
          color,
          isDotted,
          isStaircase: true,
          label: shown.length > 1 ? `${title} ${label}` : title,
          valueAt: createStaircaseReader(points),
        }),
      ),
    )
  })
  if (curves.length === 0) return undefined

  const seconds = maxOfList(listXValues(curves))
  const values = listYValues(curves)
  return drawWithTips({
    id: 'latency-time',
    title: 'Latency over time',
    description: `P50 and P99 from ${formatLatency(minOfList(values))} to ${formatLatency(maxOfList(values))}`,
    curves,
    axes: ({isNarrow}) => ({
      x: timeAxis(seconds, isNarrow ? 4 : 10),
      y: latencyAxis(values, isNarrow),
    }),
    ...placeTipsInTime(seconds),
    formatTipValue: formatLatency,
  })
}

/**
 * The points of a staircase with one value for each interval. It is split at each null, because a
 * line through the gap would hide that nothing was answered.
 */
export function splitAtGaps(values: (number | null)[], interval: number): Point[][] {
  const pieces: Point[][] = []
  for (const [i, value] of values.entries()) {
    if (value === null) continue
    if (i === 0 || values[i - 1] === null) pieces.push([[i * interval, toLogSafe(value)]])
    pieces.at(-1)!.push([(i + 1) * interval, toLogSafe(value)])
  }
  return pieces
}

/** P50 and P99 of the steps of --find-rate; undefined if no step has them. */
export function latencyByRateChart(shown: ShownResult[]): Markup | undefined {
  const lines = shown.flatMap(({result: {steps = []}, label, color}) =>
    PERCENTILES.map(({name, title, isDotted}) => {
      const markers = steps.flatMap((step): ChartMarker[] => {
        const latency = step[name]
        if (latency === undefined) return []

        const what = `${formatRate(step.wanted_rate)}/s, ${title} ${formatLatency(latency)}, ${describeOutcome(step)}`
        const point: Point = [toLogSafe(step.wanted_rate), toLogSafe(latency)]
        return [
          {
            point,
            color,
            failed: !step.passed,
            title: shown.length > 1 ? `${label}: ${what}` : what,
          },
        ]
      })

      // Of the steps with the same rate, the line takes the last one.
      const latencyByRate = new Map(markers.map(({point: [rate, latency]}) => [rate, latency]))
      const points = [...latencyByRate].sort(([a], [b]) => a - b)
      return {points, color, isDotted, markers}
    }),
  )
  // Crosses are drawn last, because a dot would hide them.
  const markers = lines
    .flatMap((line) => line.markers)
    .sort((a, b) => Number(a.failed) - Number(b.failed))
  if (markers.length === 0) return undefined

  const rates = markers.map(({point: [x]}) => x)
  const latencies = markers.map(({point: [, y]}) => y)
  return drawInBothSizes({
    id: 'steps',
    title: 'Latency by rate',
    description: 'P50 and P99 of each step. The table below has the values.',
    lines,
    markers,
    axes: ({isNarrow}) => ({
      x: logAxis(
        minOfList(rates),
        maxOfList(rates),
        isNarrow ? 6 : 16,
        (value) => `${abbreviateNumber(value)}/s`,
      ),
      y: latencyAxis(latencies, isNarrow),
    }),
  })
}

export const describeOutcome = ({passed, limit}: RateStep): string =>
  passed ? 'passed' : `failed${limit ? `: ${limit.reason}` : ''}`

/** Latency by percentile; undefined if no latencies were measured. */
export function latencyPercentileChart(shown: ShownResult[]): Markup | undefined {
  const curves = createCurves(
    shown,
    (run) => (run.latency ? percentilePoints(run.latency) : []),
    createInterpolatingReader,
  )
  if (curves.length === 0) return undefined

  const largestOneIn = maxOfList(listXValues(curves))
  const descriptions = shown.flatMap(({label, result}) => {
    const measured = medianRun(result)?.run.latency
    if (!measured) return []
    const {p50, p99, max} = measured
    return `${label}: P50 ${formatLatency(p50)}, P99 ${formatLatency(p99)}, max ${formatLatency(max)}`
  })

  return drawWithTips({
    id: 'latency',
    title: 'Latency by percentile',
    description: descriptions.join('; '),
    curves,
    axes: ({isNarrow}) => ({
      x: percentileAxis(largestOneIn),
      y: latencyAxis(listYValues(curves), isNarrow),
    }),
    tipEdges: Array.from(
      {length: TIP_AREAS + 1},
      (_, i) => Math.max(10, largestOneIn) ** (i / TIP_AREAS),
    ),
    tipMiddle: (from, to) => Math.sqrt(from * to),
    tipTitleAt: (x) => `P${formatPercentile(x)}`,
    formatTipValue: formatLatency,
  })
}

/**
 * The latency (µs) of each percentile p. Its x is `oneIn` = 1/(1 - p), because one in so many
 * samples is slower. So x goes from 1 to the number of samples.
 */
function percentilePoints(measured: LatencyStats): Point[] {
  const {count, max} = measured
  const readPercentile = createPercentileReader(measured)

  // A single sample is drawn as a level line over the shortest axis, from 0% to 90%.
  if (count === 1) return [1, 10].map((x): Point => [x, toLogSafe(max)])

  const segmentCount = Math.ceil(Math.log10(count) * POINTS_PER_NINE)
  return Array.from({length: segmentCount + 1}, (_, i): Point => {
    const oneIn = count ** (i / segmentCount)
    return [oneIn, toLogSafe(i === segmentCount ? max : readPercentile(100 * (1 - 1 / oneIn)))]
  })
}

/** @param oneIn 1/(1 - p), such as 1000 for `99.9` */
const formatPercentile = (oneIn: number) => {
  const percent = 100 * (1 - 1 / oneIn)
  return percent < 90 ? percent.toFixed(0) : percent.toFixed(Math.ceil(Math.log10(oneIn)) - 1)
}

/** Reads a curve between its points, on logarithmic axes. */
const createInterpolatingReader = (points: Point[]) => (x: number) => {
  const next = points.findIndex(([at]) => at >= x)
  const before = points[next - 1]
  const after = points[next]
  if (!before || !after) return after?.[1]

  const [x0, y0] = before
  const [x1, y1] = after
  return y0 * (y1 / y0) ** (Math.log(x / x0) / Math.log(x1 / x0))
}
