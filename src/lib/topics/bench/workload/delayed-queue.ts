import {clock, sleep} from '../measure/clock.ts'

/** Later pauses make up for a late timer, up to this many milliseconds. */
const MAX_CATCH_UP_MS = 10

/** The next pause begins when a returned promise is resolved. */
type Handler<T> = (item: T) => Promise<void> | void

/**
 * Handles items one after the other, with a pause before each. A timer waits for at least a
 * millisecond and can be late, so later pauses are shortened or skipped to keep the average right.
 */
export class DelayedQueue<T> {
  items: T[] = []
  /** Pending until the queue is empty, or the signal of the first item is aborted. */
  busy: Promise<void> | undefined
  /** By how much the pauses so far were too long. */
  private oversleptMs = 0
  private readonly pause: number
  private readonly handle: Handler<T>

  constructor(pause: number, handle: Handler<T>) {
    this.pause = pause
    this.handle = handle
  }

  add(item: T, signal: AbortSignal): void {
    this.items.push(item)
    this.busy ??= this.handleAll(signal)
  }

  private async handleAll(signal: AbortSignal): Promise<void> {
    // When the current pause should end. Each one counts from when the previous one should have
    // ended.
    let due = clock() - this.oversleptMs
    while (this.items.length > 0) {
      due = Math.max(due, clock() - MAX_CATCH_UP_MS) + this.pause
      const left = due - clock()
      // Await even without a pause: `add` must have set `busy` before this function clears it.
      await (left > 0 ? sleep(left, signal) : undefined)
      if (signal.aborted) break
      this.oversleptMs = clock() - due
      const item = this.items.shift()
      const handling = item === undefined ? undefined : this.handle(item)
      if (!handling) continue
      await handling
      // The time that the handler waited is not part of the next pause.
      due = clock() - this.oversleptMs
    }
    this.busy = undefined
  }
}
