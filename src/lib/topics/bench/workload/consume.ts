// The clients of `js consume` and `js fetch`, which pull from one durable consumer. The server
// decides which client gets a message, so the clients share a `pool`: the number of messages that
// the run still needs. A client takes from that number what it requests. It gives back what a
// request did not deliver, and one for each duplicate.
// A requested message is `expected` by the `inbox`. With --sleep or --doubleack, it waits in the
// `queue` after it has arrived. Its acknowledgement is then in `acks` until the server confirms it.

import {NotFoundError} from '#core/base/errors.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import {Delivery} from '#core/jetstream/read/protocol/delivery.ts'
import type {PullStatus} from '#core/jetstream/read/protocol/status.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {clock} from '../measure/clock.ts'
import {Acks} from './acks.ts'
import type {ClientRun} from './client.ts'
import {DelayedQueue} from './delayed-queue.ts'
import {PullInbox} from './pull-requests.ts'
import {
  onlyWhileConnected,
  type Workload,
  type WorkloadOptions,
  withPeriodicCheck,
} from './workload.ts'

const RETRY_MS = 250
/** With smaller batches, early requests cost more reads and writes than they save time. */
const MIN_EARLY_BATCH = 200
/** The weight of the newest time in the moving average `averageConfirmationMs`. */
const CONFIRMATION_WEIGHT = 1 / 8

type PullerOptions = WorkloadOptions<'stream' | 'consumer' | 'batch'>
/** A message that waits for its turn. `storedAt` is when the stream stored it, by `clock()`. */
type QueuedMessage = {
  reply: Buffer
  sequence: number
  bytes: number
  storedAt?: number
  deliveries: number
}

/** Everything in which `js consume` and `js fetch` differ. */
type PullMode = {
  /** More messages are requested when at most this part of a batch is expected or waiting. */
  refillAtFraction: number
  /** Whether to request in the middle of a read of the socket, and before the acknowledgements. */
  requestsEarly: boolean
  /** Measures the latency of whole fetches. */
  fetchTimer?: FetchTimer
  /** How far (ms) the server's clock is ahead. Without it, single messages get no latency. */
  serverOffset?: number
}

/** `bench js consume`: requests more messages when half of --batch has arrived. */
export function consumeMessages(options: PullerOptions): Workload {
  return new Puller(options, {
    refillAtFraction: 1 / 2,
    requestsEarly: options.plan.batch >= MIN_EARLY_BATCH,
    serverOffset: options.facts.serverOffset,
  })
}

/** `bench js fetch`: requests more messages when all have arrived. */
export function fetchMessages(options: PullerOptions): Workload {
  return new Puller(options, {
    refillAtFraction: 0,
    requestsEarly: false,
    fetchTimer: new FetchTimer(),
  })
}

/** Records the time from a request to its last message. */
class FetchTimer {
  private start: number | undefined
  private messages = 0

  begin(): void {
    this.start = clock()
    this.messages = 0
  }

  countMessage(): void {
    this.messages++
  }

  end({tally}: ClientRun, time: number): void {
    if (this.start === undefined || time < this.start) return
    // The latency of a fetch without messages would only be its timeout.
    if (this.messages > 0) tally.latencies.record(time - this.start)
    this.start = undefined
  }

  cancel(): void {
    this.start = undefined
  }
}

/** Takes messages from a durable consumer that all clients share. */
class Puller implements Workload, Receiver<void> {
  private readonly options: PullerOptions
  private readonly mode: PullMode
  private readonly acknowledges: boolean
  /** --doubleack: the next message is handled only after the last acknowledgement is confirmed. */
  private readonly awaitsEachConfirmation: boolean
  /** The metadata of the last message, which `read` overwrites for each message. */
  private readonly delivery = new Delivery()
  private readonly inbox: PullInbox
  private readonly acks: Acks
  /** With --sleep or --doubleack, messages wait here until it is their turn. */
  private readonly queue: DelayedQueue<QueuedMessage> | undefined
  /** With --doubleack: the average wait (ms) for a confirmation, once there was one. */
  private averageConfirmationMs: number | undefined
  /** When the current read of the socket had its first response. `chunk` sets it back to 0. */
  private readArrivedAt = 0

  constructor(options: PullerOptions, mode: PullMode) {
    const {plan, client} = options
    const {acks, doubleAck = false} = plan.consumer
    this.options = options
    this.inbox = new PullInbox(options, this)
    this.mode = mode
    this.acknowledges = acks !== 'none'
    this.awaitsEachConfirmation = doubleAck && this.acknowledges

    this.acks = new Acks(client, {
      coversAll: acks === 'all',
      // With --doubleack, messages count now. Otherwise they are counted already, and adding 0 only
      // extends the measured time to the confirmation.
      onConfirmed: (messages, bytes) =>
        client.run?.tally.addMessages(doubleAck ? messages : 0, doubleAck ? bytes : 0),
    })
    this.queue =
      plan.sleep || this.awaitsEachConfirmation
        ? new DelayedQueue(plan.sleep ?? 0, (message) => this.handleQueued(message))
        : undefined
  }

