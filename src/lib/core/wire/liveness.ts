// Decides when a PING is lost. Then the socket is closed, so that nats.js reconnects.
// - The server is stuck if it sends nothing for the timeout, unless a long upload explains that.
// - If only our direction is blocked, messages still arrive. They excuse a late PONG for as long as
//   they would occupy the slowest link (`MIN_RATE`). The rest of the wait is idle time, and too
//   much of that means that the PING is lost.
// The time in which this program does not read does not count.

import type {NatsConnection} from '@nats-io/nats-core'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {isConnected} from './internals.ts'
import {type Link, MIN_RATE, type Ping} from './link.ts'

const INTERVAL_MS = 250
/** A PING is lost after this many times --timeout of idle time, plus the time for an upload. */
const MAX_IDLE_TIMEOUTS = 6
/** The limit on a link that is never idle. By default, servers wait as long for a PONG. */
const MAX_DELAY_MS = 240_000

/** Checks the oldest unanswered PING regularly, for as long as there is one. */
export class PongWatcher {
  private readonly link: Link
  private readonly disconnect: () => void
  private readonly interval: number
  private timer: NodeJS.Timeout | undefined
  /**
   * `waited` is the time (ms) since `ping` became the oldest unanswered one, and `idle` is the part
   * of that time which received data does not excuse.
   */
  private oldest: {ping?: Ping; waited: number; idle: number} = {waited: 0, idle: 0}
  /**
   * For how much longer the received data would occupy the slowest link. Data adds to it, and time
   * uses it up. It is at most the timeout, so that one burst cannot excuse a long wait.
   */
  private backlogMs = 0
  private previousCheck = {receivedBytes: 0, isSilent: false}

  constructor(link: Link, disconnect: () => void) {
    this.link = link
    this.disconnect = disconnect
    this.interval = Math.min(INTERVAL_MS, Math.ceil(link.timeout / 4))
  }

  /** To be called after each PING. */
  expectPong(): void {
    if (this.timer || !this.link.peer.isConnected()) return
    this.previousCheck = {receivedBytes: this.link.receivedBytes, isSilent: false}
    this.timer = setInterval(() => this.check(), this.interval).unref()
  }

  private check(): void {
    const {oldestPing, peer, receivedBytes, timeout} = this.link
    if (!oldestPing || !peer.isConnected()) {
      this.stop()
      return
    }

    const newBytes = receivedBytes - this.previousCheck.receivedBytes
    const isSilent = this.link.checkIfSilent(oldestPing.sentAt)
    // One silent check is not enough: data may be waiting to be read, and requests must report
    // their timeouts first. If data has arrived between the two checks, this program was only busy.
    const isStuck = isSilent && this.previousCheck.isSilent && newBytes === 0
    this.previousCheck = {receivedBytes, isSilent}

    if (oldestPing !== this.oldest.ping) this.oldest = {ping: oldestPing, waited: 0, idle: 0}
    this.backlogMs = Math.min(timeout, this.backlogMs + newBytes / MIN_RATE)
    // The state above stays up to date during a pause. Only the time is not counted.
    if (peer.isPaused()) return

    this.countInterval()
    if (isStuck || this.isOverdue()) {
      this.stop()
      this.disconnect()
    }
  }

  /** Adds the time between two checks to the wait. What the backlog does not cover is idle. */
  private countInterval(): void {
    const {oldest, interval, backlogMs} = this
    oldest.waited += interval
    oldest.idle += Math.max(0, interval - backlogMs)
    this.backlogMs = Math.max(0, backlogMs - interval)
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
  if (isConnected(nc)) ifSuccessful(nc.flush())
}
