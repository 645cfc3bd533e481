/**
 * How long the data of a window takes on the link, besides round trips. Servers disconnect a client
 * whose data they cannot write within 10 s, and several transfers may share a connection.
 */
const WINDOW_MS = 1500
/** With these, the link stays busy most of the time while a transfer waits for an answer. */
const WINDOW_ROUND_TRIPS = 3
/** Two chunks of an object. */
const MIN_BYTES = 256 * 1024
/** A window waits in memory. On a local network, more is faster only for uploads of objects. */
const MAX_LOCAL_BYTES = 4 * 1024 * 1024
/** Half of what a server buffers for a client, and a quarter of what it does for a stream. */
const MAX_BYTES = 32 * 1024 * 1024
/** 5 Gbit/s. Between the two limits, the window is enough for this rate. */
const MAX_BYTES_PER_MS = 640 * 1024
/** Shorter measurements count as this long, because slow links let a burst pass at once. */
const MIN_MEASURED_MS = 100

/** Measures one direction of a link, and says how much data a transfer may have in flight. */
export class Window {
  /** The current measurement. */
  private start = performance.now()
  private bytes = 0
  private previousRate = 0

  /**
   * To be called when the link has carried data.
   *
   * @param sentAt when it was sent, if that is known. The idle time before a transfer is left out.
   */
  add(bytes: number, now: number, sentAt = 0): void {
    if (this.bytes < bytes / 2) this.start = Math.max(this.start, sentAt)
    this.bytes += bytes
    if (now - this.start < WINDOW_MS) return

    this.previousRate = this.bytes / (now - this.start)
    this.start = now
    this.bytes = 0
  }

  /** Bytes per millisecond that the link has carried recently. It may be able to carry more. */
  get rate(): number {
    const elapsed = Math.max(MIN_MEASURED_MS, performance.now() - this.start)
    return Math.max(this.previousRate, this.bytes / elapsed)
  }

  /**
   * In bytes. It grows with each round trip until the link is full.
   *
   * @param roundTrip in milliseconds
   * @param maxLocalBytes the limit on a local network
   */
  size(roundTrip: number, maxLocalBytes = MAX_LOCAL_BYTES): number {
    const carried = this.rate * (WINDOW_MS + WINDOW_ROUND_TRIPS * roundTrip)
    const useful = Math.max(maxLocalBytes, roundTrip * MAX_BYTES_PER_MS)
    return Math.floor(Math.max(MIN_BYTES, Math.min(carried, useful, MAX_BYTES)))
  }
}
