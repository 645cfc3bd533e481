// A `Link` is what we know of the network path to the server: how much was sent, confirmed and
// received, whether the path is slow, and whether the server is silent. A server processes
// operations in order, and sends in order. So a PONG confirms that the server has everything that
// was sent before the PING, and that everything has arrived that the server had for us then. Every
// flush is a PING, and long transfers add their own. A server is also silent while it receives a
// large message. Then a second connection, the probe, shows whether the server still responds.
import type {NatsConnection} from '@nats-io/nats-core'
import type {Probe} from './probe.ts'
import {Window} from './window.ts'

/** Less data than this delays nothing noticeably, even on a slow link. */
export const SMALL_BYTES = 4 * 1024
/** In bytes per millisecond: 128 kbit/s. Slower links need a longer timeout for large messages. */
export const MIN_RATE = 16
/**
 * During an upload, PINGs show progress. Between two of them is as much data as the link carries in
 * this time, but at least this many bytes.
 */
const UPLOAD_PING_MS = 10
const MIN_UPLOAD_PING_BYTES = 64 * 1024
/** During a download, PINGs show whether the link is slow. They are at least this far apart. */
const DOWNLOAD_PING_MS = 500
const DOWNLOAD_PING_BYTES = 32 * 1024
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
  /** Undefined until the PONG arrives. */
  answeredAt: number | undefined
  /** Whether its connection has ended, so that no PONG will arrive. */
  isLost: boolean
}

const createPing = (): Ping => ({
  sentAt: 0,
  sentBytes: 0,
  receivedBytes: 0,
  answeredAt: undefined,
  isLost: false,
})

