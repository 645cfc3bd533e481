// A `Reception` subscribes to Core NATS subjects, numbers the messages, and passes them to a
// `Recipient`. For speed, `tapSubscription` bypasses nats.js and calls the reception directly:
// `message` for each message, `chunk` after all those of one read of the socket, and `error` if a
// subscription is refused or one of these methods throws. While the recipient is `busy`, the socket
// is not read, and messages wait at the server.
import {deferred, type NatsConnection, type Subscription} from '@nats-io/nats-core'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {delay} from '#core/base/timer.ts'
import {confirmSubscriptions, watchConnection} from '#core/connection/watch.ts'
import {duration} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Listener, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {pauseReading, resumeReading, tapSubscription} from '#core/wire/tap.ts'
import {type LimitOptions, ReceptionLimits} from './reception-limits.ts'

/** How long to wait for messages in flight after an interruption. */
const DRAIN_MS = 400
/** The oldest requests without a reply are forgotten beyond this number. */
const MAX_OPEN_REQUESTS = 100_000
/** If the connection is lost this soon after a pause of reading, the pause counts as the cause. */
const SLOW_CONSUMER_WINDOW_MS = 1000

const NO_SUBSCRIPTION = -1

export type ReceptionOptions = LimitOptions & {
  subjects: string[]
  queue?: string
  /** For --match-replies: where replies to the received requests arrive, such as `_INBOX.>`. */
  replySubject?: string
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
  /** Rejects if processing fails after `message` has returned. */
  readonly failed?: Promise<never>
  /** There are no more messages. Resolves when all are processed. */
  end(interrupted: boolean): Promise<void>
}

export type Hooks = {
  /** The server has all subscriptions. */
  ready(): unknown
  reporter: Reporter
  /** The server refused a subscription. Returns whether to continue without it. */
  refused?(error: unknown): boolean
  /** The connection is back after an outage of this duration, whose messages are missing. */
  missed?(milliseconds: number): void
}

/** Subscribes, and passes messages to the recipient until a limit, an interruption or a failure. */
export class Reception implements Listener {
  private readonly options: ReceptionOptions
  private readonly recipient: Recipient
  private readonly hooks: Hooks
  private readonly limits: ReceptionLimits
  /** Reused for all messages. */
  private readonly numbered: Numbered = {number: 0, isReply: false}
  /** For --match-replies: the numbers of unanswered requests, by their reply subject. */
  private readonly openRequests = new Map<string, number>()
  /** Resolved by --count, --wait or an interrupt. Rejected by an error, or a closed connection. */
  private readonly ended = deferred<void>()
  private readonly outages = new Outages()
  private nc!: NatsConnection
  /** The subscription for --match-replies. */
  private replySubscriptionId = NO_SUBSCRIPTION
  /** Whether the socket is not read, because the recipient is busy. Only `chunk` changes it. */
  private isPaused = false
  /** The `performance.now()` at which the last pause ended. */
  private resumedAt = Number.NEGATIVE_INFINITY
  /** Set a little after `ended`: after an interrupt, messages in flight are still passed on. */
  private isClosed = false

  constructor(options: ReceptionOptions, recipient: Recipient, hooks: Hooks) {
    this.options = options
    this.recipient = recipient
    this.hooks = hooks
    // `run` reports a rejection. This keeps Node from treating it as unhandled before that.
    this.ended.catch(() => {})
    // The limits end the reception after --wait, and do not count the time of a pause.
    this.limits = new ReceptionLimits(options, this.ended.resolve, () => this.isPaused)
  }

  async run(nc: NatsConnection, interrupt: AbortSignal): Promise<void> {
    this.nc = nc
    const subscriptions = this.subscribe(nc)
    interrupt.addEventListener('abort', () => this.ended.resolve())
    this.recipient.failed?.catch(this.ended.reject)
    nc.closed().then((error) =>
      this.ended.reject(
        error ?? new CliError('the connection was closed', {exitCode: ExitCode.Unreachable}),
      ),
    )

    const stopWatching = watchConnection(nc, {
      lost: (silence) => this.onDisconnected(silence),
      renewed: () => this.onReconnected(),
    })
    try {
      await Promise.race([confirmSubscriptions(nc), this.ended])
      this.hooks.ready()
      this.limits.startWaitIfNoTrigger()
      this.limits.startTrigger()
      if (interrupt.aborted) this.ended.resolve()
      await this.ended

      if (interrupt.aborted) {
        const drained = Promise.allSettled(
          subscriptions.map((subscription) => subscription.drain()),
        )
        await Promise.race([drained, delay(DRAIN_MS)])
      }
    } finally {
      this.isClosed = true
      this.limits.close()
      resumeReading(nc)
      for (const subscription of subscriptions) {
        if (!subscription.isClosed()) subscription.unsubscribe()
      }
    }

    await this.recipient.end(interrupt.aborted)
    // Only now, so that an outage that ends while the recipient finishes gets its true duration.
    stopWatching()
    const outages = this.outages.summarize()
    if (outages) this.hooks.reporter.inform(outages)
  }

