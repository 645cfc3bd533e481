// Finds the sequence from which a read gets the last N messages of some subjects. The server has no
// request for that. Without gaps and filters it is a subtraction. Otherwise a search compares the
// pending counts of temporary consumers or, where these are wrong or not safe, reads with gets.

import {half, type Integer, maxInteger, minus, plus, times} from '#core/base/integers.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {hasWildcard, overlap} from '#core/message/subject.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import {hasNoGaps, type StreamSummary, streamServerHas} from '../api/stream-state.ts'
import {getBatches} from './batches.ts'
import {Getter} from './getter.ts'
import {chooseGetter, fallBackToGetter} from './method.ts'
import type {Start} from './position.ts'
import {countPending} from './temporary.ts'

/** The sequence of the first of the newest `wanted` messages on the subjects (all if empty). */
export async function startOfLast(
  api: JetStreamApi,
  stream: string,
  subjects: string[],
  wanted: number,
  state: StreamSummary,
): Promise<Integer> {
  if (wanted === 0 || (hasNoGaps(state) && subjects.length === 0)) {
    return countBackFromEnd(state, wanted)
  }

  // If the client filters, it counts each filter with a consumer of its own. Those of server 2.9
  // would count the messages on all subjects, and a message that two filters match counts twice.
  const isUncountable = !serverHas(state.version, 'severalFilters') || hasOverlap(subjects)
  if (isFilteredByClient(api, {stream, subjects}, state) && isUncountable) {
    return searchWithGets(new Getter({api, stream, state}), subjects, wanted, state)
  }

  // No warnings are needed here, because reading the messages afterwards prints the same ones.
  const getter = await chooseGetter({api, stream, state}, state.retention, SILENT)
  if (getter) return searchWithGets(getter, subjects, wanted, state)
  try {
    return await searchWithConsumers(api, {stream, subjects}, wanted, state)
  } catch (error) {
    return searchWithGets(
      await fallBackToGetter({api, stream, state}, error),
      subjects,
      wanted,
      state,
    )
  }
}

/**
 * Whether the last sequence may be that of a deleted message. Servers then find no last message,
 * or an earlier one.
 */
export const mayEndWithGap = (state: StreamSummary): boolean =>
  state.messages > 0 && !hasNoGaps(state)

/** The sequence of the newest message on the subjects, found with gets; undefined without one. */
export async function getNewestSequence(
  getter: Getter,
  subjects: string[],
  state: StreamSummary | undefined,
): Promise<Integer | undefined> {
  if (state && mayEndWithGap(state) && !(await getter.get({seq: state.lastSequence}))) {
    return searchWithGets(getter, subjects, 1, state)
  }

  const filters = subjects.length > 0 ? subjects : ['>']
  const newest = await Promise.all(filters.map((subject) => getter.get({last_by_subj: subject})))
  return newest.map((message) => message?.delivered.sequence ?? 0).reduce(maxInteger) || undefined
}

/** Like `getNewestSequence`, with consumers. Without such a message, returns the next sequence. */
export async function searchNewestSequence(
  api: JetStreamApi,
  {stream, subjects}: Source,
  state: StreamSummary,
): Promise<Integer> {
  const source = {stream, subjects}
  const isEmpty = subjects.length > 0 && (await countMessagesFrom(api, source, 1, state)) === 0
  return isEmpty ? plus(state.lastSequence, 1) : searchWithConsumers(api, source, 1, state)
}

type Source = {stream: string; subjects: string[]}

/**
 * Whether the consumer gets no filters, and the client applies them instead. Server 2.9 ignores
 * several filters, and later servers without `matchesSeveralFilters` may omit messages. They do
 * match separate literal subjects correctly, but can need milliseconds for each message. So they
 * get such filters only for the keys of a bucket, which have few revisions.
 */
