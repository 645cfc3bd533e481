import {createInbox, type Subscription} from '@nats-io/nats-core'
import {CliError} from '#core/base/errors.ts'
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

/**
 * The pull requests of a client, and the subscription for their messages. When requests are lost, a
 * new subscription replaces the old one, so that late messages are recognized.
 */
export class PullInbox {
  isOpen = false
  /** No requests before this time. */
  private waitUntil = 0
  private readonly options: WorkloadOptions<'stream'>
  private readonly consumer: ConsumerConfig
  private readonly receiver: Receiver<void>
  private subscription: Subscription | undefined
  /** The ID of the subscription, which each of its frames has. */
  private sid = -1
  private requests: PullRequests | undefined
  /** The number of requests on this subscription, and of responses to them. */
  private requestCount = 0
  private responseCount = 0
  /** Whether each request asks for one message, because further responses would not arrive. */
  private getsOneResponseOnly = false
  /** Without a response for this time, the requests count as lost. */
  private maxSilence = 0
  /**
   * The batch of the last request, if it asked for all bytes that the consumer allows. If not even
   * one message fits into such a request, no other request can help, and its status is a refusal.
   */
  private batchAtByteLimit: number | undefined
  /**
   * The time of the last request or response; Infinity before the first request, and when closed.
   */
  private heardAt = Infinity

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
   * @param pause milliseconds before the next request
   */
  openAnew(pause = 0): void {
    const {plan, client} = this.options
    this.subscription?.drain().catch(() => {})
    const inbox = createInbox(inboxPrefix(client.connection))
    this.requests = new PullRequests(
      client.api,
      plan.stream.name,
      this.consumer.name!,
      inbox,
      this.requests?.pin,
    )
    this.subscription = client.receive(`${inbox}.*`, this.receiver)
    this.sid = this.subscription.getID()
    this.isOpen = true
    this.waitUntil = clock() + pause
    this.requestCount = this.responseCount = 0
    this.heardAt = Infinity
  }

  /** Whether a frame is a response to the current requests. */
  isCurrentResponse({sid}: Frame): boolean {
    return sid === this.sid
  }

  get canAsk(): boolean {
    return this.isOpen && this.options.client.isConnected && clock() >= this.waitUntil
  }

  /** Resolves when no more messages arrive. */
  async close(): Promise<void> {
    this.isOpen = false
    this.heardAt = Infinity
    if (this.expected > 0) await this.subscription?.drain()
    else this.subscription?.unsubscribe()
  }

  /** Requests messages. Returns their number, which the consumer can limit. */
  ask(wanted: number): number {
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
    this.batchAtByteLimit =
      body.max_bytes === Number(this.consumer.max_bytes) ? body.batch : undefined
    this.maxSilence = maxSilence
    this.heardAt = clock()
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
   * Restarts the wait after which the requests count as lost. Call it for each chunk with a
   * response.
   */
  noteActivity(): void {
    if (this.heardAt < Infinity) this.heardAt = clock()
  }

  /**
   * Returns whether the requests are lost, because not even heartbeats arrive. If so, it also
   * starts a check of the connection, and may switch to requests for single messages.
   */
  checkIfLost(): boolean {
    const {client} = this.options
    const silence = clock() - this.heardAt
    if (this.expected === 0 || !isOverdue(client.connection, silence, this.maxSilence)) return false
    checkLiveness(client.connection)
    // An import from another account can let only the first response to each request through.
    const gotOnlyFirst = this.responseCount > 0 && this.responseCount <= this.requestCount
    if (client.api.isForeign && gotOnlyFirst) this.getsOneResponseOnly = true
    return true
  }
}