  async work(run: ClientRun): Promise<void> {
    const check = onlyWhileConnected(this.options.client, (hasReconnected) =>
      this.recover(hasReconnected),
    )
    this.inbox.openAnew()
    await withPeriodicCheck(check, this.pull(run))
    this.acks.stopWaiting()
  }

  private async pull(run: ClientRun): Promise<void> {
    this.requestMore()
    await this.options.client.waitForEndOfReceiving(run)
    for (const {reply, deliveries} of this.queue?.items.splice(0) ?? []) {
      this.sendNak(reply.toString(), deliveries)
    }
    await run.waitUnlessAbandoned(this.inbox.close())
    this.mode.fetchTimer?.end(run, run.tally.ended)
    await run.waitUnlessAbandoned(this.acks.confirmAll())
  }

  /** Requests messages from the pool if the client has few left. Ends its run if none remain. */
  private requestMore(): void {
    const {inbox, options, queue, mode} = this
    const {client, plan, pool} = options
    const {run} = client
    if (!run || run.isOver || !inbox.canRequest) return

    const maxHeld = this.countMaxHeld()
    const awaitingConfirmation = this.awaitsEachConfirmation && !this.acks.areConfirmed ? 1 : 0
    const held = inbox.expected + (queue?.items.length ?? 0) + awaitingConfirmation
    if (held > maxHeld * mode.refillAtFraction) return
    // A client that is too slow for --batch has only one request at a time. The server serves
    // requests in turn, so with two it would get twice as many messages as the others.
    if (maxHeld < plan.batch && inbox.expected > 0) return

    const taken = pool.take(maxHeld - held, plan.clients)
    if (taken === 0) {
      if (held === 0) run.allReceived.resolve()
      return
    }

    mode.fetchTimer?.begin()
    const asked = inbox.requestMessages(taken)
    pool.giveBack(taken - asked)
  }

  /**
   * How many messages the client may have requested and not yet finished. That is --batch, or fewer
   * if it cannot finish them in half of the ack wait, and before the run ends.
   */
  private countMaxHeld(): number {
    const {plan, facts, client} = this.options
    const ackWait = Number(facts.consumer?.ack_wait ?? 0) / NS_PER_MS
    if (!this.queue || ackWait === 0) return plan.batch
    if (this.awaitsEachConfirmation && this.averageConfirmationMs === undefined) return 1

    const msPerMessage = (plan.sleep ?? 0) + (this.averageConfirmationMs ?? 0)
    const availableMs = Math.min(ackWait / 2, client.currentRun.endsAt - clock())
    return Math.max(1, Math.min(plan.batch, Math.floor(availableMs / msPerMessage)))
  }

  /** Called for each message or status that answers a pull request. */
  message(frame: Frame): void {
    const {delivery, queue, inbox, mode} = this
    const {run} = this.options.client

    const isMessage = delivery.read(frame)
    if (!isMessage) {
      if (run) this.handleStatus(inbox.takeStatus(frame))
      return
    }

    if (!run || !inbox.isCurrentResponse(frame) || (queue && run.isOver)) {
      this.sendNak(frame.reply, delivery.deliveries)
      return
    }

    this.readArrivedAt ||= clock()
    mode.fetchTimer?.countMessage()
    inbox.countMessage(frame)
    const {chunk, replyStart, replyEnd} = frame
    const sequence = Number(delivery.sequence)
    const bytes = frame.end - frame.headersStart
    const isDuplicate = delivery.deliveries > 1 && this.countAndCheckIfDuplicate(run, sequence)
    if (isDuplicate) return

    const storedAt = mode.serverOffset === undefined ? undefined : delivery.time - mode.serverOffset
    if (queue) {
      const reply = Buffer.from(chunk.subarray(replyStart, replyEnd))
      queue.add({reply, sequence, bytes, storedAt, deliveries: delivery.deliveries}, run.signal)
      return
    }

    recordLatency(run, storedAt, this.readArrivedAt)
    this.countAndAcknowledge(chunk, replyStart, replyEnd, sequence, bytes)
    // One read of the socket can hold the whole batch, and the server would be idle until its end.
    const isRefillDue =
      inbox.expected === Math.floor(this.options.plan.batch * mode.refillAtFraction)
    if (mode.requestsEarly && isRefillDue) this.acknowledgeAndRequest()
  }

  /**
   * Counts a redelivered message. It is a duplicate if this client still holds it or has just
   * acknowledged it. The run then needs another message instead, so one goes back to the pool.
   */
  private countAndCheckIfDuplicate({tally}: ClientRun, sequence: number): boolean {
    tally.redelivered++
    const isDuplicate =
      this.acks.isUnconfirmed(sequence) ||
      this.queue?.items.some((message) => message.sequence === sequence)
    if (!isDuplicate) return false

    tally.duplicates++
    this.options.pool.giveBack(1)
    return true
  }

