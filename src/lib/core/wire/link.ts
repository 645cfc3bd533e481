import type {NatsConnection} from '@nats-io/nats-core'
import type {Probe} from './probe.ts'
import {Window} from './window.ts'

/** Less data than this delays nothing noticeably, even on a slow link. */
export const SMALL_BYTES = 4 * 1024
/** In bytes per millisecond: 128 kbit/s. Slower links need a longer timeout for large messages. */
export const MIN_RATE = 16
/**
 * During an upload, PINGs show progress. One is sent after as much data as the link carries in this
 * time, or after a minimum number of bytes.
 */
const PING_MS = 10
const MIN_PING_BYTES = 64 * 1024
/** During a download, PINGs show whether the link is slow. */
const SAMPLE_MS = 500
const SAMPLE_BYTES = 32 * 1024
/** A link is slow if a PONG waits this long behind other data. */
const SLOW_MS = 1000
/** 50 Mbit/s: from here on, the 32 MiB that a consumer pushes arrive within the write deadline. */
const FAST_RATE = 6400
/** On a slow link many waits are long, and one notice in this time explains them all. */
const NOTICE_INTERVAL_MS = 30_000

/** Times are those of `performance.now()`. */
export type Ping = {
  sentAt: number
  /** The counters of the link when it was sent. */
  sent: number
  received: number
  answeredAt: number | undefined
}

const createPing = (): Ping => ({sentAt: 0, sent: 0, received: 0, answeredAt: undefined})

/** What a link needs of its connection. */
type Peer = {
  isConnected(): boolean
  /** Whether this program has stopped reading. */
  isPaused(): boolean
  /** Whether only a part of a message has arrived. */
  isReceiving(): boolean
  ping(): void
  probe(): Probe
  delayed(reason: string): void
}

/**
 * What is known about the way to the server and back. A server processes operations in order, and
 * sends in order. So a PONG proves that the server has everything that was sent before the PING,
 * and that everything has arrived that the server had for us then.
 */
export class Link {
  readonly peer: Peer
  /** In milliseconds. */
  readonly timeout: number
  /** The shortest round trip of this connection, in milliseconds. */
  roundTrip = 0
  /** Bytes from the server. */
  received = 0
  /** When the last data arrived, or this program did not read. */
  private activeAt = 0
  /** Bytes for the server, and those that it is known to have. */
  sent = 0
  private confirmed = 0
  readonly upload = new Window()
  readonly download = new Window()
  /** Unanswered PINGs, from the oldest. */
  private pings: Ping[] = []
  private lastPing = createPing()
  private nextPing = createPing()
  /** When the last answered PING was sent. */
  private caughtUpAt = 0
  private loginAt: number | undefined
  private pingBytes = MIN_PING_BYTES
  private wasSlow = false
  /** The number of downloads that need to know whether the link is slow. */
  private watchers = 0
  /** Checks the server during the present silence. */
  private probe: Probe | undefined
  private explainedAt = -Infinity

  constructor(peer: Peer, timeout: number) {
    this.peer = peer
    this.timeout = timeout
  }

  /** How many bytes a transfer may send before the server has confirmed them. */
  get sendWindow(): number {
    return this.upload.size(this.roundTrip)
  }

  /** Like `sendWindow`, with another limit on a local network. */
  sendWindowUpTo(maxLocalBytes: number | undefined): number {
    return this.upload.size(this.roundTrip, maxLocalBytes)
  }

  /** How many bytes a transfer may request at a time. */
  get receiveWindow(): number {
    return this.download.size(this.roundTrip)
  }

  /** Bytes that may still be on their way to the server. */
  get unconfirmed(): number {
    return this.sent - this.confirmed
  }

  get oldestPing(): Ping | undefined {
    return this.pings[0]
  }

  /** Whether the server has ever sent much more than the link could carry at once. */
  get isSlow(): boolean {
    this.checkSpeed()
    return this.wasSlow
  }

  get isPingDue(): boolean {
    return this.bytesAfterPing >= this.pingBytes
  }

  /** Bytes that no answer and no PING follows. */
  private get bytesAfterPing(): number {
    return this.sent - Math.max(this.confirmed, this.pings.at(-1)?.sent ?? 0)
  }

  /** Keeps `isSlow` up to date until the returned function is called. */
  watchSpeed(): () => void {
    this.watchers++
    return () => void this.watchers--
  }

  /** To be called for each attempt to connect. What was in flight is lost. */
  restart(): void {
    this.checkSpeed()
    this.endProbe()
    for (const ping of [...this.pings, this.nextPing]) ping.answeredAt = 0
    this.pings = []
    this.nextPing = createPing()
    this.confirmed = this.sent
    this.loginAt = undefined
  }

  noteLogin(): void {
    this.roundTrip = this.activeAt - (this.loginAt ?? this.activeAt)
  }

