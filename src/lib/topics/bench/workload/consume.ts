import {CliError, NotFoundError} from '../../../core/base/errors.ts'
import {Delivery} from '../../../core/jetstream/consume/delivery.ts'
import {type PullStatus, readStatus} from '../../../core/jetstream/consume/status.ts'
import {readSlice} from '../../../core/jetstream/read/reader.ts'
import type {Slice} from '../../../core/jetstream/read/slice.ts'
import type {Receiver} from '../../../core/wire/receiver.ts'
import type {Frame} from '../../../core/wire/scanner.ts'
import type {ClientRun} from '../client.ts'
import {clock, sleep, whenAborted} from '../clock.ts'
import {Acks, PullInbox} from './pull-requests.ts'
import {type Workload, type WorkloadOptions, withPeriodicCheck} from './workload.ts'

const RETRY_MS = 250

/** Handles items one after the other, with a pause before each. */
class DelayedQueue<T> {
  items: T[] = []
  /** Pending until the queue is empty, or the signal of the first item is aborted. */
  busy: Promise<void> | undefined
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
    while (this.items.length > 0) {
      await sleep(this.pause, signal)
      if (signal.aborted) break
      const item = this.items.shift()
      if (item !== undefined) this.handle(item)
    }
    this.busy = undefined
  }
}

type Delayed = {reply: Buffer; sequence: number; bytes: number}

/** `bench js consume`: requests more messages when half of --batch has arrived. */
export const consumeMessages = (
  options: WorkloadOptions<'stream' | 'consumer' | 'batch'>,
): Workload => new Puller(options, false)

/** `bench js fetch`: requests more messages when all have arrived. */
export const fetchMessages = (
  options: WorkloadOptions<'stream' | 'consumer' | 'batch'>,
): Workload => new Puller(options, true)

/**
 * Takes messages from a durable consumer that all clients share.
 *
 * A client takes the messages that it requests from the pool, and gives back those that do not
 * arrive. So the clients together receive the planned number, even if the server distributes them
 * unevenly.
 */
class Puller implements Workload, Receiver<void> {
  private readonly options: WorkloadOptions<'stream' | 'consumer' | 'batch'>
  private readonly batch: number
  private readonly fetches: boolean
  private readonly acknowledges: boolean
  private readonly confirmsEach: boolean
  private readonly delivery = new Delivery()
  private readonly inbox: PullInbox
  private readonly acks: Acks
  private readonly delayed: DelayedQueue<Delayed> | undefined
  /** No requests before this time. */
  private waitUntil = 0
  /** The start of the current fetch, and its number of messages. */
  private fetchStart = 0
  private fetched = 0
  private reconnects = 0
  /** Whether the current chunk has responses. */
  private hasResponse = false
  /** Messages that are not counted yet, and their bytes. */
  private messages = 0
  private bytes = 0

  constructor(options: WorkloadOptions<'stream' | 'consumer' | 'batch'>, fetches: boolean) {
    const {plan, client} = options
    const {acks, doubleAck = false} = plan.consumer
    this.options = options
    this.inbox = new PullInbox(options, this)
    this.batch = plan.batch
    this.fetches = fetches
    this.acknowledges = acks !== 'none'
    this.confirmsEach = doubleAck && this.acknowledges

    this.acks = new Acks(client, {
      coversAll: acks === 'all',
      confirmsEach: doubleAck,
      onConfirmed: (messages, bytes) => doubleAck && client.run?.tally.did(messages, bytes),
    })
    this.delayed = plan.sleep
      ? new DelayedQueue(plan.sleep, (message) => this.handleDelayed(message))
      : undefined
  }

  async work(run: ClientRun): Promise<void> {
    this.reconnects = this.options.client.reconnects
    this.waitUntil = 0
    this.inbox.open()
    await withPeriodicCheck(() => this.check(), this.pull(run))
    this.acks.reset()
  }

  private async pull(run: ClientRun): Promise<void> {
    this.request()
    await Promise.race([run.completed, whenAborted(run.signal)])
    for (const {reply} of this.delayed?.items.splice(0) ?? []) this.reject(reply.toString())
    await run.settle(this.inbox.close())
    await run.settle(this.acks.confirmed())
  }

  private request(): void {
    const {inbox, batch, options, delayed} = this
    const {client, plan, pool} = options
    const {run} = client
    if (!run || run.isOver || !client.isConnected || clock() < this.waitUntil) return

    const held = inbox.expected + (delayed?.items.length ?? 0)
    if (held > (this.fetches ? 0 : batch / 2)) return

    const wanted = pool.take(batch - held, plan.clients)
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

    const isCurrent = run !== undefined && inbox.has(frame)
    if (!delivery.read(frame)) {
      if (isCurrent) this.handleStatus(readStatus(frame, inbox.batch))
      return
    }

    if (!isCurrent) {
      this.reject(frame.reply)
      return
    }

    this.hasResponse = true
    this.fetched++
    inbox.tookMessage(frame)
    const {chunk, replyStart, replyEnd} = frame
    const sequence = Number(delivery.sequence)
    const bytes = frame.end - frame.headersStart
    if (delivery.deliveries > 1 && this.isDuplicate(run, sequence)) return

    if (!delayed) {
      this.handle(chunk, replyStart, replyEnd, sequence, bytes)
    } else {
      delayed.add(
        {reply: Buffer.from(chunk.subarray(replyStart, replyEnd)), sequence, bytes},
        run.signal,
      )
    }
  }

