// This file has two progress lines for stderr. `Progress` shows how much of a transfer is done,
// with its average rate. `RateBar` is for benchmarks, and shows the current rate and a plot of it.

import {maxOfList} from '#core/base/integers.ts'
import {counted, duration, formatNumber, goDuration, bytes as humanBytes} from '../human.ts'
import {type Styles, styled, styles} from '../sanitize.ts'
import {clearProgress, showProgress} from '../stdout.ts'
import {isErrorTerminal, screen} from '../terminal.ts'

const REDRAW_MS = 250

/** The limits for the bar of `Progress`. With less room, it is omitted. */
const MAX_PROGRESS_WIDTH = 60
const MIN_PROGRESS_WIDTH = 10
/** A bar has an edge on each side, and a space before it. */
const BAR_FRAME_WIDTH = 3

/** A line must not fill the last column of stderr, or it could wrap and not be overwritten. */
const getMaxLineWidth = () => screen(2).columns - 1

/** A progress bar on stderr, if that is a terminal. */
export class Progress {
  private readonly started = performance.now()
  private readonly visible = isErrorTerminal()
  /** The `performance.now()` of the last drawing. */
  private drawnAt = 0
  private done = 0
  private readonly total: number
  private readonly unit: 'messages' | 'bytes'

  constructor(total: number | bigint, unit: 'messages' | 'bytes' = 'messages') {
    this.total = Number(total)
    this.unit = unit
  }

  /** @param done total so far */
  update(done: number): void {
    this.done = done
    if (!this.visible) return
    const now = performance.now()
    if (now - this.drawnAt < REDRAW_MS) return
    this.drawnAt = now
    showProgress(this.bar())
  }

  /** Clears the line. */
  finish(): void {
    clearProgress()
  }

  /** For the final status line: `12 in 251ms; 47/s`. */
  summary(): string {
    const elapsed = performance.now() - this.started
    const rate = this.done / (elapsed / 1000)
    return `${this.formatAmount(this.done)} in ${duration(elapsed)}; ${this.formatAmount(Math.round(rate))}/s`
  }

  /** Such as ` of 50 MiB, 4s left`. Empty at the start and at the end. */
  private formatRemainder(): string {
    const {done, total} = this
    if (done === 0 || done >= total) return ''
    const elapsed = performance.now() - this.started
    const seconds = Math.ceil(((total - done) / done) * (elapsed / 1000))
    return ` of ${this.formatAmount(total)}, ${goDuration(seconds * 1000)} left`
  }

  private formatAmount(value: number): string {
    return this.unit === 'bytes' ? humanBytes(value) : formatNumber(value)
  }

  bar(): string {
    if (this.total === Infinity) return `[${this.summary()}]`.slice(0, getMaxLineWidth())

    const fractionDone = this.total > 0 ? Math.min(1, this.done / this.total) : 1
    const percent = `${(fractionDone * 100).toFixed(0).padStart(3)}%`
    const text = ` [${this.summary()}]${this.formatRemainder()}`
    const room = getMaxLineWidth() - percent.length - text.length - BAR_FRAME_WIDTH
    const width = Math.min(MAX_PROGRESS_WIDTH, room)

    if (width < MIN_PROGRESS_WIDTH) return `${percent}${text}`.slice(0, getMaxLineWidth())
    const filled = Math.round(width * fractionDone)
    return `${percent} ║${'█'.repeat(filled)}${'░'.repeat(width - filled)}║${text}`
  }
}

/** The current rate covers this many updates: one second. */
const CURRENT_RATE_UPDATES = 4
const MAX_PLOT_VALUES = 24
const MAX_RATE_BAR_WIDTH = 40
const MIN_RATE_BAR_WIDTH = 8
/** The rate is padded to this width, so that the plot does not move. */
const RATE_WIDTH = 16
const LEVELS = '▁▂▃▄▅▆▇█'

/** Draws each value as a bar of 1/8 to 8/8, relative to the largest. */
export function sparkline(values: number[]): string {
  const top = Math.max(1e-9, maxOfList(values))
  return values.map((value) => LEVELS[Math.min(7, Math.floor((8 * value) / top))]).join('')
}

type RateBarOptions = {
  /** Text before the bar: `Run 2 of 3`. */
  label?: string
  /** Expected total. Without it and `duration`, there is no bar. */
  total?: number
  /** In milliseconds. */
  duration?: number
  /** Text that replaces the figures while `done` is 0. */
  waiting?: string
}

/** The amount that was done after `elapsed` milliseconds. */
type Sample = {done: number; elapsed: number}

