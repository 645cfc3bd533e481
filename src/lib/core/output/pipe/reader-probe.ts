/** Time for a reader such as `head -1` to exit after it has read what it needs, in milliseconds. */
export const EXIT_MS = 50

/**
 * Provokes a write error if the reader of a pipe has exited, on systems that report its exit only
 * to a write. It holds back the last byte of the output, and sends it when the reader has had time
 * to exit. That write is the probe: the caller learns the result from the error of the pipe.
 */
export class ReaderProbe {
  private readonly send: (bytes: Buffer) => void
  private heldByte: Buffer | undefined
  private timer: NodeJS.Timeout | undefined
  /** The promises of `probed`, with the time of the call, in order. */
  private waiting: {since: number; resolve(): void}[] = []

  constructor(send: (bytes: Buffer) => void) {
    this.send = send
  }

  write(bytes: Buffer): void {
    const whole = this.heldByte ? Buffer.concat([this.heldByte, bytes]) : bytes
    this.heldByte = Buffer.from(whole.subarray(-1))
    this.send(whole.subarray(0, -1))
    // For output that is older than EXIT_MS, this write has served as the probe.
    this.resolveWaitingSince(performance.now() - EXIT_MS)

    clearTimeout(this.timer)
    this.timer = setTimeout(() => this.sendHeldByte(), EXIT_MS)
  }

  /** Resolves when a probe for the output so far has been passed to `send`. */
  probed(): Promise<void> {
    if (!this.heldByte) return Promise.resolve()
    return new Promise((resolve) => this.waiting.push({since: performance.now(), resolve}))
  }

  private sendHeldByte(): void {
    if (this.heldByte) this.send(this.heldByte)
    this.heldByte = undefined
    this.resolveWaitingSince(Infinity)
  }

  private resolveWaitingSince(latest: number): void {
    while (this.waiting[0] && this.waiting[0].since <= latest) this.waiting.shift()?.resolve()
  }
}
