// The link is the way to the server and back. It knows what was sent, confirmed and received,
// whether it is slow, and whether the server is silent. A server processes operations in order, and
// sends in order. So a PONG proves that the server has everything that was sent before the PING,
// and that everything has arrived that the server had for us then. Every flush is a PING, and long
// transfers add their own.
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
/**
 * In bytes per millisecond: 50 Mbit/s. A link with this rate is never slow, because the 32 MiB that
 * a consumer pushes arrive within the write deadline of the server.
 */
const FAST_RATE = 6400
/** On a slow link many waits are long, and one notice in this time explains them all. */
const NOTICE_INTERVAL_MS = 30_000

/** Times are those of `performance.now()`. */
export type Ping = {
  sentAt: number
  /** The counters of the link when it was sent. */
  sentBytes: number
  receivedBytes: number
  /** Undefined until the PONG arrives; 0 if the connection was lost before. */
  answeredAt: number | undefined
}

const createPing = (): Ping => ({sentAt: 0, sentBytes: 0, receivedBytes: 0, answeredAt: undefined})

/** What a link needs of its connection. */
type Peer = {
  isConnected(): boolean
  /** Whether this program has stopped reading. */
  isPaused(): boolean
  /** Whether only a part of a message has arrived. */
  isReceiving(): boolean
  ping(): void
  /** Opens a second connection, which shows whether the server still responds. */
  probe(): Probe
  /** Tells the user why a wait continues after the timeout. */
  delayed(reason: string): void
}

