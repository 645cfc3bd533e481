// New messages can make the limits of a stream delete older ones. This file estimates that for each
// stream that they reach: first for the limit per subject, and then for max_msgs and max_bytes.
import {mapConcurrently} from '#core/base/concurrent.ts'
import type {Integer} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {commonPattern, hasWildcard, matcher} from '#core/message/subject.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {JetStreamApi} from '../api/api.ts'
import {type Loss, NO_LOSS} from '../api/destructive/loss.ts'
import {jetstreamHas} from '../api/requirements.ts'
import type {LeaderInfo, StreamConfig} from '../api/streams.ts'
import {readSlice} from '../read/reader.ts'
import {listSubjectsIfCheap} from '../read/subjects.ts'
import type {Routes} from './routes.ts'

/** Some messages on a subject. */
export type Publication = {
  /** With wildcards, the messages can be on any subjects that match. */
  subject: string
  /** Can be Infinity. */
  messages: number
  /** Bytes of the headers and body of each message. */
  size: number
  /** The stream that copies the messages from a source, if they are not published. */
  copiedBy?: LeaderInfo
}

export type Limit = 'max_msgs' | 'max_bytes' | 'max_msgs_per_subject'

/** What the limits of a stream do when new messages arrive. */
export type StreamEffect = {
  stream: LeaderInfo
  /** The existing messages that it deletes. */
  loss: Loss
  /** The limits that make it delete existing or new messages. */
  limits: Limit[]
  /** Whether it deletes some of the new messages for later ones. */
  dropsNew: boolean
  /** The limit at which it refuses new messages, if they reach one. */
  refusesAt?: Limit
}

/** Up to this many subjects are counted with a request for each. */
const MAX_COUNT_REQUESTS = 64
/**
 * The maximum number of bytes that are read to count the messages that a limit in bytes deletes.
 */
const MAX_READ_BYTES = 64 * 2 ** 20
/** A file stores the length of the headers, if a message has some. */
export const HEADER_LENGTH_BYTES = 4
/** The assumed length of the tokens for which the wildcards of a subject stand. */
const WILDCARD_BYTES = 32

/**
 * Finds out what happens in all streams that store some new messages, including mirrors and streams
 * with sources. See `routes.gaps` for streams that could not be considered.
 *
 * @param removed messages that are deleted first, by the name of their stream and with their
 *   subjects there
 * @returns an effect for each of these streams, also for those that lose nothing
 */
export function estimatePublication(
  routes: Routes,
  publications: Iterable<Publication>,
  removed = new Map<string, Publication[]>(),
): Promise<StreamEffect[]> {
  const arrivals = new Map<LeaderInfo, Arrival>()
  for (const {subject: published, messages, size, copiedBy} of publications) {
    if (messages === 0) continue

    const destinations = copiedBy ? routes.findFrom(copiedBy, published) : routes.find(published)
    for (const {stream, subject, addedBytes, isCertain} of destinations) {
      const arrival = arrivals.getOrInsert(stream, {added: [], isCertain: true})
      arrival.added.push({
        subject,
        messages,
        size: size + addedBytes + estimateUnknownBytes(stream.config, subject),
      })
      arrival.isCertain &&= isCertain
    }
  }

  return mapConcurrently([...arrivals], CONCURRENCY.scans, ([stream, arrival]) =>
    estimateEffect(routes.api, stream, arrival, removed.get(stream.config.name) ?? []),
  )
}

/**
 * The new messages of one stream, with the subjects that they get there. Here `size` is a high
 * estimate, with the headers that servers add. `isCertain` is false if some may not arrive.
 */
type Arrival = {added: Publication[]; isCertain: boolean}
/** Messages with the bytes that count for max_bytes. */
type Amount = {messages: number; bytes: number}

/** The bytes that a new message may need in addition to `storedSize`. */
function estimateUnknownBytes({storage}: StreamConfig, subject: string): number {
  const forHeaders = storage === 'memory' ? 0 : HEADER_LENGTH_BYTES
  return forHeaders + (hasWildcard(subject) ? WILDCARD_BYTES : 0)
}

/** The bytes that a message occupies in a stream, at least. */
export function storedSize(
  {storage}: Partial<StreamConfig>,
  subject: string,
  size: number,
): number {
  // The numbers are what the server counts for each message besides its subject, headers and body.
  return (storage === 'memory' ? 16 : 30) + Buffer.byteLength(subject) + size
}

