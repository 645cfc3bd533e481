import {nuid} from '@nats-io/nats-core'
import {CliError, PAYLOAD_LIMITS} from '#core/base/errors.ts'
import {encodeHeaders, parseHeaders} from '#core/message/headers.ts'
import {type FrameMessage, Frames, layout, type Vary, writeDigits} from '#core/wire/frames.ts'
import {type Frame, hasBytes} from '#core/wire/scanner.ts'
import {type BenchmarkSettings, MARK_BYTES, STAMP_BYTES} from '../plan/plan.ts'
import {subjectDigits, subjectOrder} from '../plan/subjects.ts'
import type {BenchClient} from './client.ts'
import {varyBody} from './random-bytes.ts'

/** The offsets of the parts of a message, from the start of its PUB operation. */
export type Layout = {
  subjectEnd: number
  replyEnd: number
  headers: number
  body: number
}

/**
 * A message, and functions that set the bytes in which its copies differ. Each of `vary` is called
 * once with the layout. It returns the function `(block, at, index)` that is called for each copy:
 * that changes message number `index` of the benchmark, which begins at offset `at` of `block`.
 */
export type FrameTemplate = {message: FrameMessage; vary: ((at: Layout) => Vary)[]}

/**
 * The template of the messages of a plan, whose subjects and message IDs can differ.
 *
 * @param headers additional headers, as `NAME:VALUE`
 */
export function createTemplate(
  client: BenchClient,
  plan: BenchmarkSettings,
  data: Uint8Array,
  {headers = [], ids = messageIds(client, plan)}: {headers?: string[]; ids?: MessageIds} = {},
): FrameTemplate {
  const {subject = '', subjects, randomSubjects = false} = plan
  const headerBlock = encodeHeaders(
    parseHeaders([...(plan.headers ?? []), ...(ids ? [ids.header] : []), ...headers]),
  )
  const message = {subject, headers: headerBlock, data}
  // The body comes first, because stamps overwrite a part of it.
  const vary: FrameTemplate['vary'] = plan.randomPayload ? [varyBody(data.length)] : []
  if (ids && headerBlock) vary.push((at) => ids.vary(at.headers, headerBlock))
  if (subjects === undefined) return {message, vary}

  const order = subjectOrder(subjects, randomSubjects)
  const digits = subjectDigits(subjects)
  vary.push(
    ({subjectEnd}) =>
      (operations, at, index) =>
        writeDigits(operations, at + subjectEnd, digits, order(index)),
  )
  return {message: {...message, subject: `${subject}.${'0'.repeat(digits)}`}, vary}
}

/**
 * Encodes a template. `bytes` is the size of the headers and body, which results count.
 * `frames.size` also includes the subject and the rest of the operation.
 *
 * @param maxPerBlock how many operations are prepared at a time
 * @throws CliError if the message is too large for the server
 */
export function createFrames(
  client: BenchClient,
  {message, vary}: FrameTemplate,
  maxPerBlock?: number,
) {
  const bytes = message.data.length + (message.headers?.length ?? 0)
  checkSize(client, bytes)
  const offsets = layout(message)
  const [first, ...others] = vary.map((create) => create(offsets))
  const varyAll = first && others.reduce(combine, first)
  return {frames: new Frames(message, varyAll, maxPerBlock), bytes}
}

const combine =
  (first: Vary, second: Vary): Vary =>
  (block, at, index) => {
    first(block, at, index)
    second(block, at, index)
  }

/**
 * The server closes connections that send larger messages.
 *
 * @param size of headers and body
 */
export function checkSize({connection}: BenchClient, size: number): void {
  const limit = connection.info?.max_payload ?? Infinity
  if (size > limit) {
    throw new CliError(
      `a message of ${size} bytes, headers included, exceeds the maximum payload of the server (${limit})`,
      {
        hint: `reduce --size, or raise ${PAYLOAD_LIMITS}`,
      },
    )
  }
}

const RUN_DIGITS = 4
const NUMBER_DIGITS = 10

type MessageIds = ReturnType<typeof messageIds>

/**
 * Unique message IDs: a nuid of the client, the run, and the number of the message. Undefined
 * without --dedup.
 */
