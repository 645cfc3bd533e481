import {clock, sleep} from '../measure/clock.ts'

/** Later pauses make up for a late timer, up to this many milliseconds. */
const MAX_CREDIT_MS = 10

/** The next pause begins when a returned promise is resolved. */
type Handler<T> = (item: T) => Promise<void> | void

/** Handles items one after the other, with a pause before each. */
export class DelayedQueue<T> {
  items: T[] = []
  /** Pending until the queue is empty, or the signal of the first item is aborted. */
  busy: Promise<void> | undefined
  /** By how much the pauses so far were too long. A timer waits for at least a millisecond. */
  private credit = 0
  private readonly pause: number
  private readonly handle: Handler<T>

  constructor(pause: number, handle: Handler<T>) {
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
      const handling = item === undefined ? undefined : this.handle(item)
      if (!handling) continue
      await handling
      due = clock() - this.credit
    }
    this.busy = undefined
  }
}
