import {nuid} from '@nats-io/nats-core'
import {CliError, PAYLOAD_LIMITS} from '#core/base/errors.ts'
import {encodeHeaders, parseHeaders} from '#core/message/headers.ts'
import {type FrameMessage, Frames, layout, type Vary, writeDigits} from '#core/wire/frames.ts'
import {type Frame, hasBytes} from '#core/wire/scanner.ts'
import {type BenchmarkSettings, MARK_BYTES, STAMP_BYTES} from '../plan/plan.ts'
import {subjectDigits, subjectOrder} from '../plan/subjects.ts'
import type {BenchClient} from './client.ts'
import {varyBody} from './random-bytes.ts'

/** The offsets of the parts of a message in its operation. */
export type Layout = {
  subjectEnd: number
  replyEnd: number
  headers: number
  body: number
}

/** A message, and functions that set the bytes in which its copies differ. */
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
  const block = encodeHeaders(
    parseHeaders([...(plan.headers ?? []), ...(ids ? [ids.header] : []), ...headers]),
  )
  const message = {subject, headers: block, data}
  // The body comes first, because stamps overwrite a part of it.
  const vary: FrameTemplate['vary'] = plan.randomPayload ? [varyBody(data.length)] : []
  if (ids && block) vary.push((at) => ids.vary(at.headers, block))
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
 * Frames a message; `bytes` is the size of its headers and body.
 *
 * @param most how many operations are prepared at a time
 * @throws CliError if the message is too large for the server
 */
export function createFrames(client: BenchClient, {message, vary}: FrameTemplate, most?: number) {
  const bytes = message.data.length + (message.headers?.length ?? 0)
  checkSize(client, bytes)
  const at = layout(message)
  const [first, ...others] = vary.map((create) => create(at))
  const all = first && others.reduce(inTurn, first)
  return {frames: new Frames(message, all, most), bytes}
}

const inTurn =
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

export function writeMark(block: Buffer, at: number, run: number, index: number): void {
  block.writeUInt32LE(run, at)
  block.writeUInt32LE(index, at + 4)
}

/** The number of a message of this run, from 0; undefined for other messages. */
export const markedIndex = (
  chunk: Buffer,
  start: number,
  end: number,
  run: number,
): number | undefined =>
  end - start >= MARK_BYTES && chunk.readUInt32LE(start) === run
    ? chunk.readUInt32LE(start + 4)
    : undefined

type Stamp = {run: number; publisher: number; index: number; time: number}

export function writeStamp(block: Buffer, at: number, {run, publisher, index, time}: Stamp): void {
  block.writeUInt32LE(run, at)
  block.writeUInt32LE(publisher, at + 4)
  block.writeDoubleLE(index, at + 8)
  block.writeDoubleLE(time, at + 16)
  block.writeUInt32LE(MAGIC, at + 24)
}

/** Whether a body has a stamp of this run. */
export const isStamp = (chunk: Buffer, start: number, end: number, run: number): boolean =>
  end - start >= STAMP_BYTES &&
  chunk.readUInt32LE(start + 24) === MAGIC &&
  chunk.readUInt32LE(start) === run

export const readPublisher = (chunk: Buffer, start: number) => chunk.readUInt32LE(start + 4)
export const readIndex = (chunk: Buffer, start: number) => chunk.readDoubleLE(start + 8)
export const readTime = (chunk: Buffer, start: number) => chunk.readDoubleLE(start + 16)

const MAGIC = 0x4e415453

/** Identifies a run of a benchmark in its messages (FNV-1a). */
export function runNumber(id: string, run: number): number {
  let hash = 2166136261
  for (const letter of `${id}/${run}`) hash = Math.imul(hash ^ letter.charCodeAt(0), 16777619)
  return hash >>> 0
}

/** The received messages of one publisher, in any order. */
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
 * The unanswered messages of a run, by their index from 0. Each has a number, which its answer
 * contains. Typed arrays store them, because an object for each message would be slow.
 */
export class SendTimes {
  /** All messages before this index are answered. */
  oldest = 0
  /** The next message to send. */
  next = 0
  waiting = 0
  private readonly reuses: boolean
  /** The last bits of an index or number are its position in the arrays. */
  private readonly mask: number
  private readonly numbers: Float64Array
  /** When the latency of a message started; 0 when it is answered. */
  private readonly begun: Float64Array
  private readonly first: Float64Array
  private readonly last: Float64Array

  /**
   * @param window the maximum number of unanswered messages
   * @param reuses whether numbers are used again, because no message has a second answer
   */
  constructor(window: number, reuses = false) {
    const capacity = 2 ** Math.ceil(Math.log2(reuses ? window : 2 * window))
    this.reuses = reuses
    this.mask = capacity - 1
    this.numbers = Float64Array.from({length: capacity}, (_, i) => i)
    this.begun = new Float64Array(capacity)
    this.first = new Float64Array(capacity)
    this.last = new Float64Array(capacity)
  }

  /** Starts a new run, which ignores answers to the previous one. */
  reset(): void {
    for (let index = this.oldest; index < this.next; index++) {
      if (this.has(index)) this.remove(index, false)
    }
    this.oldest = this.next = 0
  }

  /** The number of messages that still fit into memory. */
  get free(): number {
    return this.oldest + this.mask + 1 - this.next
  }

  has(index: number): boolean {
    return index >= this.oldest && index < this.next && this.begun[index & this.mask] !== 0
  }

  /**
   * Adds the next message.
   *
   * @param begun when its latency started
   */
  add(begun: number, now: number): void {
    const at = this.next++ & this.mask
    this.begun[at] = begun
    this.first[at] = this.last[at] = now
    this.waiting++
  }

  numberOf(index: number): number {
    return this.numbers[index & this.mask]!
  }

  /** The unanswered message with this number. */
  find(number: number): number | undefined {
    const index = this.oldest + ((number - this.oldest) & this.mask)
    return this.has(index) && this.numberOf(index) === number ? index : undefined
  }

  begunAt(index: number): number {
    return this.begun[index & this.mask]!
  }

  firstSent(index: number): number {
    return this.first[index & this.mask]!
  }

  lastSent(index: number): number {
    return this.last[index & this.mask]!
  }

  sentAgain(index: number, now: number): void {
    this.last[index & this.mask] = now
  }

  remove(index: number, isAnswered = true): void {
    const at = index & this.mask
    const isReusable = this.reuses && isAnswered && this.first[at] === this.last[at]
    if (!isReusable) this.numbers[at]! += this.mask + 1
    this.begun[at] = 0
    this.waiting--
  }

  /** Skips answered messages. */
  advance(): void {
    while (this.oldest < this.next && this.begun[this.oldest & this.mask] === 0) this.oldest++
  }
}
