import {NotFoundError} from '#core/base/errors.ts'
import {Delivery} from '#core/jetstream/read/protocol/delivery.ts'
import type {PullStatus} from '#core/jetstream/read/protocol/status.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import type {Slice} from '#core/jetstream/read/slice.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {clock, sleep} from '../measure/clock.ts'
import type {ClientRun} from './client.ts'
import {Acks, PullInbox} from './pull-requests.ts'
import {
  guardWithConnection,
  type Workload,
  type WorkloadOptions,
  withPeriodicCheck,
} from './workload.ts'

const RETRY_MS = 250
/** With smaller batches, early requests cost more reads and writes than they save time. */
const MIN_EARLY_BATCH = 200
/** Later pauses make up for a late timer, up to this many milliseconds. */
const MAX_CREDIT_MS = 10

/** Handles items one after the other, with a pause before each. */
class DelayedQueue<T> {
  items: T[] = []
  /** Pending until the queue is empty, or the signal of the first item is aborted. */
  busy: Promise<void> | undefined
  /** By how much the pauses so far were too long. A timer waits for at least a millisecond. */
  private credit = 0
  private readonly pause: number
  private readonly handle: (item: T) => void

  constructor(pause: number, handle: (item: T) => void) {
    this.pause = pause
    this.handle = handle
  }

  add(item: T, signal: AbortSignal): void {
    this.items.push(item)
    this.busy ??= this.empty(signal)
  }

  private async empty(signal: AbortSignal): Promise<void> {
    let due = clock() - this.credit
    while (this.items.length > 0) {
      due = Math.max(due, clock() - MAX_CREDIT_MS) + this.pause
      const left = due - clock()
      await (left > 0 ? sleep(left, signal) : undefined)
      if (signal.aborted) break
      this.credit = clock() - due
      const item = this.items.shift()
      if (item !== undefined) this.handle(item)
    }
    this.busy = undefined
  }
}

type PullerOptions = WorkloadOptions<'stream' | 'consumer' | 'batch'>
type Delayed = {reply: Buffer; sequence: number; bytes: number; stored: number; deliveries: number}

/** With --sleep, a client holds no more messages than it finishes in half of the ack wait. */
function limitBatch({plan, facts}: PullerOptions): number {
  const wait = Number(facts.consumer?.ack_wait ?? 0) / 1e6
  if (!plan.sleep || wait === 0) return plan.batch
  return Math.max(1, Math.min(plan.batch, Math.floor(wait / 2 / plan.sleep)))
}

/** `bench js consume`: requests more messages when half of --batch has arrived. */
export const consumeMessages = (options: PullerOptions): Workload => new Puller(options, false)

/** `bench js fetch`: requests more messages when all have arrived. */
export const fetchMessages = (options: PullerOptions): Workload => new Puller(options, true)

/**
 * Takes messages from a durable consumer that all clients share.
 *
 * A client takes the messages that it requests from the pool, and gives back those that do not
 * arrive. So the clients together receive the planned number, even if the server distributes them
 * unevenly.
 */
class Puller implements Workload, Receiver<void> {
  private readonly options: PullerOptions
  private readonly fetches: boolean
  private readonly batch: number
  /** Whether to request in the middle of a chunk, and before the acknowledgements. */
  private readonly requestsEarly: boolean
  /** By how much the server's clock is ahead; Infinity if the latency is not measured. */
  private readonly serverOffset: number
  private readonly acknowledges: boolean
  private readonly confirmsEach: boolean
  private readonly delivery = new Delivery()
  private readonly inbox: PullInbox
  private readonly acks: Acks
  private readonly delayed: DelayedQueue<Delayed> | undefined
  /** The start of the current fetch, and its number of messages. */
  private fetchStart = 0
  private fetched = 0
  /** When the current chunk arrived; 0 before its first response. */
  private chunkTime = 0

