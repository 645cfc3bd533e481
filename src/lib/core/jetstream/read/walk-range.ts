// Finds the first and the last sequence of a slice that is read with gets instead of a consumer.

import {mapConcurrently} from '#core/base/concurrent.ts'
import {type Integer, maxInteger, minus, plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {findTime} from './find-time.ts'
import type {Getter} from './getter.ts'
import {findNewestWithGets} from './last.ts'
import type {ReadSession} from './session.ts'
import type {Slice} from './slice.ts'

/** The sequence at which reading begins; after `last` if only new messages are to be read. */
export async function findFirstSequence(
  {position, state}: ReadSession,
  getter: Getter,
  {start, subjects}: Slice,
  last: Integer,
): Promise<Integer> {
  // The session is already positioned just before a start sequence.
  if (position > 0 || 'sequence' in start) return plus(position, 1)
  if ('time' in start) return findTime((seq) => findNext(getter, seq, '>'), start.time, last)
  if ('lastPerSubject' in start) return 1
  if ('new' in start) return plus(last, 1)

  // The start is the last message. Without a state, `findLastSequence` has already found it.
  if (!state) return maxInteger(1, last)
  return (await findNewestWithGets(getter, subjects, state)) ?? plus(last, 1)
}

/**
 * The last sequence of the stream, after refreshing `session.state`. If the user may not ask for
 * the state, it is that of the last message on the subjects of the slice, or 0.
 */
export async function findLastSequence(
  session: ReadSession,
  getter: Getter,
  {subjects}: Slice,
): Promise<Integer> {
  await session.checkAndRefreshState()
  if (session.state) return session.state.lastSequence

  const filters = subjects.length > 0 ? subjects : ['>']
  const search = (filter: string) => searchLastSequence(getter, filter)
  return (await mapConcurrently(filters, CONCURRENCY.requests, search)).reduce(maxInteger)
}

/** The last sequence of each subject, or 0. */
export const findNewestSequences = (getter: Getter, subjects: string[]): Promise<Integer[]> =>
  mapConcurrently(subjects, CONCURRENCY.requests, async (subject) => {
    const message = await getter.get({last_by_subj: subject})
    return message?.delivered.sequence ?? 0
  })

/**
 * The sequence of the last message that matches a filter, or 0. If the last message is deleted,
 * servers find none or an earlier one, so their answer is checked.
 */
async function searchLastSequence(getter: Getter, filter: string): Promise<Integer> {
  const [newest = 0] = await findNewestSequences(getter, [filter])
  const later = await findNext(getter, plus(newest, 1), filter)
  if (!later) return newest

  // Every message was stored before Infinity, so the bisection ends just after the last one.
  const afterLast = await findTime((seq) => findNext(getter, seq, filter), Infinity)
  return minus(afterLast, 1)
}

/** The delivery data of the first message from `seq` on; undefined if there is none. */
const findNext = async (getter: Getter, seq: Integer, filter: string) =>
  (await getter.get({seq, next_by_subj: filter}))?.delivered
