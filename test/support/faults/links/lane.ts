/** The payload of a TCP segment. */
const PIECE_BYTES = 1460
/** Pieces that arrive within this time are passed on together, which keeps fast links cheap. */
const TICK_MS = 10
/** A long queue is passed on in fewer steps, which is as good and keeps backlogs cheap. */
const LONG_QUEUE = {ms: 1000, tickMs: 50}

type Piece = {bytes: Buffer; at: number; arrived?: () => void}

/**
 * One direction of a link, on the simulated clock. Its queue has no limit, like the buffers of a
 * tunnel: the sender cannot tell from its socket how far its bytes are.
 */
export class Lane {
  private readonly bytesPerMs: number
  private readonly delay: number
  private readonly deliver: (bytes: Buffer) => void
  private readonly pieces: Piece[] = []
  /** When everything in the queue has been sent. */
  private freeAt = 0
  private timer: NodeJS.Timeout | undefined

  /** @param delay milliseconds from one end to the other */
  constructor(bitsPerSecond: number, delay: number, deliver: (bytes: Buffer) => void) {
    this.bytesPerMs = bitsPerSecond / 8000
    this.delay = delay
    this.deliver = deliver
  }

  get isEmpty(): boolean {
    return this.pieces.length === 0
  }

  /** @param arrived called when the last byte arrives */
  send(bytes: Buffer, arrived?: () => void): void {
    this.freeAt = Math.max(this.freeAt, performance.now())
    for (let start = 0; start < bytes.length; start += PIECE_BYTES) {
      const piece = bytes.subarray(start, start + PIECE_BYTES)
      this.freeAt += piece.length / this.bytesPerMs
      this.pieces.push({bytes: piece, at: this.freeAt + this.delay})
    }
    this.pieces.at(-1)!.arrived = arrived
    this.schedule()
  }

  /** Loses everything on the way. */
  clear(): void {
    this.pieces.length = 0
    clearTimeout(this.timer)
    this.timer = undefined
  }

  private schedule(): void {
    const [first] = this.pieces
    if (this.timer || !first) return

    const tick = this.freeAt - performance.now() > LONG_QUEUE.ms ? LONG_QUEUE.tickMs : TICK_MS
    const due = Math.ceil(first.at / tick) * tick
    this.timer = setTimeout(() => this.arrive(), Math.max(0, Math.ceil(due - performance.now())))
  }

  private arrive(): void {
    const now = performance.now()
    const count = this.pieces.findIndex(({at}) => at > now)
    const pieces = this.pieces.splice(0, count < 0 ? this.pieces.length : count)
    this.timer = undefined
    this.schedule()

    for (const {arrived} of pieces) arrived?.()
    this.deliver(Buffer.concat(pieces.map(({bytes}) => bytes)))
  }
}