/** Times are in milliseconds, and points in time are those of `performance.now()`. */
export class Link {
  readonly peer: Peer
  /** --timeout. */
  readonly timeout: number
  /** The shortest round trip since the last login. */
  roundTrip = 0
  receivedBytes = 0
  /** When data last arrived, or when this program was last found not to read. */
  private activeAt = 0
  /** Bytes for the server, and those that it is known to have. */
  sentBytes = 0
  private confirmedBytes = 0
  readonly upload = new Window()
  readonly download = new Window()
  /** Unanswered PINGs, from the oldest. */
  private unansweredPings: Ping[] = []
  /** The last PING that was sent, even if it is answered. */
  private lastPing = createPing()
  /** The PING that will be sent next. A wait can already hold it: `notePing` fills it in. */
  private nextPing = createPing()
  /** When the last answered PING was sent. */
  private caughtUpAt = 0
  /** When nats.js read the INFO of this connection. */
  private firstDataAt: number | undefined
  /** During an upload, a PING is due after this many bytes. */
  private bytesPerPing = MIN_PING_BYTES
  private wasSlow = false
  /** The number of downloads that need to know whether the link is slow. */
  private speedWatchers = 0
  /** The second connection, while the server is silent during a long upload. */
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
    return this.sentBytes - this.confirmedBytes
  }

  get oldestPing(): Ping | undefined {
    return this.unansweredPings[0]
  }

  /**
   * Whether a PONG has ever waited `SLOW_MS` behind data that arrived below `FAST_RATE`. The
   * present wait for a PONG counts, too. Once true, it stays true.
   */
  get isSlow(): boolean {
    this.noteIfSlow()
    return this.wasSlow
  }

  get isPingDue(): boolean {
    return this.bytesAfterPing >= this.bytesPerPing
  }

  /** Bytes that no answer and no PING follows. */
  private get bytesAfterPing(): number {
    return (
      this.sentBytes - Math.max(this.confirmedBytes, this.unansweredPings.at(-1)?.sentBytes ?? 0)
    )
  }

  /** Keeps `isSlow` up to date until the returned function is called. */
  watchSpeed(): () => void {
    this.speedWatchers++
    return () => void this.speedWatchers--
  }

  /** To be called for each attempt to connect. What was in flight is lost. */
  restart(): void {
    this.noteIfSlow()
    this.endProbe()
    for (const ping of [...this.unansweredPings, this.nextPing]) ping.answeredAt = 0
    this.unansweredPings = []
    this.nextPing = createPing()
    this.confirmedBytes = this.sentBytes
    this.firstDataAt = undefined
  }

  /** nats.js answers the INFO with CONNECT and PING at once, so the login takes a round trip. */
  noteLogin(): void {
    this.roundTrip = this.activeAt - (this.firstDataAt ?? this.activeAt)
  }

  noteReceived(bytes: number): void {
    const now = performance.now()
    this.receivedBytes += bytes
    this.activeAt = now
    this.firstDataAt ??= now
    this.download.add(bytes, now)
    this.endProbe()

    const {sentAt, receivedBytes} = this.lastPing
    const isSampleDue =
      now - sentAt >= SAMPLE_MS && this.receivedBytes - receivedBytes >= SAMPLE_BYTES
    if (isSampleDue && this.speedWatchers > 0 && this.unansweredPings.length === 0) this.peer.ping()
  }

  /** The server has answered something that was sent when `this.sentBytes` had this value. */
  noteConfirmed(sentBytes: number, sentAt?: number): void {
    if (sentBytes <= this.confirmedBytes) return
    this.upload.add(sentBytes - this.confirmedBytes, this.activeAt, sentAt)
    this.confirmedBytes = sentBytes
  }

  notePing(): void {
    const ping = this.nextPing
    ping.sentAt = performance.now()
    ping.sentBytes = this.sentBytes
    ping.receivedBytes = this.receivedBytes
    this.unansweredPings.push(ping)
    this.lastPing = ping
    this.nextPing = createPing()
  }

  notePong(): void {
    this.noteIfSlow()
    const ping = this.unansweredPings.shift()
    if (!ping) return

    ping.answeredAt = this.activeAt
    this.caughtUpAt = ping.sentAt
    this.roundTrip = Math.max(0, Math.min(this.roundTrip, this.activeAt - ping.sentAt))
    this.noteConfirmed(ping.sentBytes, ping.sentAt)
    this.bytesPerPing = Math.max(MIN_PING_BYTES, PING_MS * this.upload.rate)
  }

  /**
   * The PING whose PONG shows that the server has what was sent so far. This may be one that is not
   * sent yet: most responses arrive before a wait needs it, and otherwise `sendIfUnsent` sends it.
   *
   * @returns undefined if too little data is on its way to matter
   */
  findConfirmingPing(): Ping | undefined {
    if (this.unconfirmed < SMALL_BYTES) return undefined
    return this.bytesAfterPing < SMALL_BYTES ? this.unansweredPings.at(-1) : this.nextPing
  }

  sendIfUnsent(ping: Ping): void {
    if (ping === this.nextPing) this.peer.ping()
  }

  /**
   * Whether everything has arrived that the server had sent at `time`. If that is unknown, it
   * returns false and makes sure that a PING is on its way, so that a later call can tell.
   */
  checkIfCaughtUp(time: number): boolean {
    if (this.caughtUpAt >= time) return true
    if ((this.unansweredPings.at(-1)?.sentAt ?? 0) < time) this.peer.ping()
    return false
  }

  /**
   * Milliseconds that the data before the next PING may need to reach the server. A server says
   * nothing until a message is complete, and the operating system accepts it long before.
   */
  get uploadTime(): number {
    const bytes = (this.oldestPing?.sentBytes ?? this.sentBytes) - this.confirmedBytes
    if (bytes < SMALL_BYTES) return 0
    // Half the measured rate allows for a link that has become slower.
    return bytes / Math.max(MIN_RATE, this.upload.rate / 2) + this.roundTrip
  }

  /**
   * Whether the server has sent nothing for the timeout, although something has waited since
   * `start`. A long upload excuses the silence, unless the probe that this opens gets no answer
   * either.
   */
  checkIfSilent(start: number): boolean {
    const {timeout, uploadTime} = this
    this.probeIfSilent(start)
    const silence = this.measureSilentWait(start)
    if (silence < timeout) return false
    return silence >= uploadTime || this.probe?.isUnanswered(timeout / 2) === true
  }

  /**
   * A stuck server must not get all the time that a large message may need. The probe opens after a
   * quarter of the timeout and gets half of it, so that its result can be known at the timeout.
   */
  probeIfSilent(start: number): void {
    const {timeout, peer} = this
    if (this.uploadTime <= timeout || !peer.isConnected()) return
    if (this.measureSilentWait(start) >= timeout / 4) this.probe ??= peer.probe()
  }

  get timeSinceData(): number {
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

  /**
   * For how long the server has sent nothing while a response or a PONG was expected. The time
   * starts again if this program does not read.
   */
  private measureSilentWait(start: number): number {
    const now = performance.now()
    if (this.peer.isPaused()) this.activeAt = now
    const waitsSince = Math.min(start, this.oldestPing?.sentAt ?? start)
    return now - Math.max(waitsSince, this.activeAt)
  }

  private noteIfSlow(): void {
    const ping = this.oldestPing
    if (!ping) return

    const bytes = this.receivedBytes - ping.receivedBytes
    const delay = this.activeAt - ping.sentAt - this.roundTrip
    if (delay >= SLOW_MS && bytes >= SMALL_BYTES && bytes < FAST_RATE * delay) this.wasSlow = true
  }
}

/** The link of a connection, which outlives reconnects. */
export const getLink = (nc: NatsConnection): Link =>
  (nc as unknown as {protocol: {link: Link}}).protocol.link
