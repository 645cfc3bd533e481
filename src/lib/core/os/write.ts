import {writeSync} from 'node:fs'
import {findQueue} from './pipe-queue.ts'

/** An output that takes nothing for this long (ms) has stalled. */
const STALL_MS = 50

/**
 * What writes need to know about signals. signals.ts fills this in when a command starts. It is not
 * imported here, because `--version` must not load it.
 */
export const signalState = {
  /** After a signal: its error, and the time at which the command must end. */
  interrupted: undefined as {error: Error; deadline: number} | undefined,
  /** Runs a blocking call without signal handlers, so that a signal ends the process. */
  withDefaultSignals: (call: () => unknown) => call(),
}

/**
 * Writes to stdout or stderr. A pipe gets the bytes through its queue, so they must not be changed
 * afterwards.
 *
 * @throws also the error of an earlier write to that queue
 */
export function writeToOutput(fd: number, bytes: Uint8Array): void {
  const queue = findQueue(fd)
  if (queue) queue.write(bytes)
  else writeToDescriptor(fd, bytes)
  if (queue?.error) throw queue.error
}

/**
 * Blocks until a file or terminal has all bytes. No signal handler can run meanwhile, so if a
 * terminal stalls, a signal ends the process.
 *
 * @throws Interrupted if it stalls after a signal
 */
export function writeToDescriptor(fd: number, bytes: Uint8Array): void {
  const {interrupted, withDefaultSignals} = signalState
  // The first attempt keeps the signal handlers. After a signal, it can use the remaining time.
  const maxStallMs = Math.max(STALL_MS, interrupted ? interrupted.deadline - performance.now() : 0)
  const rest = writeUntilStalled(fd, bytes, maxStallMs)
  if (rest.length === 0) return
  if (interrupted) throw interrupted.error
  // The output has stalled: wait without a limit, but let a signal end the process.
  withDefaultSignals(() => writeUntilStalled(fd, rest, Infinity))
}

/** Returns what is left when a non-blocking descriptor has been full for `maxStallMs`. */
function writeUntilStalled(fd: number, bytes: Uint8Array, maxStallMs: number): Uint8Array {
  let rest = bytes
  for (let waited = 0; rest.length > 0 && waited < maxStallMs;) {
    try {
      rest = rest.subarray(writeSync(fd, rest))
      waited = 0
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
      // The pauses double from 0.02 ms, up to 5 ms. Atomics.wait is a synchronous sleep.
      const pause = Math.min(5, waited + 0.02)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pause)
      waited += pause
    }
  }
  return rest
}
