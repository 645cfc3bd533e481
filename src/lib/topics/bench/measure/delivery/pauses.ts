/** A time without progress. In milliseconds; `start` counts from the start of the run. */
export type Pause = {start: number; duration: number}

/** Shorter pauses are not listed, except the longest one. */
const MIN_LISTED_MS = 100
const MAX_LISTED = 100

/** The longest pauses, in the order of time. */
function selectLongest(pauses: Pause[]): Pause[] {
  return pauses
    .toSorted((a, b) => b.duration - a.duration)
    .filter(({duration}, i) => i === 0 || duration >= MIN_LISTED_MS)
    .slice(0, MAX_LISTED)
    .sort((a, b) => a.start - b.start)
}

/** Combines the pauses of several clients. Of those that overlap, the longest one is kept. */
export function mergePauses(pauses: Pause[]): Pause[] {
  const overlaps = (a: Pause, b: Pause) =>
    a.start < b.start + b.duration && b.start < a.start + a.duration
  const kept: Pause[] = []
  for (const pause of pauses.toSorted((a, b) => b.duration - a.duration)) {
    if (kept.length < MAX_LISTED && !kept.some((other) => overlaps(pause, other))) kept.push(pause)
  }
  return selectLongest(kept)
}

/** Finds the longest pauses between the acknowledgements or deliveries of one client. */
export class PauseRecorder {
  pauses: Pause[] = []
  private readonly interval: number
  private previous = 0
  private longest = -1

  /** @param rate in messages per second; the scheduled time between two messages is not a pause */
  constructor(rate = Infinity) {
    this.interval = 1000 / rate
  }

  /** @param elapsed milliseconds since the start of the run */
  record(elapsed: number): void {
    const start = Math.min(this.previous + this.interval, elapsed)
    const duration = elapsed - start
    this.previous = elapsed
    if (duration <= this.longest && duration < MIN_LISTED_MS) return

    this.longest = Math.max(this.longest, duration)
    this.pauses = selectLongest([...this.pauses, {start, duration}])
  }
}

export const findLongestPause = (pauses: Pause[]): Pause | undefined =>
  pauses.toSorted((a, b) => b.duration - a.duration)[0]
