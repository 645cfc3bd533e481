// Writing to pipes and sockets without blocking the program.
import {fstatSync, write} from 'node:fs'
import {Writable} from 'node:stream'
import {isWindows, reopenPipe} from '../../os/platform.ts'
import {beforeEnd} from '../stdout.ts'
import {isTerminal} from '../terminal.ts'

/** Time between two attempts to write to a full pipe that another process made non-blocking. */
const RETRY_MS = 2

/** Returns undefined for files and terminals, which have no reader that can stall or exit. */
export function classifyOutput(fd: number): 'pipe' | 'socket' | undefined {
  try {
    const stats = fstatSync(fd)
    if (stats.isFIFO()) return 'pipe'
    if (stats.isSocket()) return 'socket'
    if (!isWindows || stats.isFile() || stats.isCharacterDevice()) return undefined
  } catch {
    // On Windows, some outputs have no status.
  }
  return (fd === 1 || fd === 2) && isTerminal(fd) ? undefined : 'pipe'
}

export function openPipe(kind: 'pipe' | 'socket', given: number): Writable {
  const fd = kind === 'pipe' ? reopenPipe(given) : undefined
  // Node makes a shared output non-blocking, and restores it when it exits. Bun does neither, and
  // on Windows pipes always block.
  if (fd === undefined && (EXECUTABLE === 'bun' || isWindows)) return new ThreadWriter(given)

  const {Socket} = process.getBuiltinModule('node:net')
  return new Socket({fd: fd ?? given, readable: false, writable: true})
}

/** Writes in the thread pool of the runtime, where blocking does no harm. */
export class ThreadWriter extends Writable {
  private readonly fd: number

  constructor(fd: number) {
    super()
    this.fd = fd
    beforeEnd(() => new Promise((resolve) => this.write('', () => resolve())))
  }

  override _writev(parts: {chunk: Buffer}[], done: (error?: Error | null) => void): void {
    this.writeAll(Buffer.concat(parts.map(({chunk}) => chunk)), done)
  }

  override _write(chunk: Buffer, _: string, done: (error?: Error | null) => void): void {
    this.writeAll(chunk, done)
  }

  private writeAll(bytes: Buffer, done: (error?: Error | null) => void): void {
    if (bytes.length === 0) {
      done()
      return
    }

    write(this.fd, bytes, (error, written) => {
      if (error?.code === 'EAGAIN') setTimeout(() => this.writeAll(bytes, done), RETRY_MS)
      else if (error) done(error)
      else this.writeAll(bytes.subarray(written), done)
    })
  }
}
