import {frame} from './flood.ts'

/** Large enough for fast writes, small enough to react quickly to ^C. */
const BLOCK_BYTES = 1024 * 1024

export type FrameMessage = {subject: string; reply?: string; headers?: Uint8Array; data: Uint8Array}

/**
 * Changes the bytes that differ between messages, in the frame of message `index` at offset `at`.
 */
export type Vary = (block: Buffer, at: number, index: number) => void

/** PUB or HPUB operations of equal length, which are encoded once and sent in blocks. */
export class Frames {
  readonly size: number
  readonly perBlock: number
  private readonly block: Buffer
  private readonly vary: Vary | undefined

  /** @param most maximum number of messages in a block */
  constructor(message: FrameMessage, vary?: Vary, most = Infinity) {
    const bytes = frame(message)
    this.size = bytes.length
    this.perBlock = Math.max(1, Math.min(most, Math.floor(BLOCK_BYTES / bytes.length)))
    this.block = Buffer.alloc(bytes.length * this.perBlock, bytes)
    this.vary = vary
  }

  /**
   * Whether all messages are equal, so that a block can be sent again before its last write is
   * complete.
   */
  get isConstant(): boolean {
    return this.vary === undefined
  }

  /** Returns a block for `fill`. It may be filled again once it was written. */
  copy(): Buffer {
    return this.isConstant ? this.block : Buffer.from(this.block)
  }

  /** Fills a block from `copy` with `count` messages, at most `perBlock`. */
  fill(block: Buffer, first: number, count: number): Buffer {
    const {size, vary} = this
    if (vary) for (let i = 0; i < count; i++) vary(block, i * size, first + i)
    return count === this.perBlock ? block : block.subarray(0, count * size)
  }

  /** Returns any number of messages in a new buffer. */
  make(first: number, count: number): Buffer {
    const {size, vary, block} = this
    const bytes = Buffer.allocUnsafe(count * size)
    for (let at = 0; at < bytes.length; at += block.length) block.copy(bytes, at)
    if (vary) for (let i = 0; i < count; i++) vary(bytes, i * size, first + i)
    return bytes
  }
}

/** The offsets of the parts of a message in its operation. */
export function layout(message: FrameMessage): {
  subjectEnd: number
  replyEnd: number
  headers: number
  body: number
} {
  const {subject, reply, headers, data} = message
  const subjectEnd = (headers ? 5 : 4) + Buffer.byteLength(subject)
  const body = frame(message).length - 2 - data.length
  return {
    subjectEnd,
    replyEnd: reply ? subjectEnd + 1 + Buffer.byteLength(reply) : subjectEnd,
    headers: body - (headers?.length ?? 0),
    body,
  }
}

const ZERO = 48
const SPACE = 32

/** Writes a whole number in the `width` bytes before `end`, with leading zeros. */
export function writeDigits(bytes: Buffer, end: number, width: number, value: number): void {
  let left = value
  for (let at = end - 1; at >= end - width; at--) {
    const rest = Math.floor(left / 10)
    bytes[at] = ZERO + left - rest * 10
    left = rest
  }
}

/** Like writeDigits, with leading spaces: JSON allows no leading zeros. */
export function writePadded(bytes: Buffer, end: number, width: number, value: number): void {
  writeDigits(bytes, end, width, value)
  for (let at = end - width; at < end - 1 && bytes[at] === ZERO; at++) bytes[at] = SPACE
}

export function readDigits(bytes: Buffer, start: number, end: number): number {
  let number = 0
  for (let at = start; at < end; at++) number = 10 * number + bytes[at]! - ZERO
  return number
}
