import {setImmediate as nextTurn} from 'node:timers/promises'
import {delay} from '#core/base/timer.ts'

/**
 * The difference between performance.now(), which starts with the thread, and the clock of the
 * machine.
 */
function offsetToMachine(): number {
  let best = {gap: Infinity, offset: 0}
  for (let i = 0; i < 20; i++) {
    const before = Number(process.hrtime.bigint()) / 1e6
    const now = performance.now()
    const gap = Number(process.hrtime.bigint()) / 1e6 - before
    if (gap < best.gap) best = {gap, offset: before + gap / 2 - now}
  }
  return best.offset
}

let offset = offsetToMachine()

/**
 * On agents: by how many milliseconds the coordinator's clock is ahead of the clock of this
 * machine.
 */
let shift = 0

/** Milliseconds of a monotonic clock that all threads of this process share, after `alignClock`. */
export const machineClock = (): number => performance.now() + offset

/** The clock of a benchmark: `machineClock`, or on agents the clock of the coordinator. */
export const clock = (): number => performance.now() + offset + shift

/**
 * Uses the clock of another machine in this thread.
 *
 * @param ms by how much that clock is ahead
 */
export function shiftClock(ms: number): void {
  shift = ms
}

/** A comparison of clocks ends when it is this accurate (ms), or after this many rounds. */
const ACCURATE_MS = 0.02
const MAX_ROUNDS = 100

/**
 * Measures by how many milliseconds `machineClock` of this thread is ahead of that of another one.
 * In Bun, `process.hrtime` begins anew in each thread.
 *
 * @param readOther asks the other thread for its time, which it reads between question and answer
 */
export async function compareClock(readOther: () => Promise<number>): Promise<number> {
  let least = -Infinity
  let most = Infinity
  for (let round = 0; round < MAX_ROUNDS && most - least > ACCURATE_MS; round++) {
    const before = machineClock()
    const other = await readOther()
    least = Math.max(least, before - other)
    most = Math.min(most, machineClock() - other)
  }

  // Threads of Node have the same clock, which is more exact than any measurement.
  return least <= 0 && most >= 0 ? 0 : (least + most) / 2
}

/** @param ms the result of `compareClock` in the main thread */
export function alignClock(ms: number): void {
  offset += ms
}

/** The maximum delay of a Node timer. */
const COARSE_MS = 2.5

/** Waits until `time`, accurate to a few microseconds. The last milliseconds are busy waiting. */
export async function until(time: number, signal: AbortSignal): Promise<void> {
  for (;;) {
    const left = time - clock()
    if (left <= 0 || signal.aborted) return
    if (left > COARSE_MS) await sleep(left - COARSE_MS / 2, signal)
    else await nextTurn()
  }
}

/** Waits for at least `ms`. Only the fraction of a millisecond is busy waiting. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  const end = clock() + ms
  if (ms >= 1) await sleep(Math.floor(ms), signal)
  await until(end, signal)
}

/** Waits with a timer, for at least a millisecond, or until the signal is aborted. */
export const sleep = (ms: number, signal: AbortSignal): Promise<void> =>
  delay(Math.max(ms, 1), signal).catch(() => {})

export const whenAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve()
    else signal.addEventListener('abort', () => resolve(), {once: true})
  })

/** A client that waits for each answer uses a timer if its messages are this far apart. */
export const MIN_TIMER_INTERVAL_MS = 2

/**
 * The schedule of messages at a rate (open loop): a late client does not shift the times of later
 * messages. The first message is due after an interval, so that a run takes as long as the rate
 * says. Clients are spread over the interval.
 */
export class Pace {
  private readonly start: number
  private readonly interval: number
  private readonly signal: AbortSignal
  /** When the latest timer of `roughly` fired. */
  private woken = -Infinity

  /**
   * @param rate messages a second
   *
   * @param phase the fraction of an interval before the first message, above 0 and up to 1
   */
  constructor(start: number, rate: number, phase: number, signal: AbortSignal) {
    this.interval = 1000 / rate
    this.start = start + phase * this.interval
    this.signal = signal
  }

  due(index: number): number {
    return this.start + index * this.interval
  }

  /**
   * When the latency of a message that is sent now starts: when it was due, or when the timer fired
   * that the idle client was waiting for. Any other delay counts, such as a wait for the server, or
   * a client that hangs for longer than a timer is late.
   */
  latencyStart(index: number): number {
    const due = this.due(index)
    return Math.min(Math.max(due, this.woken), due + COARSE_MS)
  }

  /** The number of messages that are due by now. */
  count(): number {
    return Math.max(0, Math.floor((clock() - this.start) / this.interval) + 1)
  }

  /**
   * Waits for the next message of a client that waits for each answer. Such a client cannot make up
   * for a late timer with a burst, so it busy-waits at high rates. That needs a free core, because a
   * loaded system suspends a busy process for milliseconds.
   */
  waitWithoutBursts(index: number): Promise<void> {
    if (this.interval >= MIN_TIMER_INTERVAL_MS) return this.roughly(index)
    return until(this.due(index), this.signal)
  }

  /**
   * Waits for the next unsent message with a timer, which leaves the processor to the server. The
   * latencies must then count from `latencyStart`.
   */
  async roughly(index: number): Promise<void> {
    const left = this.due(index) - clock()
    // A client that is late does not wait, but the answers of the server must be read.
    if (left <= 0) return nextTurn()

    await sleep(left, this.signal)
    this.woken = clock()
  }
}
