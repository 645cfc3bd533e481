/** The maximum of Node's timers: 24.8 days. Longer ones fire after 1 ms. */
export const MAX_TIMER_MS = 2 ** 31 - 1

/** Like `Date.now()`, with fractions of a millisecond. */
export function readWallClock(): number {
  // The npm package replaces `performance.now` by a clock whose origin is less exact.
  const {performance: clock} = globalThis
  return clock.timeOrigin + clock.now()
}

/**
 * Calls `act` after any number of milliseconds.
 *
 * @returns a function that cancels it
 */
export function after(ms: number, act: () => void): () => void {
  const end = performance.now() + ms
  let timer: NodeJS.Timeout
  const wait = (left: number) => {
    timer = setTimeout(look, Math.min(Math.ceil(left), MAX_TIMER_MS))
  }

  const look = () => {
    const left = end - performance.now()
    if (left < 1) act()
    else wait(left)
  }

  wait(ms)
  return () => clearTimeout(timer)
}

/**
 * Waits for any number of milliseconds.
 *
 * @throws the reason of `signal` when it is aborted
 */
export function delay(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(signal.reason)

    const aborted = () => {
      cancel()
      reject(signal?.reason)
    }

    const cancel = after(ms, () => {
      signal?.removeEventListener('abort', aborted)
      resolve()
    })
    signal?.addEventListener('abort', aborted, {once: true})
  })
}

/** Waits for work, but at most `ms` milliseconds. Returns undefined if the work is late. */
export function within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const cancel = after(ms, () => resolve(undefined))
    work.then(resolve, reject).finally(cancel)
  })
}
