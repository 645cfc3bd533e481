import {setImmediate as nextTurn} from 'node:timers/promises'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {goDuration} from '#core/output/human.ts'
import {sendNow} from '#core/wire/connection.ts'
import {readDigits, writeDigits} from '#core/wire/frames.ts'
import {getLink} from '#core/wire/link.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock, type Pace, pause} from '../measure/clock.ts'
import type {BenchmarkSettings} from '../plan/plan.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {createFrames, type FrameTemplate, SendTimes} from './messages.ts'
import {MAX_IN_FLIGHT_BYTES} from './windows.ts'
import {guardWithConnection, withPeriodicCheck} from './workload.ts'

const NUMBER_DIGITS = 10
const RETRY_DELAY_MS = 100
const MAX_WRITE_BYTES = 1024 * 1024

/**
 * The meaning of an answer: the bytes to count after a success, `again` for a temporary failure, or
 * an error.
 */
export type ReplyVerdict = number | 'again' | Error

/** The messages of an exchange, and what their answers mean. */
export type Dialogue = {
  /** Returns the operations of `count` messages, from number `first` of the benchmark. */
  make(first: number, count: number): Buffer
  /**
   * @param index of the message in the run, from 0
   * @param now when the answer arrived
   */
  judge(frame: Frame, index: number, now: number): ReplyVerdict
  /** Bytes of a message. */
  bytes: number
}

export type BenchExchangeOptions = {
  /** Maximum number of unanswered messages. */
  window: number
  /**
   * Whether a service answers. It must exist at the first message, and gets no message again because
   * it is late: that would double its work.
   */
  isService?: boolean
  /**
   * Whether each message has only one answer, so that a few reply subjects are enough. A server
   * caches the routes of about a thousand subjects; a new subject costs half as much as storing a
   * message.
   */
  isAnsweredOnce?: boolean
}

/**
 * Maximum time for a message or batch. If nothing happens at all, the engine ends the run earlier.
 */
export const getMaxWait = ({idleTimeout}: BenchmarkSettings): number => 2 * idleTimeout

/**
 * Sends messages and receives their answers. The latency of a message starts when it is first sent
 * or, with a rate, when it is due. One subscription receives all answers, without a promise or
 * timer for each.
 */
export class Exchange implements Receiver<void> {
  private readonly client: BenchClient
  private readonly plan: BenchmarkSettings
  private readonly options: BenchExchangeOptions
  private readonly reply: string
  private readonly inFlight: SendTimes
  private dialogue!: Dialogue
  private window = 1
  private maxWrite = 1
  /** The messages that had no responders, and are to be sent again. */
  private readonly refused = new Set<number>()
  /** Late requests to a service, by their numbers. They leave the window, but their answers count. */
  private readonly late = new Map<number, {index: number; begun: number; sent: number}>()
  /** The longest wait for a late answer. */
  private slowest = 0
  private hasAnswer = false
  /** The answers to all clients: their number, when it last rose, and the longest time between. */
  private answersOfAll = {count: 0, time: 0, longestPause: 0}
  /** When the current chunk arrived; 0 before its first answer. */
  private chunkTime = 0
  private wake: () => void = () => {}

  constructor(client: BenchClient, plan: BenchmarkSettings, options: BenchExchangeOptions) {
    this.client = client
    this.plan = plan
    this.options = options
    this.inFlight = new SendTimes(options.window, options.isAnsweredOnce)
    this.reply = `${client.receiveReplies(this)}.${'0'.repeat(NUMBER_DIGITS)}`
  }

  /** Frames messages whose reply subjects contain their numbers. */
  frame({message, vary}: FrameTemplate): Pick<Dialogue, 'make' | 'bytes'> {
    const {client, options, inFlight, reply} = this
    const numbered: FrameTemplate = {
      message: {...message, reply},
      vary: [
        ...vary,
        ({replyEnd}) =>
          (block, at, index) =>
            writeDigits(
              block,
              at + replyEnd,
              NUMBER_DIGITS,
              inFlight.numberOf(index - client.currentRun.share.first),
            ),
      ],
    }

    const {frames, bytes} = createFrames(client, numbered, options.window)
    // A single message is answered before the next one overwrites its block.
    const block = frames.copy()
    const make: Dialogue['make'] =
      options.window === 1
        ? (first) => frames.fill(block, first, 1)
        : (first, count) => frames.make(first, count)
    return {make, bytes}
  }

  /** When the latency of an unanswered message started. */
  getStartTime(index: number): number {
    return this.inFlight.begunAt(index)
  }

