// The client of `bench js pub fast`. It sends a run as one fast batch (ADR-50), whose messages are
// stored as they arrive. The stream acknowledges many messages at once, and says each time how many
// the next acknowledgement covers. That number is called the flow.
// If a batch ends early, a new one continues with the messages that are not "finished": neither
// stored nor refused. The latency is the time from a write to the acknowledgement that covers it.

import {randomBytes} from 'node:crypto'
import {isObject, type Json, parseJson} from '#core/base/json.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {type Vary, writeDigits} from '#core/wire/frames.ts'
import {getLink} from '#core/wire/link.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock, waitExactly} from '../measure/clock.ts'
import {countSendable} from './bandwidth.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {getMaxWait} from './exchange.ts'
import {createFrames, createTemplate, type FrameTemplate, type Layout} from './templates.ts'
import {chooseMaxFlow, MAX_FLOW} from './windows.ts'
import {getBody, type Workload, type WorkloadOptions, withPeriodicCheck} from './workload.ts'

const BATCH_DIGITS = 6
const SEQUENCE_DIGITS = 10
/**
 * The operation in the reply subject: the first message of a batch, another message, the last
 * message, or a request for an acknowledgement.
 */
const START = 0
const APPEND = 1
const FINAL = 2
const REQUEST_ACK = 4
/** After this time without an acknowledgement, the client requests one. */
const REQUEST_ACK_AFTER_MS = 1000
/** "batch publish ID unknown", after a restart, or if the answer to the last message was lost */
const UNKNOWN_BATCH_ERROR = ErrorCode.BatchPublishUnknownBatchID
/** Messages per write: the next ones are prepared while these are sent. */
const MAX_MESSAGES_PER_WRITE = 250

export function publishFast(options: WorkloadOptions): Workload {
  const publisher = new FastPublisher(options)
  return {work: (run) => withPeriodicCheck(() => publisher.wake(), publisher.work(run))}
}

/** The values that `addReplySubject` writes into the next messages. Set them before each write. */
type ReplyFields = {
  batchNumber: number
  /** The number of the batch's first message, counted over all clients. */
  firstMessageNumber: number
  operation: number
}

/**
 * Gives each message the reply subject `PREFIX<batch>.<flow>.fail.<sequence>.<operation>.$FI`. The
 * flow is the highest that the stream may choose, and the sequence counts from 1 in each batch.
 * `fail` makes a missing message end the batch, and `$FI` marks the subject as one of a fast batch.
 */
function addReplySubject(
  template: FrameTemplate,
  prefix: string,
  maxFlow: number,
  fields: ReplyFields,
): void {
  const middle = `.${maxFlow}.fail.`
  template.message.reply = `${prefix}${'0'.repeat(BATCH_DIGITS)}${middle}${'0'.repeat(SEQUENCE_DIGITS)}.0.$FI`

  // The returned function overwrites the zeros in each message before it is sent.
  const createFieldWriter = ({replyEnd}: Layout): Vary => {
    const operationEnd = replyEnd - '.$FI'.length
    const sequenceEnd = operationEnd - '.0'.length
    const batchEnd = sequenceEnd - SEQUENCE_DIGITS - middle.length
    return (block, messageStart, messageNumber) => {
      const sequence = messageNumber - fields.firstMessageNumber + 1
      writeDigits(block, messageStart + batchEnd, BATCH_DIGITS, fields.batchNumber)
      writeDigits(block, messageStart + sequenceEnd, SEQUENCE_DIGITS, sequence)
      writeDigits(block, messageStart + operationEnd, 1, fields.operation)
    }
  }
  template.vary.push(createFieldWriter)
}

/** `sentAfter` is `sent` of the batch after the write, and `sentBytes` that of the link. */
type Write = {sentAfter: number; sentBytes: number; latencyStart: number; block: Buffer}

/** The progress of one batch. */
class Batch {
  readonly run: ClientRun
  /** Messages of the run that earlier batches have finished. */
  readonly finishedBefore: number
  /** Messages that remain for this batch. */
  readonly count: number
  /** In the order of sending. */
  readonly unstoredWrites: Write[] = []

  /** The messages of this batch that `write` has sent. */
  sent = 0
  /** Those that the stream has acknowledged; set by `applyAnswer`. */
  stored = 0
  /** Those that `countStored` has added to the tally, the counters of the run. */
  storedInTally = 0
  /** The flow; 0 before the first acknowledgement. */
  messagesPerAck = 0

  /** When messages were last stored, or the client last had no reason to expect an answer. */
  progressedAt = clock()
  ackRequestedAt = this.progressedAt
  /** `client.reconnects` when the batch began, or at the last request for an acknowledgement. */
  handledReconnects: number

  hasSentFinal = false
  /** Whether the batch is complete, refused, or unknown to the server. */
  hasEnded = false
  refusal: Error | undefined

