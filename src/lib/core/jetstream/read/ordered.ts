// `OrderedConsumer` is a temporary consumer whose consumer sequence shows lost messages (ADR-17).
// The order of the calls is `create`, `start`, `stop` and `remove`. It slows down for a slow reader
// without pausing the connection: a push consumer delays its answer to flow control (ADR-9), and a
// pull consumer delays its next request.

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
import {isRefusalOf} from '#core/wire/refusals.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {tapSubscription} from '#core/wire/tap.ts'
import {ResponseWait} from '#core/wire/wait.ts'
import type {JetStreamApi} from '../api/api.ts'
import {INTEREST} from '../api/interest.ts'
import {FlowControl, type PushReader} from './flow-control.ts'
import {Delivery} from './protocol/delivery.ts'
import {allowsByteLimit, type PullBody, PullRequests} from './protocol/request.ts'
import {type PullStatus, readStatus} from './protocol/status.ts'
import {
  type CreatedConsumer,
  createConsumer,
  deliverPolicy,
  HEARTBEAT_MS,
  isServerResponse,
  REMOVE_MS,
  type ReadOptions,
  removeConsumer,
} from './temporary.ts'

/**
 * How messages are delivered: without requests, with requests for many, or with requests for one
 * message each. `single` is for imports that pass on only one response for each request.
 */
export type Mode = 'push' | 'pull' | 'single'

/**
 * Messages of a pull request. The next one is sent after half of them, so that the consumer always
 * has a request.
 */
export const BATCH = 4000
/** Maximum bytes of a pull request, because its messages may wait in memory for a slow reader. */
const MAX_REQUEST_BYTES = 8 * 1024 * 1024
const EXPIRES_MS = 30_000
/** Maximum number of concurrent requests for one message. */
const MAX_SINGLE_REQUESTS = 100
/**
 * An idle consumer gets a request after this many heartbeats, because servers delete it after 5
 * seconds without one.
 */
const KEEP_ALIVE_INTERVALS = 2
/** How long to wait for the creation of a consumer before removing it. */
const CREATION_WAIT_MS = 300
/**
 * How long the first message is held back for the response to the creation, which has more details
 * about the consumer.
 */
const FIRST_MESSAGE_HOLD_MS = 100
const NO_RESPONDERS = 503

/** Receives messages in the order of the stream. */
export interface OrderedReader extends Receiver<Delivery>, PushReader {
  /** The consumer has no more messages for now. */
  onIdle(): void
  /** Messages are missing: another consumer has to continue. */
  onLost(reason: string): void
  onError(thrown: unknown): void
}

export class OrderedConsumer {
  private readonly api: JetStreamApi
  private readonly options: ReadOptions
  private readonly mode: Mode
  private readonly reader: OrderedReader
  private readonly link: Link
  private readonly limitsBytes: boolean

  private readonly name = nuid.next()
  private readonly inbox: string
  /** Is reused for each message. */
  private readonly delivery = new Delivery()
  private readonly subscription: Subscription
  private readonly stopWatching: () => void
  /** What has arrived before `start`; undefined after it. */
  private framesBeforeStart: Frame[] | undefined = []
  private creation: Promise<CreatedConsumer> | undefined
  /**
   * Resolves if messages arrive long before the response to the creation. The consumer's details
   * are then taken from the first message.
   */
  private readonly inferredFromMessage = deferred<CreatedConsumer>()
  /** Only the mode `push` uses it. */
  private readonly flowControl: FlowControl
  /** Only in the modes `pull` and `single`, after `create`. */
  private requests: PullRequests | undefined

  private messagesPerRequest = 0
  /** The messages that the consumer has after the newest one that has arrived. */
  private pendingCount = 0
  private receivedCount = 0

  /** It counts messages and statuses, while `receivedCount` counts only messages. */
  private responseCount = 0
  private hasResponseInChunk = false
  /**
   * Until this time, "no responders" to the first request does not mean that the consumer is lost:
   * in a cluster, its subscription may not have reached our server yet.
   */
  private noRespondersDeadline = 0

  /** `tickAndCheckLost` counts it up, and each response resets it. */
  private intervalsWithoutResponse = 0
  /** The same time, without the part in which other data delays a response. */
  private readonly sinceLastResponse: ResponseWait
  /** It only counts while the consumer has more messages, and the reader is not busy. */
  private heartbeatsWithoutMessage = 0

  private isReaderBusy = false
  private isStopped = false

