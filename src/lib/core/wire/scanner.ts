import {notTheProtocol} from './fault.ts'

const TAB = 9
const LF = 10
const CR = 13
const SPACE = 32
const MAX_TOKENS = 5
const MAX_SIZE = 64 * 1024 * 1024

/**
 * A received message, as offsets into `chunk`. All messages share one Frame, which is valid only
 * during the callback.
 */
export class Frame {
  chunk: Buffer = Buffer.alloc(0)
  sid = 0
  subjectStart = 0
  subjectEnd = 0
  /** Equal to replyEnd without a reply subject. */
  replyStart = 0
  replyEnd = 0
  /** Start of the header block; equal to `start` without headers. */
  headersStart = 0
  /** The body is [start, end). */
  start = 0
  end = 0

  get subject(): string {
    return this.chunk.toString('utf8', this.subjectStart, this.subjectEnd)
  }

  get reply(): string {
    return this.chunk.toString('utf8', this.replyStart, this.replyEnd)
  }

  get body(): Buffer {
    return this.chunk.subarray(this.start, this.end)
  }

  get headers(): Buffer {
    return this.chunk.subarray(this.headersStart, this.start)
  }

  /** A frame that stays valid. */
  copy(): Frame {
    const offset = this.subjectStart
    const frame = new Frame()
    frame.chunk = Buffer.from(this.chunk.subarray(offset, this.end))
    frame.sid = this.sid
    frame.subjectEnd = this.subjectEnd - offset
    frame.replyStart = this.replyStart - offset
    frame.replyEnd = this.replyEnd - offset
    frame.headersStart = this.headersStart - offset
    frame.start = this.start - offset
    frame.end = this.end - offset
    return frame
  }
}

const isSeparator = (byte: number) => byte === SPACE || byte === TAB || byte === CR || byte === LF

/**
 * Whether `chunk` has these bytes at `at`. A loop, because a call of a Buffer method takes longer
 * than a short comparison.
 */
export function hasBytes(chunk: Buffer, at: number, bytes: Buffer): boolean {
  for (let i = 0; i < bytes.length; i++) if (chunk[at + i] !== bytes[i]) return false
  return true
}

type Next = {parse(operation: Buffer): void}

/**
 * Splits the received bytes into protocol operations
 * (https://docs.nats.io/reference/reference-protocols/nats-protocol). Messages of `wanted`
 * subscriptions go to `onMessage` without creating an object for each; all other operations go to
 * `next`. Only incomplete operations are copied, once.
 */
export class Scanner {
  private readonly next: Next
  private readonly wanted: {has(sid: number): boolean}
  private readonly onMessage: (frame: Frame) => void
  private readonly frame = new Frame()
  private readonly tokens = new Int32Array(2 * MAX_TOKENS)
  /** The start of an incomplete operation. */
  private carry: Buffer | undefined
  private carried = 0
  /** Reused for all incomplete operations. */
  private block = Buffer.alloc(0)

  constructor(next: Next, wanted: {has(sid: number): boolean}, onMessage: (frame: Frame) => void) {
    this.next = next
    this.wanted = wanted
    this.onMessage = onMessage
  }

  get isIncomplete(): boolean {
    return this.carry !== undefined
  }

  parse(chunk: Buffer): void {
    let at = 0
    while (this.carry && at < chunk.length) at = this.complete(chunk, at)
    while (at < chunk.length) {
      const end = this.operation(chunk, at)
      if (end > chunk.length) {
        this.keep(chunk.subarray(at), end === Infinity ? 0 : end - at)
        return
      }
      at = end
    }
  }

  /**
   * Keeps the start of an operation.
   *
   * @param size of the whole operation; 0 if unknown
   */
  private keep(part: Buffer, size: number): void {
    const needed = Math.max(size, part.length)
    if (this.block.length < needed) this.block = Buffer.allocUnsafeSlow(needed)
    this.carry = this.block.subarray(0, needed)
    this.carry.set(part)
    this.carried = part.length
  }

