// Writes to pipes and sockets without blocking the program. The descriptor of stdout is shared with
// other processes, and so is its blocking mode. There are three cases:
// - A pipe on Linux is opened again, which gives a private, non-blocking descriptor.
// - With a shared descriptor, writes that have to wait use a socket of node:net in Node, and a
//   thread in Bun (the runtime of the executable).
// - Windows is the exception: writes block there. A thread gets only the rest of a partial write.
import {closeSync, fstatSync, write, writeSync} from 'node:fs'
import type {Socket} from 'node:net'
import {isWindows, reopenPipe} from './platform.ts'

/** Time between two attempts to write to a full pipe that another process made non-blocking. */
const RETRY_MS = 2
/** Bytes that an output takes without a reader. A short command writes no more. */
const FREE_BYTES = 16 * 1024
/** The space that a socket needs for each write, beside its bytes. */
const WRITE_OVERHEAD = 256

export type Pipe = {
  kind: 'pipe' | 'socket'
  /** The same for all descriptors of the pipe. */
  id: string
}

type Done = (error?: Error | null) => void

/**
 * Returns undefined for files and devices, which have no reader that can stall or exit. A Windows
 * console can look like a pipe.
 */
export function findPipe(fd: number): Pipe | undefined {
  try {
    const stats = fstatSync(fd)
    const id = isWindows || !stats.ino ? String(fd) : `${stats.dev}:${stats.ino}`
    if (stats.isFIFO()) return {kind: 'pipe', id}
    if (stats.isSocket()) return {kind: 'socket', id}
    if (stats.isFile() || stats.isCharacterDevice()) return undefined
  } catch {
    // On Windows, some outputs have no status.
  }
  return isWindows ? {kind: 'pipe', id: String(fd)} : undefined
}

/** Writes to a pipe or socket: at once if it has room, and otherwise in the background. */
export class PipeWriter {
  /** Whether the descriptor is a non-blocking one of our own, as for pipes on Linux. */
  readonly isPrivate: boolean
  private readonly fd: number
  /**
   * Bytes that a shared descriptor is still expected to take without blocking. This never rises,
   * because the progress of the reader is unknown. It saves a short command a socket or thread.
   */
  private remainingFreeBytes = FREE_BYTES
  /** Opened by the first `writeLater`. From then on, the descriptor is non-blocking. */
  private socket: Socket | undefined

  constructor(fd: number, {kind}: Pipe) {
    const reopened = kind === 'pipe' ? reopenPipe(fd) : undefined
    this.isPrivate = reopened !== undefined
    this.fd = reopened ?? fd
  }

  /** Returns how many bytes could be written without waiting. */
  writeNow(bytes: Uint8Array): number {
    this.remainingFreeBytes -= bytes.length + WRITE_OVERHEAD
    const mayBlock = !this.isPrivate && !this.socket && this.remainingFreeBytes < 0
    // Windows does not show that two descriptors are one pipe, so waiting would mix up `2>&1`.
    if (mayBlock && !isWindows) return 0

    try {
      return writeSync(this.fd, bytes)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return 0
      throw error
    }
  }

  /** Calls `done` when the system has accepted all bytes. */
  writeLater(bytes: Uint8Array, done: Done): void {
    // Node makes a shared output non-blocking, and restores it when it exits. Bun does neither, and
    // on Windows pipes always block.
    if (!this.isPrivate && (EXECUTABLE === 'bun' || isWindows)) {
      writeInThread(this.fd, bytes, done)
    } else {
      this.socket ??= openSocket(this.fd)
      this.socket.write(bytes, done)
    }
  }

  /** A shared descriptor stays open, because other processes may write to it. */
  close(): void {
    if (!this.isPrivate) return
    if (this.socket) this.socket.destroy()
    else closeSync(this.fd)
  }
}

function openSocket(fd: number): Socket {
  const {Socket} = process.getBuiltinModule('node:net')
  // The callback of the write gets the error.
  return new Socket({fd, readable: false, writable: true}).on('error', () => {})
}

/** Writes in the thread pool of the runtime, where blocking does no harm. */
export function writeInThread(fd: number, bytes: Uint8Array, done: Done): void {
  write(fd, bytes, (error, written) => {
    if (error?.code === 'EAGAIN') setTimeout(() => writeInThread(fd, bytes, done), RETRY_MS)
    else if (error || written === bytes.length) done(error)
    else writeInThread(fd, bytes.subarray(written), done)
  })
}