export function isFilteredByClient(
  api: JetStreamApi,
  {stream, subjects}: Source,
  state?: StreamSummary,
) {
  if (subjects.length <= 1 || !state) return false
  if (streamServerHas(api, state, 'matchesSeveralFilters')) return false
  if (!streamServerHas(api, state, 'severalFilters')) return true
  return !stream.startsWith('KV_') || !areSeparateLiterals(subjects)
}

/** Whether the subjects have no wildcards, and none equals another or lies below it. */
function areSeparateLiterals(subjects: string[]): boolean {
  const sorted = subjects.map((subject) => `${subject}.`).sort()
  const isNested = sorted.some((prefix, i) => sorted[i + 1]?.startsWith(prefix))
  return !isNested && !subjects.some(hasWildcard)
}

const hasOverlap = (subjects: string[]): boolean =>
  subjects.some((one, i) => subjects.slice(0, i).some((other) => overlap(one, other)))

/** The number of messages from a sequence on. */
function countMessagesFrom(
  api: JetStreamApi,
  source: Source,
  sequence: Integer,
  state: StreamSummary,
) {
  return isFilteredByClient(api, source, state)
    ? countEachSubject(api, source, {sequence})
    : countPending(api, source, {sequence})
}

/** A message counts once for each filter that matches it. */
export async function countEachSubject(
  api: JetStreamApi,
  {stream, subjects}: Source,
  start: Start,
): Promise<number> {
  let sum = 0
  for (const subject of subjects) {
    sum += await countPending(api, {stream, subjects: [subject], usesFilterList: true}, start)
  }
  return sum
}

/** The sequence `distance` before the end, or the first one. */
const countBackFromEnd = ({firstSequence, lastSequence}: StreamSummary, distance: Integer) =>
  maxInteger(firstSequence, minus(plus(lastSequence, 1), distance))

/**
 * `startOfLast`, using the number of pending messages of consumers that start at different
 * sequences.
 */
async function searchWithConsumers(
  api: JetStreamApi,
  source: Source,
  wanted: number,
  state: StreamSummary,
): Promise<Integer> {
  const end = plus(state.lastSequence, 1)
  // Messages that are stored during the search are pending too, so those from `end` on are
  // subtracted.
  const countFrom = async (sequence: Integer) =>
    (await countMessagesFrom(api, source, sequence, state)) -
    (await countMessagesFrom(api, source, end, state))

  // The search goes back in growing steps, and then halves the last one. From `tooFew` on there are
  // fewer than `wanted` messages; from `enough` on there are enough, or it is the first sequence.
  let tooFew = end
  let enough = state.firstSequence
  for (
    let distance: Integer = wanted;
    countBackFromEnd(state, distance) > enough;
    distance = times(distance, 4)
  ) {
    const sequence = countBackFromEnd(state, distance)
    if ((await countFrom(sequence)) < wanted) tooFew = sequence
    else enough = sequence
  }

  while (minus(tooFew, enough) > 1) {
    const middle = plus(enough, half(minus(tooFew, enough)))
    if ((await countFrom(middle)) < wanted) tooFew = middle
    else enough = middle
  }

  return enough
}

/** `startOfLast` with gets: reads the messages before the end, in growing steps. */
async function searchWithGets(
  getter: Getter,
  subjects: string[],
  wanted: number,
  state: StreamSummary,
): Promise<Integer> {
  let missing = wanted
  let rangeEnd = state.lastSequence
  for (let distance: Integer = wanted; ; distance = times(distance, 2)) {
    const first = countBackFromEnd(state, distance)
    const range = {subjects, first: maxInteger(1, first), last: rangeEnd, stream: state}
    const sequences: Integer[] = []
    for await (const batch of getBatches(getter, range)) {
      sequences.push(...batch.map(({delivered}) => delivered.sequence))
    }
    if (sequences.length >= missing || first === state.firstSequence) {
      return sequences.at(-missing) ?? first
    }

    missing -= sequences.length
    rangeEnd = minus(first, 1)
  }
}
