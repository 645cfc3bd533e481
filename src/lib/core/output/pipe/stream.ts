// `OutputStream` prints many messages without the allocations of `write` in stdout.ts. It copies
// their bytes into one buffer, the block. A flush passes the content of the block to `send`, which
// writes it to a file or terminal at once, or adds it to the queue of a pipe.

import {ATOMIC_BYTES, findQueue, outputBusy, type PipeQueue} from '#core/os/pipe-queue.ts'
import {isBrokenPipe} from '#core/os/platform.ts'
import {writeToDescriptor} from '#core/os/write.ts'
import {sanitize} from '../sanitize.ts'
import {OutputClosed, writeUnbuffered} from '../stdout.ts'
import {isOutputTerminal} from '../terminal.ts'
import {PipeReaderWatcher} from './pipe-reader.ts'
import {ReaderProbe} from './reader-probe.ts'

const BLOCK_BYTES = 256 * 1024
/** Fewer bytes are copied faster by a loop than by `set`, which needs another object. */
const SHORT_BYTES = 64
const NEWLINE = 10

/**
 * Writes many messages to stdout or an open file, in large blocks: when one is full, or after
 * `commit`. A slow pipe does not block the program, which can still handle signals and the
 * connection: the producer has to wait for `busy`.
 */
export class OutputStream {
  /**
   * Rejects with OutputClosed if the reader has exited, or with another write error. Further output
   * is discarded.
   */
  readonly failed: Promise<never>
  /** Undefined for files and terminals. */
  private readonly queue: PipeQueue | undefined
  /** Set by `probeReader`. All bytes then pass through it on their way to `queue`. */
  private probe: ReaderProbe | undefined
  private readonly fd: number
  private readonly isTerminal: boolean
  /** Rejects `failed`, and sets `hasFailed`. */
  private fail!: (error: Error) => void
  private hasFailed = false
  /** Number of bytes that have left through `send`. Those in the block do not count yet. */
  position = 0
  private block = Buffer.allocUnsafe(BLOCK_BYTES)
  private usedBytes = 0
  private isFlushScheduled = false

  /** @param options.isBinary the output has no lines that writes to a pipe should keep whole */
  constructor(fd = 1, {isBinary = false} = {}) {
    this.fd = fd
    this.isTerminal = fd === 1 && isOutputTerminal()
    this.failed = new Promise((_, reject) => {
      this.fail = (error) => {
        this.hasFailed = true
        reject(isBrokenPipe(error) ? new OutputClosed() : error)
      }
    })
    this.failed.catch(() => {})

    this.queue = this.isTerminal ? undefined : findQueue(fd)
    if (this.queue && isBinary) this.queue.keepsLines = false
  }

  /**
   * Copies bytes [start, end), and appends a newline if `endsLine` is set and they have none. On a
   * terminal, they are sanitized as text.
   */
  write(bytes: Uint8Array, start = 0, end = bytes.length, endsLine = false): void {
    if (this.isTerminal) {
      const text = Buffer.from(bytes.subarray(start, end)).toString()
      this.appendText(sanitize(endsLine && !text.endsWith('\n') ? `${text}\n` : text))
    } else {
      this.appendBytes(bytes, start, end, endsLine)
    }
  }

  writeText(text: string): void {
    this.appendText(this.isTerminal ? sanitize(text) : text)
  }

  private appendBytes(bytes: Uint8Array, start: number, end: number, endsLine: boolean): void {
    const length = end - start
    // The 1 is room for a newline.
    if (this.usedBytes + length + 1 > BLOCK_BYTES) this.flushWholeLines()
    if (this.usedBytes + length + 1 > BLOCK_BYTES) {
      // The bytes do not fit even after that flush, so they bypass the block.
      this.flush()
      this.send(Buffer.from(bytes.subarray(start, end)))
    } else if (length < SHORT_BYTES) {
      const {block} = this
      for (let i = start; i < end; i++) block[this.usedBytes++] = bytes[i]!
    } else {
      this.block.set(bytes.subarray(start, end), this.usedBytes)
      this.usedBytes += length
    }

    if (endsLine && (length === 0 || bytes[end - 1] !== NEWLINE)) {
      this.block[this.usedBytes++] = NEWLINE
    }
  }

