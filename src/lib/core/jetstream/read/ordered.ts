import {
  createInbox,
  deferred,
  nuid,
  type PermissionViolationError,
  type Subscription,
} from '@nats-io/nats-core'
import {CliError} from '#core/base/errors.ts'
import {minus} from '#core/base/integers.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {expectRefusal} from '#core/wire/connection.ts'
import {inboxPrefix, isConnected} from '#core/wire/internals.ts'
import {getLink, type Link} from '#core/wire/link.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {tapSubscription} from '#core/wire/tap.ts'
import {ResponseWait} from '#core/wire/wait.ts'
import type {JetStreamApi} from '../api/api.ts'
import {INTEREST} from '../api/interest.ts'
import {Delivery} from './protocol/delivery.ts'
import {allowsByteLimit, type PullBody, PullRequests} from './protocol/request.ts'
import {readStatus} from './protocol/status.ts'
import {
  type CreatedConsumer,
  createConsumer,
  deliverPolicy,
  HEARTBEAT_MS,
  isAnswer,
  REMOVE_MS,
  type ReadOptions,
  removeConsumer,
} from './temporary.ts'

/**
 * How messages are delivered: without requests, with requests for many, or with requests for one
 * message each.
 */
export type Mode = 'push' | 'pull' | 'single'

/**
 * Messages of a pull request. The next one is sent after half of them, so that the consumer always
 * has a request.
 */
export const BATCH = 4000
/** Maximum bytes of a pull request, because its messages may wait in memory for a slow reader. */
const BYTES = 8 * 1024 * 1024
const EXPIRES_MS = 30_000
/** Maximum number of concurrent requests for one message. */
const SINGLES = 100
/**
 * An idle consumer gets a request after this many heartbeats, because servers delete it after 5
 * seconds without one.
 */
const KEEP_BEATS = 2
/** How long to wait for the creation of a consumer before removing it. */
const RELEASE_MS = 300
/**
 * How long the first message is held back for the response to the creation, which has more details
 * about the consumer.
 */
const RESPONSE_MS = 100
const NO_RESPONDERS = 503

/** Receives messages in the order of the stream. */
export interface OrderedReader extends Receiver<Delivery> {
  /** The consumer has no more messages for now. */
  idle(): void
  /** Messages are missing: another consumer has to continue. */
  lost(reason: string): void
  /** Whether a pull consumer can continue, if the link is too slow for a push consumer. */
  readonly canPull: boolean
  /** All pushed messages have arrived, and no more will: a pull consumer has to continue. */
  slowed(): void
  /** This user may not answer flow control. `slowed` follows, unless the consumer is stopped. */
  flowRefused(error: Error): void
  error(thrown: unknown): void
}

/**
 * A consumer whose sequence shows gaps (ADR-17). Flow control (ADR-9) or the size of requests
 * adapts it to a slow reader, without pausing the connection.
 */
export class OrderedConsumer {
  private readonly api: JetStreamApi
  private readonly options: ReadOptions
  private readonly mode: Mode
  private readonly reader: OrderedReader
  private readonly link: Link
  private readonly limitsBytes: boolean

  private readonly name = nuid.next()
  private readonly inbox: string
  private readonly delivery = new Delivery()
  private readonly subscription: Subscription
  private readonly stopWatching: () => void
  /** What has arrived before `start`. */
  private early: Frame[] | undefined = []
  private created: Promise<CreatedConsumer> | undefined
  /**
   * Resolves if messages arrive long before the response to the creation. The consumer's details
   * are then taken from the first message.
   */
  private readonly overtaken = deferred<CreatedConsumer>()
  private requests: PullRequests | undefined

  /** Messages of a pull request. */
  private batch = 0
  /** Messages after the newest one. */
  private remaining = 0
  private delivered = 0

  /** Messages and statuses. */
  private responses = 0
  private hasNews = false
  /** Until this time, "no responders" to the first request does not mean that the consumer is lost. */
  private interestDeadline = 0

  /** Number of heartbeat intervals since the last response. */
  private silent = 0
  private readonly silence: ResponseWait
  /** Number of heartbeats since the last message, while the consumer has more. */
  private stalled = 0

  /** Flow control to answer when the reader has caught up. */
  private unanswered: string | undefined
  private answered: string | undefined
  /** Flow control that is not answered: that is not permitted, or would push more into a slow link. */
  private withheld: string | undefined
  private isPaused = false
  private isStopped = false

