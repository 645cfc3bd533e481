import {toJson} from '#core/base/json.ts'
import {formatIsoTime} from '#core/base/units.ts'
import {counted, formatNumber, formatTimeOfDay, goDuration} from '#core/output/human.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import type {Answer} from './answer.ts'
import type {Lateness} from './deliveries.ts'

export type AnswerEvent = Answer & {
  time: string
  /** Set if the answer came after the ack wait. In nanoseconds; `after` is a lower bound. */
  late?: {after: number; wait: number}
}

/** Deliveries that have outlasted their ack wait. A late answer may still follow. */
export type OverdueEvent = {type: 'overdue'; time: string; count: number}

/** Prints what happens to the deliveries of a consumer. */
export interface EventPrinter {
  answer(answer: Answer, late: Lateness | undefined): void
  overdue(count: number): void
  /** To be called every second, and at the end. */
  tick?(): void
}

export const toNanoseconds = (milliseconds: number): number => Math.round(milliseconds * 1e6)

export function printJson(output: OutputStream): EventPrinter {
  const print = (event: AnswerEvent | OverdueEvent) => output.writeText(`${toJson(event)}\n`)
  return {
    answer(answer, lateness) {
      const late = lateness && {
        after: toNanoseconds(lateness.after),
        wait: toNanoseconds(lateness.wait),
      }
      print({time: formatIsoTime(Date.now()), ...answer, late})
    },
    overdue: (count) => print({time: formatIsoTime(Date.now()), type: 'overdue', count}),
  }
}

const printLine = (output: OutputStream, text: string) =>
  output.writeText(`${formatTimeOfDay()}  ${text}\n`)

export const printLines = (output: OutputStream): EventPrinter => ({
  answer: (answer, late) => printLine(output, describeAnswer(answer, late)),
  overdue: (count) => printLine(output, `${countDeliveries(count)} without an answer in time`),
})

export const countDeliveries = (count: number): string =>
  count === 1 ? '1 delivery' : `${formatNumber(count)} deliveries`

/** Rounds down, so that it can follow "at least". */
export function formatLowerBound(milliseconds: number): string {
  const unit = milliseconds < 10_000 ? 100 : 1000
  return goDuration(Math.floor(milliseconds / unit) * unit)
}

/** `#18  delivery 1  nak, again in 5s` */
function describeAnswer(answer: Answer, late: Lateness | undefined): string {
  const {type, sequence, deliveries, delay, reason} = answer
  const parts = [{ack: 'ack', nak: 'nak', term: 'terminated', progress: 'in progress'}[type]]
  if (reason) parts[0] += `: ${reason.replace(/\s+/g, ' ')}`
  if (delay) parts.push(`again in ${goDuration(Number(delay) / 1e6)}`)
  if (late) parts.push(`late: at least ${formatLowerBound(late.after)}`)
  return `#${sequence}  delivery ${deliveries}  ${parts.join(', ')}`
}

/** With more answers in a second, a consumer is busy. */
const BUSY = 10
/** The number of lines a second for what went wrong at a busy consumer. */
const MAX_FAULTS = 5

const createCounts = () => ({ack: 0, nak: 0, term: 0, progress: 0, late: 0, all: 0, faults: 0})

/** For a terminal: while a consumer is busy, it sums up each second in one line. */
export class TerminalPrinter implements EventPrinter {
  private readonly output: OutputStream
  private readonly lines: EventPrinter
  private counts = createCounts()
  private overdueCount = 0
  private isBusy = false

  constructor(output: OutputStream) {
    this.output = output
    this.lines = printLines(output)
  }

  answer(answer: Answer, late: Lateness | undefined): void {
    const {counts} = this
    counts[answer.type]++
    counts.all++
    if (late) counts.late++
    if (counts.all > BUSY) this.isBusy = true

    const isFault = late !== undefined || answer.type === 'nak' || answer.type === 'term'
    if (isFault) counts.faults++
    if (!this.isBusy || (isFault && counts.faults <= MAX_FAULTS)) this.lines.answer(answer, late)
  }

  overdue(count: number): void {
    this.overdueCount += count
  }

  tick(): void {
    const {ack, nak, term, progress, late, all} = this.counts
    if (this.isBusy && all > 0) {
      const named = {acknowledged: ack, rejected: nak, terminated: term, 'in progress': progress}
      const parts = Object.entries({...named, late})
        .filter(([, count]) => count > 0)
        .map(([name, count]) => `${formatNumber(count)} ${name}`)
      printLine(this.output, `${counted(all, 'answer')}: ${parts.join(', ')}`)
    }
    if (this.overdueCount > 0) this.lines.overdue(this.overdueCount)

    this.isBusy = all > BUSY
    this.counts = createCounts()
    this.overdueCount = 0
  }
}
