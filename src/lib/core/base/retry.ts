import {delay} from './timer.ts'

type Schedule = {
  /** Milliseconds after which a failed attempt is the last one. */
  timeout: number
  /** Milliseconds between two attempts. A function gets the number of attempts so far. */
  interval: number | ((attempts: number) => number)
  /** Number of attempts that are made even after the timeout. */
  minAttempts?: number
  /** Ends the wait between two attempts, and its reason is thrown. */
  signal?: AbortSignal
}

/** Yields the number of each attempt when it is due, and ends after the timeout. */
async function* schedule({timeout, interval, minAttempts = 1, signal}: Schedule) {
  const end = performance.now() + timeout
  for (let attempt = 1; ; attempt++) {
    yield attempt
    if (attempt >= minAttempts && performance.now() > end) return
    await delay(typeof interval === 'number' ? interval : interval(attempt), signal)
  }
}

/**
 * Repeats work until it succeeds.
 *
 * @throws the last error after the timeout, or the first one that `shouldRetry` refuses
 */
export async function retry<T>(
  work: (attempt: number) => Promise<T>,
  options: Schedule & {shouldRetry?: (error: unknown) => boolean | Promise<boolean>},
): Promise<T> {
  const {shouldRetry = () => true} = options
  let lastError: unknown
  for await (const attempt of schedule(options)) {
    try {
      return await work(attempt)
    } catch (error) {
      if (!(await shouldRetry(error))) throw error
      lastError = error
    }
  }
  throw lastError
}

/**
 * Reads a value until it meets a condition.
 *
 * @returns the last value, which does not meet the condition after a timeout
 */
export async function poll<T>(
  read: () => Promise<T>,
  options: Schedule & {until: (value: T) => boolean},
): Promise<T> {
  let value!: T
  for await (const _ of schedule(options)) {
    value = await read()
    if (options.until(value)) break
  }
  return value
}
