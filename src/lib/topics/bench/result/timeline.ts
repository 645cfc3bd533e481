import type {Timeline} from './result.ts'

const INTERVAL_MS = 100
/** With more points, every second one is removed and the interval doubles. */
const MAX_POINTS = 600

/** Records how many messages were done in all, at the start and at the end of each interval. */
export class TimelineRecorder {
  private interval = INTERVAL_MS
  private points: number[] = []
  private previous = {elapsed: 0, messages: 0}

  /**
   * @param elapsed milliseconds since the start
   * @param messages in all by now
   */
  sample(elapsed: number, messages: number): void {
    // Timers are late, so the value at the end of each interval is between those of two samples.
    const {previous} = this
    for (let at = this.points.length * this.interval; at <= elapsed; at += this.interval) {
      const share = (at - previous.elapsed) / (elapsed - previous.elapsed || 1)
      this.points.push(Math.round(previous.messages + share * (messages - previous.messages)))
    }
    this.previous = {elapsed, messages}
    if (this.points.length <= MAX_POINTS) return
    this.points = this.points.filter((_, i) => i % 2 === 0)
    this.interval *= 2
  }

  get timeline(): Timeline {
    const {interval, points, previous} = this
    // The last interval can be incomplete.
    const rest = previous.messages > (points.at(-1) ?? 0) ? [previous.messages] : []
    return {interval_ms: interval, messages: [...points, ...rest]}
  }
}
