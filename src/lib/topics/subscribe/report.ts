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
  /** Print no table at all, because the caller prints `result` as JSON. */
  silent: boolean
}

/** Counts messages and bytes by subject, and shows those with the most. */
export class Report implements MessageSink {
  private readonly options: ReportOptions
  /** All counts. The key is the subject read as Latin-1, or the ID of the subscription. */
  private readonly countsByKey = new Map<string, Count>()
  /** With `bySubscription`: the same counts, found without creating a string for each message. */
  private readonly countsBySubscriptionId = new Map<number, Count>()
  private readonly beyondMaxSubjects: Count = {subject: 'others', messages: 0, bytes: 0}
  private readonly screen: LiveScreen | undefined
  private readonly timer: NodeJS.Timeout | undefined
  /** The count that `findOrAddCount` last took from `countsByKey`, and the bytes of its subject. */
  private previousCount: Count | undefined
  private previousSubject = Buffer.alloc(0)

  constructor(options: ReportOptions) {
    this.options = options
    if (!options.live || options.silent) return
    const screen = new LiveScreen()
    this.screen = screen
    this.timer = setInterval(() => screen.draw(this.renderReport()), REDRAW_MS)
  }

  subscribed(id: number, subject: string): void {
    if (this.options.bySubscription) {
      this.countsBySubscriptionId.set(id, this.addCount(`${id}`, subject))
    }
  }

  message(frame: Frame): void {
    const count = this.options.bySubscription
      ? this.countsBySubscriptionId.get(frame.sid)!
      : this.findOrAddCount(frame)
    count.messages++
    count.bytes += frame.end - frame.start
  }

  async end(): Promise<void> {
    this.close()
    if (!this.options.silent) write(styled`${this.renderReport()}\n\n`)
  }

  close(): void {
    clearInterval(this.timer)
    this.screen?.close()
  }

  get result(): ReportResult {
    const sorted = [...this.countsByKey.values()].sort(
      (a, b) => b.messages - a.messages || b.bytes - a.bytes || (a.subject < b.subject ? -1 : 1),
    )
    const all = this.beyondMaxSubjects.messages > 0 ? [...sorted, this.beyondMaxSubjects] : sorted
    return {
      subjects: sorted.slice(0, this.options.top),
      total: {subjects: sorted.length, ...sum(all)},
    }
  }

  private renderReport(): Span {
    const {top} = this.options
    const {subjects, total} = this.result
    const rows = subjects.map((count) => [
      count.subject,
      formatNumber(count.messages),
      bytes(count.bytes),
    ])

    const title = top === 1 ? 'Top Subject Report' : `Top ${top} Active Subjects Report`
    const totals = ['Totals', formatNumber(total.messages), bytes(total.bytes)]

    const hiddenSubjects = total.subjects - subjects.length
    if (hiddenSubjects > 0) {
      const shown = sum(subjects)
      const messages = formatNumber(total.messages - shown.messages)
      rows.push([
        `(${formatNumber(hiddenSubjects)} more)`,
        messages,
        bytes(total.bytes - shown.bytes),
      ])
    }

    return renderTable(title, ['Subject', 'Message Count', 'Bytes'], rows, {
      totals,
      shorten: ['Subject'],
    })
  }

  /** The count of a message's subject. If the subject is the previous one, no string is created. */
  private findOrAddCount({chunk, subjectStart, subjectEnd}: Frame): Count {
    const {previousCount, previousSubject: previous} = this
    if (
      previousCount &&
      chunk.compare(previous, 0, previous.length, subjectStart, subjectEnd) === 0
    ) {
      return previousCount
    }

    const key = chunk.toString('latin1', subjectStart, subjectEnd)
    let count = this.countsByKey.get(key)
    if (!count) {
      if (this.countsByKey.size >= MAX_SUBJECTS) return this.beyondMaxSubjects
      count = this.addCount(key, chunk.toString('utf8', subjectStart, subjectEnd))
    }

    this.previousCount = count
    this.previousSubject = Buffer.from(chunk.subarray(subjectStart, subjectEnd))
    return count
  }

  private addCount(key: string, subject: string): Count {
    const count = {subject, messages: 0, bytes: 0}
    this.countsByKey.set(key, count)
    return count
  }
}

const sum = (counts: Count[]) => ({
  messages: counts.reduce((total, {messages}) => total + messages, 0),
  bytes: counts.reduce((total, {bytes}) => total + bytes, 0),
})

type Rate = {subject: string; messagesSinceDraw: number; perSecondHistory: number[]}

/** Plots the message rate of each subscription in the terminal. */
export class Graph implements MessageSink {
  private readonly rates = new Map<number, Rate>()
  private readonly screen = new LiveScreen()
  private readonly timer: NodeJS.Timeout
  private drawnAt = performance.now()

  constructor() {
    this.timer = setInterval(() => this.draw(), REDRAW_MS)
  }

  subscribed(id: number, subject: string): void {
    this.rates.set(id, {subject, messagesSinceDraw: 0, perSecondHistory: []})
  }

  message(frame: Frame): void {
    this.rates.get(frame.sid)!.messagesSinceDraw++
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
    const seconds = (now - this.drawnAt) / 1000
    this.drawnAt = now
    const size = {width: columns(), height: Math.floor(rows() / this.rates.size) - 2}

    const plots = [...this.rates.values()].map((rate) => {
      rate.perSecondHistory.push(rate.messagesSinceDraw / seconds)
      rate.messagesSinceDraw = 0
      rate.perSecondHistory = rate.perSecondHistory.slice(-plotCapacity(size.width))
      return plot(rate.perSecondHistory, `${rate.subject} / second`, size)
    })
    this.screen.draw(plots.join('\n\n'))
  }
}