  async run(run: ClientRun, dialogue: Dialogue): Promise<void> {
    const {client, options, inFlight} = this
    const bytes = Math.max(1, dialogue.bytes)
    this.dialogue = dialogue
    this.window = Math.min(options.window, Math.max(1, Math.floor(MAX_IN_FLIGHT_BYTES / bytes)))
    this.maxWrite = Math.max(1, Math.floor(MAX_WRITE_BYTES / bytes))
    this.answersOfAll = {count: 0, time: clock(), longestPause: 0}
    const check = guardWithConnection(client, (isNew) => this.check(run, isNew))
    await withPeriodicCheck(check, this.work(run))
    inFlight.reset()
    this.late.clear()
    this.refused.clear()
  }

  /** Sends messages as fast as they are answered, or on schedule. */
  private async work(run: ClientRun): Promise<void> {
    const {inFlight, plan} = this
    const {share, pace, signal} = run
    if (pace) await this.sendOnSchedule(run, pace)
    else if (plan.sleep) await this.sendWithPauses(run, plan.sleep)
    else this.send()

    while (!run.isOver && (inFlight.next < share.count || inFlight.waiting > 0)) {
      await this.change(signal)
    }

    await run.settle(this.allAnswered(run))
  }

  private async sendOnSchedule(run: ClientRun, pace: Pace): Promise<void> {
    const {inFlight, options} = this
    while (inFlight.next < run.share.count && !run.isOver) {
      const {next} = inFlight
      await (options.window === 1 ? pace.waitWithoutBursts(next) : pace.roughly(next))
      if (run.isOver) break
      this.send()
      if (this.isBlocked) await this.change(run.signal)
    }
  }

  /** A pause begins when the window has room: for a synchronous client, after the answer. */
  private async sendWithPauses(run: ClientRun, ms: number): Promise<void> {
    while (this.inFlight.next < run.share.count && !run.isOver) {
      if (this.isBlocked) {
        await this.change(run.signal)
        continue
      }

      await pause(ms, run.signal)
      this.send()
      // A very short pause never waits, but the answers must be read.
      await nextTurn()
    }
  }

  private get isBlocked(): boolean {
    return this.sendable < 1 || !this.client.isConnected
  }

  private get isPaced(): boolean {
    return this.plan.rate !== undefined || this.plan.sleep !== undefined
  }

  /** Any answer shows that the service exists, also one to another client. */
  private get hasService(): boolean {
    return this.hasAnswer || (this.client.run?.tally.messagesOfAll ?? 0) > 0
  }

  /** How long a request to a service keeps its place in the window. */
  private get patience(): number {
    return Math.max(this.client.api.timeout, 2 * this.slowest)
  }

  private async allAnswered({tally}: ClientRun): Promise<void> {
    const {inFlight, late} = this
    // A service that has answered, and then answers no client, has lost the late requests.
    const areLost = () => {
      const {time, longestPause} = this.answersOfAll
      const usualPause = Math.min(2 * longestPause, this.plan.idleTimeout / 2)
      const silence = clock() - Math.max(tally.ended, time)
      return this.hasService && silence > Math.max(this.patience, usualPause)
    }
    while (inFlight.waiting > 0 || (late.size > 0 && !areLost())) await this.change()
    if (late.size > 0) tally.failed(late.size, new Error('the service did not answer'), tally.ended)
  }

  /** Resolves after the next answers, or at the end of the run. */
  private async change(signal?: AbortSignal): Promise<void> {
    await new Promise<void>((resolve) => {
      this.wake = resolve
      signal?.addEventListener('abort', this.wake, {once: true})
    })
    signal?.removeEventListener('abort', this.wake)
  }

  private get sendable(): number {
    const {inFlight, window, client, dialogue, reply} = this
    return Math.min(
      window - inFlight.waiting,
      window === 1 ? 1 : client.countSendable(dialogue.bytes + reply.length, inFlight.waiting),
      inFlight.free,
      client.currentRun.share.count - inFlight.next,
    )
  }

