import {clock, sleep} from '../measure/clock.ts'

/** Later pauses make up for a late timer, up to this many milliseconds. */
const MAX_CREDIT_MS = 10

/** Handles items one after the other, with a pause before each. */
export class DelayedQueue<T> {
  items: T[] = []
  /** Pending until the queue is empty, or the signal of the first item is aborted. */
  busy: Promise<void> | undefined
  /** By how much the pauses so far were too long. A timer waits for at least a millisecond. */
  private credit = 0
  private readonly pause: number
  private readonly handle: (item: T) => void

  constructor(pause: number, handle: (item: T) => void) {
    this.pause = pause
    this.handle = handle
  }

  add(item: T, signal: AbortSignal): void {
    this.items.push(item)
    this.busy ??= this.empty(signal)
  }

  private async empty(signal: AbortSignal): Promise<void> {
    let due = clock() - this.credit
    while (this.items.length > 0) {
      due = Math.max(due, clock() - MAX_CREDIT_MS) + this.pause
      const left = due - clock()
      await (left > 0 ? sleep(left, signal) : undefined)
      if (signal.aborted) break
      this.credit = clock() - due
      const item = this.items.shift()
      if (item !== undefined) this.handle(item)
    }
    this.busy = undefined
  }
}