  /** Whether this client already has a redelivered message. Then another message is needed. */
  private isDuplicate({tally}: ClientRun, sequence: number): boolean {
    tally.redelivered++
    if (
      !this.acks.has(sequence) &&
      !this.delayed?.items.some((message) => message.sequence === sequence)
    ) {
      return false
    }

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
    this.messages++
    this.bytes += bytes
    if (this.acknowledges) this.acks.add(chunk, replyStart, replyEnd, sequence, bytes)
  }

  private handleDelayed({reply, sequence, bytes}: Delayed): void {
    this.handle(reply, 0, reply.length, sequence, bytes)
    this.count()
    this.request()
  }

  /** Lets the server deliver a message again, perhaps to another client. */
  private reject(reply: string): void {
    const {client} = this.options
    if (this.acknowledges && client.isConnected) {
      client.send(Buffer.from(`PUB ${reply} 4\r\n-NAK\r\n`))
    }
  }

  chunk(): void {
    if (!this.hasResponse) return
    this.hasResponse = false
    if (!this.options.client.run) return
    this.inbox.renew()
    this.count()
    this.request()
  }

  /**
   * Acknowledges and counts messages. With --doubleack, they are counted after the server's
   * confirmation.
   */
  private count(): void {
    const {messages, bytes} = this
    const {tally} = this.options.client.currentRun
    if (messages > 0) {
      this.messages = 0
      this.bytes = 0
      this.acks.send()
      if (!this.confirmsEach) tally.did(messages, bytes)
    }

    if (!this.fetches || this.fetchStart === 0 || this.inbox.expected > 0) return
    // The latency of a fetch without messages would only be its timeout.
    if (this.fetched > 0) tally.latencies.record(clock() - this.fetchStart)
    this.fetchStart = 0
  }

  private handleStatus(status: PullStatus | undefined): void {
    if (!status) return

    const {client, plan, pool, facts} = this.options
    const {meaning, description, code} = status
    const consumer = `consumer ${plan.stream.name} > ${facts.consumer!.name}`
    this.hasResponse = true
    this.inbox.tookStatus()
    if (meaning === 'alive') return

    if (meaning === 'gone') {
      client.fail(new NotFoundError(`${consumer} was deleted`))
    } else if (meaning === 'refused') {
      client.fail(new CliError(`${consumer} rejected a request: ${description} (${code})`))
    } else if (meaning === 'retry') {
      this.waitUntil = clock() + RETRY_MS
      this.abandonRequests()
    } else {
      pool.giveBack(this.inbox.end(status))
    }
  }

  private abandonRequests(): void {
    const {pool, client} = this.options
    pool.giveBack(this.inbox.expected)
    this.fetchStart = 0
    this.inbox.open()
    client.currentRun.tally.retries++
  }

  private check(): void {
    const {acks, inbox} = this
    const {client} = this.options
    const {run, reconnects, isConnected} = client
    if (!run || !isConnected) return

    const isNew = reconnects !== this.reconnects
    this.reconnects = reconnects
    acks.resend(isNew)
    if (run.isOver || !inbox.isOpen) return

    if (isNew || inbox.isLost()) this.abandonRequests()
    this.request()
  }
}

/**
 * `bench js ordered`: each client reads the whole stream with its own ordered consumer (ADR-17).
 */
export function readOrdered({plan, client, facts, warn}: WorkloadOptions<'stream'>): Workload {
  const slice: Slice = {
    stream: plan.stream.name,
    subjects: plan.consumer?.filter ?? [],
    start: {sequence: 1},
    batch: plan.batch,
    retention: facts.retention,
  }
  return {
    async work({tally, share, signal}) {
      let received = 0
      let messages = 0
      let bytes = 0

      const add = (size: number) => {
        messages++
        bytes += size
      }

      const count = () => {
        if (messages === tally.messages) return
        tally.ended = clock()
        tally.did(messages - tally.messages, bytes - tally.bytes)
      }

      const addDelayed = (size: number) => {
        add(size)
        count()
      }

      const delayed = plan.sleep ? new DelayedQueue(plan.sleep, addDelayed) : undefined
      const receiver = {
        message({headersStart, end}: {headersStart: number; end: number}) {
          if (delayed) delayed.add(end - headersStart, signal)
          else add(end - headersStart)
          if (++received < share.count) return false
          count()
          return true
        },
        chunk: count,
        get busy() {
          return delayed?.busy
        },
      }
      if (share.count > 0) await readSlice(client.api, slice, receiver, {warn, interrupt: signal})
      await delayed?.busy
    },
  }
}