  constructor(api: JetStreamApi, options: ReadOptions, mode: Mode, reader: OrderedReader) {
    this.api = api
    this.options = options
    this.mode = mode
    this.reader = reader

    const {connection} = api
    this.link = getLink(connection)
    this.limitsBytes = allowsByteLimit(deliverPolicy(options.start))
    this.silence = new ResponseWait(connection)
    this.inbox = createInbox(inboxPrefix(connection))

    // Each request has its own reply subject.
    const subject = mode === 'push' ? this.inbox : `${this.inbox}.*`
    this.subscription = tapSubscription(connection, subject, {
      message: (frame) => this.message(frame),
      chunk: () => this.chunk(),
      error: reader.error,
    })

    this.stopWatching = watchConnection(connection, {
      refused: (error) => this.handleRefusal(error),
    })
  }

  /** Number of messages after the newest one. */
  pending(): number {
    return this.remaining
  }

  /** Whether only one response arrives for each request. */
  isCutShort(): boolean {
    return this.mode === 'pull' && this.responses === 1
  }

  /** Creates the consumer. The reader gets nothing before `start`. */
  async create(): Promise<CreatedConsumer> {
    const {api, options, mode, name, inbox} = this
    const deliver = mode === 'push' ? inbox : undefined
    this.created = createConsumer(api, {...options, name, deliver})
    const consumer = await Promise.race([this.created, this.overtaken])

    // Messages that it has delivered already are not pending.
    this.remaining = consumer.isUnused ? consumer.pending : Math.max(1, consumer.pending)
    this.batch = Math.min(options.batch, consumer.maxBatch)
    if (mode !== 'push') {
      this.requests = new PullRequests(api, consumer.stream, consumer.name, inbox)
      expectRefusal(api.connection, this.requests.subject)
    }
    return consumer
  }

  start(): void {
    const {early = []} = this
    this.early = undefined
    this.silence.restart()
    this.interestDeadline = performance.now() + INTEREST.timeout
    try {
      for (const frame of early) this.message(frame)
      this.chunk()
      this.refill()
    } catch (thrown) {
      this.reader.error(thrown)
    }
  }

  /** The reader gets no more messages. */
  stop(): void {
    if (this.isStopped) return
    this.isStopped = true
    this.stopWatching()
    if (!this.api.connection.isClosed()) this.subscription.unsubscribe()
  }

  /** Returns false if the consumer may still exist. */
  async remove(): Promise<boolean> {
    const {api, options, name, created} = this
    if (!created || api.connection.isClosed()) return true
    if (!isConnected(api.connection)) return false

    // The response to the creation may be late, or lost.
    const response = await waitAtMost(RELEASE_MS, Promise.allSettled([created]))
    const [outcome] = response ?? []
    if (outcome?.status === 'rejected' && isAnswer(outcome.reason)) return true
    const {stream} = outcome?.status === 'fulfilled' ? outcome.value : options
    // Its messages that are still on their way are no reason to wait.
    const limit = REMOVE_MS + this.link.roundTrip
    return (await waitAtMost(limit, removeConsumer(api, stream, name))) === true
  }

  /**
   * To be called once per heartbeat interval. Returns whether the expected response is missing for
   * more than `allowed` intervals.
   */
  beat(allowed: number): boolean {
    this.silent++
    if (this.requests?.expected === 0) {
      // No messages are wanted, but without requests the server deletes the consumer.
      if (this.silent % KEEP_BEATS === 0) this.request({batch: 1})
      return false
    }

    const isSilent = this.silent > allowed && this.silence.exceeds(allowed * HEARTBEAT_MS)
    return isSilent || this.stalled > allowed
  }

  private message(frame: Frame) {
    if (this.isStopped) return
    if (this.early) {
      if (this.early.length === 0) this.noteFirstMessage(frame)
      this.early.push(frame.copy())
      return
    }
    if (this.responses === 0 && this.repeatEarlyRequest(frame)) return

    this.responses++
    this.hasNews = true
    this.silent = 0
    if (!this.delivery.read(frame)) return this.handleStatus(frame)
    if (this.delivery.consumerSequence !== this.delivered + 1) {
      return this.reader.lost('messages were lost in transit')
    }

    this.delivered++
    this.stalled = 0
    this.remaining = this.delivery.pending
    this.requests?.took(frame)
    this.reader.message(frame, this.delivery)
  }

