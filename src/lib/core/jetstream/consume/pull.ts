// `Pull` receives from an existing pull consumer, and leaves acknowledging to the receiver.
// `receiveAll` sends a request, waits until `endRequest` is called, and handles the outcome. The
// socket calls `message` for each frame, and `chunk` after all frames of one read: these end a
// request that is filled or gets a status. A timer calls `checkProgress`, which ends a lost one.

import {createInbox, type Subscription} from '@nats-io/nats-core'
import {CliError, deferredRejection, ExitCode, isDenied, NotFoundError} from '#core/base/errors.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {shellLine} from '#core/base/text.ts'
import {delay} from '#core/base/timer.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import {whileConnected} from '#core/connection/watch.ts'
import {bytes, formatNumber, formatWaitedTime} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {inboxPrefix, isConnected} from '#core/wire/internals.ts'
import {getLink} from '#core/wire/link.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Listener, Receiver} from '#core/wire/receiver.ts'
import {isRefusalOf} from '#core/wire/refusals.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {tapSubscription} from '#core/wire/tap.ts'
import {NOTICE_MS, ResponseWait} from '#core/wire/wait.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {ConsumerInfo} from '../api/consumers.ts'
import {createDisconnectedError, Outage} from '../api/outage.ts'
import {Delivery} from '../read/protocol/delivery.ts'
import {allowsByteLimit, PullRequests, planRequest, readPin} from '../read/protocol/request.ts'
import {type PullStatus, readStatus} from '../read/protocol/status.ts'
import {type ConsumerLookup, createConsumerLookup, isAtEnd} from './look-up.ts'
import {createLateError, describeKeptPin, explainFilters} from './pull-hints.ts'

const RETRY_MS = 250
const NO_RESPONDERS = 503
/** If less time is left when a request expires, the time limit counts as reached. */
const MIN_TIME_LEFT_MS = 50
/** How long a consumer that responded before may be unavailable, also with a shorter timeout. */
const MIN_OUTAGE_WAIT_MS = 30_000
/** The longest request with the option `drain`, which has to wait for its end. */
const DRAIN_REQUEST_MS = 1000
/** The longest request with `untilBlocked`. At max ack pending, `no_wait` gets no answer. */
const UNTIL_BLOCKED_REQUEST_MS = 100
const NO_LOOKUP_HINT =
  'this user is not permitted to look up the consumer: check its name, or create it with `nats consumer add`'

export type PullOptions = {
  /** Ends after exactly this number of messages. */
  count: number
  /** Ends after this many milliseconds without a message. */
  timeout: number
  /** Ends when the consumer has no more messages. */
  untilEmpty?: boolean
  /**
   * With `untilEmpty`, for a reader that does not acknowledge: also ends at max ack pending, and
   * before the first message would be redelivered.
   */
  untilBlocked?: boolean
  interrupt?: AbortSignal
  /**
   * Ends after the open request. That is not cancelled, because the server counts a delivery before
   * it sends it.
   */
  drain?: AbortSignal
  /** Maximum number of messages of a request. */
  batch?: number
  reporter: Reporter
}

/** How requests ended: with all messages, with a status, or without any response. */
type RequestOutcome = PullStatus | 'filled' | 'lost'

/**
 * Receives messages from a pull consumer, many with each request. Requests that are lost (no
 * heartbeat, a new connection or leader) are repeated with another inbox, so that late messages for
 * the old ones are ignored.
 */
export class Pull implements Listener {
  received = 0
  private readonly api: JetStreamApi
  private readonly info: ConsumerInfo
  private readonly receiver: Receiver
  private readonly options: PullOptions
  private readonly delivery = new Delivery()
  /** The user's timeout: how much longer to wait for a message. */
  private readonly waitLimit: WaitLimit
  private readonly lookUp: ConsumerLookup
  /** Reports a lasting outage from time to time, and with `untilEmpty` gives up. */
  private readonly outageReports: Outage
  private readonly ackWaitMs: number
  private readonly untilBlockedRequestMs: number

