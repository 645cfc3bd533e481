/**
 * Calls `act` for each item, for at most `limit` items at a time. Stops at the first failure, and
 * rejects with it.
 */
export async function forEachConcurrently<T>(
  items: Iterable<T>,
  limit: number,
  act: (item: T) => Promise<unknown>,
): Promise<void> {
  const queue = items[Symbol.iterator]()
  let hasFailed = false
  const work = async () => {
    for (let next = queue.next(); !next.done && !hasFailed; next = queue.next()) {
      await act(next.value)
    }
  }

  try {
    await Promise.all(Array.from({length: limit}, work))
  } catch (error) {
    hasFailed = true
    throw error
  }
}

/** Like `forEachConcurrently`, and returns the results in the order of the items. */
export async function mapConcurrently<T, R>(
  items: T[],
  limit: number,
  act: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = []
  await forEachConcurrently(items.entries(), limit, async ([i, item]) => {
    results[i] = await act(item)
  })
  return results
}

/** Runs some work when it is its turn. `size` is in the unit of the limiter's `maxSize`. */
export type Limiter = <T>(work: () => Promise<T>, size?: number) => Promise<T>

/**
 * Starts work in the order of the calls: at most `limit` at a time, with sizes that add up to at
 * most `maxSize`. Larger work runs alone. Work must not wait for other work of the same limiter.
 */
export function createLimiter(limit: number, maxSize = Infinity): Limiter {
  const waiting = new Set<{size: number; start(): void}>()
  let running = 0
  let used = 0

  const startWaiting = () => {
    for (const next of waiting) {
      if (running > 0 && (running >= limit || used + next.size > maxSize)) return
      waiting.delete(next)
      running++
      used += next.size
      next.start()
    }
  }

  return async (work, size = 0) => {
    await new Promise<void>((start) => {
      waiting.add({size, start})
      startWaiting()
    })
    try {
      return await work()
    } finally {
      running--
      used -= size
      startWaiting()
    }
  }
}

/**
 * Like Promise.all, but if several values fail, it throws the error of the first one in the list,
 * not the earliest. Otherwise the message would vary from run to run.
 */
export async function allInOrder<T extends readonly unknown[] | []>(
  values: T,
): Promise<{-readonly [K in keyof T]: Awaited<T[K]>}> {
  const all = Promise.all(values)
  all.catch(() => {})
  for (const value of values) await value
  return all
}
