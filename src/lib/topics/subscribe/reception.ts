import {deferred, type NatsConnection, type Subscription} from '@nats-io/nats-core'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {delay, setDeadline} from '#core/base/timer.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {matcher} from '#core/message/subject.ts'
import {duration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Delivered, Listener, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {pauseReading, resumeReading, tapSubscription} from '#core/wire/tap.ts'
import type {Trigger} from './trigger.ts'

/** How long to wait for messages in flight after an interruption. */
const DRAIN_MS = 400
/** The oldest requests without a reply are forgotten beyond this number. */
const OPEN_REQUESTS = 100_000
/** If the connection is lost this soon after a pause, the pause is the reason. */
const SLOW_MS = 1000

export type LimitOptions = {
  /** Messages on these subjects are dropped; wildcards are allowed. */
  ignore: string[]
  /** End after this number of messages; 0 for never. */
  count: number
  /** End after this many milliseconds without a message. */
  wait?: number
  /** Messages for which this returns false are dropped. */
  isWanted?: (frame: Frame, delivered?: Delivered) => boolean
  /** How far the reception got, for a caller that needs this after a failure too. */
  tally?: {
    /** The messages that were not dropped. */
    received: number
    /** Whether the last message of a stream, or of the count, was processed. */
    isComplete?: boolean
  }
  /** Started when the server is ready to send messages. `wait` begins when it has ended. */
  trigger?: Trigger
}

export type ReceptionOptions = LimitOptions & {
  subjects: string[]
  queue?: string
  /** Where to receive replies to the received requests: `_INBOX.>`. */
  replies?: string
}

export type Numbered = {
  /** Counted from 1; a reply has the number of its request. */
  number: number
  isReply: boolean
}

/** Processes received messages. */
export interface Recipient extends Receiver<Numbered> {
  /** A subscription was created; the frames of its messages have this id. */
  subscribed?(id: number, subject: string): void
  /** There are no more messages. Resolves when all are processed. */
  end(interrupted: boolean): Promise<void>
}

export type Hooks = {
  /** The server has all subscriptions. */
  ready(): unknown
  reporter: Reporter
  /** The server refused a subscription. Returns whether to continue without it. */
  refused?(error: unknown): boolean
  /** The connection is back; messages of the last milliseconds are missing. */
  missed?(milliseconds: number): void
}

/** Subscribes, and passes messages to the recipient until a limit, an interruption or a failure. */
export class Reception implements Listener {
  private readonly plan: ReceptionOptions
  private readonly recipient: Recipient
  private readonly hooks: Hooks
  private readonly limits: ReceptionLimits
  /** Reused for all messages. */
  private readonly numbered: Numbered = {number: 0, isReply: false}
  private readonly openRequests = new Map<string, number>()
  private readonly over = deferred<void>()
  private nc!: NatsConnection
  private repliesId = -1
  private paused = false
  private resumed = Number.NEGATIVE_INFINITY
  private closed = false

  constructor(plan: ReceptionOptions, recipient: Recipient, hooks: Hooks) {
    this.plan = plan
    this.recipient = recipient
    this.hooks = hooks
    this.over.catch(() => {})
    this.limits = new ReceptionLimits(plan, this.over.resolve, () => this.paused)
  }

  async run(nc: NatsConnection, interrupt: AbortSignal): Promise<void> {
    this.nc = nc
    const subscriptions = this.subscribe(nc)
    interrupt.addEventListener('abort', () => this.over.resolve())
    nc.closed().then((error) =>
      this.over.reject(
        error ?? new CliError('the connection was closed', {exitCode: ExitCode.Unreachable}),
      ),
    )

    const describeOutages = this.watchOutages(nc)
    try {
      await Promise.race([nc.flush(), this.over])
      this.hooks.ready()
      this.limits.begin()
      this.limits.ready()
      if (interrupt.aborted) this.over.resolve()
      await this.over

      if (interrupt.aborted) {
        const drained = Promise.allSettled(
          subscriptions.map((subscription) => subscription.drain()),
        )
        await Promise.race([drained, delay(DRAIN_MS)])
      }
    } finally {
      this.closed = true
      this.limits.close()
      resumeReading(nc)
      for (const subscription of subscriptions) {
        if (!subscription.isClosed()) subscription.unsubscribe()
      }
    }

    await this.recipient.end(interrupt.aborted)
    const outages = describeOutages()
    if (outages) this.hooks.reporter.inform(outages)
  }

  private subscribe(nc: NatsConnection): Subscription[] {
    const {subjects, queue, count, replies, ignore, isWanted} = this.plan
    // With a limit at the server, surplus messages go to other members of the queue group.
    const max = count > 0 && ignore.length === 0 && !isWanted ? count : undefined
    const subscriptions = subjects.map((subject) => {
      const subscription = tapSubscription(nc, subject, this, {queue, max})
      this.recipient.subscribed?.(subscription.getID(), subject)
      return subscription
    })

    if (replies) {
      const subscription = tapSubscription(nc, replies, this)
      subscriptions.push(subscription)
      this.repliesId = subscription.getID()
    }

    return subscriptions
  }

  message(frame: Frame): void {
    if (this.closed) return
    if (frame.sid === this.repliesId) {
      const request = this.openRequests.get(frame.subject)
      if (request === undefined) return
      this.openRequests.delete(frame.subject)
      this.deliver(frame, request, true)
    } else if (this.limits.accept(frame)) {
      if (this.repliesId >= 0 && frame.replyEnd > frame.replyStart) this.expectReply(frame.reply)
      this.deliver(frame, this.limits.received, false)
    }
  }

  private expectReply(subject: string): void {
    this.openRequests.set(subject, this.limits.received)
    if (this.openRequests.size > OPEN_REQUESTS) {
      this.openRequests.delete(this.openRequests.keys().next().value!)
    }
  }

  private deliver(frame: Frame, number: number, isReply: boolean): void {
    this.numbered.number = number
    this.numbered.isReply = isReply
    this.recipient.message(frame, this.numbered)
    if (this.limits.isReached && this.openRequests.size === 0) this.over.resolve()
  }

  chunk(): void {
    if (this.closed) return

    this.limits.chunk()
    this.recipient.chunk?.()

    const {busy} = this.recipient
    if (busy && !this.paused) {
      this.paused = true
      pauseReading(this.nc)
      busy.then(() => {
        this.paused = false
        this.resumed = performance.now()
        this.limits.restart()
        resumeReading(this.nc)
      }, this.over.reject)
    }
  }

  error(thrown: unknown): void {
    if (!this.hooks.refused?.(thrown)) this.over.reject(thrown)
  }

  /**
   * Watches for outages of the connection. The returned function stops watching, and describes the
   * outages, if any.
   */
  private watchOutages(nc: NatsConnection): () => string | undefined {
    let times = 0
    let slow = 0
    let total = 0
    let since = 0

    const stopWatching = watchConnection(nc, {
      lost: (silence) => {
        if (this.closed) return

        times++
        since = performance.now() - silence

        // A server buffers a limited amount for a connection that does not read, and then closes it
        // without an error.
        if (!this.paused && performance.now() - this.resumed > SLOW_MS) return
        slow++
        this.hooks.reporter.inform(
          'The output is read too slowly (slow consumer): the server closed the connection, and messages were lost',
        )
      },
      renewed: () => {
        const outage = performance.now() - since
        total += outage
        since = 0
        this.hooks.missed?.(outage)
      },
    })

    return () => {
      stopWatching()
      if (times === 0) return undefined
      if (since > 0) total += performance.now() - since
      const reason = slow > 0 ? ` (${often(slow)} because the output was read too slowly)` : ''
      return `The connection was lost ${often(times)}${reason}, for ${duration(total)} in total: messages published meanwhile are missing`
    }
  }
}

const often = (times: number) => (times === 1 ? 'once' : `${times} times`)

/** Counts received messages, and calls `finish` after too long without one. */
export class ReceptionLimits {
  received = 0
  private readonly options: LimitOptions
  private readonly finish: () => void
  /** While messages are processed or reading is paused, the time does not count. */
  private readonly isPaused: () => boolean
  private readonly isIgnored: ((subject: string) => boolean) | undefined
  private receivedBefore = 0
  private lastMessage = 0
  private cancelWait: (() => void) | undefined
  private isClosed = false

  constructor(options: LimitOptions, finish: () => void, isPaused: () => boolean) {
    this.options = options
    this.finish = finish
    this.isPaused = isPaused
    this.isIgnored = options.ignore.length > 0 ? matcher(options.ignore) : undefined
  }

  get isReached(): boolean {
    return this.options.count > 0 && this.received >= this.options.count
  }

  /** Counts a message. Returns false if it is to be dropped. */
  accept(frame: Frame, delivered?: Delivered): boolean {
    if (this.isReached || this.isIgnored?.(frame.subject)) return false
    if (this.options.isWanted?.(frame, delivered) === false) return false
    this.received++
    if (this.options.tally) this.options.tally.received++
    return true
  }

  /** Starts the time limit, unless it has to wait for a trigger. */
  begin(): void {
    if (!this.options.trigger) this.startTimer()
  }

  /** To be called when the server has the subscription or the consumer. */
  ready(): void {
    void this.options.trigger?.start().then(() => this.startTimer())
  }

  private startTimer(): void {
    if (this.isClosed || this.cancelWait) return
    this.restart()
    if (this.options.wait) this.endAfterSilence(this.options.wait)
  }

  /** To be called after all messages of a chunk of the socket. */
  chunk(): void {
    if (this.received !== this.receivedBefore) this.restart()
    this.receivedBefore = this.received
  }

  /** Restarts the time limit. */
  restart(): void {
    this.lastMessage = performance.now()
  }

  close(): void {
    this.isClosed = true
    this.cancelWait?.()
  }

  private endAfterSilence(wait: number): void {
    const left = this.isPaused() ? wait : this.lastMessage + wait - performance.now()
    if (left <= 0) this.finish()
    else this.cancelWait = setDeadline(left, () => this.endAfterSilence(wait))
  }
}
