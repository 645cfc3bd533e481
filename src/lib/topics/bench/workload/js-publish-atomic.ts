// `bench js pub atomic` publishes one batch at a time, which the server stores completely or not at
// all (ADR-50). The last message of a batch is its commit. The latency is the time from the first
// message to the answer to the commit. A client sends its `share` of all messages, so a message has
// an index in the client's run, from 0, and one in the benchmark, which is `share.first` higher.
import {randomBytes} from 'node:crypto'
import {deferred} from '@nats-io/nats-core'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {readOutcome} from '#core/jetstream/publish/outcome.ts'
import {goDuration} from '#core/output/human.ts'
import {type Frames, type Vary, writeDigits} from '#core/wire/frames.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock, sleep, waitExactly} from '../measure/clock.ts'
import {countSendable} from './bandwidth.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {getMaxWait} from './exchange.ts'
import {createFrames, createTemplate, findDigitsEnd, type Layout, messageIds} from './templates.ts'
import {getBody, type Workload, type WorkloadOptions, withPeriodicCheck} from './workload.ts'

const BATCH_NUMBER_DIGITS = 10
const RETRY_DELAY_MS = 100
/** A header block ends with two line breaks. */
const HEADERS_END_BYTES = 4
/** "atomic publish batch is incomplete", after a restart or with a new leader */
const INCOMPLETE_ERROR = ErrorCode.AtomicPublishIncompleteBatch

/** `again` means that the batch may not be stored, and that another attempt can succeed. */
type BatchOutcome = 'stored' | 'again' | Error

const hasCode = (outcome: BatchOutcome, code: number): boolean =>
  outcome instanceof ApiError && outcome.errCode === code

export const publishAtomic = (options: WorkloadOptions<'batch'>): Workload =>
  new AtomicPublisher(options)

class AtomicPublisher implements Workload {
  private readonly options: WorkloadOptions<'batch'>
  private readonly messages: BatchMessages
  private attempt: BatchAttempt | undefined

  constructor(options: WorkloadOptions<'batch'>) {
    const inbox = options.client.receiveReplies({
      message: (frame) => {
        if (this.messages.isForCurrentBatch(frame)) this.attempt?.takeAnswer(frame)
      },
    })
    this.options = options
    this.messages = new BatchMessages(options, inbox)
  }

  work(run: ClientRun): Promise<void> {
    return withPeriodicCheck(() => this.attempt?.check(), this.sendAll(run))
  }

  private async sendAll(run: ClientRun): Promise<void> {
    const {plan} = this.options
    for (let finished = 0; finished < run.share.count && !run.isOver;) {
      const count = await this.sendUntilStored(run, finished)
      if (count === 0) return
      finished += count
      if (plan.sleep) await waitExactly(plan.sleep, run.signal)
    }
  }