  // `subscribe` replaces these three after each lost request.
  private subscription: Subscription | undefined
  private requests: PullRequests | undefined
  /** The ID of the subscription, or -1. Frames of earlier ones can still arrive. */
  private sid = -1

  // `request` sets these three for each request.
  /** Milliseconds without a frame after which the request is lost; Infinity while none is open. */
  private maxSilence = Infinity
  /** Whether only the speed of the link limits its bytes, so that the next one can have more. */
  private canRequestMoreBytes = false
  /** Resolves the promise of `request`. Only the first outcome counts. */
  private endRequest: (outcome: RequestOutcome) => void = () => {}

  /** What this read of the socket has contained. `message` sets it, and `chunk` resets it. */
  private chunkContent: 'nothing' | 'status' | 'message' = 'nothing'
  /** The time since the last request or frame. */
  private readonly responseWait: ResponseWait
  /** `received` at the last call of `finishIfEmptyOrPause`; -1 before the first. */
  private receivedAtEmptyCheck = -1
  /** The receiver has asked to stop, the consumer is empty, or `run` has ended. */
  private isFinished = false
  private isDeleted = false
  private readonly failure = deferredRejection()

  constructor(api: JetStreamApi, info: ConsumerInfo, receiver: Receiver, options: PullOptions) {
    this.api = api
    this.info = info
    this.receiver = receiver
    this.options = options
    this.ackWaitMs = Number(info.config.ack_wait ?? Infinity) / NS_PER_MS
    this.untilBlockedRequestMs = Math.min(UNTIL_BLOCKED_REQUEST_MS, this.ackWaitMs / 4)
    this.responseWait = new ResponseWait(api.connection)
    this.waitLimit = new WaitLimit(options.timeout)
    this.lookUp = createConsumerLookup(api, info)
    this.outageReports = new Outage({
      source: `consumer ${this.lookUp.name}`,
      limit: options.untilEmpty ? api.outageLimit : Infinity,
      reporter: options.reporter,
    })
  }

  /**
   * Resolves when it has all messages, or is interrupted.
   *
   * @throws CliError (6) if they do not arrive in time; NotFoundError if the consumer is deleted;
   *   CliError if it refuses the requests; PermissionViolationError
   */
  async run(): Promise<void> {
    const {connection} = this.api
    try {
      await whileConnected(connection, Promise.race([this.receiveAll(), this.failure.failed]), {
        interrupt: this.options.interrupt,
        check: () => this.checkProgress(),
        lost: () => void this.waitLimit.beginOutage(),
        renewed: () => {
          this.waitLimit.noteResponse()
          this.endRequest('lost')
        },
        refused: (error) => isRefusalOf(error, this.requests?.subject) && this.failure.fail(error),
      })
    } finally {
      this.isFinished = true
      this.sid = -1
      if (!connection.isClosed()) this.subscription?.unsubscribe()
      if (this.requests?.pin && !this.isDeleted) {
        this.options.reporter.warn(describeKeptPin(this.info))
      }
    }
  }

  private checkProgress(): void {
    const {connection} = this.api
    if (!isConnected(connection)) {
      if (this.options.drain?.aborted) this.endRequest('lost')
      const error = createDisconnectedError()
      this.outageReports.report(error)
      if (this.waitLimit.msLeft <= 0 && !this.receiver.busy) throw error
    } else if (this.responseWait.exceeds(this.maxSilence)) {
      checkLiveness(connection)
      this.endRequest('lost')
    } else if (this.isRequestOpenAfterTimeout) {
      getLink(connection).explainDelay(
        'the consumer may have sent messages that are still on their way',
      )
    }
  }

  /** Such a request may still deliver messages, so the reader waits beyond the user's timeout. */
  private get isRequestOpenAfterTimeout(): boolean {
    const isRequestOpen = this.maxSilence < Infinity
    return isRequestOpen && this.waitLimit.msLeft < -NOTICE_MS && !this.receiver.busy
  }

