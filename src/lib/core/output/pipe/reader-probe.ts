/** Time for a reader such as `head -1` to exit after it has read what it needs, in milliseconds. */
export const EXIT_MS = 50

/**
 * Finds out whether the reader of a pipe is still there, on systems that report its exit only to a
 * write. It keeps the last byte of the output, and writes it when the reader has had time to exit.
 */
export class ReaderProbe {
  private readonly send: (bytes: Buffer) => void
  private kept: Buffer | undefined
  private timer: NodeJS.Timeout | undefined
  private waiting: {since: number; resolve(): void}[] = []

  constructor(send: (bytes: Buffer) => void) {
    this.send = send
  }

  write(bytes: Buffer): void {
    const whole = this.kept ? Buffer.concat([this.kept, bytes]) : bytes
    this.kept = Buffer.from(whole.subarray(-1))
    this.send(whole.subarray(0, -1))
    this.release(performance.now() - EXIT_MS)

    clearTimeout(this.timer)
    this.timer = setTimeout(() => this.writeKept(), EXIT_MS)
  }

  /** Resolves when something was sent that a reader must accept after the output so far. */
  probed(): Promise<void> {
    if (!this.kept) return Promise.resolve()
    return new Promise((resolve) => this.waiting.push({since: performance.now(), resolve}))
  }

  private writeKept(): void {
    if (this.kept) this.send(this.kept)
    this.kept = undefined
    this.release(Infinity)
  }

  private release(before: number): void {
    while (this.waiting[0] && this.waiting[0].since <= before) this.waiting.shift()?.resolve()
  }
}