  constructor(api: JetStreamApi, options: ReadOptions, mode: Mode, reader: OrderedReader) {
    this.api = api
    this.options = options
    this.mode = mode
    this.reader = reader

    const {connection} = api
    this.link = getLink(connection)
    this.flowControl = new FlowControl(connection, reader)
    this.limitsBytes = allowsByteLimit(deliverPolicy(options.start))
    this.sinceLastResponse = new ResponseWait(connection)
    this.inbox = createInbox(inboxPrefix(connection))

    // Each request has its own reply subject.
    const subject = mode === 'push' ? this.inbox : `${this.inbox}.*`
    this.subscription = tapSubscription(connection, subject, {
      message: (frame) => this.message(frame),
      chunk: () => this.afterChunk(),
      error: reader.onError,
    })

    this.stopWatching = watchConnection(connection, {
      refused: (error) => this.handleRefusal(error),
    })
  }

  /** Number of messages after the newest one. */
  pending(): number {
    return this.pendingCount
  }

  /** Whether a message or status has arrived. */
  hasResponded(): boolean {
    return this.responseCount > 0
  }

  /** Whether only one response arrives for each request. */
  stoppedAfterOneResponse(): boolean {
    return this.mode === 'pull' && this.responseCount === 1
  }

  /** Creates the consumer. The reader gets nothing before `start`. */
  async create(): Promise<CreatedConsumer> {
    const {api, options, mode, name, inbox} = this
    const deliver = mode === 'push' ? inbox : undefined
    this.creation = createConsumer(api, {...options, name, deliver})
    const consumer = await Promise.race([this.creation, this.inferredFromMessage])

    // Messages that the consumer has already delivered are not pending, but the reader still has to
    // get them. So the count of such a consumer must not be 0.
    this.pendingCount = consumer.isUnused ? consumer.pending : Math.max(1, consumer.pending)
    this.messagesPerRequest = Math.min(options.batch, consumer.maxBatch)
    if (mode !== 'push') {
      this.requests = new PullRequests(api, consumer.stream, consumer.name, inbox)
      // `handleRefusal` reports a refusal, so the connection need not warn of it.
      expectRefusal(api.connection, this.requests.subject)
    }
    return consumer
  }