/** What a link needs of its connection. */
type LinkConnection = {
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
  readonly peer: LinkConnection
  /** --timeout. */
  readonly timeout: number
  /** The shortest round trip since the last login. */
  roundTrip = 0

  /** Bytes for the server. The connection adds each publication. */
  sentBytes = 0
  /** The part of `sentBytes` that the server has confirmed, or that was lost with a connection. */
  private confirmedBytes = 0
  /** Measures the rate of confirmed bytes. */
  readonly upload = new Window()
  /** A PING is due after this many sent bytes. Each PONG adapts it to the rate of the upload. */
  private bytesPerPing = MIN_UPLOAD_PING_BYTES

  receivedBytes = 0
  /** Measures the rate of received bytes. */
  readonly download = new Window()
  /** When nats.js read the INFO of this connection. */
  private firstDataAt: number | undefined
  /** When data last arrived. `measureSilentWait` also sets it while this program does not read. */
  private lastDataAt = 0

  // A PING begins as `nextPing`, so that a wait can refer to it before it is sent. `notePing` moves
  // it to the end of `unansweredPings`, and `notePong` removes the first of those.
  private nextPing = createPing()
  private unansweredPings: Ping[] = []
  /** The last PING that was sent, even if it is answered. */
  private lastPing = createPing()
  /** When the last answered PING was sent. All that the server had for us then has arrived. */
  private caughtUpUntil = 0

  private wasSlow = false
  /** The number of downloads that need to know whether the link is slow. */
  private speedWatcherCount = 0
  /** Open from a silence during a long upload until data arrives. */
  private probe: Probe | undefined
  /** When the user was last told why a wait continues. */
  private explainedAt = -Infinity

  constructor(peer: LinkConnection, timeout: number) {
    this.peer = peer
    this.timeout = timeout
  }

  /** How many bytes a transfer may send before the server has confirmed them. */
  get sendWindow(): number {
    return this.upload.size(this.roundTrip)
  }

  /** How many bytes a transfer may request at a time. */
  get receiveWindow(): number {
    return this.download.size(this.roundTrip)
  }

  /** Bytes that may still be on their way to the server. */
  get unconfirmedBytes(): number {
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
    return this.bytesWithoutPing >= this.bytesPerPing
  }

  /** Sent bytes that are not confirmed, and that no PING on its way will confirm. */
  private get bytesWithoutPing(): number {
    return (
      this.sentBytes - Math.max(this.confirmedBytes, this.unansweredPings.at(-1)?.sentBytes ?? 0)
    )
  }

  /** Keeps `isSlow` up to date until the returned function is called. */
  watchSpeed(): () => void {
    this.speedWatcherCount++
    return () => void this.speedWatcherCount--
  }

  /** To be called for each attempt to connect. What was in flight is lost. */
  restart(): void {
    this.noteIfSlow()
    this.endProbe()
    for (const ping of [...this.unansweredPings, this.nextPing]) ping.isLost = true
    this.unansweredPings = []
    this.nextPing = createPing()
    this.confirmedBytes = this.sentBytes
    this.firstDataAt = undefined
  }

  /** nats.js answers the INFO with CONNECT and PING at once, so the login takes a round trip. */
  noteLogin(): void {
    this.roundTrip = this.lastDataAt - (this.firstDataAt ?? this.lastDataAt)
  }

  noteReceived(bytes: number): void {
    const now = performance.now()
    this.receivedBytes += bytes
    this.lastDataAt = now
    this.firstDataAt ??= now
    this.download.add(bytes, now)
    this.endProbe()

    const {sentAt, receivedBytes} = this.lastPing
    const isDownloadPingDue =
      now - sentAt >= DOWNLOAD_PING_MS && this.receivedBytes - receivedBytes >= DOWNLOAD_PING_BYTES
    if (isDownloadPingDue && this.speedWatcherCount > 0 && this.unansweredPings.length === 0) {
      this.peer.ping()
    }
  }

  /** The server has answered something that was sent when `this.sentBytes` had this value. */
  noteConfirmed(sentBytes: number, sentAt?: number): void {
    if (sentBytes <= this.confirmedBytes) return
    this.upload.add(sentBytes - this.confirmedBytes, this.lastDataAt, sentAt)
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

    ping.answeredAt = this.lastDataAt
    this.caughtUpUntil = ping.sentAt
    this.roundTrip = Math.max(0, Math.min(this.roundTrip, this.lastDataAt - ping.sentAt))
    this.noteConfirmed(ping.sentBytes, ping.sentAt)
    this.bytesPerPing = Math.max(MIN_UPLOAD_PING_BYTES, UPLOAD_PING_MS * this.upload.rate)
  }

  /**
   * The PING whose PONG shows that the server has what was sent so far. This may be one that is not
   * sent yet: most responses arrive before it is needed, and else `sendPingIfUnsent` sends it.
   *
   * @returns undefined if too little data is on its way to matter
   */
  findConfirmingPing(): Ping | undefined {
    if (this.unconfirmedBytes < SMALL_BYTES) return undefined
    return this.bytesWithoutPing < SMALL_BYTES ? this.unansweredPings.at(-1) : this.nextPing
  }

  sendPingIfUnsent(ping: Ping): void {
    if (ping === this.nextPing) this.peer.ping()
  }

  /**
   * Whether everything has arrived that the server had sent at `time`. If that is unknown, it
   * returns false and makes sure that a PING is on its way, so that a later call can tell.
   */
  checkIfCaughtUp(time: number): boolean {
    if (this.caughtUpUntil >= time) return true
    const newestPingAt = this.unansweredPings.at(-1)?.sentAt ?? 0
    if (newestPingAt < time) this.peer.ping()
    return false
  }

  /**
   * The longest time that the data before the oldest unanswered PING may need to reach the server.
   * Without such a PING, all unconfirmed data counts. The operating system accepts a message long
   * before the server has all of it, and until then the server does not respond to it.
   */
  get uploadTime(): number {
    const bytes = (this.oldestPing?.sentBytes ?? this.sentBytes) - this.confirmedBytes
    if (bytes < SMALL_BYTES) return 0
    // Half the measured rate allows for a link that has become slower.
    return bytes / Math.max(MIN_RATE, this.upload.rate / 2) + this.roundTrip
  }

  /**
   * Whether the server has sent nothing for the timeout, although a response was expected. During
   * the `uploadTime`, that only counts if the probe gets no answer either. This may open the probe.
   */
  checkIfSilent(waitStart: number): boolean {
    const {timeout, uploadTime} = this
    this.probeIfSilent(waitStart)
    const silence = this.measureSilentWait(waitStart)
    if (silence < timeout) return false
    return silence >= uploadTime || this.probe?.isUnanswered(timeout / 2) === true
  }

  /**
   * A stuck server must not get all the time that a large message may need. The probe opens after a
   * quarter of the timeout and gets half of it, so that its result can be known at the timeout.
   */
  probeIfSilent(waitStart: number): void {
    const {timeout} = this
    const isLongUpload = this.uploadTime > timeout
    if (!isLongUpload || !this.peer.isConnected()) return
    if (this.measureSilentWait(waitStart) >= timeout / 4) this.probe ??= this.peer.probe()
  }

  get timeSinceData(): number {
    return performance.now() - this.lastDataAt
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
  private measureSilentWait(waitStart: number): number {
    const now = performance.now()
    if (this.peer.isPaused()) this.lastDataAt = now
    const waitsSince = Math.min(waitStart, this.oldestPing?.sentAt ?? waitStart)
    return now - Math.max(waitsSince, this.lastDataAt)
  }

  private noteIfSlow(): void {
    const ping = this.oldestPing
    if (!ping) return

    const bytes = this.receivedBytes - ping.receivedBytes
    const delay = this.lastDataAt - ping.sentAt - this.roundTrip
    if (delay >= SLOW_MS && bytes >= SMALL_BYTES && bytes < FAST_RATE * delay) this.wasSlow = true
  }
}

/** The link of a connection, which outlives reconnects. */
export const getLink = (nc: NatsConnection): Link =>
  (nc as unknown as {protocol: {link: Link}}).protocol.link