  private async receiveAll(): Promise<void> {
    this.subscribe()
    let earliestDeliveryAt = 0
    while (this.wantsMore) {
      // The first message cannot have been delivered before the request that gets it.
      if (this.received === 0) earliestDeliveryAt = performance.now()
      else if (this.options.untilBlocked && this.isRedeliveryDue(earliestDeliveryAt)) return

      const outcome = await this.request()
      const {busy} = this.receiver
      if (busy) {
        await busy
        // The time spent waiting for a slow reader of stdout does not count as time without
        // messages.
        this.waitLimit.restart()
      }

      if (this.wantsMore) await this.handleOutcome(outcome)
    }
  }

  /** Whether the ack wait of a message from that time would end during another request. */
  private isRedeliveryDue(deliveredAt: number): boolean {
    return performance.now() + this.untilBlockedRequestMs >= deliveredAt + this.ackWaitMs
  }

  private get wantsMore(): boolean {
    return this.received < this.options.count && !this.isFinished && !this.options.drain?.aborted
  }

  private subscribe(): void {
    const {api, info} = this
    this.subscription?.unsubscribe()
    const inbox = createInbox(inboxPrefix(api.connection))
    this.requests = new PullRequests(api, info.stream_name, info.name, inbox, this.requests?.pin)
    this.subscription = tapSubscription(api.connection, `${inbox}.*`, this)
    this.sid = this.subscription.getID()
  }

  private request(): Promise<RequestOutcome> {
    const {api, info, options} = this
    const {max_payload: maxPayload, version} = api.connection.info!
    // If a redelivery does not fit into a request, server 2.9 repeats another message instead.
    const limitsBytes =
      allowsByteLimit(info.config) && serverHas(version, 'redeliversWithByteLimit')
    // A request must suit the speed of the link: by its bytes, or else by its number of messages.
    const maxBytesForLink = limitsBytes ? this.requests!.window : undefined
    const maxMessagesForLink = limitsBytes ? Infinity : this.requests!.maxBatchForLink
    const {body, times, maxSilence} = planRequest(info.config, {
      wanted: Math.min(
        options.count - this.received,
        options.batch ?? Infinity,
        maxMessagesForLink,
      ),
      timeLeft: Math.min(
        this.waitLimit.msLeft,
        options.drain ? DRAIN_REQUEST_MS : Infinity,
        options.untilBlocked ? this.untilBlockedRequestMs : Infinity,
      ),
      maxPayload,
      window: maxBytesForLink,
      noWait: options.untilEmpty && !options.untilBlocked,
      // The import of another account may let only one response through for each request.
      single: api.isForeign,
    })
    this.maxSilence = maxSilence
    this.canRequestMoreBytes = maxBytesForLink !== undefined && body.max_bytes === maxBytesForLink

    return new Promise((resolve) => {
      this.endRequest = (outcome) => {
        this.maxSilence = Infinity
        resolve(outcome)
      }
      this.requests!.send(body, times)
      this.responseWait.restart()
    })
  }

  message(frame: Frame): void {
    const {requests} = this
    // Surplus messages are not acknowledged, so the server delivers them again.
    if (
      !requests ||
      frame.sid !== this.sid ||
      this.isFinished ||
      this.received >= this.options.count
    ) {
      return
    }

    if (this.delivery.read(frame)) {
      this.chunkContent = 'message'
      this.received++
      requests.noteMessage(frame)
      if (this.info.config.priority_policy === 'pinned_client') requests.pin ??= readPin(frame)
      const wantsToStop = this.receiver.message(frame, this.delivery)
      if (wantsToStop) this.isFinished = true
      return
    }

    if (this.chunkContent === 'nothing') this.chunkContent = 'status'
    // Given the batch size, `readStatus` reports a refusal if the first message is too large. That
    // is not final as long as a request with more bytes can follow.
    const status = readStatus(frame, this.canRequestMoreBytes ? undefined : requests.batch)
    if (status?.meaning !== 'retry') this.outageReports.end()
    if (!status || status.meaning === 'alive') return

    requests.noteEnd(status)
    if (requests.expected === 0) this.endRequest(status)
  }