export function messageIds(client: BenchClient, plan: BenchmarkSettings) {
  if (!plan.stream?.dedup) return undefined

  const prefix = `${nuid.next()}-`
  return {
    header: `Nats-Msg-Id:${prefix}${'0'.repeat(RUN_DIGITS + NUMBER_DIGITS)}`,
    vary(start: number, headers: Uint8Array): Vary {
      const end = start + findDigitsEnd(headers, prefix, RUN_DIGITS + NUMBER_DIGITS)
      return (block, at, index) => {
        const {number, share} = client.currentRun
        // The warm-up has the number -1.
        writeDigits(block, at + end - NUMBER_DIGITS, RUN_DIGITS, number + 1)
        writeDigits(block, at + end, NUMBER_DIGITS, index - share.first)
      }
    },
  }
}

/** The end of the digits that follow `text` in a header block. */
export const findDigitsEnd = (headers: Uint8Array, text: string, digits: number): number =>
  Buffer.from(headers).indexOf(text) + text.length + digits

/**
 * Whether an answer means that there were no responders (ADR-4), for example while a stream has no
 * leader.
 */
export const isNoResponders = ({chunk, headersStart, start, end}: Frame): boolean =>
  start === end && start > headersStart && hasBytes(chunk, headersStart, NO_RESPONDERS)

const NO_RESPONDERS = Buffer.from('NATS/1.0 503')

/** A mark is the hash of the run and the index of the message, with 4 bytes each. */
export function writeMark(block: Buffer, at: number, runHash: number, index: number): void {
  block.writeUInt32LE(runHash, at)
  block.writeUInt32LE(index, at + 4)
}

/** The index in the mark of a body; undefined if the message is not of this run. */
export const readMarkedIndex = (
  chunk: Buffer,
  start: number,
  end: number,
  runHash: number,
): number | undefined =>
  end - start >= MARK_BYTES && chunk.readUInt32LE(start) === runHash
    ? chunk.readUInt32LE(start + 4)
    : undefined

/** `index` counts the messages of the publisher from 0, and `time` is when the latency starts. */
type Stamp = {runHash: number; publisher: number; index: number; time: number}

/**
 * A stamp has 4 bytes each for the run and the publisher, 8 each for index and time, and
 * STAMP_MAGIC.
 */
export function writeStamp(
  block: Buffer,
  at: number,
  {runHash, publisher, index, time}: Stamp,
): void {
  block.writeUInt32LE(runHash, at)
  block.writeUInt32LE(publisher, at + 4)
  block.writeDoubleLE(index, at + 8)
  block.writeDoubleLE(time, at + 16)
  block.writeUInt32LE(STAMP_MAGIC, at + 24)
}

/** Whether a body has a stamp of this run. */
export const isStamp = (chunk: Buffer, start: number, end: number, runHash: number): boolean =>
  end - start >= STAMP_BYTES &&
  chunk.readUInt32LE(start + 24) === STAMP_MAGIC &&
  chunk.readUInt32LE(start) === runHash

export const readPublisher = (chunk: Buffer, start: number) => chunk.readUInt32LE(start + 4)
export const readIndex = (chunk: Buffer, start: number) => chunk.readDoubleLE(start + 8)
export const readTime = (chunk: Buffer, start: number) => chunk.readDoubleLE(start + 16)

/** `NATS` in ASCII. It makes it less likely that the body of a stranger is taken for a stamp. */
const STAMP_MAGIC = 0x4e415453

/**
 * The hash (FNV-1a) that identifies a run of a benchmark in its messages.
 *
 * @param run from 0; -1 is the warm-up
 */
export function runNumber(id: string, run: number): number {
  let hash = 2166136261
  for (const letter of `${id}/${run}`) hash = Math.imul(hash ^ letter.charCodeAt(0), 16777619)
  return hash >>> 0
}

/** The indexes of the messages that have arrived from one publisher, with one bit for each. */
export class ReceivedNumbers {
  count = 0
  private bits = new Uint8Array(1024)

