import {ifFound, type JetStreamApi} from '../../jetstream/api.ts'

const ATTEMPTS = 3
const FIRST_WAIT_MS = 50
const MAX_WAIT_MS = 500

/**
 * Until when to repeat work that must not be left half done: long enough for a cluster to elect a
 * leader.
 */
export const createDeadline = (api: JetStreamApi): number => Date.now() + 2 * api.timeout

/**
 * Repeats work until it succeeds or the deadline has passed, but at least three times.
 *
 * @throws the last error
 */
export async function retryUntil<T>(deadline: number, act: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await act()
    } catch (error) {
      if (attempt >= ATTEMPTS && Date.now() > deadline) throw error
      await new Promise((resolve) =>
        setTimeout(resolve, Math.min(FIRST_WAIT_MS * attempt, MAX_WAIT_MS)),
      )
    }
  }
}

/** Deletes a stream or consumer, until the server confirms that it does not exist. */
export const remove = (api: JetStreamApi, request: () => Promise<unknown>): Promise<unknown> =>
  retryUntil(createDeadline(api), () => ifFound(request()))