  /**
   * Continues the incomplete operation.
   *
   * @returns the start of the next one
   */
  private complete(chunk: Buffer, at: number): number {
    const carry = this.carry!
    let to: number
    if (carry.length > this.carried) {
      to = Math.min(chunk.length, at + carry.length - this.carried)
      carry.set(chunk.subarray(at, to), this.carried)
      this.carried += to - at
      if (this.carried < carry.length) return to
    } else {
      // Its size is unknown until its first line is complete.
      const newline = chunk.indexOf(LF, at)
      to = newline < 0 ? chunk.length : newline + 1
      this.keep(Buffer.concat([carry, chunk.subarray(at, to)]), 0)
      if (newline < 0) return to
    }

    const whole = this.carry!
    const end = this.operation(whole, 0)
    this.carry = undefined
    if (end > whole.length) this.keep(whole, end)
    return to
  }

  /**
   * Handles an operation if it is complete.
   *
   * @returns its end, or Infinity if its first line is incomplete
   */
  private operation(chunk: Buffer, at: number): number {
    const letter = chunk[at]! | 32
    if (letter === 0x6d) return this.message(chunk, at, at + 3, 0)
    if (letter === 0x68) return this.message(chunk, at, at + 4, 1)
    const newline = chunk.indexOf(LF, at)
    if (newline < 0) return Infinity
    this.next.parse(chunk.subarray(at, newline + 1))
    return newline + 1
  }

  /**
   * `MSG subject sid [reply] size` or `HMSG subject sid [reply] headers-size size`, followed by the
   * bytes.
   */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: runs for every message
  private message(chunk: Buffer, at: number, from: number, headers: 0 | 1): number {
    const {tokens} = this
    // With `| 0`, the executable is compiled for integers.
    const length = chunk.length | 0
    let count = 0
    let i = from | 0

    while (i < length && chunk[i] !== LF) {
      if (isSeparator(chunk[i]!)) {
        i++
        continue
      }

      if (count === MAX_TOKENS) throw notTheProtocol()
      tokens[2 * count] = i

      // Most bytes need only the first comparison.
      while (i < length && ((chunk[i]! | 0) > SPACE || !isSeparator(chunk[i]!))) i++
      tokens[2 * count++ + 1] = i
    }

    if (i >= length) return Infinity

    const sid = count > 2 ? this.integer(chunk, 1) : -1
    const size = count > 2 ? this.integer(chunk, count - 1) : -1
    const headersSize = headers ? this.integer(chunk, count - 2) : 0
    const hasReply = count === 4 + headers
    if (
      !(hasReply || count === 3 + headers) ||
      sid < 0 ||
      size < 0 ||
      size > MAX_SIZE ||
      headersSize < 0 ||
      headersSize > size
    ) {
      throw notTheProtocol()
    }

    const end = i + 1 + size + 2
    if (end > length) return end
    if (chunk[end - 2] !== CR || chunk[end - 1] !== LF) throw notTheProtocol()

    if (!this.wanted.has(sid)) {
      this.next.parse(chunk.subarray(at, end))
      return end
    }

    const {frame} = this
    frame.chunk = chunk
    frame.sid = sid
    frame.subjectStart = tokens[0]!
    frame.subjectEnd = tokens[1]!
    frame.replyStart = hasReply ? tokens[4]! : 0
    frame.replyEnd = hasReply ? tokens[5]! : 0
    frame.headersStart = i + 1
    frame.start = i + 1 + headersSize
    frame.end = end - 2
    this.onMessage(frame)
    return end
  }

  private integer(chunk: Buffer, token: number): number {
    const from = this.tokens[2 * token]! | 0
    const to = this.tokens[2 * token + 1]! | 0
    if (to - from > 15) return -1

    let value = 0
    for (let i = from; i < to; i++) {
      const digit = chunk[i]! - 48
      if (digit < 0 || digit > 9) return -1
      value = value * 10 + digit
    }

    return value
  }
}
