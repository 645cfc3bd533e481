// This file reads a range of sequences with gets. A get returns the next message of one subject
// from a sequence on, so each request depends on the response before it. To send several at a time,
// the sequences ahead are divided into sections, which are read concurrently and make up a batch.
// Each subject has a `Cursor`, which plans the number and length of its sections from its last
// batch. `getBatches` merges the batches of all cursors in the order of the stream.

import {forEachConcurrently} from '#core/base/concurrent.ts'
import {compareValues, type Integer, minInteger, minus, plus} from '#core/base/integers.ts'
import {CONCURRENCY, MAX_REQUESTED_BYTES} from '#core/base/limits.ts'
import type {Fetched, Getter} from './getter.ts'
import {BASE64_GROWTH} from './stored-message.ts'

/** A batch has this many times the sections of the one before, because many readers stop early. */
const SECTION_GROWTH = 4
/** A section is as long as this many messages need, going by the batch before. */
const PLANNED_SECTION_MESSAGES = 4
/** A section with more messages ends its batch, because the other sections would wait for it. */
const MAX_SECTION_MESSAGES = 16
/** This limit keeps the offsets of the sections exact numbers. */
const MAX_SECTION_LENGTH = 2 ** 32
/** Up to this average distance of messages, a request for each sequence wastes few requests. */
const MAX_DENSE_DISTANCE = 1.25
/** The most bytes that a stream counts for a message besides its subject, headers and body. */
const STORAGE_OVERHEAD = 34

type Gets = Pick<Getter, 'get' | 'receiveWindow'>

/** Sequences from `first` to `last`, on some subjects (wildcards allowed; all if empty). */
export type Range = {
  subjects: string[]
  first: Integer
  last: Integer
  /** The size of the whole stream, if the user may ask for it. */
  stream?: {messages: Integer; bytes: Integer}
}

/**
 * Reads a range in order with concurrent gets, and yields batches that are not empty. The number of
 * requests depends on the number of messages, not on the gaps between them.
 *
 * @param retry runs the requests of a batch, and may repeat them
 */
export async function* getBatches(
  getter: Gets,
  range: Range,
  retry: (work: () => Promise<void>) => Promise<void> = (work) => work(),
): AsyncGenerator<Fetched[]> {
  const {subjects, first, last} = range
  // A get has only one subject.
  const cursors = (subjects.length > 0 ? subjects : ['>']).map(
    (subject) => new Cursor(getter, subject, range),
  )
  for (let next = first; next <= last;) {
    const unfinished = cursors.filter((cursor) => cursor.next <= last)
    await forEachConcurrently(unfinished, CONCURRENCY.requests, (cursor) =>
      retry(() => cursor.readBatchIfEmpty(1 / unfinished.length)),
    )
    // Only the sequences that all cursors have read can be put in order.
    next = cursors.map((cursor) => cursor.next).reduce(minInteger)

    // Subjects can overlap.
    const taken = cursors.flatMap((cursor) => cursor.takeBefore(next))
    const unique = new Map(taken.map((message) => [message.delivered.sequence, message]))
    const batch = [...unique.values()].sort((a, b) =>
      compareValues(a.delivered.sequence, b.delivered.sequence),
    )
    if (batch.length > 0) yield batch
  }
}

/**
 * The messages of consecutive sequences. No other message comes before `next`. An incomplete
 * section has stopped at a limit, so the sections after it are discarded.
 */
type Section = {messages: Fetched[]; next: Integer; isComplete: boolean}

/** Reads the messages of one subject. */
class Cursor {
  /** The first sequence that was not read. */
  next: Integer
  private readonly getter: Gets
  private readonly subject: string
  private readonly last: Integer
  private readonly stream: Range['stream']
  /** Messages that were read, but not taken yet. */
  private untaken: Fetched[] = []
  /** The number of sections for the next batch, if the limits allow it. It can be a fraction. */
  private wantedSections = SECTION_GROWTH
  /** Average distance between the sequences of the last batch. */
  private averageDistance = 1
  /** Average bytes of the responses for the last batch. */
  private averageBytes = 0

  constructor(getter: Gets, subject: string, {first, last, stream}: Range) {
    this.getter = getter
    this.subject = subject
    this.next = first
    this.last = last
    this.stream = stream
  }

  takeBefore(sequence: Integer): Fetched[] {
    const index = this.untaken.findIndex(({delivered}) => delivered.sequence >= sequence)
    return this.untaken.splice(0, index < 0 ? this.untaken.length : index)
  }