  /**
   * Sends a batch until it is stored or has failed. Returns its number of messages; 0 at the end of
   * the run.
   */
  private async sendUntilStored(run: ClientRun, finishedBefore: number): Promise<number> {
    const {messages, options} = this
    const {tally, pace} = run
    const maxWait = getMaxWait(options.plan)
    while (pace && pace.countDue() <= finishedBefore && !run.isOver) {
      await pace.waitWithoutBursts(finishedBefore)
    }
    const firstAttemptAt = clock()
    const latencyStart = pace ? pace.latencyStart(finishedBefore) : firstAttemptAt

    for (let isRetry = false; ; isRetry = true) {
      await options.client.whenConnected(run)
      this.attempt = new BatchAttempt(options, messages, run, finishedBefore)
      const {outcome, count} = await this.attempt.send()

      // With message IDs, the server finds duplicates if only an earlier answer was lost.
      const hasDuplicates = hasCode(outcome, ErrorCode.AtomicPublishContainsDuplicateMessage)
      const wasStoredEarlier = messages.ids !== undefined && isRetry && hasDuplicates
      if (outcome === 'stored' || wasStoredEarlier) {
        // The first message has as many bytes as those in the middle.
        tally.addMessages(count, (count - 1) * messages.middle.bytes + messages.commit.bytes)
        tally.latencies.record(clock() - latencyStart)
        return count
      }

      if (run.isOver && outcome === 'again') return 0
      if (outcome instanceof Error || clock() - firstAttemptAt > maxWait) {
        const timeoutError = new Error(
          `the batch was not acknowledged within ${goDuration(maxWait)}`,
        )
        tally.sentUpTo(finishedBefore + count)
        tally.addErrors(count, outcome instanceof Error ? outcome : timeoutError)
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
  private readonly messages: BatchMessages
  private readonly run: ClientRun
  /** The messages of the run before this batch, and so the index of its first one in the run. */
  private readonly finishedBefore: number
  private readonly reconnectsAtStart: number
  private readonly decision = deferred<BatchOutcome>()
  /** Whether `decision` is resolved. An answer or `check` can do that while `send` is waiting. */
  private isDecided = false
  /** The number of messages of the batch, which the end of the run can lower. */
  private batchSize: number
  private sentInBatch = 0
  private sentSinceFlush = 0
  private lastSentAt = clock()

  constructor(
    {client, plan}: WorkloadOptions<'batch'>,
    messages: BatchMessages,
    run: ClientRun,
    finishedBefore: number,
  ) {
    this.client = client
    this.messages = messages
    this.run = run
    this.finishedBefore = finishedBefore
    this.reconnectsAtStart = client.reconnects
    this.batchSize = Math.min(plan.batch, run.share.count - finishedBefore)
  }

  /**
   * At the end of the run, the batch is committed early. If nothing of it was sent by then, the
   * result is `again` with a count of 0.
   */
  async send(): Promise<{outcome: BatchOutcome; count: number}> {
    const {run, finishedBefore} = this
    const {pace} = run
    this.messages.beginBatch(run.share.first + finishedBefore)

    while (this.sentInBatch < this.batchSize && !this.isDecided) {
      const isPaced = pace && !run.isOver
      const dueCount = isPaced ? pace.countDue() - finishedBefore - this.sentInBatch : Infinity
      if (run.isOver) {
        if (this.sentInBatch === 0) return {outcome: 'again', count: 0}
        // Make the next message the commit.
        this.batchSize = this.sentInBatch + 1
      } else if (pace && dueCount < 1) {
        await pace.waitWithoutBursts(finishedBefore + this.sentInBatch)
        continue
      }

      this.writeNext(dueCount)
      const isLinkFull = this.sentInBatch !== this.batchSize && this.countRoomOnLink() <= 0
      if (isLinkFull) {
        this.sentSinceFlush = 0
        await run.waitUnlessAbandoned(this.client.connection.flush())
        run.tally.showPartialProgress(this.sentInBatch / this.batchSize)
      }
    }

    return {outcome: await this.decision, count: this.batchSize}
  }

  /** Takes the answer to the commit or the first message. After `accepted`, the batch goes on. */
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
    const isCommitted = this.sentInBatch === this.batchSize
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

  /** Writes the first message, up to `dueCount` messages of the middle, or the commit. */
  private writeNext(dueCount: number): void {
    const {first, middle, commit} = this.messages
    const room = Math.max(1, this.countRoomOnLink())
    const beforeCommit = this.batchSize - 1 - this.sentInBatch
    if (beforeCommit === 0) this.write(commit.frames, 1)
    else if (this.sentInBatch === 0) this.write(first.frames, 1)
    else this.write(middle.frames, Math.min(beforeCommit, dueCount, room, middle.frames.perBlock))
  }

  private write(frames: Frames, count: number): void {
    const {share, tally} = this.run
    this.client.send(frames.make(share.first + this.finishedBefore + this.sentInBatch, count))
    this.sentInBatch += count
    tally.sentUpTo(this.finishedBefore + this.sentInBatch)
    this.sentSinceFlush += count
    this.lastSentAt = clock()
  }

  private countRoomOnLink(): number {
    return countSendable(this.client, this.messages.middle.frames.size, this.sentSinceFlush)
  }
}

type EncodedMessage = ReturnType<typeof createFrames>

/**
 * The three kinds of messages of a batch. They are encoded once, with zeros in place of the numbers
 * of the batch and the message, which are filled in at each write.
 */
class BatchMessages {
  /** The answer to the first message reports whether the batch is possible. */
  readonly first: EncodedMessage
  readonly middle: EncodedMessage
  readonly commit: EncodedMessage
  /** The message IDs of --dedup; undefined without that flag. */
  readonly ids: ReturnType<typeof messageIds>
  private readonly options: WorkloadOptions<'batch'>
  private readonly body: ReturnType<typeof getBody>
  /** The server stores the headers with each message, so this is short. */
  private readonly idPrefix = randomBytes(6).toString('base64url')
  /** `beginBatch` sets both for each attempt. The number is in the batch ID and reply subjects. */
  private batchNumber = 0
  private firstBenchmarkIndex = 0

  constructor(options: WorkloadOptions<'batch'>, inbox: string) {
    const reply = `${inbox}.${'0'.repeat(BATCH_NUMBER_DIGITS)}`
    this.options = options
    this.body = getBody(options)
    this.ids = messageIds(options.client, options.plan)
    this.first = this.encode([], {maxPerBlock: 1, reply})
    this.middle = this.encode([], {maxPerBlock: options.plan.batch})
    this.commit = this.encode(['Nats-Batch-Commit:1'], {maxPerBlock: 1, reply})
  }

  beginBatch(firstBenchmarkIndex: number): void {
    this.batchNumber++
    this.firstBenchmarkIndex = firstBenchmarkIndex
  }

  isForCurrentBatch(answer: Frame): boolean {
    return Number(answer.subject.slice(-BATCH_NUMBER_DIGITS)) === this.batchNumber
  }

  /** Encodes one kind of message. Only a message with a `reply` subject is answered. */
  private encode(
    extraHeaders: string[],
    {maxPerBlock, reply}: {maxPerBlock: number; reply?: string},
  ): EncodedMessage {
    const {client, plan} = this.options
    const sequenceDigits = String(plan.batch).length
    // The sequence must be the last header, because its digits are found from the start of the
    // body.
    const headers = [
      `Nats-Batch-Id:${this.idPrefix}${'0'.repeat(BATCH_NUMBER_DIGITS)}`,
      ...extraHeaders,
      `Nats-Batch-Sequence:${'0'.repeat(sequenceDigits)}`,
    ]

    const {message, vary} = createTemplate(client, plan, this.body, {headers, ids: this.ids})
    const createNumberWriter = (offsets: Layout): Vary => {
      const idEnd =
        offsets.headers + findDigitsEnd(message.headers!, this.idPrefix, BATCH_NUMBER_DIGITS)
      const sequenceEnd = offsets.body - HEADERS_END_BYTES
      return (block, at, benchmarkIndex) => {
        const sequenceInBatch = benchmarkIndex - this.firstBenchmarkIndex + 1
        writeDigits(block, at + idEnd, BATCH_NUMBER_DIGITS, this.batchNumber)
        writeDigits(block, at + sequenceEnd, sequenceDigits, sequenceInBatch)
        if (reply) writeDigits(block, at + offsets.replyEnd, BATCH_NUMBER_DIGITS, this.batchNumber)
      }
    }
    vary.push(createNumberWriter)
    return createFrames(client, {message: {...message, reply}, vary}, maxPerBlock)
  }
}