  noteReceived(bytes: number): void {
    const now = performance.now()
    this.received += bytes
    this.activeAt = now
    this.loginAt ??= now
    this.download.add(bytes, now)
    this.endProbe()

    const {sentAt, received} = this.lastPing
    const isDue = now - sentAt >= SAMPLE_MS && this.received - received >= SAMPLE_BYTES
    if (isDue && this.watchers > 0 && this.pings.length === 0) this.peer.ping()
  }

  /** The server has answered something that was sent when `sent` had this value. */
  noteConfirmed(sent: number, sentAt?: number): void {
    if (sent <= this.confirmed) return
    this.upload.add(sent - this.confirmed, this.activeAt, sentAt)
    this.confirmed = sent
  }

  notePing(): void {
    const ping = this.nextPing
    ping.sentAt = performance.now()
    ping.sent = this.sent
    ping.received = this.received
    this.pings.push(ping)
    this.lastPing = ping
    this.nextPing = createPing()
  }

  notePong(): void {
    this.checkSpeed()
    const ping = this.pings.shift()
    if (!ping) return

    ping.answeredAt = this.activeAt
    this.caughtUpAt = ping.sentAt
    this.roundTrip = Math.max(0, Math.min(this.roundTrip, this.activeAt - ping.sentAt))
    this.noteConfirmed(ping.sent, ping.sentAt)
    this.pingBytes = Math.max(MIN_PING_BYTES, PING_MS * this.upload.rate)
  }

  /**
   * The PING whose PONG shows that the server has what was sent so far. `request` sends it.
   *
   * @returns undefined if too little data is on its way to matter
   */
  findConfirmation(): Ping | undefined {
    if (this.unconfirmed < SMALL_BYTES) return undefined
    return this.bytesAfterPing < SMALL_BYTES ? this.pings.at(-1) : this.nextPing
  }

  /** Sends a PING of `findConfirmation`, unless that has happened. */
  request(ping: Ping): void {
    if (ping === this.nextPing) this.peer.ping()
  }

  /** Whether everything has arrived that the server had sent at a time. Finds out if unknown. */
  hasCaughtUp(time: number): boolean {
    if (this.caughtUpAt >= time) return true
    if ((this.pings.at(-1)?.sentAt ?? 0) < time) this.peer.ping()
    return false
  }

  /**
   * Milliseconds that the data before the next PING may need to reach the server. A server says
   * nothing until a message is complete, and the operating system accepts it long before.
   */
  get uploadTime(): number {
    const bytes = (this.oldestPing?.sent ?? this.sent) - this.confirmed
    if (bytes < SMALL_BYTES) return 0
    return bytes / Math.max(MIN_RATE, this.upload.rate / 2) + this.roundTrip
  }

  /** Whether the server has sent nothing for the timeout, although something waits since `start`. */
  isSilent(start: number): boolean {
    const {timeout, uploadTime} = this
    this.probeIfSilent(start)
    const silence = this.measureSilence(start)
    if (silence < timeout) return false
    return silence >= uploadTime || this.probe?.isUnanswered(timeout / 2) === true
  }

  /** A stuck server must not get all the time that a large message may need. */
  probeIfSilent(start: number): void {
    const {timeout, peer} = this
    if (this.uploadTime <= timeout || !peer.isConnected()) return
    if (this.measureSilence(start) >= timeout / 4) this.probe ??= peer.probe()
  }

  /** The time since the last data from the server. */
  get silence(): number {
    return performance.now() - this.activeAt
  }

  /** Reports why a wait continues after the timeout. */
  explainDelay(reason: string): void {
    const now = performance.now()
    if (now - this.explainedAt < NOTICE_INTERVAL_MS) return
    this.explainedAt = now
    this.peer.delayed(reason)
  }

  /** To be called when another command takes over the connection. */
  forgetDelay(): void {
    this.explainedAt = -Infinity
  }

  endProbe(): void {
    this.probe?.close()
    this.probe = undefined
  }

  private measureSilence(start: number): number {
    const now = performance.now()
    if (this.peer.isPaused()) this.activeAt = now
    const waitsSince = Math.min(start, this.oldestPing?.sentAt ?? start)
    return now - Math.max(waitsSince, this.activeAt)
  }

  private checkSpeed(): void {
    const ping = this.oldestPing
    if (!ping) return

    const bytes = this.received - ping.received
    const delay = this.activeAt - ping.sentAt - this.roundTrip
    if (delay >= SLOW_MS && bytes >= SMALL_BYTES && bytes < FAST_RATE * delay) this.wasSlow = true
  }
}

/** The link of a connection, which outlives reconnects. */
export const getLink = (nc: NatsConnection): Link =>
  (nc as unknown as {protocol: {link: Link}}).protocol.link
