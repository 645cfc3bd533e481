// This file finds the sequence from which a read gets the last N messages of some subjects. The
// server has no request for that. Without gaps and filters it is a subtraction. Otherwise a search
// compares the pending counts of temporary consumers or, where these are wrong or not safe, reads
// with gets.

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
    return sequenceBeforeEnd(state, wanted)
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
    const fallback = await fallBackToGetter({api, stream, state}, error)
    return searchWithGets(fallback, subjects, wanted, state)
  }
}

/**
 * Whether the last sequence may be that of a deleted message. Servers then find no last message,
 * or an earlier one.
 */
export const mayEndWithGap = (state: StreamSummary): boolean =>
  state.messages > 0 && !hasNoGaps(state)

/** The sequence of the newest message on the subjects, found with gets; undefined without one. */
export async function findNewestWithGets(
  getter: Getter,
  subjects: string[],
  state: StreamSummary | undefined,
): Promise<Integer | undefined> {
  if (state && mayEndWithGap(state) && !(await getter.get({seq: state.lastSequence}))) {
    return searchWithGets(getter, subjects, 1, state)
  }

  const filters = subjects.length > 0 ? subjects : ['>']
  const newest = await Promise.all(filters.map((subject) => getter.get({last_by_subj: subject})))
  const highest = newest.map((message) => message?.delivered.sequence ?? 0).reduce(maxInteger)
  return highest > 0 ? highest : undefined
}

/** Like `findNewestWithGets`, with consumers. Without such a message, returns the next sequence. */
export async function findNewestWithConsumers(
  api: JetStreamApi,
  {stream, subjects}: StreamSubjects,
  state: StreamSummary,
): Promise<Integer> {
  const target = {stream, subjects}
  const isEmpty = subjects.length > 0 && (await countMessagesFrom(api, target, 1, state)) === 0
  return isEmpty ? plus(state.lastSequence, 1) : searchWithConsumers(api, target, 1, state)
}

type StreamSubjects = {stream: string; subjects: string[]}

/**
 * Whether a consumer for several subjects gets no filters, and the client applies them instead.
 * Server 2.9 ignores several filters, and later servers without `matchesSeveralFilters` may omit
 * messages. Those match separate literal subjects correctly, but can need milliseconds for each
 * message, which is acceptable only for the keys of a bucket, as these have few revisions.
 */
export function isFilteredByClient(
  api: JetStreamApi,
  {stream, subjects}: StreamSubjects,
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
  target: StreamSubjects,
  sequence: Integer,
  state: StreamSummary,
) {
  return isFilteredByClient(api, target, state)
    ? countEachSubject(api, target, {sequence})
    : countPending(api, target, {sequence})
}

/** A message counts once for each filter that matches it. */
export async function countEachSubject(
  api: JetStreamApi,
  {stream, subjects}: StreamSubjects,
  start: Start,
): Promise<number> {
  let sum = 0
  for (const subject of subjects) {
    sum += await countPending(api, {stream, subjects: [subject], usesFilterList: true}, start)
  }
  return sum
}

/** The first of the last `distance` sequences, but none before the start of the stream. */
const sequenceBeforeEnd = ({firstSequence, lastSequence}: StreamSummary, distance: Integer) =>
  maxInteger(firstSequence, minus(plus(lastSequence, 1), distance))

/**
 * `startOfLast`, using the number of pending messages of consumers that start at different
 * sequences.
 */
async function searchWithConsumers(
  api: JetStreamApi,
  target: StreamSubjects,
  wanted: number,
  state: StreamSummary,
): Promise<Integer> {
  const end = plus(state.lastSequence, 1)
  // Messages that are stored during the search are pending too, so those from `end` on are
  // subtracted.
  const countFrom = async (sequence: Integer) =>
    (await countMessagesFrom(api, target, sequence, state)) -
    (await countMessagesFrom(api, target, end, state))

  // The search goes back in growing steps, and then halves the last one. `startWithEnough` can also
  // be the first sequence, if the stream has fewer than `wanted` messages.
  let startWithTooFew = end
  let startWithEnough = state.firstSequence
  for (
    let distance: Integer = wanted;
    sequenceBeforeEnd(state, distance) > startWithEnough;
    distance = times(distance, 4)
  ) {
    const sequence = sequenceBeforeEnd(state, distance)
    if ((await countFrom(sequence)) < wanted) startWithTooFew = sequence
    else startWithEnough = sequence
  }

  while (minus(startWithTooFew, startWithEnough) > 1) {
    const middle = plus(startWithEnough, half(minus(startWithTooFew, startWithEnough)))
    if ((await countFrom(middle)) < wanted) startWithTooFew = middle
    else startWithEnough = middle
  }

  return startWithEnough
}

/** `startOfLast` with gets: reads the messages before the end, in growing steps. */
async function searchWithGets(
  getter: Getter,
  subjects: string[],
  wanted: number,
  state: StreamSummary,
): Promise<Integer> {
  let stillWanted = wanted
  let rangeEnd = state.lastSequence
  for (let distance: Integer = wanted; ; distance = times(distance, 2)) {
    const first = sequenceBeforeEnd(state, distance)
    const range = {subjects, first: maxInteger(1, first), last: rangeEnd, stream: state}
    const sequences: Integer[] = []
    for await (const batch of getBatches(getter, range)) {
      sequences.push(...batch.map(({delivered}) => delivered.sequence))
    }
    if (sequences.length >= stillWanted || first === state.firstSequence) {
      return sequences.at(-stillWanted) ?? first
    }

    stillWanted -= sequences.length
    rangeEnd = minus(first, 1)
  }
}
