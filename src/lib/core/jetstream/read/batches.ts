import {compareValues, type Integer, least, minus, plus} from '../../base/integers.ts'
import type {Fetched, Getter} from './getter.ts'

/** Concurrent requests for each subject. */
export const MAX_CONCURRENCY = 64
/** A section is as long as this many messages need, going by the batch before. */
const SECTION_MESSAGES = 4
/** A section with more messages ends its batch, because the other sections would wait for it. */
const MAX_SECTION_MESSAGES = 16
/** Bytes of a batch, which waits in memory. */
const MAX_BYTES = 16 * 1024 * 1024

/** Sequences from `first` to `last`, on some subjects (wildcards allowed; all if empty). */
export type Range = {subjects: string[]; first: Integer; last: Integer}

/**
 * Reads a range in order with concurrent gets, and yields batches that are not empty. The number of
 * requests depends on the number of messages, not on the gaps between them.
 *
 * @param retry runs the requests of a batch, and may repeat them
 */
export async function* getBatches(
  getter: Getter,
  {subjects, first, last}: Range,
  retry: (work: () => Promise<void>) => Promise<void> = (work) => work(),
): AsyncGenerator<Fetched[]> {
  // A get has only one subject.
  const cursors = (subjects.length > 0 ? subjects : ['>']).map(
    (subject) => new Cursor(getter, subject, first, last),
  )
  for (let next = first; next <= last; ) {
    await Promise.all(cursors.map((cursor) => retry(() => cursor.fill())))
    next = cursors.map((cursor) => cursor.next).reduce(least)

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
  private readonly getter: Getter
  private readonly subject: string
  private readonly last: Integer
  private messages: Fetched[] = []
  private concurrency = 1
  /** Sequences of a section. */
  private length = SECTION_MESSAGES

  constructor(getter: Getter, subject: string, first: Integer, last: Integer) {
    this.getter = getter
    this.subject = subject
    this.next = first
    this.last = last
  }

  takeBefore(sequence: Integer): Fetched[] {
    const index = this.messages.findIndex(({delivered}) => delivered.sequence >= sequence)
    return this.messages.splice(0, index < 0 ? this.messages.length : index)
  }

  /** Reads the next batch, unless messages of the last one are left. */
  async fill(): Promise<void> {
    const {next: first, last, concurrency, length} = this
    if (this.messages.length > 0 || first > last) return

    // If this attempt fails, the next one asks for less.
    this.concurrency = 1

    const cost = {requests: 0, bytes: 0}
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
    if (found === 0) return

    const distance = Number(minus(this.next, first)) / found
    this.length = Math.min(Math.ceil(SECTION_MESSAGES * distance), 2 ** 32)

    // Requests are wasted where the distances between messages vary a lot.
    const wanted = cost.requests > 2 * found ? concurrency / 2 : concurrency * 4
    const fitting = MAX_BYTES / (SECTION_MESSAGES * (cost.bytes / cost.requests))
    this.concurrency = Math.ceil(Math.min(wanted, fitting, MAX_CONCURRENCY))
  }

  /** Reads the messages from `start` on and before `end`. */
  private async readSection(
    start: Integer,
    end: Integer,
    cost: {requests: number; bytes: number},
  ): Promise<Section> {
    const messages: Fetched[] = []
    let next = start
    while (next < end && next <= this.last) {
      if (messages.length === MAX_SECTION_MESSAGES || cost.bytes > MAX_BYTES) {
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
