/** The maximum of Node's timers: 24.8 days. Longer ones fire after 1 ms. */
export const MAX_TIMER_MS = 2 ** 31 - 1
/** A timer that is this late shows that the process was suspended or busy. */
const LATE_MS = 10
const MAX_CATCH_UP_MS = 1000

/**
 * Calls `act` after any number of milliseconds.
 *
 * @returns a function that cancels it
 */
export function after(ms: number, act: () => void): () => void {
  const end = performance.now() + ms
  let timer: NodeJS.Timeout
  const wait = (left: number) => {
    // Node warns of a negative delay.
    timer = setTimeout(look, Math.min(Math.max(0, Math.ceil(left)), MAX_TIMER_MS))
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
 * Like `after`, for the time limit of a response. When a suspended process continues, timers run
 * before sockets are read. So a late timer first leaves time to read what has arrived.
 */
export function setDeadline(ms: number, act: () => void): () => void {
  const end = performance.now() + ms
  let cancel = after(ms, () => {
    const lateBy = performance.now() - end
    if (lateBy < LATE_MS) act()
    else cancel = after(Math.min(LATE_MS + lateBy / 4, MAX_CATCH_UP_MS), act)
  })
  return () => cancel()
}

/**
 * Like `setInterval`, for a check whether responses are late. It skips a check that is late itself
 * (see `setDeadline`), but never two in a row.
 */
export function setCheckInterval(check: () => void, ms: number): NodeJS.Timeout {
  let last = performance.now()
  let skips = false
  return setInterval(() => {
    const now = performance.now()
    skips = !skips && now - last >= 2 * ms
    last = now
    if (!skips) check()
  }, ms)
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
export function waitAtMost<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const cancel = setDeadline(ms, () => resolve(undefined))
    work.then(resolve, reject).finally(cancel)
  })
}

/** Waits for work, but only until the signal is aborted. Returns undefined in that case. */
export async function untilAborted<T>(
  work: Promise<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  if (signal.aborted) {
    // Nobody waits for the work any more, so its failure would be an unhandled rejection.
    work.catch(() => {})
    return undefined
  }

  const {promise: aborted, resolve} = Promise.withResolvers<undefined>()
  const stop = () => resolve(undefined)
  signal.addEventListener('abort', stop)
  return await Promise.race([work, aborted]).finally(() =>
    signal.removeEventListener('abort', stop),
  )
}
