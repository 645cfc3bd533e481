import {nuid} from '@nats-io/nats-core'
import {isObject, type Json, parseJson} from '#core/base/json.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {writeDigits} from '#core/wire/frames.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock, waitExactly} from '../measure/clock.ts'
import {countSendable} from './bandwidth.ts'
import type {BenchClient, ClientRun} from './client.ts'
import {getMaxWait} from './exchange.ts'
import {createFrames, createTemplate, type FrameTemplate} from './templates.ts'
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
const PING = 4
/** After this time without an acknowledgement, the client requests one. */
const LATE_MS = 1000
/** "batch publish ID unknown", after a restart, or if the answer to the last message was lost */
const UNKNOWN_BATCH_ERROR = ErrorCode.BatchPublishUnknownBatchID
/** Messages per write: the next ones are prepared while these are sent. */
const MAX_WRITE = 250

/**
 * `bench js pub fast`: a run is one fast batch (ADR-50), whose messages are stored as they arrive.
 * With each acknowledgement the stream sets how many messages the next one covers. The latency is
 * the time from writing some messages to the acknowledgement that covers them.
 */
export function publishFast(options: WorkloadOptions): Workload {
  const publisher = new FastPublisher(options)
  return {work: (run) => withPeriodicCheck(() => publisher.wake(), publisher.work(run))}
}

/** The values that `addReplySubject` writes into the next messages. Set them before each write. */
type ReplyFields = {
  batchNumber: number
  /** The index of the first message of the batch. */
  firstIndex: number
  operation: number
}

/**
 * Gives each message the reply subject `PREFIX<batch>.<flow>.fail.<sequence>.<operation>.$FI`. The
 * flow is the most messages for each acknowledgement. `fail` makes a missing message end the batch,
 * and `$FI` marks the subject as one of a fast batch.
 */
function addReplySubject(
  template: FrameTemplate,
  prefix: string,
  maxFlow: number,
  fields: ReplyFields,
): void {
  const middle = `.${maxFlow}.fail.`
  template.message.reply = `${prefix}${'0'.repeat(BATCH_DIGITS)}${middle}${'0'.repeat(SEQUENCE_DIGITS)}.0.$FI`

  template.vary.push(({replyEnd}) => {
    const operationEnd = replyEnd - '.$FI'.length
    const sequenceEnd = operationEnd - '.0'.length
    const batchEnd = sequenceEnd - SEQUENCE_DIGITS - middle.length
    return (block, at, index) => {
      writeDigits(block, at + batchEnd, BATCH_DIGITS, fields.batchNumber)
      writeDigits(block, at + sequenceEnd, SEQUENCE_DIGITS, index - fields.firstIndex + 1)
      writeDigits(block, at + operationEnd, 1, fields.operation)
    }
  })
}

/** The progress of one batch. */
class Batch {
  readonly run: ClientRun
  /** Messages of the run that earlier batches have finished. */
  readonly finishedBefore: number
  /** Messages that remain for this batch. */
  readonly count: number
  /**
   * Writes that are not completely stored. `upTo` is `sent` after the write, and `since` is when
   * its latency started.
   */
  readonly writes: {upTo: number; since: number; block: Buffer}[] = []

  /** Messages of this batch that are written, and those that the stream has acknowledged. */
  sent = 0
  stored = 0
  /** Stored messages that are in the tally. */
  counted = 0
  /** Messages per acknowledgement; 0 before the first one. */
  flow = 0

  /** When the batch last made progress, and when an acknowledgement was last requested. */
  answeredAt = clock()
  askedAt = this.answeredAt
  /** The number of reconnects of the client that have been dealt with. */
  reconnects: number

  /** Whether the batch is complete, refused, or unknown to the server. */
  hasEnded = false
  refusal: Error | undefined

