import {forEachConcurrently} from '#core/base/concurrent.ts'
import {groupBy} from '#core/base/group.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {delay} from '#core/base/timer.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {waitForState} from '#core/jetstream/api/stream-state.ts'
import type {PubAck} from '#core/jetstream/publish/outcome.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {Consumers} from './consumers.ts'
import {originKey, type ReplayCopy} from './copies.ts'
import type {CopyPlace} from './places.ts'
import {isCopy, searchStream} from './search.ts'

const PAUSE_MS = 50

/** The last sequence of each stream, by its key. */
export type Ends = Map<string, Integer>

/** Reads where the streams end in which `readBack` may have to search for the copies. */
export async function readEnds(copies: ReplayCopy[]): Promise<Ends> {
  const places = new Map(copies.flatMap(listSearched).map((place) => [place.key, place]))
  const ends: Ends = new Map()
  await forEachConcurrently(places.values(), CONCURRENCY.requests, async ({api, key, stream}) => {
    ends.set(key, (await waitForState(api, stream.config.name)).lastSequence)
  })
  return ends
}

/** The stream that acknowledges a copy, and those that can take it out of there. */
function listSearched({places}: ReplayCopy): CopyPlace[] {
  const searched = new Set([places[0]])
  for (const {key, stream} of searched) {
    if (stream.config.retention === 'limits') continue
    for (const place of places) if (place.source === key) searched.add(place)
  }
  return [...searched]
}

/**
 * Finds out which acknowledged copies have arrived: streams also acknowledge messages that they
 * drop. Work queues and interest streams can have deleted a copy already, so it also counts if one
 * of their consumers has received it.
 *
 * @param before the ends of the streams before the copies were published
 * @param planned the consumers at that time
 */
export async function readBack(
  acks: Map<ReplayCopy, PubAck>,
  before: Ends,
  planned: Consumers,
  reporter: Reporter,
) {
  const arrived = new Set<ReplayCopy>()
  const open = new Map<ReplayCopy, Absent>()
  await forEachConcurrently(acks, CONCURRENCY.requests, async ([copy, ack]) => {
    const [place] = copy.places
    const stored = await getMessage(place.api, place.stream.config.name, {seq: ack.seq})
    const isNew = !ack.duplicate || ack.seq > (before.get(place.key) ?? 0)
    const isGone = !stored && ack.stream === place.stream.config.name
    if (stored && isCopy(stored, {copy, place})) arrived.add(copy)
    else if (isNew || followsOriginal(copy)) open.set(copy, {sequence: ack.seq, isNew, isGone})
  })

  const [first] = open.keys()
  const deadline = performance.now() + (first?.places[0].api.timeout ?? 0)
  const confirm = (copy: ReplayCopy) => {
    arrived.add(copy)
    open.delete(copy)
  }

  while (open.size > 0 && performance.now() < deadline) {
    const consumers = {planned, current: await Consumers.read([...open.keys()])}
    for (const [copy, absent] of open) {
      if (wasReceived(copy, absent, before, consumers)) confirm(copy)
    }
    for (const copy of await searchNew([...open.keys()], before, reporter)) confirm(copy)
    if (open.size > 0) await delay(PAUSE_MS)
  }

  return arrived
}

/**
 * An acknowledged copy that is not at its sequence. Unless it `isNew`, an earlier run has published
 * it.
 */
type Absent = {sequence: Integer; isNew: boolean; isGone: boolean}

/**
 * Whether the original is still before the copy, in the same work queue or interest stream.
 * Consumers also skip purged messages, but a purge or limit that deletes the copy of an earlier run
 * would have deleted such an original, too.
 */
function followsOriginal({places: [entry], originals: [original]}: ReplayCopy): boolean {
  const isSame = originKey(original) === entry.key && original.subject === entry.subject
  return isSame && !original.held && entry.stream.config.retention !== 'limits'
}

/**
 * Whether a consumer has received a copy that is no longer in the stream that has acknowledged it.
 */
function wasReceived(
  copy: ReplayCopy,
  absent: Absent,
  before: Ends,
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
  if (!absent.isGone) return false
  if (hasDelivered(entry, absent.sequence)) return true

  // Only a consumer takes a message out of a work queue, and old servers do not show that of a
  // source. The sequence of the copy in the other stream is not known, only that it follows the
  // earlier end.
  if (!absent.isNew || entry.stream.config.retention !== 'workqueue') return false
  const followers = listSearched(copy).slice(1)
  return followers.some((place) => hasDelivered(place, plus(before.get(place.key) ?? 0, 1)))
}

/**
 * Finds copies that have moved to another stream, or that a stream of another domain has
 * acknowledged first.
 */
async function searchNew(
  copies: ReplayCopy[],
  before: Ends,
  reporter: Reporter,
): Promise<ReplayCopy[]> {
  const now = await readEnds(copies)
  const all = copies.flatMap((copy) => listSearched(copy).map((place) => ({copy, place})))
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