  /**
   * Reads the next batch, unless messages of the last one are left.
   *
   * @param limitFraction the part of the limits on bytes and requests that this subject may use
   */
  async readBatchIfEmpty(limitFraction: number): Promise<void> {
    const {next: first, last} = this
    if (this.untaken.length > 0) return

    // A batch waits in memory. And one message of each section is in flight at a time, in base64,
    // which together must not exceed the receive window of the link.
    const maxBytesForLink = (PLANNED_SECTION_MESSAGES * this.getter.receiveWindow()) / BASE64_GROWTH
    const maxBytes = limitFraction * Math.min(MAX_REQUESTED_BYTES, maxBytesForLink)
    const {sectionCount, sectionLength} = this.planBatch(limitFraction, maxBytes)

    // If a request fails or the whole batch is empty, this value stays, so the next batch is small.
    this.wantedSections = 1

    const usage = {requests: 0, bytes: 0, maxBytes}
    const starts = Array.from({length: sectionCount}, (_, i) =>
      plus(first, i * sectionLength),
    ).filter((start) => start <= last)
    const sections = await Promise.all(
      starts.map((start) => this.readSection(start, plus(start, sectionLength), usage)),
    )

    for (const {messages, next, isComplete} of sections) {
      this.untaken.push(...messages)
      this.next = next
      if (!isComplete || next > last) break
    }

    const foundCount = this.untaken.length
    const newest = this.untaken.at(-1)
    if (!newest) {
      // The whole batch was in a gap. The next one needs sections of several sequences to find out
      // how far the messages are apart.
      this.averageDistance = Math.max(this.averageDistance, 2)
      return
    }

    // `next` is after the gap that follows the newest message. One gap after many messages says
    // little about the next ones, so it is then left out of the average.
    const measuredEnd =
      foundCount > MAX_SECTION_MESSAGES ? plus(newest.delivered.sequence, 1) : this.next
    this.averageDistance = Number(minus(measuredEnd, first)) / foundCount
    this.averageBytes = usage.bytes / usage.requests
    // Requests are wasted where the distances between messages vary a lot.
    const hasWastedMost = usage.requests > 2 * foundCount
    this.wantedSections = hasWastedMost
      ? Math.min(sectionCount / 2, foundCount)
      : sectionCount * SECTION_GROWTH
  }

  /** The number of sections, and the number of sequences in each. */
  private planBatch(
    limitFraction: number,
    maxBytes: number,
  ): {sectionCount: number; sectionLength: number} {
    const messages = Number(this.stream?.messages ?? 0)
    const bytes = Number(this.stream?.bytes ?? 0)

    // A get cannot limit the size of its response, and a server disconnects a client that has
    // requested too much. If the stream is about as large as the last batch suggests, it cannot
    // have many large messages.
    const unexplainedBytes = bytes - messages * (this.averageBytes + STORAGE_OVERHEAD)
    const hasFewLargeMessages = messages > 0 && unexplainedBytes <= MAX_REQUESTED_BYTES
    const maxRequests =
      limitFraction * (hasFewLargeMessages ? CONCURRENCY.messages : CONCURRENCY.requests)
    const messageBytes = Math.max(this.averageBytes, messages > 0 ? bytes / messages : 0)
    const sectionsInMaxBytes = maxBytes / (PLANNED_SECTION_MESSAGES * messageBytes)
    const sectionCount = Math.ceil(Math.min(this.wantedSections, sectionsInMaxBytes, maxRequests))

    // Sections of one sequence need only one round trip, but request a run of large messages at
    // once. That is safe if there is no such run, or with few sections.
    const mayRequestEachSequence = hasFewLargeMessages || sectionCount <= CONCURRENCY.tasks
    if (this.averageDistance <= MAX_DENSE_DISTANCE && mayRequestEachSequence) {
      return {sectionCount, sectionLength: 1}
    }
    const plannedLength = Math.ceil(PLANNED_SECTION_MESSAGES * this.averageDistance)
    return {sectionCount, sectionLength: Math.min(plannedLength, MAX_SECTION_LENGTH)}
  }

  /**
   * Reads the messages from `start` on and before `end`.
   *
   * @param usage is shared by the sections of a batch, which stop when it exceeds `maxBytes`
   */
  private async readSection(
    start: Integer,
    end: Integer,
    usage: {requests: number; bytes: number; maxBytes: number},
  ): Promise<Section> {
    const messages: Fetched[] = []
    let next = start
    while (next < end && next <= this.last) {
      if (messages.length === MAX_SECTION_MESSAGES || usage.bytes > usage.maxBytes) {
        return {messages, next, isComplete: false}
      }
      const message = await this.getter.get({seq: next, next_by_subj: this.subject})
      usage.requests++
      usage.bytes += message?.frame.chunk.length ?? 0
      if (!message) return {messages, next: plus(this.last, 1), isComplete: true}

      const {sequence} = message.delivered
      if (sequence >= end || sequence > this.last) {
        return {messages, next: sequence, isComplete: true}
      }
      messages.push(message)
      next = plus(sequence, 1)
    }

    return {messages, next, isComplete: true}
  }
}
