import type {NatsConnection} from '@nats-io/nats-core'
import {isConnected} from './internals.ts'
import {type Link, MIN_RATE, type Ping} from './link.ts'

const INTERVAL_MS = 250
/** The time in which the link was idle that adds up to a lost PING, in timeouts. */
const MAX_IDLE_TIMEOUTS = 6
/** After this time, a server disconnects a client whose PONGs are as late. */
const MAX_DELAY_MS = 240_000

/**
 * Disconnects from a server that does not answer a PING, so that nats.js reconnects. Every flush
 * sends a PING. It is lost if the server is silent. If only our direction is blocked, messages
 * still arrive: then it is lost if they are too few to have delayed the PONG for so long. The time
 * while this program does not read does not count.
 */
export class PongWatcher {
  private readonly link: Link
  private readonly disconnect: () => void
  private readonly interval: number
  private timer: NodeJS.Timeout | undefined
  /** The oldest unanswered PING, for how long (ms) it has been that, and the idle part of that time. */
  private oldest: {ping?: Ping; waited: number; idle: number} = {waited: 0, idle: 0}
  /** The milliseconds for which the received data may still keep the slowest link busy. */
  private busy = 0
  /** What the previous check has found. */
  private previous = {received: 0, isSilent: false}

  constructor(link: Link, disconnect: () => void) {
    this.link = link
    this.disconnect = disconnect
    this.interval = Math.min(INTERVAL_MS, Math.ceil(link.timeout / 4))
  }

  /** To be called after each PING. */
  expectPong(): void {
    if (this.timer || !this.link.peer.isConnected()) return
    this.previous = {received: this.link.received, isSilent: false}
    this.timer = setInterval(() => this.check(), this.interval).unref()
  }

  private check(): void {
    const {oldestPing, peer, received, timeout} = this.link
    if (!oldestPing || !peer.isConnected()) {
      this.stop()
      return
    }

    const newBytes = received - this.previous.received
    const isSilent = this.link.isSilent(oldestPing.sentAt)
    // Two checks in a row: data may be waiting to be read, and requests report their timeouts first.
    // If data has arrived between them, this program was busy, and the server was not silent.
    const isStuck = isSilent && this.previous.isSilent && newBytes === 0
    this.previous = {received, isSilent}

    if (oldestPing !== this.oldest.ping) this.oldest = {ping: oldestPing, waited: 0, idle: 0}
    this.busy = Math.min(timeout, this.busy + newBytes / MIN_RATE)
    if (peer.isPaused()) return

    this.countInterval()
    if (isStuck || this.isOverdue()) {
      this.stop()
      this.disconnect()
    }
  }

  private countInterval(): void {
    const {oldest, interval, busy} = this
    oldest.waited += interval
    oldest.idle += Math.max(0, interval - busy)
    this.busy = Math.max(0, busy - interval)
  }

  private isOverdue(): boolean {
    const {idle, waited} = this.oldest
    const maxIdle = MAX_IDLE_TIMEOUTS * this.link.timeout + this.link.uploadTime
    return idle >= maxIdle || waited >= Math.max(maxIdle, MAX_DELAY_MS)
  }

  private stop(): void {
    clearInterval(this.timer)
    this.timer = undefined
  }
}

/**
 * Checks the server after an expected message did not arrive. `PongWatcher` disconnects if it is
 * stuck.
 */
export function checkLiveness(nc: NatsConnection): void {
  if (isConnected(nc)) nc.flush().catch(() => {})
}