  constructor(options: PullerOptions, fetches: boolean) {
    const {plan, client} = options
    const {acks, doubleAck = false} = plan.consumer
    this.options = options
    this.inbox = new PullInbox(options, this)
    this.fetches = fetches
    this.batch = limitBatch(options)
    this.requestsEarly = !fetches && this.batch >= MIN_EARLY_BATCH
    this.serverOffset = options.facts.serverOffset ?? Infinity
    this.acknowledges = acks !== 'none'
    this.confirmsEach = doubleAck && this.acknowledges

    this.acks = new Acks(client, {
      coversAll: acks === 'all',
      confirmsEach: doubleAck,
      // The measured time includes the confirmation, even if the messages are counted already.
      onConfirmed: (messages, bytes) =>
        client.run?.tally.did(doubleAck ? messages : 0, doubleAck ? bytes : 0),
    })
    this.delayed = plan.sleep
      ? new DelayedQueue(plan.sleep, (message) => this.handleDelayed(message))
      : undefined
  }

  async work(run: ClientRun): Promise<void> {
    const check = guardWithConnection(this.options.client, (isNew) => this.check(isNew))
    this.inbox.open()
    await withPeriodicCheck(check, this.pull(run))
    this.acks.reset()
  }

  private async pull(run: ClientRun): Promise<void> {
    this.request()
    await this.options.client.whenReceived(run)
    for (const {reply, deliveries} of this.delayed?.items.splice(0) ?? []) {
      this.reject(reply.toString(), deliveries)
    }
    await run.settle(this.inbox.close())
    this.endFetch(run, run.tally.ended)
    await run.settle(this.acks.confirmed())
  }

  private request(): void {
    const {inbox, options, delayed} = this
    const {client, plan, pool} = options
    const {run} = client
    if (!run || run.isOver || !inbox.canAsk) return

    const held = inbox.expected + (delayed?.items.length ?? 0)
    if (held > (this.fetches ? 0 : this.batch / 2)) return
    // The server serves requests in turn, so a slow worker with two would get twice its share.
    if (this.batch < plan.batch && inbox.expected > 0) return

    const wanted = pool.take(this.batch - held, plan.clients)
    if (wanted === 0) {
      if (held === 0) run.completed.resolve()
      return
    }

    this.fetchStart = clock()
    this.fetched = 0
    pool.giveBack(wanted - inbox.ask(wanted))
  }

  message(frame: Frame): void {
    const {delivery, delayed, inbox} = this
    const {run} = this.options.client

    if (!delivery.read(frame)) {
      if (run) this.handleStatus(inbox.takeStatus(frame))
      return
    }

    if (!run || !inbox.has(frame) || (delayed && run.isOver)) {
      this.reject(frame.reply, delivery.deliveries)
      return
    }

    this.chunkTime ||= clock()
    this.fetched++
    inbox.tookMessage(frame)
    const {chunk, replyStart, replyEnd} = frame
    const sequence = Number(delivery.sequence)
    const bytes = frame.end - frame.headersStart
    if (delivery.deliveries > 1 && this.isDuplicate(run, sequence)) return

    const stored = this.fetches ? -Infinity : delivery.time - this.serverOffset
    if (!delayed) {
      recordLatency(run, stored, this.chunkTime)
      this.handle(chunk, replyStart, replyEnd, sequence, bytes)
      // One chunk can hold the whole batch, and the server would be idle until its end.
      const isHalfDone = inbox.expected === Math.floor(this.batch / 2)
      if (isHalfDone && this.requestsEarly) this.acknowledgeAndRequest()
    } else {
      const reply = Buffer.from(chunk.subarray(replyStart, replyEnd))
      delayed.add({reply, sequence, bytes, stored, deliveries: delivery.deliveries}, run.signal)
    }
  }

  /** Whether this client already has a redelivered message. Then another message is needed. */
  private isDuplicate({tally}: ClientRun, sequence: number): boolean {
    tally.redelivered++
    const isKnown =
      this.acks.has(sequence) ||
      this.delayed?.items.some((message) => message.sequence === sequence)
    if (!isKnown) return false

    tally.duplicates++
    this.options.pool.giveBack(1)
    return true
  }

