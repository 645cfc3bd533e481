// An acknowledgement does not prove that a copy was stored: a stream also acknowledges duplicates,
// and messages that it drops. So each copy is read back before its original is deleted. A work
// queue or interest stream can have passed the copy on by then. It also counts as arrived if a
// consumer has received it, or if it is found in a stream that takes messages from there.
// The "entry stream" is the one that stores the subject of the copy, and acknowledges it.

import {forEachConcurrently} from '#core/base/concurrent.ts'
import {groupBy} from '#core/base/group.ts'
import {type Integer, minus, plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {delay} from '#core/base/timer.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {waitForState} from '#core/jetstream/api/stream-state.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import type {PubAck} from '#core/jetstream/publish/outcome.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {Consumers} from './consumers.ts'
import {originKey, type ReplayCopy} from './copies.ts'
import {type CopyPlace, discardsOldAtLimit, listSizeLimits} from './places.ts'
import {isCopy, searchStream} from './search.ts'

const PAUSE_MS = 50

/** The last sequence of each stream, by its key. */
export type Ends = Map<string, Integer>

/** Reads where the streams end in which `readBack` may have to search for the copies. */
export async function readEnds(copies: ReplayCopy[]): Promise<Ends> {
  const places = new Map(copies.flatMap(listPlacesToSearch).map((place) => [place.key, place]))
  const ends: Ends = new Map()
  await forEachConcurrently(places.values(), CONCURRENCY.requests, async ({api, key, stream}) => {
    ends.set(key, (await waitForState(api, stream.config.name)).lastSequence)
  })
  return ends
}

/** The entry stream of a copy, followed by the streams that can take the copy out of there. */
function listPlacesToSearch({places}: ReplayCopy): CopyPlace[] {
  const searched = new Set([places[0]])
  // The loop also visits the places that it adds, and so follows a chain of sources.
  for (const {key, stream} of searched) {
    if (stream.config.retention === 'limits') continue
    for (const place of places) if (place.source === key) searched.add(place)
  }
  return [...searched]
}

/**
 * Returns the acknowledged copies that have arrived. Waits up to the timeout for those that are not
 * at their sequence.
 *
 * @param before the ends of the streams before the copies were published
 * @param planned the consumers at that time
 */
export async function readBack(
  acks: Map<ReplayCopy, PubAck>,
  before: Ends,
  planned: Consumers,
  reporter: Reporter,
): Promise<Set<ReplayCopy>> {
  const {arrived, unconfirmed} = await readAtSequences(acks, before)
  const [first] = unconfirmed.keys()
  if (!first) return arrived

  const deadline = performance.now() + first.places[0].api.timeout
  const confirm = (copy: ReplayCopy) => {
    arrived.add(copy)
    unconfirmed.delete(copy)
  }

  while (unconfirmed.size > 0 && performance.now() < deadline) {
    const consumers = {planned, current: await Consumers.read([...unconfirmed.keys()])}
    const ends = {before, now: await readEnds([...unconfirmed.keys()])}
    for (const [copy, absence] of unconfirmed) {
      if (wasReceived(copy, absence, ends, consumers)) confirm(copy)
    }
    const moved = await searchNewMessages([...unconfirmed.keys()], ends, reporter)
    for (const copy of moved) confirm(copy)
    if (unconfirmed.size > 0) await delay(PAUSE_MS)
  }

  return arrived
}

/**
 * Looks for each copy in its entry stream, at the sequence of its acknowledgement. Returns those
 * that are there, and those whose arrival may still be shown in another way. An absent copy of an
 * earlier run is in neither group if a purge may have deleted it.
 */
async function readAtSequences(acks: Map<ReplayCopy, PubAck>, before: Ends) {
  const arrived = new Set<ReplayCopy>()
  const unconfirmed = new Map<ReplayCopy, Absence>()
  await forEachConcurrently(acks, CONCURRENCY.requests, async ([copy, ack]) => {
    const [entry] = copy.places
    const {name} = entry.stream.config
    const stored = await getMessage(entry.api, name, {seq: ack.seq})
    if (stored && isCopy(stored, {copy, place: entry})) {
      arrived.add(copy)
      return
    }

    const isNew = !ack.duplicate || ack.seq > (before.get(entry.key) ?? 0)
    const isDeleted = !stored && ack.stream === name
    if (isNew || sharesStreamWithOriginal(copy)) {
      unconfirmed.set(copy, {sequence: ack.seq, isNew, isDeleted})
    }
  })
  return {arrived, unconfirmed}
}

/** What is known of a copy that is not at the sequence of its acknowledgement. */
type Absence = {
  sequence: Integer
  /**
   * False for a duplicate of a message from before this chunk, which an earlier run has published.
   * A duplicate with a sequence after the earlier end of the stream was stored meanwhile.
   */
  isNew: boolean
  /** Whether the entry stream has sent the acknowledgement, and has no message at that sequence. */
  isDeleted: boolean
}

/**
 * Whether the original of a copy is in the same work queue or interest stream, on the same subject.
 * The position of a consumer does not show whether it has received the copy of an earlier run, or
 * skipped it after a purge. But a purge or limit would have deleted such an original too, because
 * it is older than its copy.
 */
function sharesStreamWithOriginal({places: [entry], originals: [original]}: ReplayCopy): boolean {
  const isSame = originKey(original) === entry.key && original.subject === entry.subject
  return isSame && !original.held && entry.stream.config.retention !== 'limits'
}

/** Whether the positions of consumers show that one has received a copy before it was deleted. */
function wasReceived(
  copy: ReplayCopy,
  absence: Absence,
  {before, now}: {before: Ends; now: Ends},
  consumers: {planned: Consumers; current: Consumers},
) {
  const hasDelivered = (place: CopyPlace, sequence: Integer) => {
    if (place.stream.config.retention === 'limits') return false
    // A new consumer starts behind messages that it has never seen.
    const names = consumers.planned.findAll(place).map(({name}) => name)
    return consumers.current
      .findAll(place)
      .filter(isOnline)
      .some(({name, delivered}) => names.includes(name) && (delivered?.stream_seq ?? 0) >= sequence)
  }

  const [entry] = copy.places
  const followers = listPlacesToSearch(copy).slice(1)
  // In a stream that has taken it from the entry stream, the copy has this sequence or a later one.
  const firstNew = ({key}: CopyPlace) => plus(before.get(key) ?? 0, 1)
  const isAtRisk = ({key, stream}: CopyPlace, sequence: Integer) =>
    mayPushOut(stream.config, minus(now.get(key) ?? 0, sequence))
  if (!absence.isDeleted || isAtRisk(entry, absence.sequence)) return false
  if (followers.some((place) => isAtRisk(place, firstNew(place)))) return false
  if (hasDelivered(entry, absence.sequence)) return true

  // Only a consumer takes a message out of a work queue. It may be that of a stream with this queue
  // as its source, which old servers do not list. The sequence of the copy in that stream is not
  // known. So any delivery there after the earlier end counts, even if it is of another message.
  // That is safe only if no limit can have deleted or refused the copy.
  if (!absence.isNew || entry.stream.config.retention !== 'workqueue') return false
  if (discardsOldAtLimit(entry.stream.config)) return false
  return followers
    .filter(({stream}) => listSizeLimits(stream.config).length === 0)
    .some((place) => hasDelivered(place, firstNew(place)))
}

/** Whether so many messages have followed a copy that a limit may have deleted it for them. */
const mayPushOut = (config: StreamConfig, laterMessages: Integer): boolean =>
  discardsOldAtLimit(config) &&
  [config.max_msgs, config.max_msgs_per_subject].some(
    (limit = -1) => limit > 0 && laterMessages >= limit,
  )

/**
 * Finds copies that have moved to another stream, or that a stream of another domain has
 * acknowledged first. Searches only the messages after the ends in `before`.
 */
async function searchNewMessages(
  copies: ReplayCopy[],
  {before, now}: {before: Ends; now: Ends},
  reporter: Reporter,
): Promise<ReplayCopy[]> {
  const all = copies.flatMap((copy) => listPlacesToSearch(copy).map((place) => ({copy, place})))
  const found: ReplayCopy[] = []

  for (const [key, wanted] of groupBy(all, ({place}) => place.key)) {
    found.push(
      ...(await searchStream(
        wanted,
        {from: plus(before.get(key) ?? 0, 1), to: now.get(key) ?? 0},
        reporter,
      )),
    )
  }

  return found
}