  /** Sends the messages that are due, as far as the window allows. */
  private send(): void {
    const {inFlight, client, dialogue, maxWrite, plan} = this
    const {run} = client
    if (!run || run.isOver || !client.isConnected) return

    const {pace, share} = run
    const from = inFlight.next
    const unpaced = plan.sleep ? 1 : Infinity
    const wanted = pace ? pace.count() - from : unpaced
    const due = Math.min(this.sendable, wanted)
    if (due < 1) return

    const now = clock()
    for (let i = from; i < from + due; i++) inFlight.add(pace ? pace.latencyStart(i) : now, now)
    for (let i = from; i < from + due; i += maxWrite) {
      const operations = dialogue.make(share.first + i, Math.min(maxWrite, from + due - i))
      sendNow(client.connection, operations)
    }
    run.tally.sent = inFlight.next
  }

  message(frame: Frame): void {
    const {inFlight, options, client} = this
    const {chunk, subjectEnd} = frame
    const number = readDigits(chunk, subjectEnd - NUMBER_DIGITS, subjectEnd)
    const late = this.late.size > 0 ? this.late.get(number) : undefined
    const index = late?.index ?? inFlight.find(number)
    if (!client.run || index === undefined) return

    const {tally} = client.run
    this.chunkTime ||= clock()

    const verdict = this.dialogue.judge(frame, index, this.chunkTime)
    if (verdict === 'again') {
      if (options.isService && !this.hasService) client.fail(noRespondersError())
      if (late) return
      this.refused.add(index)
      inFlight.sentAgain(index, this.chunkTime + RETRY_DELAY_MS - client.api.timeout)
      return
    }

    this.hasAnswer = true
    if (typeof verdict === 'number') {
      tally.latencies.record(this.chunkTime - (late?.begun ?? inFlight.begunAt(index)))
      tally.did(1, verdict, this.chunkTime)
      if (this.window === 1 && client.run.pace && !late) {
        const time = this.chunkTime - inFlight.firstSent(index)
        tally.quickestAnswer = Math.min(tally.quickestAnswer ?? time, time)
      }
    } else {
      tally.failed(1, verdict)
    }

    if (late) {
      this.late.delete(number)
      this.slowest = Math.max(this.slowest, this.chunkTime - late.sent)
    } else {
      inFlight.remove(index)
    }
  }

  chunk(): void {
    if (this.chunkTime === 0) return
    this.chunkTime = 0
    this.refill()
    if (this.isPaced || this.inFlight.waiting === 0 || this.client.run?.isOver) this.wake()
  }

  /**
   * Repeats late messages unless a service has them, and after a reconnect all unanswered ones. Gives
   * up on a message after `maxWait`.
   */
  private check(run: ClientRun, isNew: boolean): void {
    const {client, inFlight, plan} = this
    const {connection, api} = client
    const now = clock()
    const maxWait = getMaxWait(plan)
    if (this.options.isService) this.noteAnswers(run.tally.messagesOfAll, now)
    for (let i = inFlight.oldest; i < inFlight.next; i++) {
      if (!inFlight.has(i)) continue

      const waited = now - inFlight.firstSent(i)
      const isLate = isOverdue(connection, now - inFlight.lastSent(i), api.timeout, waited)
      if (isOverdue(connection, waited, maxWait)) {
        run.tally.failed(1, new Error(`no answer within ${goDuration(maxWait)}`))
        inFlight.remove(i, false)
      } else if (isLate && !isNew && this.options.isService && !this.refused.has(i)) {
        this.setAside(i, now)
      } else if (isNew || isLate) {
        this.refused.delete(i)
        if (isLate) checkLiveness(connection)
        inFlight.sentAgain(i, now)
        run.tally.retries++
        client.send(this.dialogue.make(run.share.first + i, 1))
      }
    }

    this.refill()
    this.wake()
  }

  private noteAnswers(count: number, now: number): void {
    const last = this.answersOfAll
    if (count === last.count) return
    const longestPause = Math.max(last.longestPause, now - last.time)
    this.answersOfAll = {count, time: now, longestPause}
  }

  /** Lets the run go on without a late request, once the connection is known to be alive. */
  private setAside(index: number, now: number): void {
    const {inFlight, client} = this
    const sent = inFlight.lastSent(index)
    const start = performance.now() - (now - sent)
    if (now - sent < this.patience || !getLink(client.connection).hasCaughtUp(start)) return

    this.late.set(inFlight.numberOf(index), {index, begun: inFlight.begunAt(index), sent})
    inFlight.remove(index, false)
  }

  /** Sends new messages in place of those that are answered. */
  private refill(): void {
    this.inFlight.advance()
    if (!this.isPaced) this.send()
  }
}

const noRespondersError = (): CliError =>
  new CliError('no responders', {
    exitCode: ExitCode.NoResponders,
    hint: 'start a service on the subject first, for example with nats bench service serve',
  })
