// This file changes the behaviour of nats.js, in subclasses of two of its classes. Commands use the
// `Connection`. Its field `protocol` is the `Handler`, which writes and reads the protocol. `super`
// is always nats.js, because no other file overrides these methods.

import {
  ClosedConnectionError,
  type ConnectionOptions,
  type Deferred,
  type Msg,
  type MsgArg,
  type NatsConnection,
  NatsConnectionImpl,
  type Payload,
  PermissionViolationError,
  ProtocolHandler,
  type PublishOptions,
  type Request,
  type RequestOne,
  type RequestOptions,
  type Server,
  type Status,
  type SubscriptionImpl,
  TimeoutError,
} from '@nats-io/nats-core/internal'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {Link} from './link.ts'
import {PongWatcher} from './liveness.ts'
import {Probe} from './probe.ts'
import {Refusals} from './refusals.ts'
import {Tap} from './tap.ts'
import type {Transport} from './transport.ts'
import {ResponseWait} from './wait.ts'

/** Gets the events of a connection at once. `status()` of nats.js would put them in a queue. */
export type Watcher = {
  status(status: Status): void
  /** A wait continues after the timeout. */
  delayed(reason: string): void
  reporter: Reporter
  /** The connection ends for good. Called before its subscriptions end. */
  closed(error?: Error): void
}

/** Decides whether an attempt or a connection goes on, while a `Watcher` only observes. */
export type ConnectionOwner = {
  /** Wraps each attempt to connect. */
  runAttempt(connectAndLogIn: () => Promise<void>): Promise<void>
  /** Called for each status, between the watcher and nats.js. */
  handleStatus(status: Status): void
}

/** For --trace: gets all messages, except those that bypass nats.js (`sendOperations`, `Tap`). */
export type Traffic = {
  published(
    subject: string,
    payload: Payload | undefined,
    options: PublishOptions | undefined,
  ): void
  /** `data` has the headers and then the body. */
  received(subject: string, data: Uint8Array, headersSize: number): void
}

/** From this size on, copying costs more than a separate write. */
const MIN_UNCOPIED_BYTES = 16 * 1024
/** The default timeout of nats.js. */
const DEFAULT_REQUEST_MS = 1000

/** In the types of nats.js the constructor is private. */
const BaseConnection = NatsConnectionImpl as unknown as new (
  options: ConnectionOptions,
) => NatsConnectionImpl

/** The connection that commands use. */
export class Connection extends BaseConnection {
  declare protocol: Handler

  constructor(owner: ConnectionOwner, options: ConnectionOptions) {
    super(options)
    this.protocol = new Handler(this, owner)
  }

  /**
   * Replaces the timer of nats.js with a `ResponseWait`.
   *
   * @param onCreated can change the request of nats.js, before any response arrives
   */
  override request(
    subject: string,
    payload?: Payload,
    options?: RequestOptions,
    onCreated?: (request: RequestOne) => void,
  ): Promise<Msg> {
    const {protocol} = this
    const answer = super.request(subject, payload, options)
    const request = protocol.newRequest as RequestOne | undefined
    protocol.newRequest = undefined
    // nats.js creates no request with the option `noMux`, or if it fails before sending.
    if (!request) return answer

    onCreated?.(request)
    request.timer.cancel()
    const timeout = options?.timeout ?? DEFAULT_REQUEST_MS
    const cancelTimeout = new ResponseWait(this).after(timeout, () =>
      request.cancel(new TimeoutError()),
    )
    answer.then(cancelTimeout, cancelTimeout)
    return protocol.confirmWhenAnswered(answer)
  }

  /** A request that can have several responses. `read` gets each, until it chooses the result. */
  requestAmong<T>(
    subject: string,
    payload: Payload,
    options: RequestOptions,
    read: (message: Msg, choose: (result: T) => void) => void,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      // nats.js passes each response to `resolver`, which would end the request at the first one.
      const interceptResponses = (request: RequestOne) => {
        const endRequest = request.resolver.bind(request)
        request.resolver = (error, message) => {
          if (error) return endRequest(error, message)
          read(message, (result) => {
            endRequest(null, message)
            resolve(result)
          })
        }
      }
      this.request(subject, payload, options, interceptResponses).catch(reject)
    })
  }

  /** Waits for a PONG. Also rejects if the server refused a publication that was sent before it. */
  override async flush(): Promise<void> {
    const {refusals} = this.protocol
    refusals.pendingFlushes++
    try {
      await super.flush()
    } finally {
      refusals.pendingFlushes--
    }
    refusals.throwKept()
  }
}

