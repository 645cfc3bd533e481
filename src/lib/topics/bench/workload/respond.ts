import {ifSuccessful} from '#core/base/if-successful.ts'
import {sendNow} from '#core/wire/connection.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {clock, waitExactly} from '../measure/clock.ts'
import type {ClientRun} from './client.ts'
import {writeRandom} from './random-bytes.ts'
import {checkSize} from './templates.ts'
import {getBody, type Workload, type WorkloadOptions, withPeriodicCheck} from './workload.ts'

const NEVER_ABORTED = new AbortController().signal
/** The queue group of services (ADR-32). */
const QUEUE = 'q'
const PUB = Buffer.from('PUB ')
/** Replies are collected for one write up to this size. */
const MAX_REPLY_BYTES = 1024 * 1024

/**
 * `bench service serve`: replies to each request with a body of the planned size. Requests before
 * the start of a run are answered too, and count in the next run.
 */
export class Responder implements Workload, Receiver<void> {
  private readonly options: WorkloadOptions<'subject'>
  private readonly bodySize: number
  /** A reply is `PUB `, the reply subject of the request, and this tail: the size and the body. */
  private readonly tail: Buffer
  private readonly bodyOffsetInTail: number
  /** The replies to the current read of the socket, which are written together. */
  private collected: Buffer[] = []
  /** The buffer of the last reply, unless the socket still needs it. The next one usually fits. */
  private lastReply: Buffer | undefined
  /** With --sleep: resolves when the replies so far are sent, each after its own pause. */
  private delayedReplies = Promise.resolve()
  /** The replies that are sent, but not in a tally yet. */
  private uncounted = 0
  /** When the first and the latest reply since the previous run were sent; 0 without any. */
  private firstSentAt = 0
  private lastSentAt = 0

  /** Called after each read of the socket. */
  readonly chunk = this.sendCollected
  readonly prepare = this.countSent

  constructor(options: WorkloadOptions<'subject'>) {
    const {plan, client} = options
    const body = getBody(options)
    checkSize(client, body.length)
    const size = ` ${body.length}\r\n`
    this.options = options
    this.bodySize = body.length
    this.tail = Buffer.concat([Buffer.from(size), body, Buffer.from('\r\n')])
    this.bodyOffsetInTail = size.length
    client.receive(plan.subject, this, {queue: QUEUE})
  }

  async work(run: ClientRun): Promise<void> {
    const {client, pool} = this.options
    // The server decides how many requests each client receives, so all clients end together.
    const endIfAllAnswered = () => {
      if (pool.isEmpty) run.allReceived.resolve()
    }
    await withPeriodicCheck(endIfAllAnswered, client.waitForEndOfReceiving(run))
    await ifSuccessful(client.connection.flush())
    this.uncounted = 0
    this.firstSentAt = 0
    this.lastSentAt = 0
  }

  /** Answers a request. */
  message({chunk, replyStart, replyEnd}: Frame): void {
    if (replyEnd === replyStart) return

    const {tail, collected} = this
    const {sleep, randomPayload} = this.options.plan
    const tailAt = PUB.length + replyEnd - replyStart
    const mayBeUnsent = sleep || collected.length > 0
    let reply = this.lastReply
    if (mayBeUnsent || reply?.length !== tailAt + tail.length) {
      reply = Buffer.allocUnsafe(tailAt + tail.length)
      reply.set(PUB)
      reply.set(tail, tailAt)
      this.lastReply = reply
    }
    for (let i = PUB.length; i < tailAt; i++) reply[i] = chunk[replyStart + i - PUB.length]!
    if (randomPayload) writeRandom(reply.subarray(tailAt + this.bodyOffsetInTail), 0, this.bodySize)

    if (sleep) {
      this.delayedReplies = this.delayedReplies.then(async () => {
        await waitExactly(sleep, this.options.client.run?.signal ?? NEVER_ABORTED)
        this.send(reply, 1)
      })
    } else {
      collected.push(reply)
      if (collected.length * reply.length >= MAX_REPLY_BYTES) this.sendCollected()
    }
  }

  private sendCollected(): void {
    const {collected} = this
    const {length} = collected
    if (length > 0) this.send(length === 1 ? collected[0]! : Buffer.concat(collected), length)
    this.collected = []
  }

  private send(operations: Buffer, replies: number): void {
    const isWritten = sendNow(this.options.client.connection, operations)
    if (!isWritten) this.lastReply = undefined
    this.lastSentAt = clock()
    this.firstSentAt ||= this.lastSentAt
    this.uncounted += replies
    this.countSent()
  }

  /** During a run, adds the sent replies to its tally. Those beyond --msgs do not count. */
  private countSent(): void {
    const {plan, client, pool} = this.options
    const {run} = client
    if (!run || this.uncounted === 0) return

    const isLimited = plan.messages !== undefined
    const messages = isLimited ? pool.take(this.uncounted) : this.uncounted
    this.uncounted = 0
    if (messages === 0) return

    const {tally} = run
    if (tally.messages === 0) tally.started = this.firstSentAt
    tally.addMessages(messages, messages * this.bodySize, this.lastSentAt)
    if (isLimited && pool.isEmpty) run.allReceived.resolve()
  }
}
