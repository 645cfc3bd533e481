// Each planned message is in the `pool` of all clients, expected by an `inbox`, `delayed`, or
// handled. If it needs an acknowledgement, it is then in `acks` until the server confirms that.
// Only `requestMore` takes from the pool. A duplicate, and the rest of a request that has ended or
// is lost, go back to it. So the clients together receive the planned number, even if the server
// distributes the messages unevenly.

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
/** The part that each confirmation has in their average time. */
const CONFIRMATION_WEIGHT = 1 / 8

type PullerOptions = WorkloadOptions<'stream' | 'consumer' | 'batch'>
/** A message that waits for its turn. `storedAt` is when the stream stored it, by `clock()`. */
type Delayed = {
  reply: Buffer
  sequence: number
  bytes: number
  storedAt?: number
  deliveries: number
}

/** Everything in which `js consume` and `js fetch` differ. */
type PullMode = {
  /** More messages are requested when at most this part of a batch is expected or waiting. */
  refillAt: number
  /** Whether to request in the middle of a chunk, and before the acknowledgements. */
  requestsEarly: boolean
  /** Measures the latency of whole fetches. */
  fetchTimer?: FetchTimer
  /** By how much (ms) the server's clock is ahead. If set, each message has a latency. */
  serverOffset?: number
}

/** `bench js consume`: requests more messages when half of --batch has arrived. */
export function consumeMessages(options: PullerOptions): Workload {
  return new Puller(options, {
    refillAt: 1 / 2,
    requestsEarly: options.plan.batch >= MIN_EARLY_BATCH,
    serverOffset: options.facts.serverOffset,
  })
}

