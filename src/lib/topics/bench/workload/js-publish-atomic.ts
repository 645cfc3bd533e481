import {randomBytes} from 'node:crypto'
import {deferred} from '@nats-io/nats-core'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {readOutcome} from '#core/jetstream/publish/outcome.ts'
import {goDuration} from '#core/output/human.ts'
import {type Frames, writeDigits} from '#core/wire/frames.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock, sleep, waitExactly} from '../measure/clock.ts'
import {countSendable} from './bandwidth.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {getMaxWait} from './exchange.ts'
import {createFrames, createTemplate, findDigitsEnd, messageIds} from './templates.ts'
import {getBody, type Workload, type WorkloadOptions, withPeriodicCheck} from './workload.ts'

const DIGITS = 10
const RETRY_DELAY_MS = 100
/** A header block ends with two line breaks. */
const HEADERS_END_BYTES = 4
/** "atomic publish batch is incomplete", after a restart or with a new leader */
const INCOMPLETE_ERROR = ErrorCode.AtomicPublishIncompleteBatch

/** `again` means that the batch may not be stored, and that another attempt can succeed. */
type BatchOutcome = 'stored' | 'again' | Error

const hasCode = (outcome: BatchOutcome, code: number): boolean =>
  outcome instanceof ApiError && outcome.errCode === code

/**
 * `bench js pub atomic`: one batch at a time (ADR-50), which is stored completely or not at all.
 * The latency is that of a batch, from its first message to the answer to its last one, the commit.
 */
export const publishAtomic = (options: WorkloadOptions<'batch'>): Workload =>
  new AtomicPublisher(options)

class AtomicPublisher implements Workload {
  private readonly options: WorkloadOptions<'batch'>
  private readonly frames: BatchFrames
  private attempt: BatchAttempt | undefined

  constructor(options: WorkloadOptions<'batch'>) {
    const inbox = options.client.receiveReplies({
      message: (frame) => {
        if (this.frames.isForCurrentBatch(frame)) this.attempt?.takeAnswer(frame)
      },
    })
    this.options = options
    this.frames = new BatchFrames(options, inbox)
  }

  work(run: ClientRun): Promise<void> {
    return withPeriodicCheck(() => this.attempt?.check(), this.sendAll(run))
  }

  private async sendAll(run: ClientRun): Promise<void> {
    const {plan} = this.options
    for (let done = 0; done < run.share.count && !run.isOver; ) {
      const count = await this.sendUntilStored(run, done)
      if (count === 0) return
      done += count
      if (plan.sleep) await waitExactly(plan.sleep, run.signal)
    }
  }

  /**
   * Sends a batch until it is stored or has failed. Returns its number of messages; 0 at the end of
   * the run.
   */
  private async sendUntilStored(run: ClientRun, done: number): Promise<number> {
    const {frames, options} = this
    const {tally, pace} = run
    const maxWait = getMaxWait(options.plan)
    while (pace && pace.countDue() <= done && !run.isOver) await pace.waitWithoutBursts(done)
    const begun = clock()
    const latencyStart = pace ? pace.latencyStart(done) : begun

    for (let isRetry = false; ; isRetry = true) {
      await options.client.whenConnected(run)
      this.attempt = new BatchAttempt(options, frames, run, done)
      const {outcome, count} = await this.attempt.send()

      // If only the answer to an earlier attempt was lost, the server finds duplicates.
      const hasDuplicates = hasCode(outcome, ErrorCode.AtomicPublishContainsDuplicateMessage)
      if (outcome === 'stored' || (frames.ids && isRetry && hasDuplicates)) {
        // The first message has as many bytes as those in the middle.
        tally.addMessages(count, (count - 1) * frames.middle.bytes + frames.commit.bytes)
        tally.latencies.record(clock() - latencyStart)
        return count
      }

      if (run.isOver && outcome === 'again') return 0
      if (outcome instanceof Error || clock() - begun > maxWait) {
        const late = new Error(`the batch was not acknowledged within ${goDuration(maxWait)}`)
        tally.sentUpTo(done + count)
        tally.addErrors(count, outcome instanceof Error ? outcome : late)
        return count
      }

      tally.retries += count
      await sleep(RETRY_DELAY_MS, run.signal)
    }
  }
}

/** One attempt to send a batch. */
class BatchAttempt {
  private readonly client: BenchClient
  private readonly frames: BatchFrames
  private readonly run: ClientRun
  /** The number of messages of the run before this batch. */
  private readonly finishedBefore: number
  private readonly reconnectsAtStart: number
  private readonly decision = deferred<BatchOutcome>()
  private isDecided = false
  /** The number of messages of the batch, which the end of the run can lower. */
  private count: number
  private sent = 0
  private sentSinceFlush = 0
  private lastSentAt = clock()

  constructor(
    {client, plan}: WorkloadOptions<'batch'>,
    frames: BatchFrames,
    run: ClientRun,
    finishedBefore: number,
  ) {
    this.client = client
    this.frames = frames
    this.run = run
    this.finishedBefore = finishedBefore
    this.reconnectsAtStart = client.reconnects
    this.count = Math.min(plan.batch, run.share.count - finishedBefore)
  }

