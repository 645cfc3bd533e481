import type {Pace} from './clock.ts'

const CAPACITY = 65_536

/** When the latencies of the most recent messages started, for messages too small to carry a time. */
export class LatencyStarts {
  private readonly times = new Float64Array(CAPACITY)
  private sent = 0

  /** Notes the starts of `count` messages that are sent now, from the index `first`. */
  noteSent(pace: Pace, first: number, count: number): void {
    this.sent = first + count
    for (let index = first; index < this.sent; index++) {
      this.times[index % CAPACITY] = pace.latencyStart(index)
    }
  }

  /** If a later message has replaced its start, a message counts from when it was due. */
  get(pace: Pace, index: number): number {
    return this.sent - index <= CAPACITY ? this.times[index % CAPACITY]! : pace.dueTime(index)
  }
}