/** Speaks the protocol for a connection, also after it reconnects. */
export class Handler extends ProtocolHandler {
  watcher?: Watcher
  traffic?: Traffic
  /**
   * Gets everything that the server sends, and passes on to nats.js what is not for a tapped
   * subscription.
   */
  readonly tap = new Tap(this)
  readonly link: Link
  readonly refusals = new Refusals(this)
  /** Hands the request that nats.js has just created to `Connection.request`, which clears it. */
  newRequest: Request | undefined
  /** The number of publications. A call of `sendOperations` or `sendNow` counts as one. */
  sentCount = 0
  /** How many of them the server has processed, as a later PONG or response has shown. */
  confirmedCount = 0
  /** Whether `close` was called. nats.js counts as closed only some time later. */
  isEnding = false
  private readonly owner: ConnectionOwner
  private readonly pongWatcher: PongWatcher

  constructor(connection: Connection, owner: ConnectionOwner) {
    super(connection.options, connection)
    this.owner = owner
    const peer = {
      isConnected: () => this.connected,
      isPaused: () => (this.transport as Transport).stream?.isPaused() === true,
      isReceiving: () => this.tap.isReceiving,
      ping: () => this.ping(),
      probe: () => new Probe((this.transport as Transport).route),
      delayed: (reason: string) => this.watcher?.delayed(reason),
    }
    this.link = new Link(peer, connection.options.timeout!)
    this.pongWatcher = new PongWatcher(this.link, () => this.disconnect())
  }

  override dial(server: Server): Promise<void> {
    return this.owner.runAttempt(() => {
      this.tap.restart()
      this.link.restart()
      const {info: previousInfo} = this
      const dialed = super.dial(server)
      // nats.js forgets the limits of the server, which publishing needs while disconnected.
      this.info = previousInfo
      // This is the connect timeout of nats.js. The owner limits the time of an attempt instead.
      this.raceTimer!.cancel()
      return dialed
    })
  }

  override request(request: Request): Request {
    this.newRequest = request
    return super.request(request)
  }

  override publish(subject: string, payload?: Payload, options?: PublishOptions): void {
    this.traffic?.published(subject, payload, options)
    super.publish(subject, payload, options)
  }

  override sendCommand(command: string | Uint8Array, ...payloads: Uint8Array[]): void {
    // Other commands, such as SUB, are strings without a payload.
    const isPublication = payloads.length > 0 || typeof command !== 'string'
    if (isPublication) {
      let bytes = command.length
      for (const {length} of payloads) bytes += length
      this.notePublication(bytes)
    }
    if (!this.connected || !payloads.some(({length}) => length >= MIN_UNCOPIED_BYTES)) {
      super.sendCommand(command, ...payloads)
      return
    }

    // nats.js would copy each large payload into one buffer with its header.
    writeBuffered(this)
    const transport = this.transport as Transport
    transport.sendParts([Buffer.from(command as string), ...payloads])
  }

  /** Counts a publication that is about to be sent. A PING that is due is sent before it. */
  notePublication(bytes: number): void {
    if (this.link.isPingDue) this.ping()
    this.link.sentBytes += bytes
    this.sentCount++
  }

  private ping(): void {
    if (this.connected && !this.isClosed()) ifSuccessful(this.flush())
  }

  /** Sends a PING, and resolves at its PONG. Unlike `Connection.flush`, it reports no refusal. */
  override flush(pong?: Deferred<void>): Promise<void> {
    this.link.notePing()
    const answered = super.flush(pong)
    this.pongWatcher.expectPong()
    return this.confirmWhenAnswered(answered)
  }

  override processPong(): void {
    if (this.connected) this.link.notePong()
    else this.link.noteLogin()
    super.processPong()
  }

