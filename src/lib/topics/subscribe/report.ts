import {bytes, formatNumber} from '#core/output/human.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {LiveScreen} from '#core/output/live/live-screen.ts'
import {plot, plotCapacity} from '#core/output/live/plot.ts'
import {type Span, styled} from '#core/output/sanitize.ts'
import {write} from '#core/output/stdout.ts'
import {columns, rows} from '#core/output/terminal.ts'
import type {Frame} from '#core/wire/scanner.ts'
import type {MessageSink} from './writers.ts'

const REDRAW_MS = 1000
/** Further subjects are counted together, to limit memory when every message has its own. */
const MAX_SUBJECTS = 200_000

type Count = {subject: string; messages: number; bytes: number}

export type ReportResult = {
  subjects: Count[]
  total: {subjects: number; messages: number; bytes: number}
}

export type ReportOptions = {
  /** Maximum number of subjects to show. */
  top: number
  /** Count by subscription instead of by subject. */
  bySubscription: boolean
  /** Also draw the table every second. */
  live: boolean
  silent: boolean
}

/** Counts messages and bytes by subject, and shows those with the most. */
export class Report implements MessageSink {
  private readonly options: ReportOptions
  private readonly counts = new Map<string, Count>()
  private readonly bySubscription = new Map<number, Count>()
  private readonly others: Count = {subject: 'others', messages: 0, bytes: 0}
  private readonly screen: LiveScreen | undefined
  private readonly timer: NodeJS.Timeout | undefined
  private last: Count | undefined
  private lastKey = Buffer.alloc(0)

  constructor(options: ReportOptions) {
    this.options = options
    if (!options.live || options.silent) return
    const screen = new LiveScreen()
    this.screen = screen
    this.timer = setInterval(() => screen.draw(this.table()), REDRAW_MS)
  }

  subscribed(id: number, subject: string): void {
    if (this.options.bySubscription) this.bySubscription.set(id, this.add(`${id}`, subject))
  }

  message(frame: Frame): void {
    const count = this.options.bySubscription
      ? this.bySubscription.get(frame.sid)!
      : this.findCount(frame)
    count.messages++
    count.bytes += frame.end - frame.start
  }

  async end(): Promise<void> {
    this.close()
    if (!this.options.silent) write(styled`${this.table()}\n\n`)
  }

  close(): void {
    clearInterval(this.timer)
    this.screen?.close()
  }

  get result(): ReportResult {
    const sorted = [...this.counts.values()].sort(
      (a, b) => b.messages - a.messages || b.bytes - a.bytes || (a.subject < b.subject ? -1 : 1),
    )
    const all = this.others.messages > 0 ? [...sorted, this.others] : sorted
    return {
      subjects: sorted.slice(0, this.options.top),
      total: {subjects: sorted.length, ...sum(all)},
    }
  }

  private table(): Span {
    const {top} = this.options
    const {subjects, total} = this.result
    const rows = subjects.map((count) => [
      count.subject,
      formatNumber(count.messages),
      bytes(count.bytes),
    ])

    const title = top === 1 ? 'Top Subject Report' : `Top ${top} Active Subjects Report`
    const totals = ['Totals', formatNumber(total.messages), bytes(total.bytes)]

    const hidden = total.subjects - subjects.length
    if (hidden > 0) {
      const shown = sum(subjects)
      const messages = formatNumber(total.messages - shown.messages)
      rows.push([`(${formatNumber(hidden)} more)`, messages, bytes(total.bytes - shown.bytes)])
    }

    return renderTable(title, ['Subject', 'Message Count', 'Bytes'], rows, {
      totals,
      shorten: ['Subject'],
    })
  }

  /** Avoids creating a string if the subject is the same as before. */
  private findCount({chunk, subjectStart, subjectEnd}: Frame): Count {
    if (
      this.last &&
      chunk.compare(this.lastKey, 0, this.lastKey.length, subjectStart, subjectEnd) === 0
    ) {
      return this.last
    }

    const key = chunk.toString('latin1', subjectStart, subjectEnd)
    let count = this.counts.get(key)
    if (!count) {
      if (this.counts.size >= MAX_SUBJECTS) return this.others
      count = this.add(key, chunk.toString('utf8', subjectStart, subjectEnd))
    }

    this.last = count
    this.lastKey = Buffer.from(chunk.subarray(subjectStart, subjectEnd))
    return count
  }

  private add(key: string, subject: string): Count {
    const count = {subject, messages: 0, bytes: 0}
    this.counts.set(key, count)
    return count
  }
}

const sum = (counts: Count[]) => ({
  messages: counts.reduce((total, {messages}) => total + messages, 0),
  bytes: counts.reduce((total, {bytes}) => total + bytes, 0),
})

type Rate = {subject: string; messages: number; history: number[]}

/** Plots the message rate of each subscription in the terminal. */
export class Graph implements MessageSink {
  private readonly rates = new Map<number, Rate>()
  private readonly screen = new LiveScreen()
  private readonly timer: NodeJS.Timeout
  private last = performance.now()

  constructor() {
    this.timer = setInterval(() => this.draw(), 1000)
  }

  subscribed(id: number, subject: string): void {
    this.rates.set(id, {subject, messages: 0, history: []})
  }

  message(frame: Frame): void {
    this.rates.get(frame.sid)!.messages++
  }

  async end(): Promise<void> {
    this.close()
  }

  close(): void {
    clearInterval(this.timer)
    this.screen.close()
  }

  private draw(): void {
    const now = performance.now()
    const seconds = (now - this.last) / 1000
    this.last = now
    const size = {width: columns(), height: Math.floor(rows() / this.rates.size) - 2}

    const plots = [...this.rates.values()].map((rate) => {
      rate.history.push(rate.messages / seconds)
      rate.messages = 0
      rate.history = rate.history.slice(-plotCapacity(size.width))
      return plot(rate.history, `${rate.subject} / second`, size)
    })
    this.screen.draw(plots.join('\n\n'))
  }
}
