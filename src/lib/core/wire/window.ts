// A window is the number of bytes that a transfer may have in flight. Too few leave the link idle,
// and too many delay everything else on the connection. So the size follows the rate that the link
// has carried recently. Transfers get it as `sendWindow` and `receiveWindow` of their `Link`.

/**
 * How long the data of a window takes on the link, besides round trips. Servers disconnect a client
 * whose data they cannot write within 10 s, and several transfers may share a connection. This is
 * also the length of one measurement of the rate.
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
/** 5 Gbit/s. A distant link may exceed `MAX_LOCAL_BYTES` as far as this rate needs it. */
const MAX_BYTES_PER_MS = 640 * 1024
/** Shorter measurements count as this long, because slow links let a burst pass at once. */
const MIN_MEASURED_MS = 100

/** Measures one direction of a link, and says how much data a transfer may have in flight. */
export class Window {
  /** The start of the current measurement, and the bytes that the link has carried since. */
  private measuredSince = performance.now()
  private measuredBytes = 0
  /** The result of the last complete measurement, in bytes per millisecond. */
  private previousRate = 0

  /**
   * To be called when the link has carried data.
   *
   * @param sentAt when the data was sent, if that is known
   */
  add(bytes: number, now: number, sentAt = 0): void {
    // If the measurement has little besides this data, the link was idle before it was sent. That
    // time is left out, because it would make the link seem slow.
    if (this.measuredBytes < bytes / 2) this.measuredSince = Math.max(this.measuredSince, sentAt)
    this.measuredBytes += bytes
    if (now - this.measuredSince < WINDOW_MS) return

    this.previousRate = this.measuredBytes / (now - this.measuredSince)
    this.measuredSince = now
    this.measuredBytes = 0
  }

  /** Bytes per millisecond that the link has carried recently. It may be able to carry more. */
  get rate(): number {
    const elapsed = Math.max(MIN_MEASURED_MS, performance.now() - this.measuredSince)
    return Math.max(this.previousRate, this.measuredBytes / elapsed)
  }

  /**
   * In bytes. A larger window raises the measured rate, and that in turn the next window. So it
   * grows with each round trip until the link is full.
   *
   * @param roundTrip in milliseconds
   */
  size(roundTrip: number): number {
    const bytesForRate = this.rate * (WINDOW_MS + WINDOW_ROUND_TRIPS * roundTrip)
    const maxUsefulBytes = Math.max(MAX_LOCAL_BYTES, roundTrip * MAX_BYTES_PER_MS)
    return Math.floor(Math.max(MIN_BYTES, Math.min(bytesForRate, maxUsefulBytes, MAX_BYTES)))
  }
}
