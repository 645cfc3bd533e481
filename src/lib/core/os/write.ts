import {closeSync, fstatSync, writeSync} from 'node:fs'
import {isWindows, reopenPipe} from './platform.ts'

/** A reader that takes nothing for this long (ms) has stalled. */
const STALL_MS = 50
/** More than a pipe holds. */
const LARGE_BYTES = 128 * 1024

/** What a running command does with signals. signals.ts sets it: `--version` must not load that. */
export const signalState = {
  /** After a signal: its error, and the time at which the command must end. */
  interrupted: undefined as {error: Error; deadline: number} | undefined,
  withDefaultSignals: (call: () => unknown) => call(),
}

/**
 * Blocks until all bytes are written. No signal handler can run meanwhile, so if the reader of a
 * pipe stalls, a signal ends the process.
 *
 * @throws Interrupted if the reader stalls after a signal
 */
export function writeToDescriptor(fd: number, bytes: Uint8Array): void {
  const stats = isWindows ? undefined : fstatSync(fd)
  const own = stats?.isFIFO() ? reopenPipe(fd) : undefined
  const {interrupted, withDefaultSignals} = signalState
  try {
    // A blocking descriptor does not show a stall, so assume one where it is likely.
    const mayBlock = own === undefined && (stats?.isFIFO() || stats?.isSocket())
    const isStalled = mayBlock && !interrupted && bytes.length > LARGE_BYTES
    const patience = Math.max(STALL_MS, interrupted ? interrupted.deadline - performance.now() : 0)
    const rest = isStalled ? bytes : writeWhileRead(own ?? fd, bytes, patience)
    if (rest.length === 0) return
    if (interrupted) throw interrupted.error
    withDefaultSignals(() => writeWhileRead(fd, rest, Infinity))
  } finally {
    if (own !== undefined) closeSync(own)
  }
}

/** Returns what is left when a non-blocking descriptor has been full for `patience` ms. */
function writeWhileRead(fd: number, bytes: Uint8Array, patience: number): Uint8Array {
  let rest = bytes
  for (let waited = 0; rest.length > 0 && waited < patience; ) {
    try {
      rest = rest.subarray(writeSync(fd, rest))
      waited = 0
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
      const pause = Math.min(5, waited + 0.02)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pause)
      waited += pause
    }
  }
  return rest
}
