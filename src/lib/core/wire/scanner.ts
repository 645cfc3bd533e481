import {notTheProtocol, ServerFault} from './fault.ts'

const TAB = 9
const LF = 10
const CR = 13
const SPACE = 32
/** The number of words after MSG: subject, subscription ID and size. HMSG has a second size. */
const MSG_TOKENS = 3
const HMSG_TOKENS = 4
/** A reply subject is one more. */
const MAX_TOKENS = 5
const MAX_SIZE = 64 * 1024 * 1024
/** The longest line of the protocol, without the message that may follow it. */
export const MAX_LINE_BYTES = 1024 * 1024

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

type OperationParser = {parse(operation: Buffer): void}

/**
 * Splits the received bytes into protocol operations
 * (https://docs.nats.io/reference/reference-protocols/nats-protocol). Messages for the subscription
 * IDs in `wantedSids` go to `onMessage`, without creating an object for each. Everything else goes
 * to `otherOperations`. Bytes are only copied if an operation continues in the next chunk.
 */
export class Scanner {
  private readonly otherOperations: OperationParser
  private readonly wantedSids: {has(sid: number): boolean}
  private readonly onMessage: (frame: Frame) => void
  private readonly frame = new Frame()
  /**
   * The offsets of the words (tokens) after MSG or HMSG in the first line of the current message.
   * Token n, counted from 0, begins at `tokenBounds[2 * n]` and ends at `tokenBounds[2 * n + 1]`.
   */
  private readonly tokenBounds = new Int32Array(2 * MAX_TOKENS)
  /**
   * An operation that the last chunk has left incomplete, of which `filledBytes` have arrived. If
   * its size is known, the buffer has that size. Otherwise it ends with the last byte that arrived.
   */
  private partial: Buffer | undefined
  private filledBytes = 0
  /** The memory of `partial`, which is reused for all incomplete operations. */
  private partialStorage = Buffer.alloc(0)

  constructor(
    otherOperations: OperationParser,
    wantedSids: {has(sid: number): boolean},
    onMessage: (frame: Frame) => void,
  ) {
    this.otherOperations = otherOperations
    this.wantedSids = wantedSids
    this.onMessage = onMessage
  }

  get isIncomplete(): boolean {
    return this.partial !== undefined
  }

  parse(chunk: Buffer): void {
    let at = 0
    while (this.partial && at < chunk.length) at = this.continuePartial(chunk, at)
    while (at < chunk.length) {
      const end = this.parseOperation(chunk, at)
      if (end > chunk.length) {
        const isSizeKnown = end !== Infinity
        this.keepPartial(chunk.subarray(at), isSizeKnown ? end - at : undefined)
        return
      }
      at = end
    }
  }

  /**
   * Keeps the start of an operation.
   *
   * @param size of the whole operation, if it is known
   */
  private keepPartial(part: Buffer, size = part.length): void {
    if (this.partialStorage.length < size) this.partialStorage = Buffer.allocUnsafeSlow(size)
    this.partial = this.partialStorage.subarray(0, size)
    this.partial.set(part)
    this.filledBytes = part.length
  }

  /**
   * Adds bytes of the chunk to the incomplete operation, and handles it if it is then complete.
   *
   * @returns the position in the chunk after the bytes that were used
   */
  private continuePartial(chunk: Buffer, at: number): number {
    const partial = this.partial!
    let to: number
    const isSizeKnown = partial.length > this.filledBytes
    if (isSizeKnown) {
      to = Math.min(chunk.length, at + partial.length - this.filledBytes)
      partial.set(chunk.subarray(at, to), this.filledBytes)
      this.filledBytes += to - at
      if (this.filledBytes < partial.length) return to
    } else {
      // Its size is unknown until its first line is complete.
      const newline = chunk.indexOf(LF, at)
      to = newline < 0 ? chunk.length : newline + 1
      if (partial.length + to - at > MAX_LINE_BYTES) {
        throw new ServerFault('it sends a protocol line of more than 1 MiB')
      }
      this.keepPartial(Buffer.concat([partial, chunk.subarray(at, to)]))
      if (newline < 0) return to
    }

    // Either the operation is complete now, or only its first line. That line has the size of the
    // message, so it is kept again, with room for the rest.
    const kept = this.partial!
    const end = this.parseOperation(kept, 0)
    this.partial = undefined
    if (end > kept.length) this.keepPartial(kept, end)
    return to
  }