/** A line on stderr with the progress, the current rate and a plot of earlier rates. */
export class RateBar {
  private readonly options: RateBarOptions
  private readonly paint: Styles
  /** The `elapsed` of the last drawing. */
  private elapsedAtLastDraw = -Infinity
  private samples: Sample[] = []

  private constructor(options: RateBarOptions, paint: Styles) {
    this.options = options
    this.paint = paint
  }

  /**
   * Loads the colours, and returns a function that then creates bars without waiting. Undefined if
   * stderr is not a terminal.
   */
  static async loadFactory(): Promise<((options: RateBarOptions) => RateBar) | undefined> {
    if (!isErrorTerminal()) return undefined
    const paint = await styles()
    return (options) => new RateBar(options, paint)
  }

  /** @param done total so far, after `elapsed` milliseconds */
  update(done: number, elapsed: number): void {
    if (elapsed - this.elapsedAtLastDraw < REDRAW_MS) return
    this.elapsedAtLastDraw = elapsed
    this.samples = [...this.samples, {done, elapsed}].slice(-MAX_PLOT_VALUES - 1)
    const {before, plot, after} = rateLine(this.options, this.samples, getMaxLineWidth())
    showProgress(styled`${before}${this.paint.cyan(plot)}${after}`)
  }

  clear(): void {
    clearProgress()
  }
}

/**
 * Formats the line of a `RateBar` in at most `width` columns. If necessary, the bar is omitted
 * first, then the plot. The plot is returned apart from the text `before` and `after` it, so that
 * the caller can colour it.
 */
export function rateLine(options: RateBarOptions, samples: Sample[], width: number) {
  const {label, total, duration: maxMs, waiting} = options
  const latest = samples.at(-1)!
  const {done, elapsed} = latest
  const prefix = label ? `${label}  ` : ''
  const elapsedText = duration(Math.floor(elapsed / 1000) * 1000)
  if (done === 0 && waiting) return cutWithoutPlot(width, `${prefix}${waiting}, ${elapsedText}`, '')

  const rates = samples.slice(1).map((sample, i) => rateBetween(samples[i]!, sample))
  const currentRate = rateBetween(samples.at(-1 - CURRENT_RATE_UPDATES) ?? samples[0]!, latest)
  // With both a total and a duration, the run ends at whichever comes first.
  const fractionDone = Math.min(1, Math.max(total ? done / total : 0, maxMs ? elapsed / maxMs : 0))
  const msLeft = Math.min(
    total && currentRate > 0 ? (1000 * (total - done)) / currentRate : Infinity,
    maxMs ? maxMs - elapsed : Infinity,
  )
  const isBounded = total !== undefined || maxMs !== undefined

  const percent = `${Math.floor(100 * fractionDone)}%`.padStart('100%'.length)
  const amountText = isBounded ? percent : counted(done, 'message')
  const rateText = `${formatNumber(Math.round(currentRate))} msgs/s`.padStart(RATE_WIDTH)
  const timeText = isBounded ? formatTimeLeft(msLeft) : `  ${elapsedText}`

  const plot = sparkline(rates.slice(-MAX_PLOT_VALUES))
  const text = `${prefix}${amountText}${rateText} `
  const room = width - text.length - timeText.length
  // The plot needs a column for each value.
  if (room < MAX_PLOT_VALUES) return cutWithoutPlot(width, text.trimEnd(), timeText)

  const barWidth = Math.min(MAX_RATE_BAR_WIDTH, room - MAX_PLOT_VALUES - BAR_FRAME_WIDTH)
  if (!isBounded || barWidth < MIN_RATE_BAR_WIDTH) return {before: text, plot, after: timeText}

  const filled = Math.round(barWidth * fractionDone)
  return {
    before: `${prefix}${amountText} ║${'█'.repeat(filled)}${'░'.repeat(barWidth - filled)}║${rateText} `,
    plot,
    after: timeText,
  }
}

function cutWithoutPlot(width: number, before: string, after: string) {
  return {
    before: before.slice(0, width),
    plot: '',
    after: before.length + after.length <= width ? after : '',
  }
}

/** In messages per second. */
function rateBetween(from: Sample, to: Sample): number {
  return to.elapsed > from.elapsed
    ? (1000 * Math.max(0, to.done - from.done)) / (to.elapsed - from.elapsed)
    : 0
}

function formatTimeLeft(ms: number): string {
  if (ms === Infinity) return ''
  return `  ${duration(Math.max(0, Math.ceil(ms / 1000)) * 1000)} left`
}
