import {createInbox, type Subscription} from '@nats-io/nats-core'
import {CliError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'
import {PullRequests, planRequest, readPin} from '#core/jetstream/read/protocol/request.ts'
import {type PullStatus, readStatus} from '#core/jetstream/read/protocol/status.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {isOverdue} from '#core/wire/wait.ts'
import {clock} from '../measure/clock.ts'
import {chooseWindow} from './bandwidth.ts'
import type {WorkloadOptions} from './workload.ts'

/** The value of `lastActivityAt` with which no request can be overdue. */
const NOT_WAITING = Infinity

/**
 * The pull requests of a client, and the subscription for their messages. When requests are lost, a
 * new subscription replaces the old one, so that late messages are recognized.
 */
export class PullInbox {
  private readonly options: WorkloadOptions<'stream'>
  private readonly consumer: ConsumerConfig
  private readonly receiver: Receiver<void>

  // `openAnew` sets this group, which describes the current subscription.
  isOpen = false
  private subscription: Subscription | undefined
  /** Each frame has the ID of its subscription. */
  private subscriptionId = -1
  private requests: PullRequests | undefined
  private pausedUntil = 0
  private requestCount = 0
  private responseCount = 0
  /** The time of the last request or response; NOT_WAITING before any request, and when closed. */
  private lastActivityAt = NOT_WAITING

  // Each request sets this group.
  /** Without a response for this time, the requests count as lost. */
  private maxSilenceMs = 0
  /**
   * The batch size of the last request, if its `max_bytes` was the consumer's maximum. If such a
   * request delivers nothing because a message is too large, `readStatus` reports a refusal.
   */
  private batchAtByteLimit: number | undefined

  /** Once `checkIfLost` has set this, each request asks for only one message. */
  private getsOneResponseOnly = false

  constructor(options: WorkloadOptions<'stream'>, receiver: Receiver<void>) {
    this.options = options
    this.consumer = options.facts.consumer!
    this.receiver = receiver
  }

  /** The number of requested messages that may still arrive. */
  get expected(): number {
    return this.requests?.expected ?? 0
  }

  private get openRequests(): PullRequests {
    if (!this.requests) throw new Error('the inbox is not open')
    return this.requests
  }

  /**
   * Subscribes to a new inbox, and forgets the requests on the previous one. The client keeps its
   * pin, with which a priority group sends all messages to one client (ADR-42).
   *
   * @param pauseMs the time before the next request is allowed
   */
  openAnew(pauseMs = 0): void {
    const {plan, client} = this.options
    if (this.subscription) ifSuccessful(this.subscription.drain())
    const inbox = createInbox(inboxPrefix(client.connection))
    this.requests = new PullRequests(
      client.api,
      plan.stream.name,
      this.consumer.name!,
      inbox,
      this.requests?.pin,
    )
    this.subscription = client.receive(`${inbox}.*`, this.receiver)
    this.subscriptionId = this.subscription.getID()
    this.isOpen = true
    this.pausedUntil = clock() + pauseMs
    this.requestCount = this.responseCount = 0
    this.lastActivityAt = NOT_WAITING
  }

  /** Whether a frame is a response to the current requests. */
  isCurrentResponse({sid}: Frame): boolean {
    return sid === this.subscriptionId
  }

  get canRequest(): boolean {
    return this.isOpen && this.options.client.isConnected && clock() >= this.pausedUntil
  }

  /** Resolves when no more messages arrive. */
  async close(): Promise<void> {
    this.isOpen = false
    this.lastActivityAt = NOT_WAITING
    if (this.expected > 0) await this.subscription?.drain()
    else this.subscription?.unsubscribe()
  }

  /** Requests messages. Returns their number, which the consumer can limit. */
  requestMessages(wanted: number): number {
    const {plan, client} = this.options
    const limits = {
      wanted,
      timeLeft: Infinity,
      maxPayload: client.connection.info!.max_payload,
      window: Math.max(chooseWindow(client, 'download'), this.openRequests.minWindow),
      single: this.getsOneResponseOnly,
    }

    // `times` is 1, except for requests for a single message: many of those are sent at once.
    const {body, times, maxSilence} = planRequest(this.consumer, limits, plan.batch)
    const isAtByteLimit = body.max_bytes === Number(this.consumer.max_bytes)
    this.batchAtByteLimit = isAtByteLimit ? body.batch : undefined
    this.maxSilenceMs = maxSilence
    this.lastActivityAt = clock()
    this.requestCount += times
    this.openRequests.send(body, times)
    return body.batch * times
  }

  countMessage(frame: Frame): void {
    this.responseCount++
    const requests = this.openRequests
    requests.noteMessage(frame)
    if (this.consumer.priority_policy === 'pinned_client') requests.pin ??= readPin(frame)
  }

  /**
   * Reads a frame that is no message. Returns its status if that ends a current request. A
   * heartbeat is only noted, and a refusal fails the client.
   */
  takeStatus(frame: Frame): PullStatus | undefined {
    if (!this.isOpen || !this.isCurrentResponse(frame)) return undefined
    const status = readStatus(frame, this.batchAtByteLimit)
    if (!status) return undefined

    this.responseCount++
    this.noteActivity()
    const {meaning, description, code} = status
    if (meaning === 'alive') return undefined
    if (meaning !== 'refused') return status

    const {client, plan} = this.options
    const consumer = `consumer ${plan.stream.name} > ${this.consumer.name}`
    client.fail(new CliError(`${consumer} rejected a request: ${description} (${code})`))
    return undefined
  }

  /** Ends a request. Returns the number of messages that it did not deliver. */
  endRequest(status: PullStatus): number {
    const before = this.expected
    this.openRequests.noteEnd(status)
    return before - this.expected
  }

  /**
   * Restarts the wait after which the requests count as lost. Call it after each read of the socket
   * that had a response.
   */
  noteActivity(): void {
    if (this.lastActivityAt !== NOT_WAITING) this.lastActivityAt = clock()
  }

  /**
   * Returns whether the requests are lost, because not even heartbeats arrive. If so, it also
   * starts a check of the connection, and may switch to requests for single messages.
   */
  checkIfLost(): boolean {
    const {client} = this.options
    const silence = clock() - this.lastActivityAt
    if (this.expected === 0 || !isOverdue(client.connection, silence, this.maxSilenceMs)) {
      return false
    }
    checkLiveness(client.connection)
    // An import from another account can let only the first response to each request through.
    const gotOnlyFirst = this.responseCount > 0 && this.responseCount <= this.requestCount
    if (client.api.isForeign && gotOnlyFirst) this.getsOneResponseOnly = true
    return true
  }
}