  /**
   * Counts everything that was sent so far as confirmed once `answer` resolves, because servers
   * process operations in order. Returns `answer`.
   */
  confirmWhenAnswered<T>(answer: Promise<T>): Promise<T> {
    const {sentCount, link} = this
    const bytes = link.sentBytes
    const confirm = () => {
      this.confirmedCount = Math.max(this.confirmedCount, sentCount)
      link.noteConfirmed(bytes)
    }
    answer.then(confirm, () => {})
    return answer
  }

  override processMsg(message: MsgArg, data: Uint8Array): void {
    // Without headers, `hdr` is -1.
    this.traffic?.received(
      new TextDecoder().decode(message.subject),
      data,
      Math.max(0, message.hdr),
    )
    super.processMsg(message, data)
  }

  /** nats.js prints what a message handler throws, and goes on. Here it ends the connection. */
  override guardedCallback(
    subscription: SubscriptionImpl,
    error: Error | null,
    message: Msg,
  ): void {
    subscription.callback(error, message)
  }

  override dispatchStatus(status: Status): void {
    if (status.type === 'error' && status.error instanceof PermissionViolationError) {
      const outcome = this.refusals.add(status.error)
      if (outcome === 'repeated') return
    }

    this.watcher?.status(status)
    this.owner.handleStatus(status)
    super.dispatchStatus(status)
  }

  /**
   * Whether a refusal belongs to no request or subscription, and no running flush will throw it.
   */
  isUnreported(refusal: Error): boolean {
    return this.refusals.isKeptWithoutFlush(refusal)
  }

  override close(error?: Error): Promise<void> {
    if (!this.isEnding) this.watcher?.closed(error)
    this.isEnding = true
    this.link.endProbe()
    const closed = super.close(error)
    // nats.js never settles a flush when the connection ends for good.
    const {pongs} = this
    this.pongs = []
    for (const pong of pongs) pong.reject(new ClosedConnectionError())
    return closed
  }
}

/**
 * Whether the server has processed everything that was published, so that the connection can be
 * closed at once.
 */
export function isConfirmed(connection: NatsConnection): boolean {
  const {sentCount, confirmedCount} = (connection as Connection).protocol
  return sentCount === confirmedCount
}

/**
 * Notes that the server has processed everything that was sent. To be called after an answer that
 * only the caller recognizes, because it arrived at its own inbox.
 */
export function noteAnswer(connection: NatsConnection): void {
  const {protocol} = connection as Connection
  protocol.confirmedCount = protocol.sentCount
}

/** A refused publication to this subject causes no warning, and fails no flush. */
export function expectRefusal(connection: NatsConnection, subject: string): void {
  const {protocol} = connection as Connection
  protocol.refusals.expect(subject)
}

/**
 * Sends encoded protocol operations, in order with those of nats.js. Large blocks are not copied.
 */
export function sendOperations(connection: NatsConnection, bytes: Uint8Array): void {
  const {protocol} = connection as Connection
  const isLarge = bytes.length >= MIN_UNCOPIED_BYTES
  if (isLarge) writeBuffered(protocol)
  protocol.sendCommand(bytes)
  if (isLarge) writeBuffered(protocol)
}

/**
 * Like `sendOperations`, without waiting for further operations to write with these.
 *
 * @returns whether the operating system has the bytes, so that they may be changed
 */
export function sendNow(connection: NatsConnection, bytes: Uint8Array): boolean {
  const {protocol} = connection as Connection
  const mustQueue = !protocol.connected || protocol.outbound.size() > 0 || protocol.link.isPingDue
  if (mustQueue) {
    sendOperations(connection, bytes)
    return false
  }

  protocol.notePublication(bytes.length)
  protocol.transport.send(bytes)
  return (protocol.transport as Transport).stream?.writableLength === 0
}

/** Writes what nats.js has collected for the next write. It sends no PING. */
const writeBuffered = (handler: Handler): void =>
  (handler as unknown as {flushPending(): void}).flushPending()

/** The reporter of the command that uses a connection. */
export const findReporter = (nc: NatsConnection) => (nc as Connection).protocol.watcher?.reporter