  constructor(run: ClientRun, finishedBefore: number, reconnects: number) {
    this.run = run
    this.finishedBefore = finishedBefore
    this.count = run.share.count - finishedBefore
    this.handledReconnects = reconnects
  }

  /**
   * Applies an answer of the stream. A report of a gap is ignored: the batch then ends, and the
   * next answer contains the number of stored messages.
   */
  applyAnswer(answer: Json): void {
    if (isObject(answer.error)) {
      this.hasEnded = true
      // Further errors only report that the batch has ended.
      if (answer.error.err_code !== UNKNOWN_BATCH_ERROR) this.refusal ??= new ApiError(answer.error)
    } else if (typeof answer.batch === 'string') {
      this.hasEnded = true
      this.stored = Math.max(this.stored, Number(answer.count ?? 0))
    } else if (answer.type === 'ack') {
      this.messagesPerAck = Number(answer.msgs)
      this.stored = Math.max(this.stored, Number(answer.seq))
    }
  }

  /** Counts what may not be stored at the end. The next batch repeats it, unless it was refused. */
  countUnstored(): void {
    const {sent, stored, refusal, run} = this
    if (refusal) run.tally.addErrors(sent - stored, refusal)
    else run.tally.retries += sent - stored
  }

  get finished(): number {
    return this.refusal ? this.sent : this.stored
  }
}

class FastPublisher {
  /** Ends `waitForAnswer`. It is also called periodically, so that `sendBatch` notices a delay. */
  wake: () => void = () => {}

  private readonly plan: WorkloadOptions['plan']
  private readonly client: BenchClient
  private readonly replyPrefix: string
  private readonly replyFields: ReplyFields = {
    batchNumber: 0,
    firstMessageNumber: 0,
    operation: APPEND,
  }
  private readonly frames: ReturnType<typeof createFrames>['frames']
  /** The bytes that are counted for each message. */
  private readonly bytesPerMessage: number
  /** Blocks whose messages are stored, so that they can be used again. */
  private readonly spareBlocks: Buffer[] = []
  private batch: Batch | undefined

  constructor(options: WorkloadOptions) {
    const {plan, client} = options
    this.plan = plan
    this.client = client

    const inbox = client.receiveReplies({message: (frame) => this.receive(frame)})
    // The server parses this ID in each message, so it is short.
    this.replyPrefix = `${inbox}.${randomBytes(6).toString('base64url')}`

    const body = getBody(options)
    const template = createTemplate(client, plan, body)
    addReplySubject(template, this.replyPrefix, chooseMaxFlow(plan, body.length), this.replyFields)

    const {frames, bytes} = createFrames(client, template, plan.sleep ? 1 : MAX_MESSAGES_PER_WRITE)
    this.frames = frames
    this.bytesPerMessage = bytes
  }

  async work(run: ClientRun): Promise<void> {
    let finished = 0
    let progressedAt = clock()
    while (finished < run.share.count && !run.isOver) {
      await this.client.whenConnected(run)
      if (run.isOver) return

      const finishedInBatch = await this.sendBatch(this.startBatch(run, finished))
      finished += finishedInBatch
      if (finishedInBatch > 0) {
        progressedAt = clock()
      } else if (clock() - progressedAt > getMaxWait(this.plan)) {
        run.tally.addErrors(run.tally.sent - finished, new Error('the stream does not respond'))
        return
      }
    }
  }

  private startBatch(run: ClientRun, finishedBefore: number): Batch {
    this.replyFields.batchNumber++
    this.replyFields.firstMessageNumber = run.share.first + finishedBefore
    this.batch = new Batch(run, finishedBefore, this.client.reconnects)
    return this.batch
  }

  private receive(frame: Frame): void {
    const currentBatchPrefix = `${this.replyPrefix}${String(this.replyFields.batchNumber).padStart(BATCH_DIGITS, '0')}.`
    if (!frame.subject.startsWith(currentBatchPrefix) || frame.body.length === 0) return

    const answer = parseJson(frame.body.toString())
    if (!isObject(answer) || !this.batch) return

    this.batch.applyAnswer(answer)
    // This cannot wait for `sendBatch`, which may sleep until its next message is due.
    this.countStored(this.batch)
    this.wake()
  }