  chunk(): void {
    const {chunkContent} = this
    if (chunkContent === 'nothing') return

    this.chunkContent = 'nothing'
    this.responseWait.restart()
    if (chunkContent === 'status') return

    this.outageReports.end()
    this.waitLimit.restart()
    this.receiver.chunk?.()
    this.receiver.busy?.catch(this.failure.fail)
    if (this.requests?.expected === 0 || this.isFinished) this.endRequest('filled')
  }

  error(thrown: unknown): void {
    this.failure.fail(thrown)
  }

  /**
   * Returns when the next request may be sent.
   *
   * @throws CliError if there must not be another one
   */
  private async handleOutcome(outcome: RequestOutcome): Promise<void> {
    if (outcome === 'filled') return
    if (outcome === 'lost') return this.prepareRetry('has stopped responding')

    const {meaning, code, description} = outcome
    if (meaning === 'gone') throw this.noteDeleted()
    if (meaning === 'refused') throw this.createRefusedError(description, code)
    if (meaning === 'retry') {
      const hasNoResponders = code === NO_RESPONDERS
      if (hasNoResponders) await this.throwIfAbsent()
      return this.prepareRetry(hasNoResponders ? 'has no leader' : `says: ${description}`)
    }

    this.waitLimit.noteResponse()
    if (meaning === 'expired' && this.options.untilEmpty) return this.finishIfEmptyOrPause()
    if (this.waitLimit.msLeft <= MIN_TIME_LEFT_MS) throw await this.createTimeoutError()
  }

  /**
   * Called when a request has no responders. If the consumer cannot be looked up either, that may
   * be more than a missing leader.
   *
   * @throws CliError (7) if an imported API is silent, as with a wrong prefix; NotFoundError
   *   instead of waiting forever on a single server, where a consumer cannot lack a leader
   */
  private async throwIfAbsent(): Promise<void> {
    const {api, lookUp, received, options} = this
    const {jetstream, cluster} = api.connection.info!
    const isSingleServer = jetstream && !cluster
    const wouldWaitForever = isSingleServer && this.mayNotExist && options.timeout === Infinity
    if (received > 0 || !(api.isForeign || wouldWaitForever)) return

    const status = await lookUp.look()
    if (status !== 'denied') return
    // The status `denied` also covers an API that has no responders.
    if (!isDenied(lookUp.lastError)) throw lookUp.lastError
    if (api.isForeign) return
    throw new NotFoundError(`consumer ${lookUp.name} does not exist`, NO_LOOKUP_HINT)
  }

  /**
   * Whether nothing has shown that the consumer exists. If this user may not look it up, its info
   * has only the names, without `created`.
   */
  private get mayNotExist(): boolean {
    return !this.info.created && !this.waitLimit.hasResponded
  }

  /**
   * Ends reading if the consumer is empty. Otherwise it may not deliver more now, for example
   * because too many messages are unacknowledged.
   */
  private async finishIfEmptyOrPause(): Promise<void> {
    const {received, delivery, receivedAtEmptyCheck} = this
    this.receivedAtEmptyCheck = received
    if (received > 0 && delivery.pending === 0) {
      this.isFinished = true
    } else {
      const info = await this.lookUp.look()
      if (info === 'gone') throw this.noteDeleted()
      const hasNoNewMessage = received === 0 || received === receivedAtEmptyCheck
      if (info === 'denied') this.isFinished = hasNoNewMessage
      else if (info !== 'silent') this.isFinished = isAtEnd(info, this.options.untilBlocked)
    }

    if (!this.isFinished) await delay(RETRY_MS)
  }

