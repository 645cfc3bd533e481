import type {NatsConnection} from '@nats-io/nats-core'
import {MAX_TIMER_MS} from '../base/timer.ts'
import {getLink, type Link, type Ping, SMALL_BYTES} from './link.ts'

/** How often a wait is checked while it depends on a PONG. */
const CHECK_MS = 50
/** If data is ahead of a request, a PING after this time finds out when the request has arrived. */
const FIRST_CHECK_MS = 250

/**
 * The time that a server has had to respond. All timeouts for responses, acknowledgements and
 * heartbeats use this, so that our own data does not cause them:
 *
 * 1. The time begins when the data that was sent before has reached the server.
 * 2. If other data has arrived meanwhile, the response may be behind more of it. Then the time is
 *    only over when a PING that was sent at its end is answered. So is a time below `--timeout`,
 *    which a distant link can use up by itself.
 * 3. Neither helps a server that sends nothing for `--timeout`, or a lost connection.
 */
export class Wait {
  private readonly link: Link
  private start = 0
  /** Shows when the server has the data that was sent before the start. */
  private confirmation: Ping | undefined
  private receivedBefore = 0

  /** To be created after the request was sent. */
  constructor(nc: NatsConnection) {
    this.link = getLink(nc)
    this.restart()
  }

  restart(): void {
    this.start = performance.now()
    this.confirmation = this.link.findConfirmation()
    this.receivedBefore = this.link.received
  }

  /** Whether the server has had `ms` milliseconds. To be called regularly, because it sends PINGs. */
  exceeds(ms: number): boolean {
    const {link, start, confirmation} = this
    const now = performance.now()
    if (confirmation && now - start >= Math.min(ms, FIRST_CHECK_MS)) link.request(confirmation)
    if (now < this.findEnd(ms)) return false

    if (!link.peer.isConnected() || link.isSilent(start)) return true
    if (confirmation && confirmation.answeredAt === undefined) return false

    const hasReceived = link.received - this.receivedBefore >= SMALL_BYTES
    const isBusy = hasReceived || link.peer.isReceiving() || link.peer.isPaused()
    return (ms >= link.timeout && !isBusy) || link.hasCaughtUp(this.findEnd(ms))
  }

  /**
   * Calls `act` once, when the wait exceeds `ms` milliseconds.
   *
   * @returns a function that cancels it
   */
  after(ms: number, act: () => void): () => void {
    let timer: NodeJS.Timeout
    const schedule = () => {
      const left = Math.ceil(this.findEnd(ms) - performance.now())
      const limit = this.confirmation ? FIRST_CHECK_MS : MAX_TIMER_MS
      timer = setTimeout(check, left > 0 ? Math.min(left, limit) : Math.min(ms, CHECK_MS))
    }
    const check = () => (this.exceeds(ms) ? act() : schedule())

    schedule()
    return () => clearTimeout(timer)
  }

  /** Waits for work, until the wait exceeds `ms` milliseconds. Returns undefined if it is late. */
  within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      const cancel = this.after(ms, () => resolve(undefined))
      work.then(resolve, reject).finally(cancel)
    })
  }

  /** The earliest time at which it can be over. */
  private findEnd(ms: number): number {
    return Math.max(this.start, this.confirmation?.answeredAt ?? 0) + ms
  }
}

/**
 * Whether the response to a message is overdue, for benchmarks, which only keep the time of each
 * message. Unlike `Wait`, it always sends a PING first.
 *
 * @param age milliseconds since the message was sent
 */
export function isOverdue(nc: NatsConnection, age: number, ms: number): boolean {
  if (age <= ms) return false

  const link = getLink(nc)
  const start = performance.now() - age
  return link.hasCaughtUp(start + ms) || link.isSilent(start) || !link.peer.isConnected()
}
