import {half, type Integer, maxInteger, minus, plus, times} from '#core/base/integers.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {hasWildcard, overlap} from '#core/message/subject.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import {hasNoGaps, type StreamSummary, streamServerHas} from '../api/stream-state.ts'
import {getBatches} from './batches.ts'
import {Getter} from './getter.ts'
import {chooseGetter, replaceConsumer} from './method.ts'
import type {Start} from './position.ts'
import {countPending} from './temporary.ts'

/**
 * The sequence of the first of the newest `last` messages on the subjects; without subjects, of all
 * messages.
 */
export async function startOfLast(
  api: JetStreamApi,
  stream: string,
  subjects: string[],
  last: number,
  state: StreamSummary,
): Promise<Integer> {
  if (last === 0 || (hasNoGaps(state) && subjects.length === 0)) return before(state, last)

  // The consumers of server 2.9 would count the messages on all subjects.
  // Separate counts would have a message twice if two filters match it.
  const isUncountable = !serverHas(state.version, 'severalFilters') || hasOverlap(subjects)
  if (isFilteredHere(api, {stream, subjects}, state) && isUncountable) {
    return walkBack(new Getter({api, stream, state}), subjects, last, state)
  }

  // Reading the messages afterwards prints the same warnings.
  const getter = await chooseGetter({api, stream, state}, state.retention, SILENT)
  if (getter) return walkBack(getter, subjects, last, state)
  try {
    return await search(api, {stream, subjects}, last, state)
  } catch (error) {
    return walkBack(await replaceConsumer({api, stream, state}, error), subjects, last, state)
  }
}

/**
 * Whether the last sequence may be that of a deleted message. Servers then find no last message,
 * or an earlier one.
 */
export const mayEndWithGap = (state: StreamSummary): boolean =>
  state.messages > 0 && !hasNoGaps(state)

/** The sequence of the newest message on the subjects, found with gets; undefined if there is none. */
export async function getNewestSequence(
  getter: Getter,
  subjects: string[],
  state: StreamSummary | undefined,
): Promise<Integer | undefined> {
  if (state && mayEndWithGap(state) && !(await getter.get({seq: state.lastSequence}))) {
    return walkBack(getter, subjects, 1, state)
  }

  const filters = subjects.length > 0 ? subjects : ['>']
  const newest = await Promise.all(filters.map((subject) => getter.get({last_by_subj: subject})))
  return newest.map((message) => message?.delivered.sequence ?? 0).reduce(maxInteger) || undefined
}

/** The same with consumers. Without such a message, this is the next sequence. */
export async function searchNewestSequence(
  api: JetStreamApi,
  {stream, subjects}: Source,
  state: StreamSummary,
): Promise<Integer> {
  const source = {stream, subjects}
  const isEmpty = subjects.length > 0 && (await count(api, source, 1, state)) === 0
  return isEmpty ? plus(state.lastSequence, 1) : search(api, source, 1, state)
}

type Source = {stream: string; subjects: string[]}

/**
 * Whether the client applies several filters itself. Server 2.9 ignores them, and later ones may
 * omit messages. These are right for separate literals, but can need milliseconds for each match.
 * So they get only the keys of a bucket, which have few revisions.
 */
export function isFilteredHere(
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
function count(api: JetStreamApi, source: Source, sequence: Integer, state: StreamSummary) {
  return isFilteredHere(api, source, state)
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
    sum += await countPending(api, {stream, subjects: [subject], isList: true}, start)
  }
  return sum
}

/** The sequence `distance` before the end, or the first one. */
const before = ({firstSequence, lastSequence}: StreamSummary, distance: Integer) =>
  maxInteger(firstSequence, minus(plus(lastSequence, 1), distance))

/**
 * `startOfLast`, using the number of pending messages of consumers that start at different
 * sequences.
 */
async function search(
  api: JetStreamApi,
  source: Source,
  last: number,
  state: StreamSummary,
): Promise<Integer> {
  const end = plus(state.lastSequence, 1)
  // The difference does not contain messages that are stored during the search.
  const countFrom = async (sequence: Integer) =>
    (await count(api, source, sequence, state)) - (await count(api, source, end, state))

  // The search goes back in growing steps, and then halves the last one.
  let tooFew = end
  let enough = state.firstSequence
  for (
    let distance: Integer = last;
    before(state, distance) > enough;
    distance = times(distance, 4)
  ) {
    const sequence = before(state, distance)
    if ((await countFrom(sequence)) < last) tooFew = sequence
    else enough = sequence
  }

  while (minus(tooFew, enough) > 1) {
    const middle = plus(enough, half(minus(tooFew, enough)))
    if ((await countFrom(middle)) < last) tooFew = middle
    else enough = middle
  }

  return enough
}

/** `startOfLast` with gets: reads the messages before the end, in growing steps. */
async function walkBack(
  getter: Getter,
  subjects: string[],
  wanted: number,
  state: StreamSummary,
): Promise<Integer> {
  let missing = wanted
  let last = state.lastSequence
  for (let distance: Integer = wanted; ; distance = times(distance, 2)) {
    const first = before(state, distance)
    const range = {subjects, first: maxInteger(1, first), last, stream: state}
    const sequences: Integer[] = []
    for await (const batch of getBatches(getter, range)) {
      sequences.push(...batch.map(({delivered}) => delivered.sequence))
    }
    if (sequences.length >= missing || first === state.firstSequence) {
      return sequences.at(-missing) ?? first
    }

    missing -= sequences.length
    last = minus(first, 1)
  }
}