  /** A busy server can push up to 2 MiB before it responds, which takes long on a slow link. */
  private noteFirstMessage(frame: Frame): void {
    const {delivery, name} = this
    if (!delivery.read(frame) || delivery.consumerSequence !== 1) return

    const consumer = {
      name,
      stream: this.options.stream,
      pending: delivery.pending + 1,
      after: minus(delivery.sequence, 1),
      isUnused: true,
      bound: true,
      maxBatch: Infinity,
    }
    setTimeout(this.overtaken.resolve, RESPONSE_MS, consumer).unref()
  }

  /** Returns whether the frame says that our server does not know the new consumer yet. */
  private repeatEarlyRequest(frame: Frame): boolean {
    const status = this.delivery.read(frame) ? undefined : readStatus(frame)
    if (status?.code !== NO_RESPONDERS || performance.now() > this.interestDeadline) return false

    this.silent = 0
    this.requests?.ended(status)
    setTimeout(() => this.api.connection.isClosed() || this.refill(), INTEREST.interval).unref()
    return true
  }

  private handleStatus(frame: Frame): void {
    const status = readStatus(frame)
    if (!status) return

    const {meaning, code, description, answerTo, delivered: newest = 0} = status
    if (newest > this.delivered) {
      this.reader.lost('messages were lost in transit')
    } else if (answerTo) {
      this.handleFlowControl(answerTo, frame.reply !== '')
    } else if (meaning === 'expired' || meaning === 'complete') {
      this.requests?.ended(status)
    } else if (meaning === 'refused') {
      this.reader.error(
        new CliError(`stream ${this.options.stream} cannot be read: ${description} (${code})`),
      )
    } else if (meaning !== 'alive') {
      this.reader.lost(description.toLowerCase() || 'the consumer is unreachable')
    } else {
      if (this.remaining > 0 && !this.isPaused) this.stalled++
      this.reader.idle()
    }
  }

  /** @param isNew false for a heartbeat, which says that the server has stopped for the answer */
  private handleFlowControl(answerTo: string, isNew: boolean): void {
    if (answerTo === this.withheld) this.reader.slowed()
    else if (isNew && this.link.isSlow && this.reader.canPull) this.withheld = answerTo
    else this.unanswered = answerTo
  }

  private answerFlowControl(): void {
    const {api, unanswered} = this
    if (!unanswered) return

    this.unanswered = undefined
    this.answered = unanswered
    expectRefusal(api.connection, unanswered)
    api.connection.publish(unanswered)
  }

  private handleRefusal(error: PermissionViolationError): void {
    if (error.subject === this.requests?.subject) {
      this.reader.error(error)
    } else if (error.subject === this.answered) {
      this.withheld = error.subject
      this.reader.flowRefused(error)
    }
  }

  private chunk(): void {
    if (!this.hasNews) return

    this.hasNews = false
    this.silence.restart()
    this.reader.chunk?.()
    if (this.isStopped) return

    const {busy} = this.reader
    if (busy && !this.isPaused) {
      this.isPaused = true
      busy.then(() => {
        this.isPaused = false
        this.refill()
      }, this.reader.error)
    }

    this.refill()
  }

  /** Requests more messages, unless the reader is behind. */
  private refill(): void {
    if (this.isPaused || this.isStopped) return

    this.answerFlowControl()
    if (!this.requests) return

    const batch = this.limitsBytes ? this.batch : Math.min(this.batch, this.requests.fitting)
    const singles = Math.max(1, Math.min(SINGLES, this.remaining)) - this.requests.expected
    if (this.mode === 'single') {
      this.request({batch: 1, expires: HEARTBEAT_MS * 1e6}, singles)
    } else if (this.requests.expected <= batch / 2) {
      this.request({batch: batch - this.requests.expected, idle_heartbeat: HEARTBEAT_MS * 1e6})
    }
  }

  private request(body: PullBody, times = 1): void {
    const {requests, mode} = this
    if (!requests) return

    const most = BYTES + 2 * this.api.connection.info!.max_payload
    const bytes = mode === 'pull' ? Math.min(most, requests.window) : most
    const limit = this.limitsBytes ? {max_bytes: bytes} : {}
    requests.send({expires: EXPIRES_MS * 1e6, ...limit, ...body}, times)
  }
}
