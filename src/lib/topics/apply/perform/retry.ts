import {retry} from '#core/base/retry.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {explainIfLate} from '#core/wire/wait.ts'

const ATTEMPTS = 3
const FIRST_WAIT_MS = 50
const MAX_WAIT_MS = 500

/**
 * Until when to repeat work that must not be left half done: long enough for a cluster to elect a
 * leader.
 */
export const createDeadline = (api: JetStreamApi): number => performance.now() + 2 * api.timeout

/**
 * Repeats work until it succeeds or the deadline has passed, but at least three times.
 *
 * @throws the last error
 */
export function retryUntil<T>(
  api: JetStreamApi,
  deadline: number,
  act: () => Promise<T>,
): Promise<T> {
  const done = retry(act, {
    timeout: deadline - performance.now(),
    interval: (attempts) => Math.min(FIRST_WAIT_MS * attempts, MAX_WAIT_MS),
    minAttempts: ATTEMPTS,
  })
  return explainIfLate(api.connection, 'trying again, so that no change is left half done', done)
}

/** Deletes a stream or consumer, until the server confirms that it does not exist. */
export const remove = (api: JetStreamApi, request: () => Promise<unknown>): Promise<unknown> =>
  retryUntil(api, createDeadline(api), () => ifFound(request()))
