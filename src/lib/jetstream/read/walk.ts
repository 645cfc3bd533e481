import {mapConcurrently} from '../../base/concurrent.ts'
import {greatest, half, type Integer, least, minus, plus} from '../../base/integers.ts'
import {delay} from '../../base/timer.ts'
import {whileConnected} from '../../connection/watch.ts'
import type {Receiver} from '../../wire/receiver.ts'
import type {Frame} from '../../wire/scanner.ts'
import type {JetStreamApi} from '../api.ts'
import {getBatches, MAX_CONCURRENCY} from './batches.ts'
import {createFrame} from './direct-message.ts'
import type {Fetched, Getter} from './getter.ts'
import {stateIfPermitted} from './method.ts'
import {getLastSequence, isBehind, type ReadContext, retryRead, type Slice} from './slice.ts'
import type {SequenceRange} from './start.ts'

/** Time between the checks for new messages. */
const POLL_MS = 250

type WalkOptions = ReadContext & {
  /** The last sequence that was read already, or 0. */
  position?: Integer
  /** Stop when the stream has deleted all messages that it had at the beginning. */
  untilDrained?: boolean
}

/**
 * Reads a slice with gets instead of a consumer. New messages are found by polling, so those that
 * the stream deletes in between are missed.
 *
 * @returns the sequence to continue with, if it stopped because of `untilDrained`
 * @throws as readSlice
 */
export async function walk(
  api: JetStreamApi,
  getter: Getter,
  slice: Slice,
  receiver: Receiver,
  options: WalkOptions,
): Promise<Integer | undefined> {
  const walker = new Walker(api, getter, slice, receiver, options)
  try {
    await whileConnected(api.connection, walker.run(), {interrupt: options.interrupt})
    return walker.rest
  } finally {
    walker.stop()
  }
}

class Walker {
  /** The sequence with which a consumer can continue. */
  rest: Integer | undefined
  private readonly api: JetStreamApi
  private readonly getter: Getter
  private readonly slice: Slice
  private readonly receiver: Receiver
  private readonly options: WalkOptions
  /** Sequence of the last message. */
  private position: Integer
  private isOver = false
  /** Undefined if the user may not ask for it. */
  private state: SequenceRange | undefined

  constructor(
    api: JetStreamApi,
    getter: Getter,
    slice: Slice,
    receiver: Receiver,
    options: WalkOptions,
  ) {
    this.api = api
    this.getter = getter
    this.slice = slice
    this.receiver = receiver
    this.options = options
    this.position = options.position ?? 0
  }

  stop(): void {
    this.isOver = true
  }

  async run(): Promise<void> {
    const {api, slice} = this
    this.state = await this.retry(() => stateIfPermitted(api, slice.stream))
    const last = least(await this.retry(() => this.findLast()), getLastSequence(slice.end))
    const first = await this.retry(() => this.findFirst(last))

    if (slice.end === undefined) return this.follow(first, last)
    await this.read(first, last)
    if (
      this.getter.isDirect &&
      !this.isOver &&
      this.position < last &&
      this.state?.replicas !== 1
    ) {
      this.options.warn(
        `${slice.stream} was read with direct gets: the end is where a replica has no more`,
      )
    }
  }

  private async follow(first: Integer, lastAtStart: Integer): Promise<void> {
    const {api, slice, getter, options} = this
    let next = first
    let last = lastAtStart

    for (let round = 0; !this.isOver; round++) {
      if (options.untilDrained && this.hasDeletedUpTo(lastAtStart)) {
        this.rest = next
        return
      }

      await this.read(next, last)
      // A replica that is behind has the rest later.
      next = greatest(next, plus(getter.isDirect ? this.position : last, 1))
      if (this.isOver) return

      if (round === 0) {
        this.receiver.ready?.()
        options.warn(
          `Polling ${slice.stream} without a consumer: messages that it deletes quickly are not shown`,
        )
      }

      await delay(POLL_MS)
      this.state &&= await this.retry(() => stateIfPermitted(api, slice.stream))
      last = await this.retry(() => this.findLast())
    }
  }

  private hasDeletedUpTo(sequence: Integer): boolean {
    const {state} = this
    return state !== undefined && (state.messages === 0 || state.firstSequence > sequence)
  }

  /** Passes on the messages from `first` to `last`. */
  private async read(first: Integer, last: Integer): Promise<void> {
    const {getter, slice, state} = this
    const batches = getBatches(getter, {subjects: slice.subjects, first, last}, (work) =>
      this.retry(work),
    )
    let left = Number(state?.messages ?? Infinity)

    // A batch waits for the next one, so that the last message is known when it is passed on.
    let waiting: Fetched[] = []
    for await (const found of batches) {
      const batch =
        'lastPerSubject' in slice.start ? await this.retry(() => this.keepNewest(found)) : found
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
    const {slice, receiver} = this
    if (batch.length === 0 || this.isOver) return

    for (const {frame, delivered} of batch) {
      if (isBehind(slice, delivered)) this.stop()
      if (this.isOver) break
      this.position = delivered.sequence
      delivered.pending = countPending(delivered.sequence)
      if (receiver.message(slice.headersOnly ? omitBody(frame) : frame, delivered) === true) {
        this.stop()
      }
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
    return mapConcurrently(
      subjects.length > 0 ? subjects : ['>'],
      MAX_CONCURRENCY,
      async (subject) => {
        const message = await this.getter.get({last_by_subj: subject})
        return message?.delivered.sequence ?? 0
      },
    )
  }

  private async findLast(): Promise<Integer> {
    return this.state?.lastSequence ?? (await this.findNewest(this.slice.subjects)).reduce(greatest)
  }

  private async findFirst(last: Integer): Promise<Integer> {
    const {start, subjects} = this.slice
    if (this.position > 0) return plus(this.position, 1)
    if ('sequence' in start) return greatest(1, start.sequence)
    if ('time' in start) return this.findTime(start.time, last)
    if ('lastPerSubject' in start) return 1
    const newest = 'last' in start ? (await this.findNewest(subjects)).reduce(greatest) : 0
    return newest || plus(last, 1)
  }

  /**
   * Bisects the stream for the first sequence from which all messages were stored at `time` or
   * later.
   */
  private async findTime(time: number, last: Integer): Promise<Integer> {
    let low: Integer = 1
    let high = plus(last, 1)
    while (low < high) {
      const middle = plus(low, half(minus(high, low)))
      const message = await this.getter.get({seq: middle, next_by_subj: '>'})
      if (message && message.delivered.time < time) low = plus(message.delivered.sequence, 1)
      else high = middle
    }

    return low
  }

  /** Repeats requests while the stream is unavailable, until reading has ended. */
  private retry<T>(work: () => Promise<T>): Promise<T> {
    // Nobody waits for the result after the end.
    return retryRead(this.api, this.slice, this.position, () =>
      this.isOver ? new Promise<T>(() => {}) : work(),
    )
  }
}

/** Replaces the body with a header that has its size, as a consumer with `headers_only` does. */
function omitBody({subject, headers, body}: Frame): Frame {
  const lines = headers.length > 0 ? headers.subarray(0, -2) : Buffer.from('NATS/1.0\r\n')
  const size = Buffer.from(`Nats-Msg-Size: ${body.length}\r\n\r\n`)
  return createFrame(subject, Buffer.concat([lines, size]), Buffer.alloc(0))
}