/** `bench js fetch`: requests more messages when all have arrived. */
export function fetchMessages(options: PullerOptions): Workload {
  return new Puller(options, {
    refillAt: 0,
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
  private readonly confirmsEach: boolean
  private readonly delivery = new Delivery()
  private readonly inbox: PullInbox
  private readonly acks: Acks
  /** With --sleep or --doubleack, messages wait here until it is their turn. */
  private readonly delayed: DelayedQueue<Delayed> | undefined
  /** With --doubleack: the average wait (ms) for a confirmation, once there was one. */
  private confirmationTime: number | undefined
  /** When the current read of the socket arrived; 0 if it had no response for this client yet. */
  private chunkTime = 0

  constructor(options: PullerOptions, mode: PullMode) {
    const {plan, client} = options
    const {acks, doubleAck = false} = plan.consumer
    this.options = options
    this.inbox = new PullInbox(options, this)
    this.mode = mode
    this.acknowledges = acks !== 'none'
    this.confirmsEach = doubleAck && this.acknowledges

    this.acks = new Acks(client, {
      coversAll: acks === 'all',
      // With --doubleack, messages count now. Otherwise they are counted already, and adding 0 only
      // extends the measured time to the confirmation.
      onConfirmed: (messages, bytes) =>
        client.run?.tally.addMessages(doubleAck ? messages : 0, doubleAck ? bytes : 0),
    })
    this.delayed =
      plan.sleep || this.confirmsEach
        ? new DelayedQueue(plan.sleep ?? 0, (message) => this.handleDelayed(message))
        : undefined
  }

  async work(run: ClientRun): Promise<void> {
    const check = onlyWhileConnected(this.options.client, (hasReconnected) =>
      this.recover(hasReconnected),
    )
    this.inbox.openAnew()
    await withPeriodicCheck(check, this.pull(run))
    this.acks.reset()
  }

  private async pull(run: ClientRun): Promise<void> {
    this.requestMore()
    await this.options.client.waitForEndOfReceiving(run)
    for (const {reply, deliveries} of this.delayed?.items.splice(0) ?? []) {
      this.reject(reply.toString(), deliveries)
    }
    await run.waitUnlessAbandoned(this.inbox.close())
    this.mode.fetchTimer?.end(run, run.tally.ended)
    await run.waitUnlessAbandoned(this.acks.confirmAll())
  }

  /** Requests messages from the pool if the client has few left. Ends its run if none remain. */
  private requestMore(): void {
    const {inbox, options, delayed, mode} = this
    const {client, plan, pool} = options
    const {run} = client
    if (!run || run.isOver || !inbox.canAsk) return

    const limit = this.limitBatch()
    const confirming = this.confirmsEach && !this.acks.areConfirmed ? 1 : 0
    const unfinished = inbox.expected + (delayed?.items.length ?? 0) + confirming
    if (unfinished > limit * mode.refillAt) return
    // A slow worker, whose batch is limited, has only one request at a time. The server serves
    // requests in turn, so with two it would get twice its share.
    if (limit < plan.batch && inbox.expected > 0) return

    const wanted = pool.take(limit - unfinished, plan.clients)
    if (wanted === 0) {
      if (unfinished === 0) run.allReceived.resolve()
      return
    }

    mode.fetchTimer?.begin()
    const asked = inbox.ask(wanted)
    pool.giveBack(wanted - asked)
  }

  /** A client holds no more messages than it finishes in half of the ack wait, and in the run. */
  private limitBatch(): number {
    const {plan, facts, client} = this.options
    const ackWait = Number(facts.consumer?.ack_wait ?? 0) / NS_PER_MS
    if (!this.delayed || ackWait === 0) return plan.batch
    if (this.confirmsEach && this.confirmationTime === undefined) return 1

    const perMessage = (plan.sleep ?? 0) + (this.confirmationTime ?? 0)
    const time = Math.min(ackWait / 2, client.currentRun.endsAt - clock())
    return Math.max(1, Math.min(plan.batch, Math.floor(time / perMessage)))
  }

  /** Called for each message or status that answers a pull request. */
  message(frame: Frame): void {
    const {delivery, delayed, inbox, mode} = this
    const {run} = this.options.client

    if (!delivery.read(frame)) {
      if (run) this.handleStatus(inbox.takeStatus(frame))
      return
    }

    if (!run || !inbox.isCurrentResponse(frame) || (delayed && run.isOver)) {
      this.reject(frame.reply, delivery.deliveries)
      return
    }

    this.chunkTime ||= clock()
    mode.fetchTimer?.countMessage()
    inbox.countMessage(frame)
    const {chunk, replyStart, replyEnd} = frame
    const sequence = Number(delivery.sequence)
    const bytes = frame.end - frame.headersStart
    if (delivery.deliveries > 1 && this.countRedelivery(run, sequence)) return

    const storedAt = mode.serverOffset === undefined ? undefined : delivery.time - mode.serverOffset
    if (delayed) {
      const reply = Buffer.from(chunk.subarray(replyStart, replyEnd))
      delayed.add({reply, sequence, bytes, storedAt, deliveries: delivery.deliveries}, run.signal)
      return
    }

    recordLatency(run, storedAt, this.chunkTime)
    this.countAndAcknowledge(chunk, replyStart, replyEnd, sequence, bytes)
    // One chunk can hold the whole batch, and the server would be idle until its end.
    const isRefillDue = inbox.expected === Math.floor(this.options.plan.batch * mode.refillAt)
    if (mode.requestsEarly && isRefillDue) this.acknowledgeAndRequest()
  }

  /**
   * Counts a redelivered message. Returns true for a duplicate, which this client still holds or
   * has just acknowledged. Its place then goes back to the pool, because another message is needed.
   */
  private countRedelivery({tally}: ClientRun, sequence: number): boolean {
    tally.redelivered++
    const isKnown =
      this.acks.isUnconfirmed(sequence) ||
      this.delayed?.items.some((message) => message.sequence === sequence)
    if (!isKnown) return false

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
    if (!this.confirmsEach) {
      this.options.client.run?.tally.addMessages(1, bytes, this.chunkTime || clock())
    }
    if (this.acknowledges) this.acks.add(chunk, replyStart, replyEnd, sequence, bytes)
  }

  private handleDelayed({reply, sequence, bytes, storedAt}: Delayed): Promise<void> | undefined {
    recordLatency(this.options.client.currentRun, storedAt, clock())
    this.countAndAcknowledge(reply, 0, reply.length, sequence, bytes)
    if (this.confirmsEach) return this.confirmAndRequest()
    this.acknowledgeAndRequest()
    return undefined
  }

  private async confirmAndRequest(): Promise<void> {
    const start = clock()
    await this.acks.confirmAll()
    const time = clock() - start
    const average = this.confirmationTime ?? time
    this.confirmationTime = average + (time - average) * CONFIRMATION_WEIGHT
    this.requestMore()
  }

  /**
   * Lets the server deliver a message again, perhaps to another client. After its last delivery,
   * the server would give up on it instead, before the backlog is counted.
   */
  private reject(reply: string, deliveries: number): void {
    const {client, facts} = this.options
    const isLast = deliveries === facts.consumer!.max_deliver
    if (this.acknowledges && client.isConnected && !isLast) {
      client.send(Buffer.from(`PUB ${reply} 4\r\n-NAK\r\n`))
    }
  }

  /** Called after each read of the socket. */
  chunk(): void {
    if (this.chunkTime === 0) return
    this.chunkTime = 0
    if (!this.options.client.run) return
    this.inbox.noteActivity()
    this.acknowledgeAndRequest()
  }

  private acknowledgeAndRequest(): void {
    if (this.mode.requestsEarly) {
      // The server reads in order, so a request behind the acknowledgements would wait for them.
      this.requestMore()
      this.acks.send()
      return
    }

    if (this.hasMoreMessagesSoon) this.acks.sendMostlyUnconfirmed()
    else this.acks.send()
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
    return !this.delayed && !pool.isEmpty && this.delivery.pending > plan.clients * plan.batch
  }

  private handleStatus(status: PullStatus | undefined): void {
    if (!status) return

    const {client, plan, pool, facts} = this.options
    this.chunkTime ||= clock()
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
    this.acks.send()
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
