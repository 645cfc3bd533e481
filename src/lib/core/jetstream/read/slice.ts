import {type Integer, maxInteger, plus} from '#core/base/integers.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import {isAfterLast, type StreamSummary, stateFromLeader} from '../api/stream-state.ts'
import type {GetTarget} from './get-source.ts'
import {Getter} from './getter.ts'
import type {Start} from './position.ts'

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
  /** The state from which the start and the end were worked out. This also saves a request. */
  state?: StreamSummary
  /** For benchmarks: with the retention policy, the stream is neither looked up nor checked. */
  retention?: string
}

export type ReadContext = {
  reporter: Reporter
  interrupt?: AbortSignal
}

/** Whether a message is after the end of the slice. */
export function isAfterEnd({end, until}: Slice, delivered: Delivered): boolean {
  // Most slices have no `until`, and reading the time of each message is slow.
  return (
    delivered.sequence > getLastSequence(end) || (until !== undefined && delivered.time > until)
  )
}

/** The last sequence of a slice, or Infinity. */
export const getLastSequence = (end: Slice['end']): Integer =>
  typeof end === 'string' ? Infinity : (end ?? Infinity)

/**
 * Whether the slice has no messages after `position`, the last sequence that was read, or 0.
 *
 * @throws a refusal if this user can only ask a replica that may be behind
 */
export async function reachedEnd(
  {api, stream, state}: GetTarget,
  slice: Slice,
  position: Integer,
): Promise<boolean> {
  const {start} = slice
  const getter = new Getter({api, stream, state}, {needsCurrent: true})
  const subjects = slice.subjects.length > 0 ? slice.subjects : ['>']
  if (position === 0 && 'time' in start) {
    if (isAfterLast(start.time, await stateFromLeader(api, stream))) return true
    const newest = await Promise.all(subjects.map((subject) => getter.get({last_by_subj: subject})))
    return newest.every((message) => !message || message.delivered.time < start.time)
  }

  const seq =
    position > 0 ? plus(position, 1) : maxInteger(1, 'sequence' in start ? start.sequence : 1)
  const next = await Promise.all(
    subjects.map((subject) => getter.get({seq, next_by_subj: subject})),
  )
  return next.every(
    (message) => !message || message.delivered.sequence > getLastSequence(slice.end),
  )
}