  constructor(run: ClientRun, finishedBefore: number, reconnects: number) {
    this.run = run
    this.finishedBefore = finishedBefore
    this.count = run.share.count - finishedBefore
    this.reconnects = reconnects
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
      this.flow = Number(answer.msgs)
      this.stored = Math.max(this.stored, Number(answer.seq))
    }
  }

  /**
   * Adds the messages that are not known to be stored to the tally: as errors after a refusal, and
   * otherwise as retries. Returns the number of messages that are not sent again.
   */
  countUnstored(): number {
    const {sent, stored, refusal, run} = this
    if (refusal) {
      run.tally.addErrors(sent - stored, refusal)
      return sent
    }

    // All messages that may not be stored are sent again.
    run.tally.retries += sent - stored
    return stored
  }
}

/** Sends a run as one batch. If the batch ends early, a new one continues. */
class FastPublisher {
  /** Ends the wait for an answer. */
  wake: () => void = () => {}

  private readonly plan: WorkloadOptions['plan']
  private readonly client: BenchClient
  private readonly replyPrefix: string
  private readonly reply: ReplyFields = {batchNumber: 0, firstIndex: 0, operation: APPEND}
  private readonly frames: ReturnType<typeof createFrames>['frames']
  /** The bytes that are counted for each message. */
  private readonly bytes: number
  /** Blocks whose messages are stored, so that they can be used again. */
  private readonly spare: Buffer[] = []
  private batch: Batch | undefined

  constructor(options: WorkloadOptions) {
    const {plan, client} = options
    this.plan = plan
    this.client = client

    const inbox = client.receiveReplies({message: (frame) => this.receive(frame)})
    this.replyPrefix = `${inbox}.${nuid.next()}`

    const body = getBody(options)
    const template = createTemplate(client, plan, body)
    addReplySubject(template, this.replyPrefix, chooseMaxFlow(plan, body.length), this.reply)

    const {frames, bytes} = createFrames(client, template, plan.sleep ? 1 : MAX_WRITE)
    this.frames = frames
    this.bytes = bytes
  }

  async work(run: ClientRun): Promise<void> {
    let done = 0
    let progressedAt = clock()
    while (done < run.share.count && !run.isOver) {
      await this.client.whenConnected(run)
      if (run.isOver) return

      const finished = await this.sendBatch(this.startBatch(run, done))
      done += finished
      if (finished > 0) {
        progressedAt = clock()
      } else if (clock() - progressedAt > getMaxWait(this.plan)) {
        run.tally.addErrors(run.tally.sent - done, new Error('the stream does not respond'))
        return
      }
    }
  }

  private startBatch(run: ClientRun, finishedBefore: number): Batch {
    this.reply.batchNumber++
    this.reply.firstIndex = run.share.first + finishedBefore
    this.batch = new Batch(run, finishedBefore, this.client.reconnects)
    return this.batch
  }

  private receive(frame: Frame): void {
    const current = `${this.replyPrefix}${String(this.reply.batchNumber).padStart(BATCH_DIGITS, '0')}.`
    if (!frame.subject.startsWith(current) || frame.body.length === 0) return

    const answer = parseJson(frame.body.toString())
    if (!isObject(answer) || !this.batch) return

    this.batch.applyAnswer(answer)
    // At once: with a rate or --sleep, the sender only wakes up for its next message.
    this.countStored(this.batch)
    this.wake()
  }

