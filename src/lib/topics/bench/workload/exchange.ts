// An Exchange sends the messages of one client, and matches their answers. A message has:
// - an index, which counts the messages of this client in the run from 0;
// - a message number, which counts over all clients: the index plus `run.share.first`;
// - a reply number, which is the end of its reply subject and identifies its answer.
//
// A message is in `inFlight` until it is answered, or fails after `getMaxWait`. It is sent again
// after a reconnect, shortly after a temporary failure, and when it is late: unanswered after
// --timeout. A late request to a service is not sent again, but moves to `setAside`.

import {setImmediate as nextTurn} from 'node:timers/promises'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {goDuration} from '#core/output/human.ts'
import {sendNow} from '#core/wire/connection.ts'
import {readDigits, writeDigits} from '#core/wire/frames.ts'
import {getLink} from '#core/wire/link.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {type Frame, hasBytes} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock, type Pace, waitExactly} from '../measure/clock.ts'
import type {BenchmarkSettings} from '../plan/plan.ts'
import {countSendable} from './bandwidth.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {InFlightMessages} from './in-flight.ts'
import {createFrames, type FrameTemplate} from './templates.ts'
import {MAX_IN_FLIGHT_BYTES} from './windows.ts'
import {onlyWhileConnected, withPeriodicCheck} from './workload.ts'

const REPLY_NUMBER_DIGITS = 10
const RETRY_DELAY_MS = 100
const MAX_WRITE_BYTES = 1024 * 1024

/**
 * The meaning of an answer: the bytes to count after a success, `again` for a temporary failure, or
 * an error.
 */
export type ReplyVerdict = number | 'again' | Error

/** The messages of an exchange, and what their answers mean. */
export type Dialogue = {
  /** Returns the PUB operations of `count` consecutive messages. */
  make(firstMessageNumber: number, count: number): Buffer
  /** @param now when the answer arrived */
  judge(frame: Frame, index: number, now: number): ReplyVerdict
  /** Bytes of a message. */
  bytes: number
}