  private countAndAcknowledge(
    chunk: Buffer,
    replyStart: number,
    replyEnd: number,
    sequence: number,
    bytes: number,
  ): void {
    // With --doubleack, a message counts after the server's confirmation.
    if (!this.awaitsEachConfirmation) {
      this.options.client.run?.tally.addMessages(1, bytes, this.readArrivedAt || clock())
    }
    if (this.acknowledges) this.acks.add(chunk, replyStart, replyEnd, sequence, bytes)
  }

  /** The queue waits for a returned promise before it handles the next message. */
  private handleQueued(message: QueuedMessage): Promise<void> | undefined {
    const {reply, sequence, bytes, storedAt} = message
    recordLatency(this.options.client.currentRun, storedAt, clock())
    this.countAndAcknowledge(reply, 0, reply.length, sequence, bytes)
    if (this.awaitsEachConfirmation) return this.confirmAndRequest()
    this.acknowledgeAndRequest()
    return undefined
  }

  private async confirmAndRequest(): Promise<void> {
    const start = clock()
    await this.acks.confirmAll()
    const time = clock() - start
    const average = this.averageConfirmationMs ?? time
    this.averageConfirmationMs = average + (time - average) * CONFIRMATION_WEIGHT
    this.requestMore()
  }

  /**
   * Lets the server deliver a message again, perhaps to another client. The last allowed delivery
   * gets no NAK: the server would give up on the message, which would be missing in the backlog.
   */
  private sendNak(reply: string, deliveries: number): void {
    const {client, facts} = this.options
    const isLastDelivery = deliveries === facts.consumer!.max_deliver
    if (this.acknowledges && client.isConnected && !isLastDelivery) {
      client.send(Buffer.from(`PUB ${reply} 4\r\n-NAK\r\n`))
    }
  }

  /** Called after each read of the socket. */
  chunk(): void {
    if (this.readArrivedAt === 0) return
    this.readArrivedAt = 0
    if (!this.options.client.run) return
    this.inbox.noteActivity()
    this.acknowledgeAndRequest()
  }

  private acknowledgeAndRequest(): void {
    if (this.mode.requestsEarly) {
      // The server reads in order, so a request behind the acknowledgements would wait for them.
      this.requestMore()
      this.acks.sendForConfirmation()
      return
    }

    if (this.hasMoreMessagesSoon) this.acks.sendMostlyUnconfirmed()
    else this.acks.sendForConfirmation()
    if (this.inbox.expected === 0) {
      this.mode.fetchTimer?.end(this.options.client.currentRun, clock())
    }
    this.requestMore()
  }

  /**
   * Whether this client is sure to get more messages at once. The confirmation of their
   * acknowledgements can then cover the present ones.
   */
  private get hasMoreMessagesSoon(): boolean {
    const {plan, pool} = this.options
    return !this.queue && !pool.isEmpty && this.delivery.pending > plan.clients * plan.batch
  }

  private handleStatus(status: PullStatus | undefined): void {
    if (!status) return

    const {client, plan, pool, facts} = this.options
    this.readArrivedAt ||= clock()
    if (status.meaning === 'gone') {
      const consumer = `consumer ${plan.stream.name} > ${facts.consumer!.name}`
      client.fail(new NotFoundError(`${consumer} was deleted`))
    } else if (status.meaning === 'retry') {
      this.abandonRequests(RETRY_MS)
    } else {
      pool.giveBack(this.inbox.endRequest(status))
    }
  }

  /** Gives up the open requests. The next one follows after `pause` milliseconds. */
  private abandonRequests(pause = 0): void {
    const {pool, client} = this.options
    // The confirmation of a new leader would not cover what was sent to the old one.
    this.acks.sendForConfirmation()
    pool.giveBack(this.inbox.expected)
    this.mode.fetchTimer?.cancel()
    this.inbox.openAnew(pause)
    client.currentRun.tally.retries++
  }

  /** Called periodically. Repeats the acknowledgements and requests that were lost. */
  private recover(hasReconnected: boolean): void {
    const {acks, inbox} = this
    acks.resend(hasReconnected)
    if (this.options.client.currentRun.isOver || !inbox.isOpen) return

    if (hasReconnected || inbox.checkIfLost()) this.abandonRequests()
    this.requestMore()
  }
}

/** Leaves out messages from before the run. The offset of the clock can make a latency negative. */
function recordLatency(
  {startsAt, tally}: ClientRun,
  storedAt: number | undefined,
  now: number,
): void {
  if (storedAt !== undefined && storedAt >= startsAt) {
    tally.latencies.record(Math.max(0, now - storedAt))
  }
}