  private appendText(text: string): void {
    // A UTF-16 unit has at most 3 bytes in UTF-8.
    const maxBytes = text.length * 3
    // `flushWholeLines` can leave nearly ATOMIC_BYTES in the block, so a longer text may not fit.
    if (maxBytes > BLOCK_BYTES - ATOMIC_BYTES) {
      const bytes = Buffer.from(text)
      this.appendBytes(bytes, 0, bytes.length, false)
      return
    }

    if (this.usedBytes + maxBytes > BLOCK_BYTES) this.flushWholeLines()
    this.usedBytes += this.block.write(text, this.usedBytes)
  }

  /**
   * Some systems report that the reader of a pipe has exited only when it is written to. After this
   * call, `taken` also waits until the reader has had time to exit, and fails if it has.
   */
  probeReader(): void {
    const {queue} = this
    if (queue) this.probe ??= new ReaderProbe((bytes) => this.enqueue(queue, bytes))
  }

  /** Waits for `work`, but rejects like `failed`, also if the reader exits between writes. */
  untilReaderExits<T>(work: Promise<T>): Promise<T> {
    const watcher = new PipeReaderWatcher()
    return Promise.race([work, this.failed, watcher.gone]).finally(() => watcher.close())
  }

  /** Writes the pending output at the end of the current turn of the event loop. */
  commit(): void {
    if (this.isFlushScheduled || this.usedBytes === 0) return
    this.isFlushScheduled = true
    setImmediate(() => this.flush())
  }

  /** Resolves when a slow reader has caught up; undefined if there is no need to wait. */
  get busy(): Promise<void> | undefined {
    return outputBusy()
  }

  /**
   * Writes the pending output. Resolves when the operating system has accepted it; undefined if it
   * already has. It rejects like `failed`.
   */
  taken(): Promise<void> | undefined {
    this.flush()
    const {queue, probe} = this
    if (this.hasFailed) return this.failed

    const written = probe ? probe.probed().then(() => queue?.taken()) : queue?.taken()
    return written?.then(() => (this.hasFailed ? this.failed : undefined))
  }

  /** Waits for all output. Nothing is closed, because other processes may share the socket. */
  async end(): Promise<void> {
    if (!this.hasFailed) await this.taken()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.end()
  }

  /** Empties the block, except for an incomplete last line that is shorter than ATOMIC_BYTES. */
  private flushWholeLines(): void {
    const bytes = this.block.subarray(0, this.usedBytes)
    const lastLine = bytes.subarray(bytes.lastIndexOf(NEWLINE) + 1)
    const kept = lastLine.length < ATOMIC_BYTES ? lastLine : Buffer.alloc(0)
    // `kept` is left out of the flush, and then moves to the start of the block. It is a view of
    // the old block, so it stays valid if `flush` allocates a new one.
    this.usedBytes -= kept.length
    this.flush()
    this.usedBytes = kept.copy(this.block)
  }

  private flush(): void {
    this.isFlushScheduled = false
    if (this.usedBytes === 0) return

    const bytes = this.block.subarray(0, this.usedBytes)
    this.usedBytes = 0

    // A queue keeps its bytes until they are written. So it gets a copy of a small part, or else
    // the block itself, which is then replaced.
    const isSmall = bytes.length < BLOCK_BYTES / 4
    if (this.queue && !isSmall) this.block = Buffer.allocUnsafe(BLOCK_BYTES)
    this.send(this.queue && isSmall ? Buffer.from(bytes) : bytes)
  }

  private send(bytes: Buffer): void {
    if (this.hasFailed) return

    this.position += bytes.length
    if (this.probe) this.probe.write(bytes)
    else if (this.queue) this.enqueue(this.queue, bytes)
    else this.writeDirectly(bytes)
  }

  /**
   * Stderr may share the queue, and its failures must not end this stream. So the error of the
   * queue is checked only until these bytes are written.
   */
  private enqueue(queue: PipeQueue, bytes: Buffer): void {
    const failOnQueueError = () => queue.error && this.fail(queue.error)
    queue.write(bytes)
    failOnQueueError()
    void queue.taken()?.then(failOnQueueError)
  }

  /** A terminal needs `writeUnbuffered`, which also handles the console of Windows. */
  private writeDirectly(bytes: Buffer): void {
    try {
      if (this.isTerminal) writeUnbuffered(1, bytes)
      else writeToDescriptor(this.fd, bytes)
    } catch (error) {
      this.fail(error as Error)
    }
  }
}