export type BenchExchangeOptions = {
  /** Maximum number of unanswered messages. */
  window: number
  /**
   * Whether a service answers. It must exist at the first message, and gets no message again
   * because it is late: that would double its work.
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
  /** The reply subject, with zeros in place of the reply number. */
  private readonly replyTemplate: string
  private readonly inFlight: InFlightMessages
  /** `run` sets this and the next two fields. */
  private dialogue!: Dialogue
  /** The most unanswered messages in this run: `options.window`, or fewer if they are large. */
  private window = 1
  private maxMessagesPerWrite = 1
  /** The indexes of the messages that failed temporarily, and are to be sent again. */
  private readonly awaitingRetry = new Set<number>()
  /** Late requests to a service, by their reply numbers. `begun` is when the latency started. */
  private readonly setAside = new Map<number, {index: number; begun: number; sent: number}>()
  /** The longest time that the answer to a request in `setAside` took, in milliseconds. */
  private slowestLateAnswer = 0
  private hasReceivedAnswer = false
  /** The answers to all clients: their number, when it last rose, and the longest time between. */
  private answersOfAll = {count: 0, time: 0, longestPause: 0}
  /** When the current read of the socket had its first answer. `chunk` sets it back to 0. */
  private readArrivedAt = 0
  /** Ends the current `waitForChange`. */
  private wake: () => void = () => {}

  constructor(client: BenchClient, plan: BenchmarkSettings, options: BenchExchangeOptions) {
    this.client = client
    this.plan = plan
    this.options = options
    this.inFlight = new InFlightMessages(options.window, options.isAnsweredOnce)
    this.replyTemplate = `${client.receiveReplies(this)}.${'0'.repeat(REPLY_NUMBER_DIGITS)}`
  }

  /** Encodes a template, and gives each copy the reply subject with its reply number. */
  prepareMessages({message, vary}: FrameTemplate): Pick<Dialogue, 'make' | 'bytes'> {
    const {client, options, inFlight, replyTemplate} = this
    const numbered: FrameTemplate = {
      message: {...message, reply: replyTemplate},
      vary: [
        ...vary,
        ({replyEnd}) =>
          (block, at, index) =>
            writeDigits(
              block,
              at + replyEnd,
              REPLY_NUMBER_DIGITS,
              inFlight.getReplyNumber(index - client.currentRun.share.first),
            ),
      ],
    }

    const {frames, bytes} = createFrames(client, numbered, options.window)
    // A single message is answered before the next one overwrites its block.
    const block = frames.copy()
    const make: Dialogue['make'] =
      options.window === 1
        ? (messageNumber) => frames.fill(block, messageNumber, 1)
        : (messageNumber, count) => frames.make(messageNumber, count)
    return {make, bytes}
  }

  /** When the latency of an unanswered message started. */
  getLatencyStart(index: number): number {
    return this.inFlight.getLatencyStart(index)
  }

  /** Sends this client's messages of a run, and resolves when no more answers are expected. */
  async run(run: ClientRun, dialogue: Dialogue): Promise<void> {
    const {client, options, inFlight} = this
    const bytes = Math.max(1, dialogue.bytes)
    this.dialogue = dialogue
    this.window = Math.min(options.window, Math.max(1, Math.floor(MAX_IN_FLIGHT_BYTES / bytes)))
    this.maxMessagesPerWrite = Math.max(1, Math.floor(MAX_WRITE_BYTES / bytes))
    this.answersOfAll = {count: 0, time: clock(), longestPause: 0}
    const check = onlyWhileConnected(client, (hasReconnected) =>
      this.handleOverdue(run, hasReconnected),
    )
    await withPeriodicCheck(check, this.sendAndWait(run))
    inFlight.reset()
    this.setAside.clear()
    this.awaitingRetry.clear()
  }

  /** Sends messages as fast as they are answered, or on schedule. */
  private async sendAndWait(run: ClientRun): Promise<void> {
    const {inFlight, plan} = this
    const {share, pace, signal} = run
    if (pace) await this.sendOnSchedule(run, pace)
    else if (plan.sleep) await this.sendWithPauses(run, plan.sleep)
    else this.sendDue()

    while (!run.isOver && (inFlight.next < share.count || inFlight.waiting > 0)) {
      await this.waitForChange(signal)
    }

    await run.waitUnlessAbandoned(this.waitForLastAnswers(run))
  }

  private async sendOnSchedule(run: ClientRun, pace: Pace): Promise<void> {
    const {inFlight, options} = this
    while (inFlight.next < run.share.count && !run.isOver) {
      const {next} = inFlight
      await (options.window === 1 ? pace.waitWithoutBursts(next) : pace.waitWithTimer(next))
      if (run.isOver) break
      this.sendDue()
      if (this.isBlocked) await this.waitForChange(run.signal)
    }
  }

  /** A pause begins when the window has room: for a synchronous client, after the answer. */
  private async sendWithPauses(run: ClientRun, ms: number): Promise<void> {
    while (this.inFlight.next < run.share.count && !run.isOver) {
      if (this.isBlocked) {
        await this.waitForChange(run.signal)
        continue
      }

      await waitExactly(ms, run.signal)
      this.sendDue()
      // A very short pause never waits, but the answers must be read.
      await nextTurn()
    }
  }

  private get isBlocked(): boolean {
    return this.sendableCount < 1 || !this.client.isConnected
  }

  /** Whether a loop sends at the times of --rate or --sleep. Otherwise `refill` sends. */
  private get isSentByTimer(): boolean {
    return this.plan.rate !== undefined || this.plan.sleep !== undefined
  }

  /** Any answer shows that the service exists, also one to another client. */
  private get isServiceKnownToExist(): boolean {
    return this.hasReceivedAnswer || (this.client.run?.tally.messagesOfAll ?? 0) > 0
  }

  /** How long a request to a service keeps its place in the window. */
  private get setAsideAfter(): number {
    return Math.max(this.client.api.timeout, 2 * this.slowestLateAnswer)
  }

  private async waitForLastAnswers({tally}: ClientRun): Promise<void> {
    const {inFlight, setAside} = this
    // A service that has answered, and then answers no client, has lost the late requests. Its
    // silence must exceed both `setAsideAfter` and twice its longest pause so far. The latter is
    // limited to half of --idle-timeout, so that the engine does not end the run first.
    const areSetAsideLost = () => {
      const {time, longestPause} = this.answersOfAll
      const usualPause = Math.min(2 * longestPause, this.plan.idleTimeout / 2)
      const silence = clock() - Math.max(tally.ended, time)
      return this.isServiceKnownToExist && silence > Math.max(this.setAsideAfter, usualPause)
    }
    while (inFlight.waiting > 0 || (setAside.size > 0 && !areSetAsideLost())) {
      await this.waitForChange()
    }
    if (setAside.size > 0) {
      tally.addErrors(setAside.size, new Error('the service did not answer'), tally.ended)
    }
  }

  /** Resolves when answers or the periodic check call `wake`, or when the signal is aborted. */
  private async waitForChange(signal?: AbortSignal): Promise<void> {
    await new Promise<void>((resolve) => {
      this.wake = resolve
      signal?.addEventListener('abort', this.wake, {once: true})
    })
    signal?.removeEventListener('abort', this.wake)
  }

  /** How many more messages the window, the link, the ring and the share allow. */
  private get sendableCount(): number {
    const {inFlight, window, client, dialogue, replyTemplate} = this
    return Math.min(
      window - inFlight.waiting,
      window === 1
        ? 1
        : countSendable(client, dialogue.bytes + replyTemplate.length, inFlight.waiting),
      inFlight.freeSlots,
      client.currentRun.share.count - inFlight.next,
    )
  }

  /** Sends the messages that are due, as far as the window allows. */
  private sendDue(): void {
    const {inFlight, client, dialogue, maxMessagesPerWrite, plan} = this
    const {run} = client
    if (!run || run.isOver || !client.isConnected) return

    const {pace, share} = run
    const firstIndex = inFlight.next
    const dueWithoutRate = plan.sleep ? 1 : Infinity
    const dueCount = pace ? pace.countDue() - firstIndex : dueWithoutRate
    const count = Math.min(this.sendableCount, dueCount)
    if (count < 1) return

    const now = clock()
    for (let i = firstIndex; i < firstIndex + count; i++) {
      inFlight.add(pace ? pace.latencyStart(i) : now, now)
    }
    for (let i = firstIndex; i < firstIndex + count; i += maxMessagesPerWrite) {
      const operations = dialogue.make(
        share.first + i,
        Math.min(maxMessagesPerWrite, firstIndex + count - i),
      )
      sendNow(client.connection, operations)
    }
    run.tally.sent = inFlight.next
  }

  message(frame: Frame): void {
    const {inFlight, options, client} = this
    const {chunk, subjectEnd} = frame
    const replyNumber = readDigits(chunk, subjectEnd - REPLY_NUMBER_DIGITS, subjectEnd)
    const setAside = this.setAside.size > 0 ? this.setAside.get(replyNumber) : undefined
    const index = setAside?.index ?? inFlight.findByReplyNumber(replyNumber)
    if (!client.run || index === undefined) return

    const {tally} = client.run
    this.readArrivedAt ||= clock()

    const verdict = this.dialogue.judge(frame, index, this.readArrivedAt)
    if (verdict === 'again') {
      if (options.isService && !this.isServiceKnownToExist) client.fail(noRespondersError())
      if (setAside) return
      this.awaitingRetry.add(index)
      // Backdate the message, so that `handleOverdue` finds it late after RETRY_DELAY_MS.
      inFlight.setLastSent(index, this.readArrivedAt + RETRY_DELAY_MS - client.api.timeout)
      return
    }

    this.hasReceivedAnswer = true
    if (typeof verdict === 'number') {
      tally.latencies.record(
        this.readArrivedAt - (setAside?.begun ?? inFlight.getLatencyStart(index)),
      )
      tally.addMessages(1, verdict, this.readArrivedAt)
      if (this.window === 1 && client.run.pace && !setAside) {
        const time = this.readArrivedAt - inFlight.firstSent(index)
        tally.quickestAnswer = Math.min(tally.quickestAnswer ?? time, time)
      }
    } else {
      tally.addErrors(1, verdict)
    }

    if (setAside) {
      this.setAside.delete(replyNumber)
      this.slowestLateAnswer = Math.max(this.slowestLateAnswer, this.readArrivedAt - setAside.sent)
    } else {
      inFlight.remove(index)
    }
  }

  /** Called after each read of the socket. */
  chunk(): void {
    if (this.readArrivedAt === 0) return
    this.readArrivedAt = 0
    this.refill()
    if (this.isSentByTimer || this.inFlight.waiting === 0 || this.client.run?.isOver) this.wake()
  }

  /** Called periodically. Gives up on messages, sets them aside, or sends them again. */
  private handleOverdue(run: ClientRun, hasReconnected: boolean): void {
    const {client, inFlight, plan} = this
    const {connection, api} = client
    const now = clock()
    const maxWait = getMaxWait(plan)
    const {isService} = this.options
    if (isService) this.noteAnswersOfAll(run.tally.messagesOfAll, now)
    for (let index = inFlight.oldest; index < inFlight.next; index++) {
      if (!inFlight.has(index)) continue

      const sinceFirstSent = now - inFlight.firstSent(index)
      const isLate = isOverdue(
        connection,
        now - inFlight.lastSent(index),
        api.timeout,
        sinceFirstSent,
      )
      // A service may still be working on a late request, unless that was refused or may be lost.
      const isSlowService = isLate && isService && !hasReconnected && !this.awaitingRetry.has(index)
      if (isOverdue(connection, sinceFirstSent, maxWait)) {
        run.tally.addErrors(1, new Error(`no answer within ${goDuration(maxWait)}`))
        inFlight.remove(index, false)
      } else if (isSlowService) {
        this.trySetAside(index, now)
      } else if (hasReconnected || isLate) {
        this.awaitingRetry.delete(index)
        if (isLate) checkLiveness(connection)
        inFlight.setLastSent(index, now)
        run.tally.retries++
        client.send(this.dialogue.make(run.share.first + index, 1))
      }
    }

    this.refill()
    this.wake()
  }

  private noteAnswersOfAll(count: number, now: number): void {
    const last = this.answersOfAll
    if (count === last.count) return
    const longestPause = Math.max(last.longestPause, now - last.time)
    this.answersOfAll = {count, time: now, longestPause}
  }

  /** Lets the run go on without a late request, once the connection is known to be alive. */
  private trySetAside(index: number, now: number): void {
    const {inFlight, client} = this
    const sent = inFlight.lastSent(index)
    const sentByPerformanceClock = performance.now() - (now - sent)
    if (now - sent < this.setAsideAfter) return
    // Only the PONG of a PING that was sent after the request shows that the connection is alive.
    if (!getLink(client.connection).checkIfCaughtUp(sentByPerformanceClock)) return

    const begun = inFlight.getLatencyStart(index)
    this.setAside.set(inFlight.getReplyNumber(index), {index, begun, sent})
    inFlight.remove(index, false)
  }

  /** Sends new messages in place of those that are answered. */
  private refill(): void {
    this.inFlight.skipAnswered()
    if (!this.isSentByTimer) this.sendDue()
  }
}

/**
 * Whether an answer means that there were no responders (ADR-4), for example while a stream has no
 * leader.
 */
export const isNoResponders = ({chunk, headersStart, start, end}: Frame): boolean =>
  start === end && start > headersStart && hasBytes(chunk, headersStart, NO_RESPONDERS)

const NO_RESPONDERS = Buffer.from('NATS/1.0 503')

const noRespondersError = (): CliError =>
  new CliError('no responders', {
    exitCode: ExitCode.NoResponders,
    hint: 'start a service on the subject first, for example with nats bench service serve',
  })