/** `largest` is the stored size of the largest message on the subject. */
function sumBySubject(config: StreamConfig, publications: Publication[]) {
  const amounts = new Map<string, Amount & {largest: number}>()
  for (const {subject, messages, size} of publications) {
    const amount = amounts.getOrInsert(subject, {messages: 0, bytes: 0, largest: 0})
    const stored = storedSize(config, subject, size)
    amount.messages += messages
    amount.bytes += messages * stored
    amount.largest = Math.max(amount.largest, stored)
  }
  return amounts
}

function sum(amounts: Iterable<Amount>): Amount {
  const total = {messages: 0, bytes: 0}
  for (const {messages, bytes} of amounts) {
    total.messages += messages
    total.bytes += bytes
  }
  return total
}

/** How far a value is above a limit. 0 and -1 mean no limit. */
const amountAboveLimit = (value: number, limit: Integer = 0) =>
  limit > 0 ? Math.max(0, value - Number(limit)) : 0

async function estimateEffect(
  api: JetStreamApi,
  stream: LeaderInfo,
  {added, isCertain}: Arrival,
  removed: Publication[],
): Promise<StreamEffect> {
  const {config, state} = stream
  const removedBySubject = sumBySubject(config, removed)
  const freed = sum(removedBySubject.values())
  const existing = {
    messages: Number(state.messages) - freed.messages,
    bytes: Number(state.bytes) - freed.bytes,
  }

  const subjectLimit = await estimateSubjectLimit(api, stream, added, removedBySubject)
  const {keptNew} = subjectLimit
  const excessMessages = amountAboveLimit(existing.messages + subjectLimit.growth, config.max_msgs)
  const excessBytes = amountAboveLimit(existing.bytes + keptNew.bytes, config.max_bytes)
  const reachedSubjectLimit: Limit[] = subjectLimit.isReached ? ['max_msgs_per_subject'] : []
  const reachedStreamLimits: Limit[] = []
  if (excessMessages > 0) reachedStreamLimits.push('max_msgs')
  if (excessBytes > 0) reachedStreamLimits.push('max_bytes')

  // Consumers of work queues and interest streams can make room in the meantime.
  const isExact = isCertain && subjectLimit.isExact && config.retention === 'limits'
  if (config.discard === 'new') {
    // The stream refuses new messages at its limits. But at the limit of a subject, a new message
    // still replaces the oldest one, unless that is turned off.
    const replacesInSubject = !config.discard_new_per_subject
    const [refusesAt] = replacesInSubject
      ? reachedStreamLimits
      : [...reachedStreamLimits, ...reachedSubjectLimit]
    const deletedForBytes = await countDeletedDespiteDiscardNew(api, stream, excessBytes)
    const deleted = Math.min(
      existing.messages,
      (replacesInSubject ? subjectLimit.deletedExisting : 0) + deletedForBytes,
    )
    const limits = replacesInSubject ? reachedSubjectLimit : []
    if (deletedForBytes > 0) limits.push('max_bytes')
    const loss = toLoss(deleted, isExact && !refusesAt)
    return {stream, loss, limits, dropsNew: replacesInSubject && subjectLimit.dropsNew, refusesAt}
  }

  // With `discard: old`, max_msgs and max_bytes both delete from the start of the stream, so the
  // larger number satisfies both. The limit per subject deletes elsewhere, and is added.
  const deletedForBytes = await countOldestToFree(api, stream, excessBytes)
  const deleted = Math.min(
    existing.messages,
    subjectLimit.deletedExisting + Math.max(excessMessages, deletedForBytes),
  )
  const limits = [...reachedSubjectLimit, ...reachedStreamLimits]
  const newExceedLimits =
    amountAboveLimit(keptNew.messages, config.max_msgs) > 0 ||
    amountAboveLimit(keptNew.bytes, config.max_bytes) > 0
  // Sizes are only estimated, and two limits can delete the same messages.
  const isCountExact = isExact && excessBytes === 0 && limits.length < 2
  const dropsNew = subjectLimit.dropsNew || newExceedLimits
  return {stream, loss: toLoss(deleted, isCountExact), limits, dropsNew}
}

/**
 * Old servers accept a message if its body fits below max_bytes, and then delete older ones for its
 * overhead.
 */
async function countDeletedDespiteDiscardNew(
  api: JetStreamApi,
  stream: LeaderInfo,
  excessBytes: number,
) {
  if (excessBytes <= 0 || (await jetstreamHas(api, 'keepsWithDiscardNew'))) return 0
  return countOldestToFree(api, stream, excessBytes)
}

function toLoss(messages: number, isExact: boolean): Loss {
  if (messages <= 0) return NO_LOSS
  return isExact ? {messages, positions: 0} : {messages, positions: 0, estimated: 'older messages'}
}

