import {isDenied, NotFoundError} from '../../base/errors.ts'
import {greatest, type Integer, plus} from '../../base/integers.ts'
import {retry} from '../../base/retry.ts'
import {checkLiveness} from '../../wire/liveness.ts'
import type {Delivered} from '../../wire/receiver.ts'
import {isNotFound, type JetStreamApi} from '../api.ts'
import {getMessage, getNextMessage} from './get.ts'
import {allowsNoConsumer} from './ordered.ts'
import type {Start} from './position.ts'
import {streamState} from './start.ts'

/** How long a stream may be unavailable while a part of it is read. */
const GIVE_UP_MS = 60_000
const RETRY_MS = 250

/** A part of a stream. */
export type Slice = {
  stream: string
  /** Subjects, wildcards allowed; all messages when empty. */
  subjects: string[]
  start: Start
  /**
   * The last sequence; without it, reading continues with new messages. `pending` ends after the
   * messages that are pending when the consumer is created, for users who may not ask for the last
   * sequence.
   */
  end?: Integer | 'pending'
  headersOnly?: boolean
  /** Use a pull consumer with at most this many messages in flight, instead of a push consumer. */
  batch?: number
  /** Ends with the last message stored before this time, in milliseconds since the epoch. */
  until?: number
  /** The retention policy of the stream, if it was just requested. This saves a request. */
  retention?: string
}

export type ReadContext = {
  warn(text: string): void
  interrupt?: AbortSignal
  /** The stream was available before, so wait for it if it is not available now. */
  resumes?: boolean
}

/** Whether a message is after the end of the slice. */
export function isBehind({end, until}: Slice, delivered: Delivered): boolean {
  // Most slices have no `until`, and reading the time of each message is slow.
  return (
    delivered.sequence > getLastSequence(end) || (until !== undefined && delivered.time > until)
  )
}

/** The last sequence of a slice, or Infinity. */
export const getLastSequence = (end: Slice['end']): Integer =>
  typeof end === 'string' ? Infinity : (end ?? Infinity)

/**
 * Repeats `work` while the stream is unavailable: for a minute, or without a limit if the slice has
 * no end.
 *
 * @param position last sequence that was read
 * @throws NotFoundError if the stream was deleted; otherwise what `work` throws
 */
export async function retryRead<T>(
  api: JetStreamApi,
  slice: Slice,
  position: Integer,
  work: () => Promise<T>,
) {
  const shouldRetry = (error: unknown) => {
    if (isNotFound(error) || isDenied(error) || allowsNoConsumer(error)) return false
    checkLiveness(api.connection)
    return true
  }

  try {
    const timeout = slice.end === undefined ? Infinity : GIVE_UP_MS
    return await retry(work, {timeout, interval: RETRY_MS, shouldRetry})
  } catch (error) {
    if (!isNotFound(error)) throw error
    throw new NotFoundError(
      `the stream ${slice.stream} is gone, it was deleted while it was read`,
      `everything up to sequence ${position} was read`,
    )
  }
}

/**
 * Asks the leader whether the slice has no messages after `position`, the last sequence that was
 * read, or 0.
 */
export async function reachedEnd(
  api: JetStreamApi,
  slice: Slice,
  position: Integer,
): Promise<boolean> {
  const {stream, start} = slice
  const subjects = slice.subjects.length > 0 ? slice.subjects : ['>']
  if (position === 0 && 'time' in start) {
    if ((await streamState(api, stream)).lastTime < start.time) return true
    const newest = await Promise.all(
      subjects.map((subject) => getMessage(api, stream, {last_by_subj: subject})),
    )
    return newest.every((message) => !message || Date.parse(message.time) < start.time)
  }

  const seq =
    position > 0 ? plus(position, 1) : greatest(1, 'sequence' in start ? start.sequence : 1)
  const next = await getNextMessage(api, stream, subjects, seq)
  return !next || next.seq > getLastSequence(slice.end)
}