  /** Sends messages until the batch ends. Returns the number of finished messages. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: calls would slow the hot loop
  private async sendBatch(batch: Batch): Promise<number> {
    const {plan, client} = this
    const {run} = batch
    // The messages that a PONG has shown to be at the server, although they may not be stored yet.
    let arrivedAtServer = 0

    while (!batch.hasEnded && !run.isAbandoned) {
      const mayKeepWaiting = this.checkProgress(batch)
      if (!mayKeepWaiting) break
      if (run.isOver && batch.sent === 0) return 0

      const pace = run.isOver ? undefined : run.pace
      const nextIndex = batch.finishedBefore + batch.sent
      const allowed = this.countAllowed(batch)
      const due = pace ? Math.min(allowed, pace.countDue() - nextIndex) : allowed
      if (due < 1 || !client.isConnected) {
        const waitsForSchedule = pace && allowed > 0 && client.isConnected
        await (waitsForSchedule ? pace.waitWithTimer(nextIndex) : this.waitForAnswer())
        continue
      }

      const maybeInTransit = batch.sent - Math.max(batch.stored, arrivedAtServer)
      const fittingBandwidth = countSendable(client, this.frames.size, maybeInTransit)
      if (fittingBandwidth < 1) {
        // The network is behind. This wait must not count as a late acknowledgement or an idle run.
        await run.waitUnlessAbandoned(client.connection.flush())
        arrivedAtServer = batch.sent
        batch.progressedAt = clock()
        run.tally.showPartialProgress((arrivedAtServer - batch.stored) / MAX_FLOW)
        continue
      }

      this.writeDue(batch, Math.min(due, fittingBandwidth))
      if (plan.sleep && !run.isOver) await waitExactly(plan.sleep, run.signal)
    }

    this.batch = undefined
    batch.countUnstored()
    return batch.finished
  }

  private waitForAnswer(): Promise<void> {
    return new Promise((resolve) => {
      this.wake = resolve
    })
  }

  /** Adds newly stored messages and their latencies to the tally. */
  private countStored(batch: Batch): void {
    const {stored, storedInTally, unstoredWrites} = batch
    if (stored === storedInTally) return

    const {tally} = batch.run
    tally.addMessages(stored - storedInTally, (stored - storedInTally) * this.bytesPerMessage)
    batch.storedInTally = stored
    batch.progressedAt = clock()

    while (unstoredWrites[0] && unstoredWrites[0].sentAfter <= stored) {
      const {latencyStart, block, sentBytes} = unstoredWrites[0]
      // Otherwise the link needs PINGs, whose PONGs cost the server a write each.
      getLink(this.client.connection).noteConfirmed(sentBytes)
      unstoredWrites.shift()
      tally.latencies.record(batch.progressedAt - latencyStart)
      this.spareBlocks.push(block)
    }
  }

  /** Requests an acknowledgement if one is late. Returns false if the wait has been too long. */
  private checkProgress(batch: Batch): boolean {
    const {client} = this
    if (batch.sent === batch.stored || !client.isConnected) {
      batch.progressedAt = clock()
      return true
    }

    if (clock() - batch.progressedAt > getMaxWait(this.plan)) return false

    const hasReconnected = client.reconnects !== batch.handledReconnects
    const silence = clock() - Math.max(batch.ackRequestedAt, batch.progressedAt)
    if (hasReconnected || isOverdue(client.connection, silence, REQUEST_ACK_AFTER_MS)) {
      batch.handledReconnects = client.reconnects
      this.requestAck(batch)
    }
    return true
  }

  /**
   * Requests an acknowledgement, so that nothing is sent twice after a reconnect or with a new
   * leader.
   */
  private requestAck(batch: Batch): void {
    const {client, replyFields} = this
    replyFields.operation = REQUEST_ACK
    client.send(this.frames.make(replyFields.firstMessageNumber + batch.sent - 1, 1))

    batch.ackRequestedAt = clock()
    if (batch.ackRequestedAt - batch.progressedAt > client.api.timeout) {
      checkLiveness(client.connection)
    }
  }

  /** Returns the most messages that the next write may contain. */
  private countAllowed({run, count, sent, stored, messagesPerAck, hasSentFinal}: Batch): number {
    const {outstandingAcks = 1} = this.plan
    // When the run is over, only the message that ends the batch remains.
    const finalLeft = hasSentFinal ? 0 : 1
    const left = run.isOver ? finalLeft : count - sent
    // The answer to the first message sets the flow.
    const allowed = sent === 0 ? 1 : messagesPerAck * outstandingAcks - (sent - stored)
    return Math.min(left, allowed, this.frames.perBlock)
  }

  /** The last message of a batch is written separately, because it has another operation. */
  private writeDue(batch: Batch, due: number): void {
    const isLast = batch.run.isOver || batch.sent + due === batch.count
    const others = isLast ? due - 1 : due
    if (others > 0) this.write(batch, others, batch.sent === 0 ? START : APPEND)
    if (isLast) {
      this.write(batch, 1, FINAL)
      batch.hasSentFinal = true
    }
  }

  private write(batch: Batch, count: number, operation: number): void {
    const {frames, replyFields} = this
    const {run, finishedBefore, sent} = batch
    const block = this.spareBlocks.pop() ?? frames.copy()
    const latencyStart = run.pace ? run.pace.latencyStart(finishedBefore + sent) : clock()

    replyFields.operation = operation
    this.client.send(frames.fill(block, replyFields.firstMessageNumber + sent, count))
    batch.sent += count
    const {sentBytes} = getLink(this.client.connection)
    batch.unstoredWrites.push({sentAfter: batch.sent, latencyStart, block, sentBytes})
    run.tally.sentUpTo(finishedBefore + batch.sent)
  }
}
