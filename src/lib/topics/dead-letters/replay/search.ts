import {forEachConcurrently} from '#core/base/concurrent.ts'
import {groupBy} from '#core/base/group.ts'
import {type Integer, maxInteger, minInteger, minus, plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {getMessageId} from '#core/jetstream/publish/in-flight.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {type StoredMessage, toMessage} from '#core/jetstream/read/stored-message.ts'
import {decodeHeaders} from '#core/message/headers.ts'
import {commonPattern} from '#core/message/subject.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {CLOCK_MS} from '../letters.ts'
import {originKey, type ReplayCopy} from './copies.ts'
import {digestBody} from './originals.ts'
import type {CopyPlace} from './places.ts'

/** How many of the newest messages are searched with a consumer. That takes seconds. */
const MAX_READ = 1_000_000
/** The same for work queues and interest streams, where each message needs a request. */
export const MAX_REQUESTED = 100_000

/** A copy, and where to look for it. */
export type WantedCopy = {copy: ReplayCopy; place: CopyPlace}
type Range = {from: Integer; to: Integer}

export function isCopy(stored: StoredMessage, {copy, place}: WantedCopy): boolean {
  const message = toMessage(stored)
  const isSame = stored.subject === place.subject && getMessageId(message) === copy.id
  return isSame && digestBody(message.data) === copy.originals[0].digest
}

/**
 * Finds the copies that an earlier run has published without deleting their letters. Streams
 * recognize a message ID only within their duplicate window.
 */
export async function findEarlierCopies(
  copies: ReplayCopy[],
  reporter: Reporter,
): Promise<Set<ReplayCopy>> {
  const found = new Set(copies.filter(({originals}) => originals.some((one) => one.isPublished)))
  const notFound = copies.filter((copy) => !found.has(copy))
  const all = notFound.flatMap((copy) => {
    const [acknowledging] = copy.places
    // Other streams can take the copy out of a work queue or interest stream.
    const places =
      acknowledging.stream.config.retention === 'limits' ? [acknowledging] : copy.places
    return places.map((place) => ({copy, place}))
  })

  for (const wanted of groupBy(all, ({place}) => place.key).values()) {
    const {config, state} = wanted[0].place.stream
    if (state.messages === 0 || Date.parse(state.last_ts ?? '') < findEarliestTime(wanted)) continue

    const first = wanted.map(findLowestSequence).reduce(minInteger)
    const maxSearched = config.retention === 'limits' ? MAX_READ : MAX_REQUESTED
    const from =
      state.messages > maxSearched
        ? maxInteger(first, minus(state.last_seq, maxSearched - 1))
        : first
    if (from > first) {
      reporter.inform(
        `Only the newest ${counted(maxSearched, 'message')} in ${config.name} are checked for duplicates from an earlier replay`,
      )
    }
    for (const copy of await searchStream(wanted, {from, to: state.last_seq}, reporter)) {
      found.add(copy)
    }
  }

  return found
}

/** A copy is stored after its original. */
function findLowestSequence({copy, place}: WantedCopy): Integer {
  const original = copy.originals.find((one) => originKey(one) === place.key)
  return original ? plus(original.sequence, 1) : place.stream.state.first_seq
}

const findEarliestTime = (wanted: WantedCopy[]) =>
  wanted.reduce((time, {copy}) => Math.min(time, copy.originals[0].time - CLOCK_MS), Infinity)

/**
 * Finds copies in a part of a stream.
 *
 * @param wanted all for the same stream
 */
export async function searchStream(
  wanted: [WantedCopy, ...WantedCopy[]],
  range: Range,
  reporter: Reporter,
): Promise<ReplayCopy[]> {
  if (range.from > range.to) return []

  const [{place}] = wanted
  const byId = groupBy(wanted, ({copy}) => copy.id)
  const filter = commonPattern(new Set(wanted.map((one) => one.place.subject)))

  const found: ReplayCopy[] = []
  const check = (stored: StoredMessage | undefined) => {
    const candidates = stored ? byId.get(getMessageId(toMessage(stored)) ?? '') : undefined
    for (const one of candidates ?? []) if (stored && isCopy(stored, one)) found.push(one.copy)
  }

  const {name, retention} = place.stream.config
  // In a work queue or interest stream, a temporary consumer could be refused or delete messages.
  if (retention !== 'limits') {
    await requestEach(place, filter, range, check)
    return found
  }

  const sequences: Integer[] = []
  // The ID of a copy begins with `dead-letter:`, so headers without that text are not decoded.
  const message: Receiver['message'] = ({headers}, {sequence}) => {
    if (
      headers.includes('dead-letter:') &&
      byId.has(getMessageId({headers: decodeHeaders(headers)}) ?? '')
    ) {
      sequences.push(sequence)
    }
  }

  const slice = {
    stream: name,
    subjects: [filter],
    start: {sequence: range.from},
    end: range.to,
    headersOnly: true,
  }
  await readSlice(place.api, slice, {message}, {reporter})
  await forEachConcurrently(sequences, CONCURRENCY.requests, async (seq) =>
    check(await getMessage(place.api, name, {seq})),
  )
  return found
}

/**
 * Reads messages without a consumer. The closer they are to each other, the more are requested at a
 * time.
 */
async function requestEach(
  {api, stream}: CopyPlace,
  filter: string,
  {from, to}: Range,
  take: (stored: StoredMessage) => void,
) {
  let count = 1
  for (let next = from; next <= to;) {
    const sequences = Array.from({length: count}, (_, i) => plus(next, i))
    const answers = await Promise.all(
      sequences.map((seq) => getMessage(api, stream.config.name, {seq, next_by_subj: filter})),
    )
    const messages = new Map(
      answers.filter((stored) => stored !== undefined).map((stored) => [stored.seq, stored]),
    )
    for (const stored of messages.values()) take(stored)

    const last = answers.at(-1)
    if (!last) return
    next = plus(last.seq, 1)
    count = Math.min(CONCURRENCY.requests, 2 * messages.size)
  }
}