  private subscribe(nc: NatsConnection): Subscription[] {
    const {subjects, queue, count, replySubject, ignore, isWanted} = this.options
    const countsEveryMessage = ignore.length === 0 && !isWanted
    // With a limit at the server, surplus messages go to other members of the queue group.
    const max = count > 0 && countsEveryMessage ? count : undefined
    const subscriptions = subjects.map((subject) => {
      const subscription = tapSubscription(nc, subject, this, {queue, max})
      this.recipient.subscribed?.(subscription.getID(), subject)
      return subscription
    })

    if (replySubject) {
      const subscription = tapSubscription(nc, replySubject, this)
      subscriptions.push(subscription)
      this.replySubscriptionId = subscription.getID()
    }

    return subscriptions
  }

  message(frame: Frame): void {
    if (this.isClosed) return
    const isReply = frame.sid === this.replySubscriptionId
    if (isReply) {
      const requestNumber = this.openRequests.get(frame.subject)
      if (requestNumber === undefined) return
      this.openRequests.delete(frame.subject)
      this.deliver(frame, requestNumber, isReply)
    } else if (this.limits.accept(frame)) {
      const matchesReplies = this.replySubscriptionId !== NO_SUBSCRIPTION
      const hasReplySubject = frame.replyEnd > frame.replyStart
      if (matchesReplies && hasReplySubject) this.expectReply(frame.reply)
      this.deliver(frame, this.limits.received, isReply)
    }
  }

  private expectReply(subject: string): void {
    this.openRequests.set(subject, this.limits.received)
    if (this.openRequests.size > MAX_OPEN_REQUESTS) {
      this.openRequests.delete(this.openRequests.keys().next().value!)
    }
  }

  private deliver(frame: Frame, number: number, isReply: boolean): void {
    this.numbered.number = number
    this.numbered.isReply = isReply
    this.recipient.message(frame, this.numbered)
    if (this.limits.isReached && this.openRequests.size === 0) this.ended.resolve()
  }

  chunk(): void {
    if (this.isClosed) return

    this.limits.chunk()
    this.recipient.chunk?.()

    const {busy} = this.recipient
    if (busy && !this.isPaused) {
      this.isPaused = true
      pauseReading(this.nc)
      busy.then(() => {
        this.isPaused = false
        this.resumedAt = performance.now()
        this.limits.restart()
        resumeReading(this.nc)
      }, this.ended.reject)
    }
  }

  error(thrown: unknown): void {
    if (!this.hooks.refused?.(thrown)) this.ended.reject(thrown)
  }

  private onDisconnected(silenceMs: number): void {
    if (this.isClosed) return

    // A server buffers a limited amount for a connection that does not read, and then closes it
    // without an error.
    const isSlowConsumer =
      this.isPaused || performance.now() - this.resumedAt <= SLOW_CONSUMER_WINDOW_MS
    this.outages.begin(silenceMs, isSlowConsumer)
    if (isSlowConsumer) {
      this.hooks.reporter.inform(
        'The output is read too slowly (slow consumer): the server closed the connection, and messages were lost',
      )
    }
  }

  private onReconnected(): void {
    const milliseconds = this.outages.end()
    this.hooks.missed?.(milliseconds)
  }
}

/** Counts the outages of a connection, for a summary at the end. */
class Outages {
  private count = 0
  private slowConsumerCount = 0
  private totalMs = 0
  /** The `performance.now()` at which the current outage began; 0 without one. */
  private currentStart = 0

  /** @param silenceMs for how long the server was already silent when the outage was noticed */
  begin(silenceMs: number, isSlowConsumer: boolean): void {
    this.count++
    if (isSlowConsumer) this.slowConsumerCount++
    this.currentStart = performance.now() - silenceMs
  }

  /** Returns its duration in milliseconds. */
  end(): number {
    const milliseconds = performance.now() - this.currentStart
    this.totalMs += milliseconds
    this.currentStart = 0
    return milliseconds
  }

  summarize(): string | undefined {
    if (this.count === 0) return undefined
    if (this.currentStart > 0) this.end()

    const slow = this.slowConsumerCount
    const reason = slow > 0 ? ` (${formatTimes(slow)} because the output was read too slowly)` : ''
    return `The connection was lost ${formatTimes(this.count)}${reason}, for ${duration(this.totalMs)} in total: messages published meanwhile are missing`
  }
}

const formatTimes = (times: number) => (times === 1 ? 'once' : `${times} times`)
