// Decides when a response, acknowledgement or heartbeat is late. Use a `ResponseWait` for these and
// never a timer, which would also expire because our own data occupies a slow link. `request` of a
// connection does that already. A wait for `ms` milliseconds has these rules:
//
// 1. Its time begins when the data that was sent before has reached the server, which the PONG of a
//    "confirming" PING shows. On a fast link, the time begins at once.
// 2. If other data has arrived meanwhile, the response may be behind more of it. Then the wait only
//    ends when a PING that was sent after its time is answered. The same applies if `ms` is below
//    --timeout, because a distant link can use up so short a time by itself.
// 3. If the server is silent for --timeout, or the connection is lost, no PONG is awaited.
import type {NatsConnection} from '@nats-io/nats-core'
import {setDeadline} from '#core/base/timer.ts'
import {getLink, type Link, type Ping, SMALL_BYTES} from './link.ts'

/** How often a wait is checked while it depends on a PONG. */
const CHECK_MS = 50
/** The confirming PING is sent after a quarter of the wait, and at the latest after this time. */
const MAX_PING_DELAY_MS = 250
/** A PONG that takes less than this, besides the round trip, has not waited behind other data. */
const MAX_UNDELAYED_PONG_MS = 100
/** A wait is explained to the user if it outlasts both its limit and --timeout by this much. */
export const NOTICE_MS = 250

/** The time that a server has had to respond. If it outlasts --timeout, the reason is printed. */
export class ResponseWait {
  private readonly link: Link
  /** The `performance.now()` at which it began. */
  start = 0
  /**
   * Undefined if little data was on its way at the start. The link fills in its times, once it is
   * sent and answered.
   */
  private confirmingPing: Ping | undefined
  /** The bytes that the link had received at the start. */
  private receivedBefore = 0
  /** When a check first found that the wait outlasts both its own limit and --timeout. */
  private pastTimeoutSince: number | undefined

  /** To be created after the request was sent. */
  constructor(nc: NatsConnection) {
    this.link = getLink(nc)
    this.restart()
  }

  restart(): void {
    this.start = performance.now()
    this.confirmingPing = this.link.findConfirmingPing()
    this.receivedBefore = this.link.receivedBytes
    this.pastTimeoutSince = undefined
  }

  /** Whether the server has had `ms` milliseconds. Call it regularly, because it sends PINGs. */
  exceeds(ms: number): boolean {
    if (this.checkIfOver(ms)) return true
    this.explainIfPastTimeout(ms)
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
      const untilPing = this.confirmingPing ? findPingDelay(ms) : Infinity
      // Once its time is up, the wait depends on a PONG, and is checked again and again.
      const untilCheck = left > 0 ? Math.min(left, untilPing) : Math.min(ms, CHECK_MS)
      cancel = setDeadline(untilCheck, check)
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

  /** Whether the data that was sent before the start may still be on its way. */
  private get isSending(): boolean {
    const ping = this.confirmingPing
    return ping !== undefined && ping.answeredAt === undefined && !ping.isLost
  }

  /** Whether the response may be behind other data from the server. */
  private get isReceiving(): boolean {
    const {link} = this
    return link.receivedBytes - this.receivedBefore >= SMALL_BYTES || link.peer.isReceiving()
  }

  /** Also sends the PINGs, and opens the probe, that a later call needs to decide. */
  private checkIfOver(ms: number): boolean {
    const {link, start, confirmingPing} = this
    const now = performance.now()
    if (confirmingPing && this.isSending && now - start >= findPingDelay(ms)) {
      link.sendPingIfUnsent(confirmingPing)
      link.probeIfSilent(start)
    }
    if (now < this.findEarliestEnd(ms)) return false

    if (!link.peer.isConnected() || link.checkIfSilent(start)) return true
    if (this.isSending) return false

    const isBusy = this.isReceiving || link.peer.isPaused()
    const needsLaterPong = isBusy || ms < link.timeout
    return !needsLaterPong || link.checkIfCaughtUp(this.findEarliestEnd(ms))
  }

  /** When the server has had `ms` milliseconds, counted as in rule 1. */
  private findEarliestEnd(ms: number): number {
    const {link, start, confirmingPing} = this
    if (confirmingPing?.answeredAt === undefined) return start + ms

    const {sentAt, answeredAt} = confirmingPing
    const pongDelay = answeredAt - Math.max(start, sentAt) - link.roundTrip
    const isFastLink = pongDelay < MAX_UNDELAYED_PONG_MS
    return (isFastLink ? start : answeredAt) + ms
  }

  private explainIfPastTimeout(ms: number): void {
    const {link, start} = this
    const now = performance.now()
    // While this program does not read, it waits for the reader of its output.
    if (now - start < Math.max(ms, link.timeout) || link.peer.isPaused()) {
      this.pastTimeoutSince = undefined
      return
    }

    this.pastTimeoutSince ??= now
    if (now - this.pastTimeoutSince >= NOTICE_MS) link.explainDelay(this.findReason(ms))
  }

  private findReason(ms: number): string {
    if (this.isSending) return 'the data may still be on its way to the server, if the link is slow'
    if (performance.now() < this.findEarliestEnd(ms)) {
      return 'the data took long to reach the server'
    }
    if (this.isReceiving) return 'data from the server is arriving slowly'
    return 'the server is slow to answer pings'
  }
}

const findPingDelay = (ms: number): number => Math.min(ms / 4, MAX_PING_DELAY_MS)

/**
 * Waits for work that has a longer limit of its own, and prints `reason` if it outlasts --timeout.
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
 * message. Unlike `ResponseWait`, it always sends a PING first. All times are in milliseconds.
 *
 * @param sinceLastSent the time since the message was last sent
 * @param limit the time that the server has for the response
 * @param sinceFirstSent the time since the first attempt to send it, for the notice about --timeout
 */
export function isOverdue(
  nc: NatsConnection,
  sinceLastSent: number,
  limit: number,
  sinceFirstSent = sinceLastSent,
): boolean {
  if (sinceLastSent <= limit) return false

  const link = getLink(nc)
  const sentAt = performance.now() - sinceLastSent
  if (
    link.checkIfCaughtUp(sentAt + limit) ||
    link.checkIfSilent(sentAt) ||
    !link.peer.isConnected()
  ) {
    return true
  }

  if (sinceLastSent >= limit + NOTICE_MS && sinceFirstSent >= link.timeout + NOTICE_MS) {
    link.explainDelay('the link or the server is slow')
  }
  return false
}
