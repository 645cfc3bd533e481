import {forEachConcurrently} from '#core/base/concurrent.ts'
import {compareValues, type Integer, minInteger, minus, plus} from '#core/base/integers.ts'
import {CONCURRENCY, MAX_REQUESTED_BYTES} from '#core/base/limits.ts'
import type {Fetched, Getter} from './getter.ts'
import {BASE64_GROWTH} from './stored-message.ts'

/** Each batch has this many times the sections of the one before, because many readers stop early. */
const GROWTH = 4
/** A section is as long as this many messages need, going by the batch before. */
const SECTION_MESSAGES = 4
/** A section with more messages ends its batch, because the other sections would wait for it. */
const MAX_SECTION_MESSAGES = 16
/** Up to this average distance between messages, few requests are wasted if each sequence gets one. */
const DENSE = 1.25
/** The most bytes that a stream counts for a message besides its subject, headers and body. */
const STORAGE_OVERHEAD = 34

type Gets = Pick<Getter, 'get' | 'window'>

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
  for (let next = first; next <= last; ) {
    const unfinished = cursors.filter((cursor) => cursor.next <= last)
    await forEachConcurrently(unfinished, CONCURRENCY.requests, (cursor) =>
      retry(() => cursor.fill(1 / unfinished.length)),
    )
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

/** The messages of consecutive sequences. No other message comes before `next`. */
type Section = {messages: Fetched[]; next: Integer; isComplete: boolean}

/**
 * Reads the messages of one subject. A get returns the next message from a sequence on, so each
 * request depends on the response before it. To send several at a time, the sequences ahead are
 * divided into sections.
 */
class Cursor {
  /** The first sequence that was not read. */
  next: Integer
  private readonly getter: Gets
  private readonly subject: string
  private readonly last: Integer
  private readonly stream: Range['stream']
  private messages: Fetched[] = []
  /** Sections of the next batch, if the limits allow that. */
  private concurrency = GROWTH
  /** Average distance between the sequences of the last batch. */
  private distance = 1
  /** Average bytes of the responses for the last batch. */
  private size = 0

  constructor(getter: Gets, subject: string, {first, last, stream}: Range) {
    this.getter = getter
    this.subject = subject
    this.next = first
    this.last = last
    this.stream = stream
  }

  takeBefore(sequence: Integer): Fetched[] {
    const index = this.messages.findIndex(({delivered}) => delivered.sequence >= sequence)
    return this.messages.splice(0, index < 0 ? this.messages.length : index)
  }

  /**
   * Reads the next batch, unless messages of the last one are left.
   *
   * @param share the part of the limits that this subject may use
   */
  async fill(share: number): Promise<void> {
    const {next: first, last} = this
    if (this.messages.length > 0) return

    // A batch waits in memory. One message of each section is in flight at a time, in base64.
    const fitsLink = (SECTION_MESSAGES * this.getter.window()) / BASE64_GROWTH
    const maxBytes = share * Math.min(MAX_REQUESTED_BYTES, fitsLink)
    const {concurrency, length} = this.planBatch(share, maxBytes)

    // If this attempt fails, the next one asks for less.
    this.concurrency = 1

    const cost = {requests: 0, bytes: 0, maxBytes}
    const starts = Array.from({length: concurrency}, (_, i) => plus(first, i * length)).filter(
      (start) => start <= last,
    )
    const sections = await Promise.all(
      starts.map((start) => this.readSection(start, plus(start, length), cost)),
    )

    for (const {messages, next, isComplete} of sections) {
      this.messages.push(...messages)
      this.next = next
      if (!isComplete || next > last) break
    }

    const found = this.messages.length
    const newest = this.messages.at(-1)
    if (!newest) {
      // Only a section of several sequences shows how far the next messages are apart.
      this.distance = Math.max(this.distance, 2)
      return
    }

    // One gap after many messages says little about those behind it.
    const end = found > MAX_SECTION_MESSAGES ? plus(newest.delivered.sequence, 1) : this.next
    this.distance = Number(minus(end, first)) / found
    this.size = cost.bytes / cost.requests
    // Requests are wasted where the distances between messages vary a lot.
    this.concurrency =
      cost.requests > 2 * found ? Math.min(concurrency / 2, found) : concurrency * GROWTH
  }

  /** The number of sections, and the sequences of each. */
  private planBatch(share: number, maxBytes: number): {concurrency: number; length: number} {
    const messages = Number(this.stream?.messages ?? 0)
    const bytes = Number(this.stream?.bytes ?? 0)

    // A get cannot limit the size of its response, and a server disconnects a client that has
    // requested too much. If the stream is about as large as the last batch suggests, it cannot
    // have many large messages.
    const unexplained = bytes - messages * (this.size + STORAGE_OVERHEAD)
    const isPredictable = messages > 0 && unexplained <= MAX_REQUESTED_BYTES
    const limit = share * (isPredictable ? CONCURRENCY.messages : CONCURRENCY.requests)
    const size = Math.max(this.size, messages > 0 ? bytes / messages : 0)
    const fitting = maxBytes / (SECTION_MESSAGES * size)
    const concurrency = Math.ceil(Math.min(this.concurrency, fitting, limit))

    // Sections of one sequence need only one round trip, but request a run of large messages at once.
    const isSafe = isPredictable || concurrency <= CONCURRENCY.tasks
    if (this.distance <= DENSE && isSafe) return {concurrency, length: 1}
    return {concurrency, length: Math.min(Math.ceil(SECTION_MESSAGES * this.distance), 2 ** 32)}
  }

  /** Reads the messages from `start` on and before `end`. */
  private async readSection(
    start: Integer,
    end: Integer,
    cost: {requests: number; bytes: number; maxBytes: number},
  ): Promise<Section> {
    const messages: Fetched[] = []
    let next = start
    while (next < end && next <= this.last) {
      if (messages.length === MAX_SECTION_MESSAGES || cost.bytes > cost.maxBytes) {
        return {messages, next, isComplete: false}
      }
      const message = await this.getter.get({seq: next, next_by_subj: this.subject})
      cost.requests++
      cost.bytes += message?.frame.chunk.length ?? 0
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