  /**
   * Handles an operation if it is complete.
   *
   * @returns its end, which is beyond the chunk if it is incomplete; Infinity if even its first
   *   line is incomplete
   */
  private parseOperation(chunk: Buffer, at: number): number {
    // `| 32` turns a letter into lower case. Of what servers send, only MSG begins with m (0x6d),
    // and only HMSG with h (0x68).
    const letter = chunk[at]! | 32
    if (letter === 0x6d) return this.parseMessage(chunk, at, at + 'MSG'.length, MSG_TOKENS)
    if (letter === 0x68) return this.parseMessage(chunk, at, at + 'HMSG'.length, HMSG_TOKENS)
    const newline = chunk.indexOf(LF, at)
    if (newline < 0) return Infinity
    this.otherOperations.parse(chunk.subarray(at, newline + 1))
    return newline + 1
  }

  /**
   * `MSG subject sid [reply] size` or `HMSG subject sid [reply] headers-size size`, followed by the
   * bytes.
   *
   * @returns as `parseOperation`
   */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: runs for every message
  private parseMessage(
    chunk: Buffer,
    at: number,
    afterName: number,
    tokensWithoutReply: number,
  ): number {
    const {tokenBounds} = this
    // `| 0` lets the JavaScript engine of the executable compile these loops for integers.
    const length = chunk.length | 0
    let tokenCount = 0
    let i = afterName | 0

    while (i < length && chunk[i] !== LF) {
      if (isSeparator(chunk[i]!)) {
        i++
        continue
      }

      if (tokenCount === MAX_TOKENS) throw notTheProtocol()
      tokenBounds[2 * tokenCount] = i

      // Most bytes need only the first comparison.
      while (i < length && ((chunk[i]! | 0) > SPACE || !isSeparator(chunk[i]!))) i++
      tokenBounds[2 * tokenCount + 1] = i
      tokenCount++
    }

    if (i >= length) return Infinity

    const sid = tokenCount > 2 ? this.parseInteger(chunk, 1) : -1
    const size = tokenCount > 2 ? this.parseInteger(chunk, tokenCount - 1) : -1
    const hasHeaders = tokensWithoutReply === HMSG_TOKENS
    const headersSize = hasHeaders ? this.parseInteger(chunk, tokenCount - 2) : 0
    const hasReply = tokenCount === tokensWithoutReply + 1
    if (
      !(hasReply || tokenCount === tokensWithoutReply) ||
      sid < 0 ||
      size < 0 ||
      size > MAX_SIZE ||
      headersSize < 0 ||
      headersSize > size
    ) {
      throw notTheProtocol()
    }

    // `i` is at the LF of the first line. Headers and body follow, and then CR LF.
    const end = i + 1 + size + 2
    if (end > length) return end
    if (chunk[end - 2] !== CR || chunk[end - 1] !== LF) throw notTheProtocol()

    if (!this.wantedSids.has(sid)) {
      this.otherOperations.parse(chunk.subarray(at, end))
      return end
    }

    const {frame} = this
    frame.chunk = chunk
    frame.sid = sid
    frame.subjectStart = tokenBounds[0]!
    frame.subjectEnd = tokenBounds[1]!
    frame.replyStart = hasReply ? tokenBounds[4]! : 0
    frame.replyEnd = hasReply ? tokenBounds[5]! : 0
    frame.headersStart = i + 1
    frame.start = i + 1 + headersSize
    frame.end = end - 2
    this.onMessage(frame)
    return end
  }

  /** The value of a token, or -1 unless it has at most 15 digits, which a number holds exactly. */
  private parseInteger(chunk: Buffer, token: number): number {
    const from = this.tokenBounds[2 * token]! | 0
    const to = this.tokenBounds[2 * token + 1]! | 0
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
