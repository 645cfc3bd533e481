// Mirrors and sources put the same message into several streams, and consumers can give up on it in
// each. So several originals can share one copy. They are recognized by their bodies and their
// "first position": the earliest stream and sequence to which they can be followed back. The ID of
// the copy is made from that position. A "place" is a stream that will store the copy.

import {mapConcurrently} from '#core/base/concurrent.ts'
import {groupBy} from '#core/base/group.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {quote} from '#core/base/text.ts'
import {formatIsoTime} from '#core/base/units.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type Letter, messageKey} from '../letters.ts'
import {readMessages} from '../messages.ts'
import {streamKey} from '../origin.ts'
import {refuse} from '../problems.ts'
import {
  findFirstPosition,
  type OriginalMessage,
  type OriginalPosition,
  readOriginals,
} from './originals.ts'
import type {CopyPlace, Places} from './places.ts'
import {findPublishSubject} from './subjects.ts'

/** A message to publish again. */
export type ReplayCopy = {
  subject: string
  /** The message ID, which is the same in each run, so that a later one recognizes the copy. */
  id: string
  /** Bytes of the headers and body. */
  size: number
  /** The streams that store it. The first one, the "entry" stream, acknowledges it. */
  places: [CopyPlace, ...CopyPlace[]]
  /**
   * The same message in each stream in which a consumer gave up on it. The copy has the content of
   * the first.
   */
  originals: [OriginalMessage, ...OriginalMessage[]]
  /** Whether it has the subject of --to. */
  isRedirected: boolean
}

/** An original that was followed back through mirrors and sources. */
type TracedOriginal = {
  original: OriginalMessage
  first: OriginalPosition
  /** The number of mirrors and sources between the first position and the original. */
  steps: number
  /** The message ID of its copy. */
  id: string
  /** Originals with the same key are the same message. */
  key: string
}

const toTraceKey = (id: string, {digest}: OriginalMessage) => `${id} ${digest}`

export const originKey = ({origin}: OriginalMessage): string =>
  streamKey(origin.api, origin.config.name)

export const listLetters = ({originals}: ReplayCopy): Letter[] =>
  originals.flatMap(({letters}) => letters)

/** Whether the stream of an original will store the copy. */
const reaches = (copy: ReplayCopy, original: OriginalMessage) =>
  copy.places.some(({key}) => key === originKey(original))

/**
 * The originals that must be deleted, because work queues and interest streams keep a message until
 * it is acknowledged. The other consumers of an interest stream still need it unless they get the
 * copy.
 */
export function listOriginalsToDelete(copy: ReplayCopy): OriginalMessage[] {
  return copy.originals.filter((original) => {
    const {retention, deny_delete} = original.config
    if (deny_delete || original.held || original.isPublished) return false
    return (
      retention === 'workqueue' ||
      (retention === 'interest' && !copy.isRedirected && reaches(copy, original))
    )
  })
}

/**
 * Plans one copy of each message, even if consumers of several streams gave up on it.
 *
 * @throws CliError if no stream would store a copy
 */
export async function planCopies(
  places: Places,
  originals: OriginalMessage[],
  to: string | undefined,
): Promise<ReplayCopy[]> {
  const traced = await traceAll(places, originals, to)
  // A message needs a further copy for an original whose stream the other copies do not reach.
  const copies = new Map<string, ReplayCopy[]>()

  // The copy for the first stream also reaches those that copy from it.
  for (const {original, first, id, key} of traced.sort((a, b) => a.steps - b.steps)) {
    const ofMessage = copies.get(key) ?? []
    const shared = ofMessage.find((copy) => copy.isRedirected || reaches(copy, original))
    if (shared) {
      shared.originals.push(original)
      continue
    }

    const subject = to ?? findPublishSubject(places.routes(original.origin), original, first)
    const [entry, ...others] = places.find(original.origin, subject)
    if (!entry) throw refuseSubject(subject, places.gaps)

    const size = original.copySize + Buffer.byteLength(id)
    ofMessage.push({
      subject,
      id,
      size,
      places: [entry, ...others],
      originals: [original],
      isRedirected: to !== undefined,
    })
    copies.set(key, ofMessage)
  }

  return [...copies.values()].flat()
}

function refuseSubject(subject: string, gaps: string[]): Error {
  if (gaps.length > 0) {
    return refuse(`cannot tell which stream stores ${quote(subject)}`, gaps.join('; '))
  }
  return refuse(
    `no stream stores ${quote(subject)}`,
    'create one with `nats stream add`, or choose another subject with --to',
  )
}

function traceAll(
  places: Places,
  originals: OriginalMessage[],
  to: string | undefined,
): Promise<TracedOriginal[]> {
  return mapConcurrently(originals, CONCURRENCY.requests, async (original) => {
    const {first, steps} = await findFirstPosition(places.routes(original.origin), original)
    const id = createId(first, to)
    return {original, first, steps, id, key: toTraceKey(id, original)}
  })
}

function createId({sequence, time, subject}: OriginalPosition, to: string | undefined): string {
  return `dead-letter:${sequence}:${formatIsoTime(Math.floor(time))}:${subject}${to === undefined ? '' : `:${to}`}`
}

/** The position in an ID of `createId`; undefined for another ID. */
export function parseId(id: string): {sequence: string; time: number; subject: string} | undefined {
  const [, sequence, time, subject] = /^dead-letter:(\d+):([^Z]+Z):(.+)$/.exec(id) ?? []
  return sequence && time && subject ? {sequence, time: Date.parse(time), subject} : undefined
}

/**
 * Adds to `copies` the letters that were not selected, but whose consumers receive a copy.
 * Replaying these letters later would deliver the message once more.
 */
export async function addOtherLetters(
  api: JetStreamApi,
  places: Places,
  copies: ReplayCopy[],
  all: Letter[],
  reporter: Reporter,
) {
  const candidates = listRelatedLetters(copies, all)
  const {originals} = await readOriginals(readMessages(api, candidates, reporter))
  const byKey = groupBy(copies, (copy) => toTraceKey(copy.id, copy.originals[0]))
  for (const {original, key} of await traceAll(places, originals, undefined)) {
    const isSame = (one: OriginalMessage) =>
      originKey(one) === originKey(original) && one.sequence === original.sequence
    const copy = byKey.get(key)?.find((one) => one.originals.some(isSame) || reaches(one, original))
    if (!copy) continue

    const index = copy.originals.findIndex(isSame)
    const same = copy.originals[index]
    if (same) copy.originals[index] = {...same, letters: [...same.letters, ...original.letters]}
    else copy.originals.push(original)
  }
}

/**
 * The letters that were not selected, but may be about the message of a copy. They name the same
 * stream and sequence as a selected letter, or one of several streams that store a copy.
 */
function listRelatedLetters(copies: ReplayCopy[], all: Letter[]): Letter[] {
  const selected = new Set(copies.flatMap(listLetters))
  const messages = new Set([...selected].map(messageKey))
  const domains = new Set([...selected].map(({domain}) => domain))
  const streams = new Set(
    copies
      .filter(({places}) => places.length > 1)
      .flatMap(({places}) => places.map(({stream}) => stream.config.name)),
  )

  const isRelated = (letter: Letter) =>
    messages.has(messageKey(letter)) || (domains.has(letter.domain) && streams.has(letter.stream))
  return all.filter((letter) => !selected.has(letter) && isRelated(letter))
}