  /** Passes on what has arrived so far, and begins to request messages. */
  start(): void {
    const {framesBeforeStart = []} = this
    this.framesBeforeStart = undefined
    this.sinceLastResponse.restart()
    this.noRespondersDeadline = performance.now() + INTEREST.timeout
    try {
      for (const frame of framesBeforeStart) this.message(frame)
      this.afterChunk()
      this.allowMoreMessages()
    } catch (thrown) {
      this.reader.onError(thrown)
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
    const {api, options, name, creation} = this
    if (!creation || api.connection.isClosed()) return true
    if (!isConnected(api.connection)) return false

    // The response to the creation may be late, or lost.
    const response = await waitAtMost(CREATION_WAIT_MS, Promise.allSettled([creation]))
    const [outcome] = response ?? []
    if (outcome?.status === 'rejected' && isServerResponse(outcome.reason)) return true
    const {stream} = outcome?.status === 'fulfilled' ? outcome.value : options
    // Its messages that are still on their way are no reason to wait.
    const limit = REMOVE_MS + this.link.roundTrip
    return (await waitAtMost(limit, removeConsumer(api, stream, name))) === true
  }

  /**
   * To be called once per heartbeat interval. Sends a request if that is needed to keep a pull
   * consumer alive while the reader is busy.
   *
   * @returns whether the consumer is lost: for more than `allowedMisses` intervals, it has sent
   *   nothing, or only heartbeats although it has more messages
   */
  tickAndCheckLost(allowedMisses: number): boolean {
    this.intervalsWithoutResponse++
    const hasNoOpenRequest = this.requests?.expected === 0
    if (hasNoOpenRequest) {
      // No messages are wanted, but without requests the server deletes the consumer.
      if (this.intervalsWithoutResponse % KEEP_ALIVE_INTERVALS === 0) this.request({batch: 1})
      return false
    }

    const isSilent =
      this.intervalsWithoutResponse > allowedMisses &&
      this.sinceLastResponse.exceeds(allowedMisses * HEARTBEAT_MS)
    return isSilent || this.heartbeatsWithoutMessage > allowedMisses
  }

  private message(frame: Frame) {
    if (this.isStopped) return
    if (this.framesBeforeStart) {
      if (this.framesBeforeStart.length === 0) this.inferFromFirstMessage(frame)
      this.framesBeforeStart.push(frame.copy())
      return
    }
    if (this.responseCount === 0) {
      const noResponders = this.readEarlyNoResponders(frame)
      if (noResponders) return this.requestAgainSoon(noResponders)
    }

    this.responseCount++
    this.hasResponseInChunk = true
    this.intervalsWithoutResponse = 0
    // Only a message has a reply subject with delivery data.
    if (!this.delivery.read(frame)) return this.handleStatus(frame)
    if (this.delivery.consumerSequence !== this.receivedCount + 1) {
      return this.reader.onLost('messages were lost in transit')
    }

    this.receivedCount++
    this.heartbeatsWithoutMessage = 0
    this.pendingCount = this.delivery.pending
    this.requests?.noteMessage(frame)
    this.reader.message(frame, this.delivery)
  }

  /**
   * Lets `create` return without the response, if that is late. A busy server can push up to 2 MiB
   * before it responds, which takes long on a slow link.
   */
  private inferFromFirstMessage(frame: Frame): void {
    const {delivery, name} = this
    if (!delivery.read(frame) || delivery.consumerSequence !== 1) return

    const consumer = {
      name,
      stream: this.options.stream,
      pending: delivery.pending + 1,
      startsAfter: minus(delivery.sequence, 1),
      isUnused: true,
      isPushBound: true,
      maxBatch: Infinity,
    }
    setTimeout(this.inferredFromMessage.resolve, FIRST_MESSAGE_HOLD_MS, consumer).unref()
  }

  /** The status, if the frame says that our server does not know the new consumer yet. */
  private readEarlyNoResponders(frame: Frame): PullStatus | undefined {
    const status = this.delivery.read(frame) ? undefined : readStatus(frame)
    const isEarly = status?.code === NO_RESPONDERS && performance.now() <= this.noRespondersDeadline
    return isEarly ? status : undefined
  }

  private requestAgainSoon(status: PullStatus): void {
    this.intervalsWithoutResponse = 0
    this.requests?.noteEnd(status)
    const requestAgain = () => {
      if (!this.api.connection.isClosed()) this.allowMoreMessages()
    }
    setTimeout(requestAgain, INTEREST.interval).unref()
  }

  private handleStatus(frame: Frame): void {
    const status = readStatus(frame)
    if (!status) return

    const {meaning, code, description, answerTo, delivered: sentCount = 0} = status
    if (sentCount > this.receivedCount) {
      this.reader.onLost('messages were lost in transit')
    } else if (answerTo) {
      // A heartbeat repeats an open question in a header, and has no reply subject.
      const isNewQuestion = frame.reply !== ''
      this.flowControl.noteQuestion(answerTo, isNewQuestion)
    } else if (meaning === 'expired' || meaning === 'complete') {
      this.requests?.noteEnd(status)
    } else if (meaning === 'refused') {
      this.reader.onError(
        new CliError(`stream ${this.options.stream} cannot be read: ${description} (${code})`),
      )
    } else if (meaning !== 'alive') {
      this.reader.onLost(description.toLowerCase() || 'the consumer is unreachable')
    } else {
      if (this.pendingCount > 0 && !this.isReaderBusy) this.heartbeatsWithoutMessage++
      this.reader.onIdle()
    }
  }

  private handleRefusal(error: PermissionViolationError): void {
    if (isRefusalOf(error, this.requests?.subject)) this.reader.onError(error)
    else this.flowControl.noteRefusal(error)
  }

  /** Is called after all messages from one read of the socket. */
  private afterChunk(): void {
    if (!this.hasResponseInChunk) return

    this.hasResponseInChunk = false
    this.sinceLastResponse.restart()
    this.reader.chunk?.()
    if (this.isStopped) return

    const {busy} = this.reader
    if (busy && !this.isReaderBusy) {
      this.isReaderBusy = true
      busy.then(() => {
        this.isReaderBusy = false
        this.allowMoreMessages()
      }, this.reader.onError)
    }

    this.allowMoreMessages()
  }

  /** Lets the server send more messages, unless the reader is behind. */
  private allowMoreMessages(): void {
    if (this.isReaderBusy || this.isStopped) return

    this.flowControl.answer()
    const {requests} = this
    if (!requests) return

    // Without a limit in bytes, the number of messages has to suit the link.
    const batch = this.limitsBytes
      ? this.messagesPerRequest
      : Math.min(this.messagesPerRequest, requests.maxBatchForLink)
    if (this.mode === 'single') {
      // There is one open request for each remaining message, and at least one.
      const wanted = Math.max(1, Math.min(MAX_SINGLE_REQUESTS, this.pendingCount))
      this.request({batch: 1, expires: HEARTBEAT_MS * 1e6}, wanted - requests.expected)
    } else if (requests.expected <= batch / 2) {
      this.request({batch: batch - requests.expected, idle_heartbeat: HEARTBEAT_MS * 1e6})
    }
  }

  private request(body: PullBody, times = 1): void {
    const {requests, mode} = this
    if (!requests) return

    // The margin ensures that even the largest message fits, with its subjects.
    const maxBytes = MAX_REQUEST_BYTES + 2 * this.api.connection.info!.max_payload
    const bytes = mode === 'pull' ? Math.min(maxBytes, requests.window) : maxBytes
    const limit = this.limitsBytes ? {max_bytes: bytes} : {}
    requests.send({expires: EXPIRES_MS * 1e6, ...limit, ...body}, times)
  }
}
