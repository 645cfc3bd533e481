import FakeTimers from '@sinonjs/fake-timers'
import {deferredRejection} from '#core/base/errors.ts'
import {RealWork} from './real-work.ts'

const {setTimeout: setRealTimeout, clearTimeout: clearRealTimeout} = globalThis
const realNow = performance.now.bind(performance)

/** Waits for real milliseconds, also while a `Clock` is installed. */
export const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => setRealTimeout(resolve, ms))

/** Rejects after real milliseconds. */
export function failAfter(ms: number): {failed: Promise<never>; cancel(): void} {
  const {failed, fail} = deferredRejection()
  const timer = setRealTimeout(() => fail(new Error(`no end within ${ms} real ms`)), ms)
  return {failed, cancel: () => clearRealTimeout(timer)}
}

/** Lets sockets and promises make progress. */
const yieldToSockets = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

export {realNow}

/** Replaces the timers and clocks of this process. Time passes only in `advance`. */
export class Clock {
  private readonly fake = FakeTimers.install({
    now: Date.now(),
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
  })
  private readonly start = this.fake.now
  private readonly realWork = new RealWork()
  private suspension = 0

  /** Milliseconds since the start. */
  get elapsed(): number {
    return this.fake.now - this.start
  }

  /** Makes the next timers fire late, as in a process that is not scheduled. */
  suspend(ms: number): void {
    this.suspension = ms
  }

  /** Stops the time for work of the test itself. */
  holdFor<T>(work: Promise<T>): Promise<T> {
    this.realWork.add(work)
    return work
  }

  /**
   * Resolves when no module is loading and no file is in use, and what the program has then written
   * to a socket has been read. Time must not pass before that.
   */
  async waitForProgram(): Promise<void> {
    for (let quietTurns = 0; quietTurns < 2; quietTurns++) {
      while (this.realWork.isPending) {
        await this.realWork.finish()
        quietTurns = 0
      }
      await yieldToSockets()
      if (this.realWork.isPending) quietTurns = -1
    }
  }

  /**
   * Runs the next timer.
   *
   * @returns the milliseconds that have passed
   */
  advance(): number {
    const {fake, suspension} = this
    const before = fake.now
    this.suspension = 0
    if (suspension > 0) fake.jump(suspension)
    else if (fake.countTimers() > 0) fake.next()
    else fake.tick(1000)
    return fake.now - before
  }

  advanceBy(ms: number): void {
    this.fake.tick(ms)
  }

  uninstall(): void {
    this.fake.uninstall()
    this.realWork.uninstall()
  }
}
