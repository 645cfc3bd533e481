import type {NatsConnection} from '@nats-io/nats-core'
import {setDeadline} from '#core/base/timer.ts'
import {getLink, type Link, type Ping, SMALL_BYTES} from './link.ts'

/** How often a wait is checked while it depends on a PONG. */
const CHECK_MS = 50
/** If data is ahead of a request, a PING after this time finds out when the request has arrived. */
const FIRST_CHECK_MS = 250
/** A PONG that takes less than this, besides the round trip, has not waited behind other data. */
const PROMPT_MS = 100
/** A wait that ends this soon after the timeout needs no explanation. */
export const NOTICE_MS = 250

/**
 * The time that a server has had to respond. All timeouts for responses, acknowledgements and
 * heartbeats use this, so that our own data does not cause them:
 *
 * 1. The time begins when the data that was sent before has reached the server. On a fast link,
 *    it begins at once.
 * 2. If other data has arrived meanwhile, the response may be behind more of it. Then the time is
 *    only over when a PING that was sent at its end is answered. So is a time below `--timeout`,
 *    which a distant link can use up by itself.
 * 3. Neither helps a server that sends nothing for `--timeout`, or a lost connection.
 *
 * A wait that takes longer than `--timeout` prints the reason.
 */
export class ResponseWait {
  private readonly link: Link
  /** The `performance.now()` at which it began. */
  start = 0
  /** Shows when the server has the data that was sent before the start. */
  private confirmation: Ping | undefined
  private receivedBefore = 0
  /** When a check first found that it outlasts the timeout. */
  private extendedAt: number | undefined

  /** To be created after the request was sent. */
  constructor(nc: NatsConnection) {
    this.link = getLink(nc)
    this.restart()
  }

  restart(): void {
    this.start = performance.now()
    this.confirmation = this.link.findConfirmation()
    this.receivedBefore = this.link.received
    this.extendedAt = undefined
  }

  /** Whether the server has had `ms` milliseconds. To be called regularly, because it sends PINGs. */
  exceeds(ms: number): boolean {
    if (this.isOver(ms)) return true
    this.explainExtension(ms)
    return false
  }

  /**
   * Calls `act` once, when the wait exceeds `ms` milliseconds.
   *
   * @returns a function that cancels it
   */
  after(ms: number, act: () => void): () => void {
    let cancel: () => void
    const schedule = () => {
      const left = Math.ceil(this.start + ms - performance.now())
      const limit = this.confirmation ? findFirstCheck(ms) : Infinity
      cancel = setDeadline(left > 0 ? Math.min(left, limit) : Math.min(ms, CHECK_MS), check)
    }
    const check = () => (this.exceeds(ms) ? act() : schedule())

    schedule()
    return () => cancel()
  }

  /** Waits for work, until the wait exceeds `ms` milliseconds. Returns undefined if it is late. */
  within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      const cancel = this.after(ms, () => resolve(undefined))
      work.then(resolve, reject).finally(cancel)
    })
  }

  private get isSending(): boolean {
    return this.confirmation !== undefined && this.confirmation.answeredAt === undefined
  }

  private get isReceiving(): boolean {
    const {received, peer} = this.link
    return received - this.receivedBefore >= SMALL_BYTES || peer.isReceiving()
  }

  private isOver(ms: number): boolean {
    const {link, start, confirmation} = this
    const now = performance.now()
    if (confirmation && this.isSending && now - start >= findFirstCheck(ms)) {
      link.request(confirmation)
      link.probeIfSilent(start)
    }
    if (now < this.findEnd(ms)) return false

    if (!link.peer.isConnected() || link.isSilent(start)) return true
    if (this.isSending) return false

    const isBusy = this.isReceiving || link.peer.isPaused()
    return (ms >= link.timeout && !isBusy) || link.hasCaughtUp(this.findEnd(ms))
  }

  /** The earliest time at which it can be over. */
  private findEnd(ms: number): number {
    const {link, start, confirmation} = this
    if (!confirmation?.answeredAt) return start + ms

    const {sentAt, answeredAt} = confirmation
    const delay = answeredAt - Math.max(start, sentAt) - link.roundTrip
    return (delay < PROMPT_MS ? start : answeredAt) + ms
  }

  private explainExtension(ms: number): void {
    const {link, start} = this
    const now = performance.now()
    // While this program does not read, it waits for the reader of its output.
    if (now - start < Math.max(ms, link.timeout) || link.peer.isPaused()) {
      this.extendedAt = undefined
      return
    }

    this.extendedAt ??= now
    if (now - this.extendedAt >= NOTICE_MS) link.explainDelay(this.findReason(ms))
  }

  private findReason(ms: number): string {
    if (this.isSending) return 'the data may still be on its way to the server, if the link is slow'
    if (performance.now() < this.findEnd(ms)) return 'the data took long to reach the server'
    if (this.isReceiving) return 'data from the server is arriving slowly'
    return 'the server is slow to answer pings'
  }
}

const findFirstCheck = (ms: number): number => Math.min(ms / 4, FIRST_CHECK_MS)

/**
 * Waits for work that has a longer limit of its own, and gives the reason if it outlasts `--timeout`.
 *
 * @param start the `performance.now()` at which the wait began
 */
export function explainIfLate<T>(
  nc: NatsConnection,
  reason: string,
  work: Promise<T>,
  start = performance.now(),
): Promise<T> {
  const link = getLink(nc)
  const left = Math.max(0, start + link.timeout - performance.now())
  const explain = () => {
    // In `nats shell`, the process outlives a command that was interrupted during the wait.
    if (!nc.isClosed()) link.explainDelay(reason)
  }
  return work.finally(setDeadline(left + NOTICE_MS, explain))
}

/**
 * Whether the response to a message is overdue, for benchmarks, which only keep the time of each
 * message. Unlike `ResponseWait`, it always sends a PING first.
 *
 * @param age milliseconds since the message was sent
 * @param waited milliseconds since its first attempt, for the notice about `--timeout`
 */
export function isOverdue(nc: NatsConnection, age: number, ms: number, waited = age): boolean {
  if (age <= ms) return false

  const link = getLink(nc)
  const start = performance.now() - age
  if (link.hasCaughtUp(start + ms) || link.isSilent(start) || !link.peer.isConnected()) return true

  if (age >= ms + NOTICE_MS && waited >= link.timeout + NOTICE_MS) {
    link.explainDelay('the link or the server is slow')
  }
  return false
}
