// A `ReadSession` is one reading of a stream. It can use several consumers and connections, and can
// read several parts of the stream (`Slice`) in turn. The session has three jobs:
// - It keeps the position, from which a new consumer continues.
// - It repeats requests while the stream is unavailable, which is called an outage.
// - It checks that the stream was not replaced, so that its sequences still mean the same messages.

import {describeError, ExitCode, isDenied, NotFoundError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {delay} from '#core/base/timer.ts'
import {whileConnected} from '#core/connection/watch.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isConnected} from '#core/wire/internals.ts'
import {getLink} from '#core/wire/link.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Delivered, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {ELECTION_MS, type JetStreamApi} from '../api/api.ts'
import {isNotFound, NoLeaderError} from '../api/api-error.ts'
import {createDisconnectedError, Outage} from '../api/outage.ts'
import {LargeResponseError} from '../api/response-size.ts'
import type {StreamSummary} from '../api/stream-state.ts'
import {StreamIdentity, StreamReplacedError} from './identity.ts'
import {stateIfPermitted} from './method.ts'
import type {OrderedConsumer} from './ordered.ts'
import {OversizedMessageError} from './oversized.ts'
import type {ReadContext, Slice} from './slice.ts'
import {isConsumerNotAllowed} from './temporary.ts'

const RETRY_MS = 250
const RECONNECT_POLL_MS = 50
/** Time between two checks that it is still the same stream, where nothing else would show it. */
const STREAM_CHECK_MS = 5000

type SessionOptions = Pick<Slice, 'stream' | 'state' | 'retention'> &
  ReadContext & {
    /** Reading has no end, and never gives up. */
    isFollowing: boolean
    /** The stream was available before, so wait for it if it is not available now. */
    resumes?: boolean
  }

export class ReadSession {
  /** Its requests fail after the end of the session. */
  readonly api: JetStreamApi
  readonly stream: string
  readonly reporter: Reporter
  readonly isFollowing: boolean
  /** Aborted at the end of the session. */
  readonly signal: AbortSignal
  /** Sequence of the last message, or the one before the start. */
  position: Integer = 0
  /** Whether a receiver wants no more messages. */
  isSatisfied = false
  /**
   * False only during the first requests, whose errors probably mean a wrong name or setup. Once it
   * is true, errors that are not final are retried, and each new consumer needs a check of the
   * stream. It becomes true when the start is found, reading begins, or an outage does.
   */
  hasBegun: boolean
  /** Temporary consumers that may still exist. */
  readonly consumers = new Set<OrderedConsumer>()
  private readonly endController = new AbortController()
  private readonly outage: Outage
  /** The last timeout of a request whose response may have been too large to arrive. */
  private lastLargeTimeout: {position: Integer; time: number} | undefined

  /** What is known of the stream. Undefined in benchmarks, and if the user may not ask for it. */
  private identity: StreamIdentity | undefined
  private streamCheckedAt = performance.now()
  /** Readers set this when they first fetch messages with gets instead of a consumer. */
  usesGets = false
  /** `waitToRetry` sets this, and it stays true after the outage. */
  private hadOutage = false

  /** False after `allowReadingWithoutLeader`. */
  private waitsForLeader = true
  /** True from a warning that the stream has no leader until a check finds one again. */
  isReadingWithoutLeader = false

  private constructor(api: JetStreamApi, {stream, reporter, isFollowing, resumes}: SessionOptions) {
    this.signal = this.endController.signal
    this.api = api.until(this.signal)
    this.stream = stream
    this.reporter = reporter
    this.isFollowing = isFollowing
    this.hasBegun = resumes === true
    const limit = isFollowing ? Infinity : api.outageLimit
    this.outage = new Outage({source: `stream ${stream}`, limit, reporter})
  }

  /**
   * Resolves when `read` does, or when it is interrupted.
   *
   * @throws what `read` throws; CliError (5) when the connection is closed for good
   */
  static async run(
    api: JetStreamApi,
    options: SessionOptions,
    read: (session: ReadSession) => Promise<void>,
  ): Promise<void> {
    const {interrupt} = options
    if (interrupt?.aborted) return

    const session = new ReadSession(api, options)
    const reading = session.loadIdentity(options).then(() => read(session))
    try {
      await whileConnected(api.connection, reading, {interrupt})
    } catch (error) {
      if (error instanceof StreamReplacedError) error.hint = session.describeProgress()
      throw error
    } finally {
      session.endController.abort()
      await session.removeConsumers()
    }
  }

  private async loadIdentity({state: given, retention}: SessionOptions): Promise<void> {
    // Only benchmarks give the retention policy. Their stream is neither looked up nor checked.
    const isBenchmark = Boolean(retention)
    if (isBenchmark) return
    const state =
      given ?? (await this.retryOrFailEarly(() => stateIfPermitted(this.api, this.stream)))
    this.identity = state && new StreamIdentity(this.stream, state)
  }

  /** The state at the last check; undefined if the user may not ask for it. */
  get state(): StreamSummary | undefined {
    return this.identity?.state
  }

  /** For direct gets: while the stream has no leader, warn and go on instead of waiting for one. */
  allowReadingWithoutLeader(): void {
    this.waitsForLeader = false
    if (this.state?.isFromLeader === false) this.warnOfNoLeader()
  }

  private warnOfNoLeader(): void {
    if (this.isReadingWithoutLeader) return
    this.isReadingWithoutLeader = true
    this.reporter.warn(
      `stream ${this.stream} has no leader: the messages come from a replica, which may be behind`,
    )
  }

  /** Passes on a message. Returns true if the receiver wants no more. */
  deliver(receiver: Receiver, frame: Frame, delivered: Delivered): boolean {
    this.noteProgress()
    this.position = delivered.sequence
    this.identity?.note(delivered)
    this.isSatisfied = receiver.message(frame, delivered) === true
    return this.isSatisfied
  }

  /** Call this after a message or a response. If there was an outage, it reports its end. */
  noteProgress(): void {
    const {cause} = this.outage
    if (cause === undefined) return

    this.outage.end()
    this.reporter.inform(
      `Reading resumes after sequence ${this.position}: ${describeError(cause).message}`,
    )
  }

  /**
   * Checks that the stream is still the one that was read, and updates `state`.
   *
   * @throws StreamReplacedError; as JetStreamApi.request
   */
  async checkAndRefreshState(api = this.api): Promise<void> {
    this.streamCheckedAt = performance.now()
    try {
      // Comparing messages takes a get, which the user may not be permitted. A consumer ends with
      // its stream, so it needs this only after an outage, and not with --minimal-requests. Gets do
      // not fail if the stream is replaced between them, so they always need it.
      const allowsExtraRequests = !api.hasMinimalRequests
      const comparesMessages = this.usesGets || (this.hadOutage && allowsExtraRequests)
      await this.identity?.check(api, comparesMessages)
      this.isReadingWithoutLeader = false
    } catch (error) {
      if (error instanceof NoLeaderError && !this.waitsForLeader) return this.warnOfNoLeader()
      // The permissions of a user can change.
      if (!isDenied(error)) throw error
      this.identity = undefined
    }
  }

  get isCheckDue(): boolean {
    return performance.now() - this.streamCheckedAt >= STREAM_CHECK_MS
  }

  /** Like `retry`, but before `hasBegun` it throws every error except that of a lost connection. */
  async retryOrFailEarly<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (error) {
      if (!this.hasBegun && !isConnectionLost(error)) throw error
      await this.waitToRetry(error)
      return this.retry(work)
    }
  }

  /**
   * Repeats requests while the stream is unavailable.
   *
   * @throws as `waitToRetry`
   */
  async retry<T>(work: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const result = await work()
        this.noteProgress()
        return result
      } catch (error) {
        await this.waitToRetry(error)
      }
    }
  }

  /**
   * Begins or continues an outage after a failed attempt, and resolves when the next one is due.
   *
   * @throws NotFoundError if the stream was deleted; the error if another attempt would not help;
   *   as Outage.report
   */
  async waitToRetry(error: unknown): Promise<void> {
    const {api, stream, signal, outage} = this
    signal.throwIfAborted()
    if (isNotFound(error)) {
      const message = `the stream ${stream} was deleted while it was being read`
      throw new NotFoundError(message, this.describeProgress())
    }
    if (isFinal(error)) throw error
    if (error instanceof LargeResponseError) this.throwIfRepeated(error)

    const wasInOutage = outage.cause !== undefined
    this.hasBegun = true
    this.hadOutage = true
    outage.report(error)
    const {message, cause} = error as Error & {cause?: Error}
    // `outage` says nothing for the first 5 s, but the user expects a notice after --timeout.
    if (!wasInOutage && cause?.name === 'TimeoutError') {
      getLink(api.connection).explainDelay(`${message}; trying again`)
    }
    // If the server hangs, this PING makes the client connect to another one.
    checkLiveness(api.connection)
    if (wasInOutage) await delay(RETRY_MS, signal)

    while (!isConnected(api.connection)) {
      outage.report(createDisconnectedError())
      await delay(RECONNECT_POLL_MS, signal)
    }
  }

  async removeConsumers(): Promise<void> {
    const remove = async (consumer: OrderedConsumer) => {
      if (await consumer.remove()) this.consumers.delete(consumer)
    }
    await Promise.all([...this.consumers].map(remove))
  }

  /**
   * A single response may have been lost for another reason than its size. So the error is only
   * thrown if it comes again at the same position, and soon enough to be from the same outage.
   */
  private throwIfRepeated(error: LargeResponseError): void {
    const {lastLargeTimeout: last, position, api} = this
    const time = performance.now()
    this.lastLargeTimeout = {position, time}
    const sameOutageMs = 2 * api.timeout + ELECTION_MS
    if (last?.position === position && time - last.time < sameOutageMs) throw error
  }

  private describeProgress(): string {
    return `everything up to sequence ${this.position} was read`
  }
}

const isConnectionLost = (error: unknown) => describeError(error).exitCode === ExitCode.Unreachable

/** `describeError` keeps the stack only of an unexpected error. */
const isBug = (error: unknown) => describeError(error).stack !== undefined

/** Whether another attempt cannot help. */
const isFinal = (error: unknown): boolean =>
  isDenied(error) ||
  isConsumerNotAllowed(error) ||
  error instanceof StreamReplacedError ||
  error instanceof OversizedMessageError ||
  isBug(error)
