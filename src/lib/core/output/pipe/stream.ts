import {ATOMIC_BYTES, findQueue, outputBusy, type PipeQueue} from '#core/os/pipe-queue.ts'
import {isClosed} from '#core/os/platform.ts'
import {writeToDescriptor} from '#core/os/write.ts'
import {sanitize} from '../sanitize.ts'
import {OutputClosed, writeFully} from '../stdout.ts'
import {isOutputTerminal} from '../terminal.ts'
import {PipeReader} from './pipe-reader.ts'
import {ReaderProbe} from './reader-probe.ts'

const BLOCK_BYTES = 256 * 1024
/** Fewer bytes are copied faster by a loop than by `set`, which needs another object. */
const SHORT = 64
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
  private readonly pipe: PipeQueue | undefined
  private probe: ReaderProbe | undefined
  private readonly fd: number
  private readonly terminal: boolean
  private fail!: (error: Error) => void
  private broken = false
  /** Number of bytes that were passed to the operating system, or wait for it. */
  position = 0
  private block = Buffer.allocUnsafe(BLOCK_BYTES)
  private used = 0
  private scheduled = false

  constructor(fd = 1, {isBinary = false} = {}) {
    this.fd = fd
    this.terminal = fd === 1 && isOutputTerminal()
    this.failed = new Promise((_, reject) => {
      this.fail = (error) => {
        this.broken = true
        reject(isClosed(error) ? new OutputClosed() : error)
      }
    })
    this.failed.catch(() => {})

    this.pipe = this.terminal ? undefined : findQueue(fd)
    if (this.pipe && isBinary) this.pipe.keepsLines = false
  }

  /**
   * Copies bytes [start, end), and appends a newline if `line` is set and they have none. On a
   * terminal, they are sanitized as text.
   */
  write(bytes: Uint8Array, start = 0, end = bytes.length, line = false): void {
    if (this.terminal) {
      const text = Buffer.from(bytes.subarray(start, end)).toString()
      this.putText(sanitize(line && !text.endsWith('\n') ? `${text}\n` : text))
    } else {
      this.put(bytes, start, end, line)
    }
  }

  writeText(text: string): void {
    this.putText(this.terminal ? sanitize(text) : text)
  }

  private put(bytes: Uint8Array, start: number, end: number, line: boolean): void {
    const length = end - start
    if (this.used + length + 1 > BLOCK_BYTES) this.flushLines()
    if (this.used + length + 1 > BLOCK_BYTES) {
      this.flush()
      this.hand(Buffer.from(bytes.subarray(start, end)))
    } else if (length < SHORT) {
      const {block} = this
      for (let i = start; i < end; i++) block[this.used++] = bytes[i]!
    } else {
      this.block.set(bytes.subarray(start, end), this.used)
      this.used += length
    }

    if (line && (length === 0 || bytes[end - 1] !== NEWLINE)) this.block[this.used++] = NEWLINE
  }

  private putText(text: string): void {
    // A UTF-16 unit has at most 3 bytes in UTF-8.
    const most = text.length * 3
    if (most > BLOCK_BYTES - ATOMIC_BYTES) {
      const bytes = Buffer.from(text)
      this.put(bytes, 0, bytes.length, false)
      return
    }

    if (this.used + most > BLOCK_BYTES) this.flushLines()
    this.used += this.block.write(text, this.used)
  }

  /** From now on, `taken` also waits until the reader of a pipe has had time to exit. */
  probeReader(): void {
    const {pipe} = this
    if (pipe) this.probe ??= new ReaderProbe((bytes) => this.enqueue(pipe, bytes))
  }

  /** Waits for `work`, and rejects like `failed`, even if the reader of stdout exits between writes. */
  whileRead<T>(work: Promise<T>): Promise<T> {
    const reader = new PipeReader()
    return Promise.race([work, this.failed, reader.gone]).finally(() => reader.close())
  }

  /** Writes the pending output soon. */
  commit(): void {
    if (this.scheduled || this.used === 0) return
    this.scheduled = true
    setImmediate(() => this.flush())
  }

  /** Resolves when a slow reader has caught up; undefined if there is no need to wait. */
  get busy(): Promise<void> | undefined {
    return outputBusy()
  }

  /**
   * Writes the pending output. Resolves when the operating system has accepted it; undefined if it
   * already has.
   */
  taken(): Promise<void> | undefined {
    this.flush()
    const {pipe, probe} = this
    if (this.broken) return this.failed

    const written = probe ? probe.probed().then(() => pipe?.taken()) : pipe?.taken()
    return written?.then(() => (this.broken ? this.failed : undefined))
  }

  /** Waits for all output. Nothing is closed, because other processes may share the socket. */
  async end(): Promise<void> {
    if (!this.broken) await this.taken()
  }

  /** Empties the block, except for a short last line that is incomplete. */
  private flushLines(): void {
    const bytes = this.block.subarray(0, this.used)
    const rest = bytes.subarray(bytes.lastIndexOf(NEWLINE) + 1)
    const kept = rest.length < ATOMIC_BYTES ? rest : Buffer.alloc(0)
    this.used -= kept.length
    this.flush()
    this.used = kept.copy(this.block)
  }

  private flush(): void {
    this.scheduled = false
    if (this.used === 0) return

    const bytes = this.block.subarray(0, this.used)
    this.used = 0

    // A pipe keeps a buffer until it is written, so the block cannot be reused: a small part is
    // copied, a large one replaced.
    const small = bytes.length < BLOCK_BYTES / 4
    if (this.pipe && !small) this.block = Buffer.allocUnsafe(BLOCK_BYTES)
    this.hand(this.pipe && small ? Buffer.from(bytes) : bytes)
  }

  private hand(bytes: Buffer): void {
    if (this.broken) return

    this.position += bytes.length
    if (this.probe) this.probe.write(bytes)
    else if (this.pipe) this.enqueue(this.pipe, bytes)
    else this.writeDirectly(bytes)
  }

  /** Only its own bytes can fail: stderr may share the queue. */
  private enqueue(pipe: PipeQueue, bytes: Buffer): void {
    const check = () => pipe.error && this.fail(pipe.error)
    pipe.write(bytes)
    check()
    void pipe.taken()?.then(check)
  }

  private writeDirectly(bytes: Buffer): void {
    try {
      if (this.terminal) writeFully(1, bytes)
      else writeToDescriptor(this.fd, bytes)
    } catch (error) {
      this.fail(error as Error)
    }
  }
}