  private handle(
    chunk: Buffer,
    replyStart: number,
    replyEnd: number,
    sequence: number,
    bytes: number,
  ): void {
    // With --doubleack, a message counts after the server's confirmation.
    if (!this.confirmsEach) this.options.client.run?.tally.did(1, bytes, this.chunkTime || clock())
    if (this.acknowledges) this.acks.add(chunk, replyStart, replyEnd, sequence, bytes)
  }

  private handleDelayed({reply, sequence, bytes, stored}: Delayed): void {
    recordLatency(this.options.client.currentRun, stored, clock())
    this.handle(reply, 0, reply.length, sequence, bytes)
    this.acknowledgeAndRequest()
  }

  /**
   * Lets the server deliver a message again, perhaps to another client. After its last delivery, the
   * server would give up on it instead, before the backlog is counted.
   */
  private reject(reply: string, deliveries: number): void {
    const {client, facts} = this.options
    const isLast = deliveries === facts.consumer!.max_deliver
    if (this.acknowledges && client.isConnected && !isLast) {
      client.send(Buffer.from(`PUB ${reply} 4\r\n-NAK\r\n`))
    }
  }

  chunk(): void {
    if (this.chunkTime === 0) return
    this.chunkTime = 0
    if (!this.options.client.run) return
    this.inbox.renew()
    this.acknowledgeAndRequest()
  }

  private acknowledgeAndRequest(): void {
    if (this.requestsEarly) {
      // The server reads in order, so a request behind the acknowledgements would wait for them.
      this.request()
      this.acks.send()
      return
    }

    this.acks.send()
    if (this.inbox.expected === 0) this.endFetch(this.options.client.currentRun, clock())
    this.request()
  }

  private endFetch({tally}: ClientRun, end: number): void {
    if (!this.fetches || this.fetchStart === 0 || end < this.fetchStart) return
    // The latency of a fetch without messages would only be its timeout.
    if (this.fetched > 0) tally.latencies.record(end - this.fetchStart)
    this.fetchStart = 0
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
      pool.giveBack(this.inbox.end(status))
    }
  }

  private abandonRequests(pause = 0): void {
    const {pool, client} = this.options
    pool.giveBack(this.inbox.expected)
    this.fetchStart = 0
    this.inbox.open(pause)
    client.currentRun.tally.retries++
  }

  private check(isNew: boolean): void {
    const {acks, inbox} = this
    acks.resend(isNew)
    if (this.options.client.currentRun.isOver || !inbox.isOpen) return

    if (isNew || inbox.isLost()) this.abandonRequests()
    this.request()
  }
}

/** Leaves out messages from before the run. The offset of the clock can make a latency negative. */
function recordLatency({startsAt, tally}: ClientRun, stored: number, now: number): void {
  if (stored >= startsAt) tally.latencies.record(Math.max(0, now - stored))
}

/**
 * `bench js ordered`: each client reads the whole stream with its own ordered consumer (ADR-17).
 */
export function readOrdered({plan, client, facts, reporter}: WorkloadOptions<'stream'>): Workload {
  const slice: Slice = {
    stream: plan.stream.name,
    subjects: plan.consumer?.filter ?? [],
    start: {sequence: 1},
    batch: plan.batch,
    retention: facts.retention,
  }
  return {
    async work(run) {
      const {tally, share, signal} = run
      const over = new AbortController()
      void client.whenReceived(run).then(() => over.abort())
      let received = 0
      let now = 0

      const count = (size: number) => tally.did(1, size)
      const delayed = plan.sleep ? new DelayedQueue(plan.sleep, count) : undefined
      const receiver = {
        message({headersStart, end}: {headersStart: number; end: number}) {
          now ||= clock()
          if (delayed) delayed.add(end - headersStart, signal)
          else tally.did(1, end - headersStart, now)
          return ++received >= share.count
        },
        chunk() {
          now = 0
        },
        get busy() {
          return delayed?.busy
        },
      }
      const interrupt = over.signal
      if (share.count > 0) await readSlice(client.api, slice, receiver, {reporter, interrupt})
      await delayed?.busy
    },
  }
}