  /** Returns false for a duplicate. */
  add(index: number): boolean {
    const at = index >>> 3
    if (at >= this.bits.length) {
      const more = new Uint8Array(Math.max(2 * this.bits.length, at + 1))
      more.set(this.bits)
      this.bits = more
    }

    const bit = 1 << (index & 7)
    if (this.bits[at]! & bit) return false

    this.bits[at]! |= bit
    this.count++
    return true
  }
}

/**
 * The unanswered messages of a run, in a ring of typed arrays: an object for each would be slow.
 *
 * The index of a message counts from 0 in each run, and selects its slot in the ring. Each slot has
 * a reply number, which is the end of the reply subject. A slot gets a new number whenever an
 * answer to its previous message could still arrive, so that such an answer matches no message.
 */
export class InFlightMessages {
  /** All messages before this index are answered. */
  oldest = 0
  /** The next message to send. */
  next = 0
  /** The number of unanswered messages. */
  waiting = 0
  private readonly reusesNumbers: boolean
  /** The capacity minus 1. These bits of an index or reply number are its slot. */
  private readonly mask: number
  private readonly replyNumbers: Float64Array
  /** When the latency of a message started; 0 for a free slot. */
  private readonly latencyStarts: Float64Array
  private readonly firstSendTimes: Float64Array
  private readonly lastSendTimes: Float64Array

  /**
   * @param window the maximum number of unanswered messages
   * @param reusesNumbers whether reply numbers are used again, because no message has two answers
   */
  constructor(window: number, reusesNumbers = false) {
    // Spare slots let newer messages go on while an old one is unanswered. But each slot needs a
    // reply subject, and the purpose of reusing numbers is to have few of those.
    const capacity = 2 ** Math.ceil(Math.log2(reusesNumbers ? window : 2 * window))
    this.reusesNumbers = reusesNumbers
    this.mask = capacity - 1
    this.replyNumbers = Float64Array.from({length: capacity}, (_, i) => i)
    this.latencyStarts = new Float64Array(capacity)
    this.firstSendTimes = new Float64Array(capacity)
    this.lastSendTimes = new Float64Array(capacity)
  }

  /** Starts a new run, which ignores answers to the previous one. */
  reset(): void {
    for (let index = this.oldest; index < this.next; index++) {
      if (this.has(index)) this.remove(index, false)
    }
    this.oldest = this.next = 0
  }

  /** How many messages can be added. The ring is full when it reaches the oldest one again. */
  get freeSlots(): number {
    return this.oldest + this.mask + 1 - this.next
  }

  has(index: number): boolean {
    return index >= this.oldest && index < this.next && this.latencyStarts[index & this.mask] !== 0
  }

  /** Adds the message with the index `next`, which is sent `now`. */
  add(latencyStart: number, now: number): void {
    const slot = this.next++ & this.mask
    this.latencyStarts[slot] = latencyStart
    this.firstSendTimes[slot] = this.lastSendTimes[slot] = now
    this.waiting++
  }

  getReplyNumber(index: number): number {
    return this.replyNumbers[index & this.mask]!
  }

  /** The index of the unanswered message with this reply number, if there is one. */
  findByReplyNumber(number: number): number | undefined {
    const index = this.oldest + ((number - this.oldest) & this.mask)
    return this.has(index) && this.getReplyNumber(index) === number ? index : undefined
  }

  getLatencyStart(index: number): number {
    return this.latencyStarts[index & this.mask]!
  }

  firstSent(index: number): number {
    return this.firstSendTimes[index & this.mask]!
  }

  lastSent(index: number): number {
    return this.lastSendTimes[index & this.mask]!
  }

  setLastSent(index: number, now: number): void {
    this.lastSendTimes[index & this.mask] = now
  }

  remove(index: number, isAnswered = true): void {
    const slot = index & this.mask
    // A message that was sent more than once can get more than one answer.
    const isReusable =
      this.reusesNumbers && isAnswered && this.firstSendTimes[slot] === this.lastSendTimes[slot]
    if (!isReusable) this.replyNumbers[slot]! += this.mask + 1
    this.latencyStarts[slot] = 0
    this.waiting--
  }

  /** Moves `oldest` past the answered messages, which frees their slots. */
  skipAnswered(): void {
    while (this.oldest < this.next && this.latencyStarts[this.oldest & this.mask] === 0) {
      this.oldest++
    }
  }
}