  /**
   * At the end of the run, the batch is committed early. If nothing of it was sent by then, the
   * result is `again` with a count of 0.
   */
  async send(): Promise<{outcome: BatchOutcome; count: number}> {
    const {run, finishedBefore} = this
    const {pace} = run
    this.frames.beginBatch(run.share.first + finishedBefore)

    while (this.sent < this.count && !this.isDecided) {
      const isOnSchedule = pace && !run.isOver
      const due = isOnSchedule ? pace.countDue() - finishedBefore - this.sent : Infinity
      if (run.isOver) {
        if (this.sent === 0) return {outcome: 'again', count: 0}
        // Make the next message the commit.
        this.count = this.sent + 1
      } else if (pace && due < 1) {
        await pace.waitWithoutBursts(finishedBefore + this.sent)
        continue
      }

      this.writeNext(due)
      const isLinkFull = this.sent !== this.count && this.countSendable() <= 0
      if (isLinkFull) {
        this.sentSinceFlush = 0
        await run.waitUnlessAbandoned(this.client.connection.flush())
        run.tally.showPartialProgress(this.sent / this.count)
      }
    }

    return {outcome: await this.decision, count: this.count}
  }

  /** Takes the answer to the commit or the first message. `accepted` lets the batch continue. */
  takeAnswer(frame: Frame): void {
    const answer = readOutcome(frame)
    if (answer.kind === 'stored') {
      this.decide('stored')
    } else if (answer.kind === 'refused' && !hasCode(answer.error, INCOMPLETE_ERROR)) {
      this.decide(answer.error)
    } else if (answer.kind !== 'accepted') {
      this.decide('again')
    }
  }

  /** To be called regularly. Gives up if the answer can no longer be expected. */
  check(): void {
    const {connection, api, isConnected, reconnects} = this.client
    const isCommitted = this.sent === this.count
    if (!isConnected || reconnects !== this.reconnectsAtStart || this.run.isAbandoned) {
      this.decide('again')
    } else if (isCommitted && isOverdue(connection, clock() - this.lastSentAt, api.timeout)) {
      checkLiveness(connection)
      this.decide('again')
    }
  }

  /** Only the first outcome counts. */
  private decide(outcome: BatchOutcome): void {
    this.isDecided = true
    this.decision.resolve(outcome)
  }

  /** Writes the first message, up to `due` messages of the middle, or the commit. */
  private writeNext(due: number): void {
    const {first, middle, commit} = this.frames
    const sendable = Math.max(1, this.countSendable())
    const beforeCommit = this.count - 1 - this.sent
    if (beforeCommit === 0) this.write(commit.frames, 1)
    else if (this.sent === 0) this.write(first.frames, 1)
    else this.write(middle.frames, Math.min(beforeCommit, due, sendable, middle.frames.perBlock))
  }

  private write(frames: Frames, count: number): void {
    const {share, tally} = this.run
    this.client.send(frames.make(share.first + this.finishedBefore + this.sent, count))
    this.sent += count
    tally.sentUpTo(this.finishedBefore + this.sent)
    this.sentSinceFlush += count
    this.lastSentAt = clock()
  }

  private countSendable(): number {
    return countSendable(this.client, this.frames.middle.frames.size, this.sentSinceFlush)
  }
}

type Framed = ReturnType<typeof createFrames>

/**
 * The three kinds of messages of a batch. They are framed once, with zeros in place of the numbers
 * of the batch and the message, which are filled in at each write.
 */
class BatchFrames {
  /** The answer to the first message reports whether the batch is possible. */
  readonly first: Framed
  readonly middle: Framed
  readonly commit: Framed
  /** Set with --dedup. */
  readonly ids: ReturnType<typeof messageIds>
  private readonly options: WorkloadOptions<'batch'>
  private readonly body: ReturnType<typeof getBody>
  /** The server stores the headers with each message, so this is short. */
  private readonly idPrefix = randomBytes(6).toString('base64url')
  /** The number of the current batch, and of its first message. */
  private batchNumber = 0
  private firstIndex = 0

  constructor(options: WorkloadOptions<'batch'>, inbox: string) {
    const reply = `${inbox}.${'0'.repeat(DIGITS)}`
    this.options = options
    this.body = getBody(options)
    this.ids = messageIds(options.client, options.plan)
    this.first = this.frame([], 1, reply)
    this.middle = this.frame([], options.plan.batch)
    this.commit = this.frame(['Nats-Batch-Commit:1'], 1, reply)
  }

  beginBatch(firstIndex: number): void {
    this.batchNumber++
    this.firstIndex = firstIndex
  }

  isForCurrentBatch(answer: Frame): boolean {
    return Number(answer.subject.slice(-DIGITS)) === this.batchNumber
  }

  /** Encodes one kind of message. The function in `vary` fills in the numbers of each copy. */
  private frame(extraHeaders: string[], maxPerBlock: number, reply?: string): Framed {
    const {client, plan} = this.options
    const sequenceDigits = String(plan.batch).length
    // The sequence must be the last header, because its digits are found from the start of the
    // body.
    const headers = [
      `Nats-Batch-Id:${this.idPrefix}${'0'.repeat(DIGITS)}`,
      ...extraHeaders,
      `Nats-Batch-Sequence:${'0'.repeat(sequenceDigits)}`,
    ]

    const {message, vary} = createTemplate(client, plan, this.body, {headers, ids: this.ids})
    vary.push((offsets) => {
      const idEnd = offsets.headers + findDigitsEnd(message.headers!, this.idPrefix, DIGITS)
      return (block, at, index) => {
        writeDigits(block, at + idEnd, DIGITS, this.batchNumber)
        writeDigits(
          block,
          at + offsets.body - HEADERS_END_BYTES,
          sequenceDigits,
          index - this.firstIndex + 1,
        )
        if (reply) writeDigits(block, at + offsets.replyEnd, DIGITS, this.batchNumber)
      }
    })
    return createFrames(client, {message: {...message, reply}, vary}, maxPerBlock)
  }
}