  /** Sends messages until the batch ends. Returns the number of finished messages. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: calls would slow the hot loop
  private async sendBatch(batch: Batch): Promise<number> {
    const {plan, client} = this
    const {run} = batch
    // The messages that a PONG has shown to be at the server, although they may not be stored yet.
    let atServer = 0

    while (!batch.hasEnded && !run.isAbandoned) {
      if (!this.checkProgress(batch)) break
      if (run.isOver && batch.sent === 0) return 0

      const pace = run.isOver ? undefined : run.pace
      const next = batch.finishedBefore + batch.sent
      const allowed = this.countAllowed(batch)
      const due = pace ? Math.min(allowed, pace.countDue() - next) : allowed
      if (due < 1 || !client.isConnected) {
        const isEarly = pace && allowed > 0 && client.isConnected
        await (isEarly ? pace.waitWithTimer(next) : this.waitForAnswer())
        continue
      }

      const mayBeOnLink = batch.sent - Math.max(batch.stored, atServer)
      const fitting = countSendable(client, this.frames.size, mayBeOnLink)
      if (fitting < 1) {
        // The link is full. Waiting for it must not count as a late acknowledgement or an idle run.
        await run.waitUnlessAbandoned(client.connection.flush())
        atServer = batch.sent
        batch.answeredAt = clock()
        run.tally.showPartialProgress((atServer - batch.stored) / MAX_FLOW)
        continue
      }

      this.writeDue(batch, Math.min(due, fitting))
      if (plan.sleep && !run.isOver) await waitExactly(plan.sleep, run.signal)
    }

    this.batch = undefined
    return batch.countUnstored()
  }

  private waitForAnswer(): Promise<void> {
    return new Promise((resolve) => {
      this.wake = resolve
    })
  }

  /** Adds newly stored messages and their latencies to the tally. */
  private countStored(batch: Batch): void {
    const {stored, counted, writes} = batch
    if (stored === counted) return

    const {tally} = batch.run
    tally.addMessages(stored - counted, (stored - counted) * this.bytes)
    batch.counted = stored
    batch.answeredAt = clock()

    while (writes[0] && writes[0].upTo <= stored) {
      const {since, block} = writes[0]
      writes.shift()
      tally.latencies.record(batch.answeredAt - since)
      this.spare.push(block)
    }
  }

  /** Requests an acknowledgement if one is late. Returns false if the wait has been too long. */
  private checkProgress(batch: Batch): boolean {
    const {client} = this
    if (batch.sent === batch.stored || !client.isConnected) {
      batch.answeredAt = clock()
      return true
    }

    if (clock() - batch.answeredAt > getMaxWait(this.plan)) return false

    const hasReconnected = client.reconnects !== batch.reconnects
    const silence = clock() - Math.max(batch.askedAt, batch.answeredAt)
    if (hasReconnected || isOverdue(client.connection, silence, LATE_MS)) {
      batch.reconnects = client.reconnects
      this.requestAck(batch)
    }
    return true
  }

  /**
   * Requests an acknowledgement, so that nothing is sent twice after a reconnect or with a new
   * leader.
   */
  private requestAck(batch: Batch): void {
    const {client, reply} = this
    // Restore the operation afterwards, because `countAllowed` reads it.
    const {operation} = reply
    reply.operation = PING
    client.send(this.frames.make(reply.firstIndex + batch.sent - 1, 1))
    reply.operation = operation

    batch.askedAt = clock()
    if (batch.askedAt - batch.answeredAt > client.api.timeout) checkLiveness(client.connection)
  }

  /** Returns the most messages that the next write may contain. */
  private countAllowed({run, count, sent, stored, flow}: Batch): number {
    const {outstandingAcks = 1} = this.plan
    // When the run is over, only the message that ends the batch remains.
    const finalLeft = this.reply.operation === FINAL ? 0 : 1
    const left = run.isOver ? finalLeft : count - sent
    // The answer to the first message sets the flow.
    const allowed = sent === 0 ? 1 : flow * outstandingAcks - (sent - stored)
    return Math.min(left, allowed, this.frames.perBlock)
  }

  /** The last message of a batch is written separately, because it has another operation. */
  private writeDue(batch: Batch, due: number): void {
    const isLast = batch.run.isOver || batch.sent + due === batch.count
    const others = isLast ? due - 1 : due
    if (others > 0) this.write(batch, others, batch.sent === 0 ? START : APPEND)
    if (isLast) this.write(batch, 1, FINAL)
  }

  private write(batch: Batch, count: number, operation: number): void {
    const {frames, reply} = this
    const {run, finishedBefore, sent} = batch
    const block = this.spare.pop() ?? frames.copy()
    const since = run.pace ? run.pace.latencyStart(finishedBefore + sent) : clock()
    batch.writes.push({upTo: sent + count, since, block})

    reply.operation = operation
    this.client.send(frames.fill(block, reply.firstIndex + sent, count))
    batch.sent += count
    run.tally.sentUpTo(finishedBefore + batch.sent)
  }
}
