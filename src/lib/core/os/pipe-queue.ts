// Except on Windows, output to a pipe or socket does not block the program, so that it can still
// handle signals and the connection while the reader is slow. What the pipe does not take at once
// waits in a queue. A queue has no limit of its own: a loop that prints must wait for `outputBusy`.
import {untilAborted} from '#core/base/timer.ts'
import {findPipe, PipeWriter} from './pipes.ts'

/** A pipe on Linux takes this many bytes whole or not at all (PIPE_BUF). */
export const ATOMIC_BYTES = 4096
/** Waiting bytes at which producers have to wait. */
const MAX_WAITING_BYTES = 1024 * 1024
/** Smaller buffers are joined before they are written. */
const SMALL_BYTES = 64 * 1024
const NEWLINE = 10

/** The output that waits for the reader of one pipe or socket. */
export class PipeQueue {
  /** The first write error. Later output is discarded. */
  error: Error | undefined
  /**
   * Whether each write ends at a newline, so that a process that is killed leaves no half line in
   * the pipe. That needs more writes, so `OutputStream` turns it off for binary data.
   */
  keepsLines: boolean
  private readonly writer: PipeWriter
  /** Output moves from `waitingBuffers` to `currentBuffer`, whose start is cut off once written. */
  private currentBuffer: Uint8Array = Buffer.alloc(0)
  private waitingBuffers: Uint8Array[] = []
  /** Both count from the start of the queue, so their difference is the number of waiting bytes. */
  private addedBytes = 0
  private writtenBytes = 0
  /** While this is true, the pipe is full, and no other write may begin. */
  private isWritingInBackground = false
  private isClosed = false
  /** The promises of `taken`, in order. Each resolves when `writtenBytes` reaches its position. */
  private readonly waiters: {position: number; resolve: () => void}[] = []
  /** The promise of `busy`, which all callers share until it resolves. */
  private caughtUp: Promise<void> | undefined

  constructor(writer: PipeWriter) {
    this.writer = writer
    // ATOMIC_BYTES holds only for pipes on Linux, and only these have a private descriptor.
    this.keepsLines = writer.isPrivate
  }

  /** The bytes must not be changed afterwards. */
  write(bytes: Uint8Array): void {
    if (this.isClosed || bytes.length === 0) return
    this.waitingBuffers.push(bytes)
    this.addedBytes += bytes.length
    this.writeWaiting()
  }

  get isEmpty(): boolean {
    return this.writtenBytes === this.addedBytes
  }

  /**
   * Undefined until this getter finds MAX_WAITING_BYTES or more waiting. It is then a promise,
   * until the pipe has taken all bytes that waited at that moment.
   */
  get busy(): Promise<void> | undefined {
    if (this.addedBytes - this.writtenBytes >= MAX_WAITING_BYTES) {
      this.caughtUp ??= this.taken()?.then(() => {
        this.caughtUp = undefined
      })
    }
    return this.caughtUp
  }

  /**
   * Resolves when the system has accepted the output so far, or after an `error`. Undefined if that
   * has already happened.
   */
  taken(): Promise<void> | undefined {
    if (this.isEmpty || this.error) return undefined
    return new Promise((resolve) => this.waiters.push({position: this.addedBytes, resolve}))
  }

  /** Discards the output that still waits. Promises of `taken` for it never resolve. */
  close(): void {
    if (!this.isClosed) this.writer.close()
    this.isClosed = true
    this.waitingBuffers = []
  }

  private writeWaiting(): void {
    try {
      while (!this.isWritingInBackground && !this.isEmpty && !this.isClosed) {
        const piece = this.chooseNextWrite()
        const length = this.writer.writeNow(piece)
        this.noteWritten(length)
        if (length < piece.length) this.writeInBackground(piece.subarray(length))
      }
    } catch (error) {
      this.fail(error as Error)
    }
  }

  private writeInBackground(piece: Uint8Array): void {
    this.isWritingInBackground = true
    this.writer.writeLater(piece, (error) => {
      if (this.isClosed) return
      if (error) return this.fail(error)
      this.isWritingInBackground = false
      this.noteWritten(piece.length)
      this.writeWaiting()
    })
  }

  private chooseNextWrite(): Uint8Array {
    if (this.currentBuffer.length === 0) {
      // Joins the small buffers before the first large one. A large one goes alone, without a copy.
      const firstLarge = this.waitingBuffers.findIndex(({length}) => length >= SMALL_BYTES)
      const count = firstLarge < 0 ? this.waitingBuffers.length : Math.max(1, firstLarge)
      const buffers = this.waitingBuffers.splice(0, count)
      this.currentBuffer = buffers.length === 1 ? buffers[0]! : Buffer.concat(buffers)
    }
    return this.keepsLines ? takeWholeLines(this.currentBuffer) : this.currentBuffer
  }

  private noteWritten(length: number): void {
    this.currentBuffer = this.currentBuffer.subarray(length)
    this.writtenBytes += length
    while (this.waiters[0] && this.waiters[0].position <= this.writtenBytes) {
      this.waiters.shift()!.resolve()
    }
  }

  private fail(error: Error): void {
    this.error = error
    this.close()
    for (const {resolve} of this.waiters.splice(0)) resolve()
  }
}

/** Returns as many lines as fit into ATOMIC_BYTES, but at least the first one. */
export function takeWholeLines(bytes: Uint8Array): Uint8Array {
  if (bytes.length <= ATOMIC_BYTES) return bytes
  const last = bytes.lastIndexOf(NEWLINE, ATOMIC_BYTES - 1)
  const end = last < 0 ? bytes.indexOf(NEWLINE, ATOMIC_BYTES) : last
  return end < 0 ? bytes : bytes.subarray(0, end + 1)
}

const queues = new Map<string, PipeQueue>()

/**
 * Returns undefined for files and terminals. Descriptors of the same pipe share a queue, so that
 * `2>&1` keeps its order.
 */
export function findQueue(fd: number): PipeQueue | undefined {
  const pipe = findPipe(fd)
  if (!pipe) return undefined
  if (!queues.has(pipe.id)) queues.set(pipe.id, new PipeQueue(new PipeWriter(fd, pipe)))
  return queues.get(pipe.id)
}

/** Every loop that produces output must wait for this. Undefined if no reader is slow. */
export function outputBusy(): Promise<void> | undefined {
  for (const {busy} of queues.values()) {
    if (busy) return busy
  }
  return undefined
}

/** Like `outputBusy`, for a loop that has work to finish after a signal. */
export async function waitForOutput(signal: AbortSignal): Promise<void> {
  const busy = outputBusy()
  if (busy) await untilAborted(busy, signal)
}

/** Waits until all queues are empty or broken. Their output is lost if the program ends before. */
export async function waitForReaders(): Promise<void> {
  for (const queue of queues.values()) await queue.taken()
}

/**
 * Ends the queues of a command, and discards the output that still waits in them.
 *
 * @returns whether the output is complete. A queue whose pipe is broken does not count against it.
 */
export function closeQueues(): boolean {
  const all = [...queues.values()]
  queues.clear()
  for (const queue of all) queue.close()
  return all.every(({isEmpty, error}) => isEmpty || error)
}
