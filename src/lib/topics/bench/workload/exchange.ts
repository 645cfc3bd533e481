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
import {readDigits, type Vary, writeDigits} from '#core/wire/frames.ts'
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
import {SetAsideRequests} from './set-aside.ts'
import {createFrames, type FrameTemplate, type Layout} from './templates.ts'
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
  private readonly setAside: SetAsideRequests
  private hasReceivedAnswer = false
  /** When the current read of the socket had its first answer. `chunk` sets it back to 0. */
  private readArrivedAt = 0
  /** Ends the current `waitForChange`. */
  private wake: () => void = () => {}

  constructor(client: BenchClient, plan: BenchmarkSettings, options: BenchExchangeOptions) {
    this.client = client
    this.plan = plan
    this.options = options
    this.inFlight = new InFlightMessages(options.window, options.isAnsweredOnce)
    this.setAside = new SetAsideRequests(client.api.timeout, plan.idleTimeout)
    this.replyTemplate = `${client.receiveReplies(this)}.${'0'.repeat(REPLY_NUMBER_DIGITS)}`
  }

  /** Encodes a template, and gives each copy the reply subject with its reply number. */
  prepareMessages(template: FrameTemplate): Pick<Dialogue, 'make' | 'bytes'> {
    const {client, options, replyTemplate} = this
    const numbered: FrameTemplate = {
      message: {...template.message, reply: replyTemplate},
      vary: [...template.vary, (layout) => this.createReplyNumberWriter(layout)],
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

  /** Returns the function that writes the reply number into each message before it is sent. */
  private createReplyNumberWriter({replyEnd}: Layout): Vary {
    const {client, inFlight} = this
    return (block, messageStart, messageNumber) => {
      const replyNumber = inFlight.getReplyNumber(messageNumber - client.currentRun.share.first)
      writeDigits(block, messageStart + replyEnd, REPLY_NUMBER_DIGITS, replyNumber)
    }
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
    this.setAside.beginRun()
    const check = onlyWhileConnected(client, (hasReconnected) =>
      this.handleOverdue(run, hasReconnected),
    )
    await withPeriodicCheck(check, this.sendAndWait(run))
    inFlight.reset()
    this.setAside.byReplyNumber.clear()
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

  private async waitForLastAnswers({tally}: ClientRun): Promise<void> {
    const {inFlight, setAside} = this
    const requests = setAside.byReplyNumber
    const areSetAsideLost = () =>
      this.isServiceKnownToExist && setAside.isServiceSilentTooLong(tally.ended)
    while (inFlight.waiting > 0 || (requests.size > 0 && !areSetAsideLost())) {
      await this.waitForChange()
    }
    if (requests.size > 0) {
      tally.addErrors(requests.size, new Error('the service did not answer'), tally.ended)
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

  /** How many more messages may be sent now. */
  private get sendableCount(): number {
    const {inFlight, window, client, dialogue, replyTemplate} = this
    const {waiting: unanswered, next: sent, freeSlots: roomInFlight} = inFlight
    const bytes = dialogue.bytes + replyTemplate.length
    const fittingBandwidth = window === 1 ? 1 : countSendable(client, bytes, unanswered)
    const leftInRun = client.currentRun.share.count - sent
    return Math.min(window - unanswered, fittingBandwidth, roomInFlight, leftInRun)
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
    const end = firstIndex + count
    for (let i = firstIndex; i < end; i++) inFlight.add(pace ? pace.latencyStart(i) : now, now)
    for (let i = firstIndex; i < end; i += maxMessagesPerWrite) {
      const operations = dialogue.make(share.first + i, Math.min(maxMessagesPerWrite, end - i))
      sendNow(client.connection, operations)
    }
    run.tally.sent = inFlight.next
  }

  /** Called for each answer. */
  message(frame: Frame): void {
    const {inFlight, options, client} = this
    const {chunk, subjectEnd} = frame
    const replyNumber = readDigits(chunk, subjectEnd - REPLY_NUMBER_DIGITS, subjectEnd)
    const {byReplyNumber} = this.setAside
    const setAsideRequest = byReplyNumber.size > 0 ? byReplyNumber.get(replyNumber) : undefined
    const index = setAsideRequest?.index ?? inFlight.findByReplyNumber(replyNumber)
    if (!client.run || index === undefined) return

    const {tally} = client.run
    this.readArrivedAt ||= clock()
    const now = this.readArrivedAt

    const verdict = this.dialogue.judge(frame, index, now)
    if (verdict === 'again') {
      if (options.isService && !this.isServiceKnownToExist) client.fail(noRespondersError())
      if (!setAsideRequest) this.scheduleRetry(index, now + RETRY_DELAY_MS)
      return
    }

    this.hasReceivedAnswer = true
    if (typeof verdict === 'number') {
      const latencyStart = setAsideRequest?.latencyStart ?? inFlight.getLatencyStart(index)
      tally.latencies.record(now - latencyStart)
      tally.addMessages(1, verdict, now)
      if (this.window === 1 && client.run.pace && !setAsideRequest) {
        const answerMs = now - inFlight.firstSent(index)
        tally.quickestAnswer = Math.min(tally.quickestAnswer ?? answerMs, answerMs)
      }
    } else {
      tally.addErrors(1, verdict)
    }

    if (setAsideRequest) this.setAside.removeAnswered(replyNumber, now)
    else inFlight.remove(index)
  }

  /** `handleOverdue` sends a message again when its timeout ends, so this moves the timeout. */
  private scheduleRetry(index: number, retryAt: number): void {
    const timeoutStart = retryAt - this.client.api.timeout
    this.awaitingRetry.add(index)
    this.inFlight.setLastSent(index, timeoutStart)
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
    if (isService) this.setAside.noteAnswerCount(run.tally.messagesOfAll, now)
    for (let index = inFlight.oldest; index < inFlight.next; index++) {
      if (!inFlight.has(index)) continue

      const sinceFirstSent = now - inFlight.firstSent(index)
      const sinceLastSent = now - inFlight.lastSent(index)
      const isLate = isOverdue(connection, sinceLastSent, api.timeout, sinceFirstSent)
      const mustGiveUp = isOverdue(connection, sinceFirstSent, maxWait)
      // A service may still be working on a late request, unless that was refused or may be lost.
      const isSlowService = isLate && isService && !hasReconnected && !this.awaitingRetry.has(index)
      if (mustGiveUp) {
        run.tally.addErrors(1, new Error(`no answer within ${goDuration(maxWait)}`))
        this.removeUnanswered(index)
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

  /** Lets the run go on without a late request, once the connection is known to be alive. */
  private trySetAside(index: number, now: number): void {
    const {inFlight, client, setAside} = this
    const sentAt = inFlight.lastSent(index)
    const ageMs = now - sentAt
    if (ageMs < setAside.minAgeMs) return
    // Only the PONG of a PING that was sent after the request shows that the connection is alive.
    // The times of PINGs are those of `performance.now()`, which has another origin than `clock()`.
    if (!getLink(client.connection).checkIfCaughtUp(performance.now() - ageMs)) return

    const latencyStart = inFlight.getLatencyStart(index)
    setAside.byReplyNumber.set(inFlight.getReplyNumber(index), {index, latencyStart, sentAt})
    this.removeUnanswered(index)
  }

  /** The reply number of such a message is not used again, because its answer can still arrive. */
  private removeUnanswered(index: number): void {
    const isAnswered = false
    this.inFlight.remove(index, isAnswered)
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
