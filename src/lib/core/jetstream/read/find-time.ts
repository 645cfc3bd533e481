import {half, type Integer, minus, plus, times} from '#core/base/integers.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import type {JetStreamApi} from '../api/api.ts'
import {jetstreamHas} from '../api/requirements.ts'
import {hasNoGaps, type StreamSummary, streamServerHas} from '../api/stream-state.ts'

/** Finds the first message from a sequence on. */
export type FindNext = (
  sequence: Integer,
) => Promise<Pick<Delivered, 'sequence' | 'time'> | undefined>

/**
 * Whether a consumer can start at a time. With several filters, servers skip messages. Where
 * messages are deleted, 2.9 and 2.10 start too early or too late, and 2.9 crashes for a memory stream.
 */
export async function canSearchByTime(
  api: JetStreamApi,
  filters: string[],
  state?: StreamSummary,
): Promise<boolean> {
  if (filters.length > 1) return false
  if (!state) return jetstreamHas(api, 'searchesByTimeWithGaps')

  // In a memory stream of 2.10, a single message is found for any time.
  const isEasy = hasNoGaps(state) && state.messages > 1
  return streamServerHas(api, state, isEasy ? 'searchesByTime' : 'searchesByTimeWithGaps')
}

/**
 * Bisects a stream for the first sequence from which all messages were stored at `time` or later.
 *
 * @param last the last sequence, if it is known
 */
export async function findTime(findNext: FindNext, time: number, last?: Integer): Promise<Integer> {
  let low: Integer = 1
  let high = last === undefined ? undefined : plus(last, 1)
  while (high === undefined || low < high) {
    const middle = high === undefined ? times(low, 2) : plus(low, half(minus(high, low)))
    const message = await findNext(middle)
    if (message && message.time < time) low = plus(message.sequence, 1)
    else high = middle
  }

  return low
}