  /**
   * Prepares the next request after a lost one, unless the consumer was deleted or there is no time
   * left.
   */
  private async prepareRetry(reason: string): Promise<void> {
    // With another inbox, late messages of the old requests do not count for the next ones.
    this.subscribe()
    const isNewOutage = this.waitLimit.beginOutage()
    if (isNewOutage) {
      this.options.reporter.inform(`Consumer ${this.lookUp.name} ${reason}; retrying`)
    }

    const info = await this.lookUp.lookAndCheckSize()
    if (info === 'gone') throw this.noteDeleted()
    if (this.waitLimit.msLeft <= MIN_TIME_LEFT_MS) throw await this.createTimeoutError()

    const why = this.mayNotExist ? `does not exist, or ${reason}` : reason
    const cause = new CliError(`it ${why}`, {exitCode: ExitCode.Timeout})
    if (!this.isFinished) {
      this.outageReports.report(info === 'silent' ? this.lookUp.lastError : cause)
    }
    await delay(RETRY_MS)
  }

  private async createTimeoutError(): Promise<CliError> {
    const {received, options} = this
    const time = formatWaitedTime(options.timeout, this.waitLimit.since)
    const info = await this.lookUp.lookAndCheckSize()
    if (info === 'gone') return this.noteDeleted()

    const error = createLateError({...options, received, time, info})
    if (this.mayNotExist) error.hint = `the consumer may not exist; ${NO_LOOKUP_HINT}`
    else if (received === 0) error.hint = (await explainFilters(this.api, info)) ?? error.hint
    return error
  }

  private createRefusedError(description: string, code: number): CliError {
    const {stream_name: stream, name, config} = this.info
    const limit = /maxbytes/i.test(description) && config.max_bytes
    return new CliError(`consumer ${this.lookUp.name} refuses: ${description} (${code})`, {
      hint: limit
        ? `the next message exceeds its limit of ${bytes(limit)}; raise it with: ${shellLine`nats consumer edit ${stream} ${name} --max-pull-bytes SIZE`}`
        : undefined,
    })
  }

  /** Notes that the consumer is deleted, and returns the error for that. */
  private noteDeleted(): NotFoundError {
    this.isDeleted = true
    const {received, options} = this
    const ofCount = options.count === Infinity ? '' : `of ${formatNumber(options.count)} `
    return this.lookUp.createDeletedError(
      received > 0
        ? `; ${formatNumber(received)} ${ofCount}messages were received before that`
        : '',
    )
  }
}

/**
 * The user's timeout for the next message. Once the consumer has responded, an outage of the
 * connection or the leader extends the wait to at least `MIN_OUTAGE_WAIT_MS` after the outage
 * began.
 */
export class WaitLimit {
  private readonly timeout: number
  /** When the present wait began. */
  since = performance.now()
  hasResponded = false
  /** When the consumer stopped responding; undefined while it responds. */
  private outageStart: number | undefined

  /** @param timeout maximum milliseconds without a message */
  constructor(timeout: number) {
    this.timeout = timeout
  }

  /** Negative once the time is over. */
  get msLeft(): number {
    if (this.timeout === Infinity) return Infinity
    const outageEnd = this.outageStart === undefined ? 0 : this.outageStart + MIN_OUTAGE_WAIT_MS
    return Math.max(this.since + this.timeout, outageEnd) - performance.now()
  }

  /** Restarts the limit, after a message. */
  restart(): void {
    this.since = performance.now()
    this.hasResponded = true
    this.outageStart = undefined
  }

  /** The consumer responded without a message. Only after an outage does that restart the limit. */
  noteResponse(): void {
    if (this.outageStart !== undefined) this.restart()
    this.hasResponded = true
  }

  /** Returns false, and does nothing, during an outage or if the consumer has never responded. */
  beginOutage(): boolean {
    if (!this.hasResponded || this.outageStart !== undefined) return false
    this.outageStart = performance.now()
    return true
  }
}
