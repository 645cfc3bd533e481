// `StreamPublisher` keeps thousands of messages in flight, in order, and retries only where that
// cannot store a duplicate. A message whose attempt has failed or got no answer is held, and no new
// one is sent meanwhile. Once all messages in flight are held, the recovery sends them again or
// refuses them.

import {nuid} from '@nats-io/nats-core'
import {CliError, ExitCode, isDenied, toCliError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {setCheckInterval} from '#core/base/timer.ts'
import {RECONNECT_HINT} from '#core/connection/flush.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {createHeaderBlock, type Outgoing} from '#core/message/outgoing.ts'
import {goDuration} from '#core/output/human.ts'
import {encodedHeaders, inboxPrefix} from '#core/wire/internals.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {tapSubscription} from '#core/wire/tap.ts'
import type {JetStreamApi} from '../api/api.ts'
import {PublishCondition} from './condition.ts'
import {InFlight, type InFlightMessage} from './in-flight.ts'
import {getIntendedStream, type IntendedStream} from './intended.ts'
import {
  AckTimeoutError,
  createSilentStreamError,
  type PubAck,
  type PublishOutcome,
  readOutcome,
  UnknownOutcomeError,
  withSubject,
} from './outcome.ts'
import {Recovery} from './recovery.ts'
import {createStreamLookup, type StreamLookup, type SubjectStream} from './stream-lookup.ts'

const TICK_MS = 50

type StreamPublisherOptions<T> = {
  /**
   * Called for every stored message. There is no acknowledgement while the message waits for the
   * rest of its atomic batch.
   *
   * @param isDiscarded whether the stream had a message with this id from another publication
   */
  onStored(item: T, ack: PubAck | undefined, isDiscarded: boolean): void
  /**
   * Called for every message that is not stored, or may not be (UnknownOutcomeError).
   *
   * @param wasRepeated whether the stream has refused it after an attempt without an answer
   */
  onRefused(item: T, error: CliError, wasRepeated?: boolean): void
  /** Called after all answers that arrived together, and regularly: a good moment to write. */
  afterAnswers?(): void
  /** Whether messages may be sent again now; the default is yes. */
  retry?(): boolean
  /** Send messages again even if later ones are stored. */
  outOfOrder?: boolean
  /** The stream that stores all messages, if it is known. */
  stream?: SubjectStream
  /** Whether the stream was found through this API, so that other domains do not count. */
  isInDomain?: boolean
  /** How long (ms) `ready` waits for a lost connection. Default: the timeout of the API. */
  reconnectTimeout?: number
  /** Ends the waiting in `ready` and `answeredAll`. */
  signal?: AbortSignal
}

/**
 * Publishes to streams with many messages in flight. Answers arrive on numbered subjects of one
 * subscription.
 *
 * - Order: messages leave in the order of `send`. Without `outOfOrder` none is sent again once a
 *   later one is known to be stored. If that turns out afterwards, it counts in `reordered`.
 * - Retries: a message that was not stored (no leader) is sent again. One without an answer is sent
 *   again only if it has a message id that the stream still remembers, which rules out a duplicate.
 * - Time: a message is overdue after the API's timeout. It is then sent again for the same time, or
 *   at least for the duration of an election if the stream had a leader before. A server that does
 *   not respond gets a PING long before, and is disconnected (wire/liveness.ts) when messages
 *   become overdue.
 */
export class StreamPublisher<T extends Outgoing = Outgoing> {
  private readonly api: JetStreamApi
  private readonly options: StreamPublisherOptions<T>
  private readonly inbox: string
  private readonly inFlight: InFlight<T>
  private readonly streams: StreamLookup
  /** Chooses among the answers of several domains. Without it, the first answer counts. */
  private readonly intended: IntendedStream | undefined
  private readonly condition = new PublishCondition()
  private readonly recovery: Recovery<T>
  private readonly cleanups: (() => void)[] = []
  private isConnected = true
  private isPingScheduled = false
  private hasAnswerSinceTick = false
  /** The last tick that had a new answer, had nothing in flight, or sent a PING. */
  private quietSince = 0
  /** Whether a PING checks a silent server. No new message is sent until the PONG. */
  private isAwaitingPong = false
  /** Set if this user may not receive answers. */
  private inboxDeniedError: CliError | undefined

  constructor(api: JetStreamApi, options: StreamPublisherOptions<T>) {
    const {connection} = api
    this.api = api
    this.options = options
    this.inFlight = new InFlight(connection)
    this.streams = createStreamLookup(api, options.stream)
    this.intended = getIntendedStream(api, options.isInDomain)

    const {retry = () => true, outOfOrder = false} = options
    this.recovery = new Recovery({
      api,
      inFlight: this.inFlight,
      streams: this.streams,
      condition: this.condition,
      mayRetry: retry,
      outOfOrder,
      isConnected: () => this.isConnected,
      publish: (message) => this.publish(message),
      reportStored: (message, ack) => this.reportStored(message, ack),
      refuse: (message, why) => this.refuse(message, why),
    })
    this.inbox = `${inboxPrefix(connection)}.${nuid.next()}.`

    const subscription = tapSubscription(connection, `${this.inbox}*`, {
      message: (frame) => this.onAnswer(readReplyNumber(frame, this.inbox.length), frame),
      chunk: () => this.afterChange(),
      error: (thrown) =>
        isDenied(thrown) ? this.onDenied(thrown as Error) : this.condition.fail(thrown),
    })

    const timer = setCheckInterval(() => this.tick(), TICK_MS)
    this.cleanups.push(
      watchConnection(connection, {
        lost: () => this.onConnectionLost(),
        renewed: () => this.onReconnected(),
        refused: (error) => this.onDenied(error),
      }),
      () => clearInterval(timer),
      () => subscription.unsubscribe(),
    )
  }

  /** Whether `send` has to wait for `ready`. */
  get full(): boolean {
    return (
      this.inFlight.full ||
      this.inFlight.heldCount > 0 ||
      this.recovery.isRunning ||
      !this.isConnected ||
      this.isAwaitingPong
    )
  }

  /** How many messages have no answer yet. */
  get pending(): number {
    return this.inFlight.size
  }

  /** How many messages are stored after others that were sent later. */
  get reordered(): number {
    return this.inFlight.reordered
  }

  /** Sends a message and reports the outcome to the callbacks. Must not be called while `full`. */
  send(item: T): void {
    if (this.inboxDeniedError) {
      this.options.onRefused(item, this.inboxDeniedError)
      return
    }

    let message: InFlightMessage<T>
    try {
      message = this.inFlight.add(
        item,
        createHeaderBlock(item, getServerInfo(this.api.connection).max_payload),
      )
    } catch (error) {
      this.options.onRefused(item, error as CliError)
      return
    }

    this.publish(message)
  }

  /**
   * Resolves when there is room for another message, or the signal is aborted.
   *
   * @throws CliError when the connection does not come back in time
   */
  async ready(): Promise<void> {
    const {signal, reconnectTimeout: timeout = this.api.timeout} = this.options
    const isAborted = () => signal?.aborted === true

    // Only the wait for the connection has a time limit, and each new outage restarts it.
    do {
      if (!(await this.condition.until(() => this.isConnected || isAborted(), timeout))) {
        throw new CliError(`no connection to a server for ${goDuration(timeout)}`, {
          exitCode: ExitCode.Unreachable,
          hint: RECONNECT_HINT,
        })
      }
      await this.condition.until(
        () => (this.inFlight.hasRoomForMany && !this.full) || isAborted() || !this.isConnected,
      )
    } while (!this.isConnected && !isAborted())
  }

  /**
   * Waits until every message is answered, the signal is aborted, or `limit` milliseconds have
   * passed. With a limit the signal is ignored.
   *
   * @returns whether every message is answered
   */
  async answeredAll(limit?: number): Promise<boolean> {
    const {signal} = this.options
    await this.condition.until(
      () => this.inFlight.size === 0 || (limit === undefined && signal?.aborted === true),
      limit,
    )
    return this.inFlight.size === 0
  }

  close(): void {
    for (const cleanup of this.cleanups) cleanup()
  }

  private publish(message: InFlightMessage<T>): void {
    const {number, item, headerBlock} = message
    if (this.intended) message.responses = []
    const {connection} = this.api
    connection.publish(item.subject, item.data, {
      headers: encodedHeaders(headerBlock),
      reply: this.inbox + number,
    })
    if (this.isPingScheduled) return

    this.isPingScheduled = true
    // The server reports permission violations before it answers this PING.
    queueMicrotask(() => {
      this.isPingScheduled = false
      ifSuccessful(connection.flush())
    })
  }

  private onAnswer(number: number, frame: Frame): void {
    this.hasAnswerSinceTick = true
    const {inFlight, intended} = this
    const message = inFlight.get(number)
    const outcome = readOutcome(frame, this.api)
    if (!message) {
      intended?.warnIfCopy(outcome)
    } else if (intended && message.responses) {
      message.responses.push(outcome)
      const laterChoice = intended.choose(message.item.subject, message.responses, (chosen) => {
        if (inFlight.has(message)) this.applyOutcome(message, chosen)
      })
      laterChoice?.then(
        () => this.afterChange(),
        (error) => this.condition.fail(error),
      )
    } else {
      this.applyOutcome(message, outcome)
    }
  }

  private applyOutcome(message: InFlightMessage<T>, outcome: PublishOutcome): void {
    const {inFlight, options} = this
    if (outcome.kind === 'unavailable') {
      // The lookup remembers an error for a subject that no stream stores.
      if (this.streams.get(message.item.subject) instanceof CliError) this.refuse(message)
      else inFlight.hold(message, {notStoredError: outcome.error})
    } else if (outcome.kind === 'pending') {
      const unknownOutcomeError = new UnknownOutcomeError(
        'another message with the same ID is still being processed',
        ExitCode.Timeout,
      )
      inFlight.hold(message, {unknownOutcomeError, isIdInProcess: true})
    } else if (outcome.kind === 'refused') {
      inFlight.remove(message)
      options.onRefused(message.item, outcome.error, message.hadUnansweredAttempt)
    } else {
      this.reportStored(message, outcome.kind === 'stored' ? outcome.ack : undefined)
    }
  }

  private reportStored(message: InFlightMessage<T>, ack: PubAck | undefined): void {
    this.inFlight.markStored(message, ack)
    const isDiscarded = ack?.duplicate === true && !message.hadUnansweredAttempt
    this.options.onStored(message.item, ack, isDiscarded)
  }

  /** Gives up a message, with `why`, or else as possibly stored, or else as not stored. */
  private refuse(message: InFlightMessage<T>, why?: CliError): void {
    const {item, unknownOutcomeError, notStoredError} = message
    const stream = this.streams.get(item.subject)
    this.inFlight.remove(message)
    const notStored =
      stream instanceof CliError
        ? stream
        : (notStoredError ?? createSilentStreamError(this.api, item.subject))
    const reason = why ?? unknownOutcomeError ?? notStored
    if (reason instanceof AckTimeoutError) withSubject(reason, this.api, item.subject)
    this.options.onRefused(item, reason)
  }

  private onDenied(denial: Error & {operation?: string; subject?: string}): void {
    const error = toCliError(denial)
    if (denial.operation === 'subscription') this.inboxDeniedError = error
    for (const message of this.inFlight) {
      if (this.inboxDeniedError || denial.subject === message.item.subject) {
        this.refuse(message, error)
      }
    }
    this.afterChange()
  }

  private onConnectionLost(): void {
    this.isConnected = false
    const unknownOutcomeError = new UnknownOutcomeError(
      'the connection broke before the acknowledgement',
      ExitCode.Unreachable,
    )
    for (const message of this.inFlight) {
      if (!message.isHeld) this.inFlight.hold(message, {unknownOutcomeError})
    }
    this.afterChange()
  }

  private onReconnected(): void {
    this.isConnected = true
    this.recovery.restartTimeLimit()
    this.afterChange()
  }

  private tick(): void {
    this.pingIfAnswersHaveStopped()
    for (const message of this.inFlight.listOverdue(this.api.timeout)) {
      const unknownOutcomeError = new AckTimeoutError(this.api, message.firstSent)
      this.inFlight.hold(message, {unknownOutcomeError})
    }
    this.afterChange()
  }

  /** Checks the server with a PING, well before messages become overdue. */
  private pingIfAnswersHaveStopped(): void {
    const {inFlight} = this
    const {timeout, connection} = this.api
    const now = performance.now()

    if (this.hasAnswerSinceTick || inFlight.size === 0) {
      this.hasAnswerSinceTick = false
      this.quietSince = now
    } else if (now - this.quietSince > timeout / 4 && !this.isAwaitingPong) {
      this.quietSince = now
      this.isAwaitingPong = true
      const end = () => {
        this.isAwaitingPong = false
        this.afterChange()
      }
      connection.flush().then(end, end)
    }
  }

  /**
   * Adapts the limit on bytes, calls `afterAnswers`, starts the recovery once all messages in
   * flight are held, and checks the conditions that are waited for.
   */
  private afterChange(): void {
    const {inFlight, recovery} = this
    inFlight.updateMaxBytes()
    try {
      this.options.afterAnswers?.()
    } catch (thrown) {
      this.condition.fail(thrown)
    }

    const isAllHeld = inFlight.heldCount > 0 && inFlight.heldCount === inFlight.size
    // After `condition` has failed, each recovery would end at once, and its end start the next.
    if (isAllHeld && !recovery.isRunning && !this.condition.hasFailed) {
      const end = () => this.afterChange()
      recovery.run().then(end, end)
    }

    this.condition.wake()
  }
}

const ASCII_ZERO = 48

/** The number behind the prefix of a reply subject, or 0, which no message has. */
function readReplyNumber({chunk, subjectStart, subjectEnd}: Frame, prefixLength: number): number {
  let number = 0
  for (let i = subjectStart + prefixLength; i < subjectEnd; i++) {
    const digit = chunk[i]! - ASCII_ZERO
    if (digit < 0 || digit > 9) return 0
    number = 10 * number + digit
  }
  return number
}
