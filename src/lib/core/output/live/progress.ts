import {maxOfList} from '#core/base/integers.ts'
import {counted, duration, formatNumber, goDuration, bytes as humanBytes} from '../human.ts'
import {type Styles, styled, styles} from '../sanitize.ts'
import {clearProgress, showProgress} from '../stdout.ts'
import {isErrorTerminal, screen} from '../terminal.ts'

const REDRAW_MS = 250

/** A progress bar on stderr, if that is a terminal. */
export class Progress {
  private readonly started = performance.now()
  private readonly visible = isErrorTerminal()
  private drawn = 0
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
    if (now - this.drawn < REDRAW_MS) return
    this.drawn = now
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
    return `${this.amount(this.done)} in ${duration(elapsed)}; ${this.amount(Math.round(rate))}/s`
  }

  /** ` of 50 MiB, 4s left` */
  private outlook(): string {
    const {done, total} = this
    if (done === 0 || done >= total) return ''
    const elapsed = performance.now() - this.started
    const seconds = Math.ceil(((total - done) / done) * (elapsed / 1000))
    return ` of ${this.amount(total)}, ${goDuration(seconds * 1000)} left`
  }

  private amount(value: number): string {
    return this.unit === 'bytes' ? humanBytes(value) : formatNumber(value)
  }

  bar(): string {
    if (this.total === Infinity) return `[${this.summary()}]`.slice(0, screen(2).columns - 1)

    const share = this.total > 0 ? Math.min(1, this.done / this.total) : 1
    const percent = `${(share * 100).toFixed(0).padStart(3)}%`
    const text = ` [${this.summary()}]${this.outlook()}`
    const width = Math.min(60, screen(2).columns - percent.length - text.length - 4)

    // A line wider than the terminal could not be overwritten.
    if (width < 10) return `${percent}${text}`.slice(0, screen(2).columns - 1)
    const filled = Math.round(width * share)
    return `${percent} ║${'█'.repeat(filled)}${'░'.repeat(width - filled)}║${text}`
  }
}

/** The current rate covers this many updates: one second. */
const NOW = 4
/** Values in the plot. */
const MAX_VALUES = 24
const MAX_BAR_WIDTH = 40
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
  /** Shown until something is done. */
  waiting?: string
}

/** The amount that was done after `elapsed` milliseconds. */
type Mark = {done: number; elapsed: number}

/** A line on stderr with the progress, the current rate and a plot of earlier rates. */
export class RateBar {
  private readonly options: RateBarOptions
  private readonly paint: Styles
  private drawn = -Infinity
  private marks: Mark[] = []

  private constructor(options: RateBarOptions, paint: Styles) {
    this.options = options
    this.paint = paint
  }

  /** Returns undefined if stderr is not a terminal. */
  static async forTerminal(): Promise<((options: RateBarOptions) => RateBar) | undefined> {
    if (!isErrorTerminal()) return undefined
    const paint = await styles()
    return (options) => new RateBar(options, paint)
  }

  /** @param done total so far, after `elapsed` milliseconds */
  update(done: number, elapsed: number): void {
    if (elapsed - this.drawn < REDRAW_MS) return
    this.drawn = elapsed
    this.marks = [...this.marks, {done, elapsed}].slice(-MAX_VALUES - 1)
    const {columns} = screen(2)
    const {before, plot, after} = rateLine(this.options, this.marks, columns - 1)
    showProgress(styled`${before}${this.paint.cyan(plot)}${after}`)
  }

  clear(): void {
    clearProgress()
  }
}

/**
 * The parts of the line, at most `width` columns together. If necessary, the bar is omitted first,
 * then the plot.
 */
export function rateLine(options: RateBarOptions, marks: Mark[], width: number) {
  const {label, total, duration: limit, waiting} = options
  const latest = marks.at(-1)!
  const {done, elapsed} = latest
  const start = label ? `${label}  ` : ''
  const passed = duration(Math.floor(elapsed / 1000) * 1000)
  if (done === 0 && waiting) return cutTo(width, `${start}${waiting}, ${passed}`, '', '')

  const speeds = marks.slice(1).map((mark, i) => speed(marks[i]!, mark))
  const now = speed(marks.at(-1 - NOW) ?? marks[0]!, latest)
  const share = Math.min(1, Math.max(total ? done / total : 0, limit ? elapsed / limit : 0))
  const left = Math.min(
    total && now > 0 ? (1000 * (total - done)) / now : Infinity,
    limit ? limit - elapsed : Infinity,
  )
  const isBounded = total !== undefined || limit !== undefined

  const percent = isBounded
    ? `${Math.floor(100 * share)
        .toString()
        .padStart(3)}%`
    : counted(done, 'message')

  const rate = `${formatNumber(Math.round(now))} msgs/s`.padStart(16)
  const end = isBounded ? formatTimeLeft(left) : `  ${passed}`

  const plot = sparkline(speeds.slice(-MAX_VALUES))
  const text = `${start}${percent}${rate} `
  const room = width - text.length - end.length
  if (room < MAX_VALUES) return cutTo(width, text.trimEnd(), '', end)

  const bar = Math.min(MAX_BAR_WIDTH, room - MAX_VALUES - 3)
  if (!isBounded || bar < 8) return {before: text, plot, after: end}

  const filled = Math.round(bar * share)
  return {
    before: `${start}${percent} ║${'█'.repeat(filled)}${'░'.repeat(bar - filled)}║${rate} `,
    plot,
    after: end,
  }
}

function cutTo(width: number, before: string, plot: string, after: string) {
  return {
    before: before.slice(0, width),
    plot,
    after: before.length + after.length <= width ? after : '',
  }
}

/** In messages per second. */
function speed(from: Mark, to: Mark): number {
  return to.elapsed > from.elapsed
    ? (1000 * Math.max(0, to.done - from.done)) / (to.elapsed - from.elapsed)
    : 0
}

function formatTimeLeft(ms: number): string {
  if (ms === Infinity) return ''
  return `  ${duration(Math.max(0, Math.ceil(ms / 1000)) * 1000)} left`
}