/** What max_msgs_per_subject does with the new messages. */
type SubjectLimitEffect = {
  isReached: boolean
  /** Existing messages that are deleted; the maximum unless `isExact`. */
  deletedExisting: number
  isExact: boolean
  dropsNew: boolean
  /** The new messages that remain. */
  keptNew: Amount
  /** By how many messages the stream grows, at most. */
  growth: number
}

async function estimateSubjectLimit(
  api: JetStreamApi,
  stream: LeaderInfo,
  publications: Publication[],
  removed: Map<string, Amount>,
): Promise<SubjectLimitEffect> {
  const {config} = stream
  const added = sumBySubject(config, publications)
  const all = sum(added.values())
  // This is the effect without a limit. The loop below corrects it, subject by subject.
  const effect = {
    isReached: false,
    deletedExisting: 0,
    isExact: true,
    dropsNew: false,
    keptNew: all,
    growth: all.messages,
  }

  const limit = Number(config.max_msgs_per_subject ?? 0)
  if (limit <= 0) return effect

  const subjects = [...added.keys()]
  const counts = await countBySubject(api, stream, subjects)
  // Without exact subjects and counts, there is only a bound: a new message replaces at most one.
  if (!counts || subjects.some(hasWildcard)) {
    const deleted = counts
      ? countReplaceable(config, counts, subjects, all.messages)
      : Math.min(all.messages, Number(stream.state.messages))
    return {...effect, isReached: deleted > 0, deletedExisting: deleted, isExact: false}
  }

  const kept: Amount[] = []
  effect.growth = 0

  for (const [subject, {messages, bytes, largest}] of added) {
    const existing = (counts.get(subject) ?? 0) - (removed.get(subject)?.messages ?? 0)
    const aboveLimit = amountAboveLimit(existing + messages, limit)
    const keptCount = Math.min(messages, limit)
    const deleted = Math.min(existing, aboveLimit)
    effect.isReached ||= aboveLimit > 0
    effect.dropsNew ||= messages > limit
    effect.deletedExisting += deleted
    effect.growth += keptCount - deleted
    kept.push({messages: keptCount, bytes: Math.min(bytes, keptCount * largest)})
  }

  return {...effect, keptNew: sum(kept)}
}

/**
 * The number of existing messages that a limit for each subject can delete, if the subjects have
 * wildcards.
 */
function countReplaceable(
  config: StreamConfig,
  counts: Map<string, number>,
  patterns: string[],
  newCount: number,
) {
  const matches = matcher(patterns)
  let replaceable = 0
  for (const [subject, count] of counts) {
    if (matches(subject)) {
      replaceable += Math.min(
        count,
        amountAboveLimit(count + newCount, config.max_msgs_per_subject),
      )
    }
  }
  return Math.min(newCount, replaceable)
}

/**
 * The number of messages on each subject that matches one of the patterns, and possibly on others.
 * Undefined if there are too many subjects to count.
 */
async function countBySubject(api: JetStreamApi, stream: LeaderInfo, patterns: string[]) {
  if (stream.state.messages === 0) return new Map<string, number>()
  const filters = patterns.length > MAX_COUNT_REQUESTS ? [commonPattern(patterns)] : patterns
  const lists = await mapConcurrently(filters, CONCURRENCY.scans, (filter) =>
    listSubjectsIfCheap(api, stream, filter),
  )
  if (!lists.every((list) => list !== undefined)) return undefined
  return new Map(lists.flat().map(({name, messages}) => [name, Number(messages)]))
}

/** How many of the oldest messages of a stream are needed to free some bytes, at most. */
async function countOldestToFree(
  api: JetStreamApi,
  info: LeaderInfo,
  bytes: number,
): Promise<number> {
  if (bytes === 0) return 0
  const {config, state} = info
  if (bytes >= state.bytes) return Number(state.messages)

  // A subject has at least one character.
  const smallestMessage = storedSize(config, '.', 0)
  // Work queues and interest streams are not read: gets need a request for each message, and a
  // consumer can make them delete messages.
  if (bytes > MAX_READ_BYTES || config.retention !== 'limits') {
    return Math.ceil(bytes / smallestMessage)
  }

  let count = 0
  let bytesLeft = bytes
  const message: Receiver['message'] = ({subject, headers, body}) => {
    count++
    bytesLeft -= storedSize(config, subject, headers.length + body.length)
    const hasFreedEnough = bytesLeft <= 0
    return hasFreedEnough
  }

  const wholeStream = {
    stream: config.name,
    subjects: [],
    start: {sequence: state.first_seq},
    end: state.last_seq,
  }
  await api.ifPermitted((api) => readSlice(api, wholeStream, {message}, {reporter: SILENT}))
  return count + Math.ceil(Math.max(0, bytesLeft) / smallestMessage)
}
