import {mapConcurrently} from '#core/base/concurrent.ts'
import {greatest, type Integer, least, minus, plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {delay} from '#core/base/timer.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {getBatches} from './batches.ts'
import {createFrame} from './direct-message.ts'
import {findTime} from './find-time.ts'
import type {Fetched, Getter} from './getter.ts'
import {getNewestSequence} from './last.ts'
import type {ReadSession} from './session.ts'
import {getLastSequence, isAfterEnd, type Slice} from './slice.ts'

/** Time between the checks for new messages. */
const POLL_MS = 250

/**
 * Reads a slice with gets instead of a consumer. New messages are found by polling, so those that
 * the stream deletes in between are missed.
 *
 * @param untilDrained stop when the stream has deleted all messages that it had at the beginning
 * @returns the sequence to continue with, if it stopped because of `untilDrained`
 * @throws as readSlice
 */
export const walk = (
  session: ReadSession,
  getter: Getter,
  slice: Slice,
  receiver: Receiver,
  untilDrained = false,
): Promise<Integer | undefined> => new Walker(session, getter, slice, receiver).run(untilDrained)

class Walker {
  private readonly session: ReadSession
  private readonly getter: Getter
  private readonly slice: Slice
  private readonly receiver: Receiver
  private isOver = false

  constructor(session: ReadSession, getter: Getter, slice: Slice, receiver: Receiver) {
    this.session = session
    this.getter = getter
    this.slice = slice
    this.receiver = receiver
  }

  async run(untilDrained: boolean): Promise<Integer | undefined> {
    const {session, getter, slice} = this
    const end = getLastSequence(slice.end)
    const isEndKnown = !session.hasBegun && end === session.state?.lastSequence
    session.hasBegun = true
    session.usesGets = true
    const last = isEndKnown ? end : least(await this.findLast(), end)
    const first = await session.retry(() => this.findFirst(last))
    if (slice.end === undefined) return this.follow(first, last, untilDrained)

    await this.read(first, last)
    // The response to a get does not show whether the stream was created again.
    await session.retry(() => session.checkStream())

    const isShort = !this.isOver && session.position < last
    if (getter.mayBeBehind && isShort) {
      session.reporter.inform(
        `${slice.stream} was read with direct gets: the newest messages may be missing if a replica is behind`,
      )
    }
    return undefined
  }

  private async follow(first: Integer, lastAtStart: Integer, untilDrained: boolean) {
    const {session, slice, getter} = this
    let next = first
    let last = lastAtStart

    for (let round = 0; ; round++) {
      if (untilDrained && this.hasDeletedUpTo(lastAtStart)) return next

      await this.read(next, last)
      // A replica that is behind has the rest later.
      next = greatest(next, plus(getter.mayBeBehind ? session.position : last, 1))
      if (this.isOver) return undefined

      if (round === 0) {
        this.receiver.ready?.()
        session.reporter.inform(
          `Polling ${slice.stream} without a consumer: messages that are deleted between polls are not shown`,
        )
      }

      await delay(POLL_MS, session.signal)
      last = await this.findLast()
    }
  }

  private hasDeletedUpTo(sequence: Integer): boolean {
    const {state} = this.session
    return state !== undefined && (state.messages === 0 || state.firstSequence > sequence)
  }

  /** Passes on the messages from `first` to `last`. */
  private async read(first: Integer, last: Integer): Promise<void> {
    const {session, getter, slice} = this
    const range = {subjects: slice.subjects, first, last, stream: session.state}
    const batches = getBatches(getter, range, (work) => session.retry(work))
    let left = Number(session.state?.messages ?? Infinity)

    // A batch waits for the next one, so that the last message is known when it is passed on.
    let waiting: Fetched[] = []
    for await (const found of batches) {
      const batch =
        'lastPerSubject' in slice.start ? await session.retry(() => this.keepNewest(found)) : found
      if (batch.length === 0) continue

      await this.deliver(waiting, (sequence) =>
        Math.max(1, Math.min(--left, Number(minus(last, sequence)))),
      )
      if (this.isOver) return
      waiting = batch
    }

    left = waiting.length
    await this.deliver(waiting, () => --left)
  }

  /**
   * @param countPending the most messages that can follow one; only a consumer knows their exact
   *   number
   */
  private async deliver(
    batch: Fetched[],
    countPending: (sequence: Integer) => number,
  ): Promise<void> {
    const {session, slice, receiver} = this
    if (batch.length === 0 || this.isOver) return
    session.signal.throwIfAborted()

    for (const {frame, delivered} of batch) {
      delivered.pending = countPending(delivered.sequence)
      this.isOver =
        isAfterEnd(slice, delivered) ||
        session.deliver(receiver, slice.headersOnly ? omitBody(frame) : frame, delivered)
      if (this.isOver) break
    }

    receiver.chunk?.()
    await receiver.busy
  }

  /** Drops the messages that are not the newest of their subject. */
  private async keepNewest(batch: Fetched[]): Promise<Fetched[]> {
    const subjects = [...new Set(batch.map(({frame}) => frame.subject))]
    const newest = new Set(await this.findNewest(subjects))
    return batch.filter(({delivered}) => newest.has(delivered.sequence))
  }

  /** The last sequence of each subject, or 0. */
  private findNewest(subjects: string[]): Promise<Integer[]> {
    return mapConcurrently(subjects, CONCURRENCY.requests, async (subject) => {
      const message = await this.getter.get({last_by_subj: subject})
      return message?.delivered.sequence ?? 0
    })
  }

  private findLast(): Promise<Integer> {
    const {session, slice} = this
    return session.retry(async () => {
      await session.checkStream()
      if (session.state) return session.state.lastSequence

      const filters = slice.subjects.length > 0 ? slice.subjects : ['>']
      const search = (filter: string) => this.searchLast(filter)
      return (await mapConcurrently(filters, CONCURRENCY.requests, search)).reduce(greatest)
    })
  }

  /** If the last message is deleted, servers find no last message for a filter, or an earlier one. */
  private async searchLast(filter: string): Promise<Integer> {
    const [newest = 0] = await this.findNewest([filter])
    const findNext = (seq: Integer) => this.findNext(seq, filter)
    if (!(await findNext(plus(newest, 1)))) return newest
    return minus(await findTime(findNext, Infinity), 1)
  }

  private async findFirst(last: Integer): Promise<Integer> {
    const {start, subjects} = this.slice
    const {position, state} = this.session
    if (position > 0 || 'sequence' in start) return plus(position, 1)
    if ('time' in start) return findTime((seq) => this.findNext(seq), start.time, last)
    if ('lastPerSubject' in start) return 1
    if ('last' in start && !state) return greatest(1, last)
    const newest =
      'last' in start ? await getNewestSequence(this.getter, subjects, state) : undefined
    return newest ?? plus(last, 1)
  }

  private async findNext(seq: Integer, filter = '>') {
    return (await this.getter.get({seq, next_by_subj: filter}))?.delivered
  }
}

/** Replaces the body with a header that has its size, as a consumer with `headers_only` does. */
function omitBody({subject, headers, body}: Frame): Frame {
  const lines = headers.length > 0 ? headers.subarray(0, -2) : Buffer.from('NATS/1.0\r\n')
  const size = Buffer.from(`Nats-Msg-Size: ${body.length}\r\n\r\n`)
  return createFrame(subject, Buffer.concat([lines, size]), Buffer.alloc(0))
}
