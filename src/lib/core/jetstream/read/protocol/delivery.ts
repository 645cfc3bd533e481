import {type Integer, parseInteger} from '#core/base/integers.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import {type Frame, hasBytes} from '#core/wire/scanner.ts'

const DOT = 46
/** `$JS.ACK.` */
const PREFIX = Buffer.from('$JS.ACK.')
/** Tokens of `$JS.ACK.stream.consumer.delivered.streamSeq.consumerSeq.timestamp.pending`. */
export const SHORT_TOKENS = 9
const MAX_TOKENS = 12

/**
 * The fields of the reply subject of a delivered message (ADR-15). The long form has domain and
 * account after `$JS.ACK`, and perhaps a random token at the end. One object is used for all
 * messages, and valid until the next `read`.
 */
export class Delivery implements Delivered {
  sequence: Integer = 0
  consumerSequence = 0
  /** How often this message was delivered, including this time. */
  deliveries = 0
  /** Number of later messages, as far as the server of the consumer knows. */
  pending = 0
  private chunk: Buffer = Buffer.alloc(0)
  private readonly starts = new Int32Array(MAX_TOKENS)
  private timestamp = 0

  /** Returns false if the frame is a status of the consumer. */
  read({chunk, replyStart, replyEnd}: Pick<Frame, 'chunk' | 'replyStart' | 'replyEnd'>): boolean {
    if (replyEnd - replyStart < PREFIX.length || !hasBytes(chunk, replyStart, PREFIX)) return false

    const {starts} = this
    let count = 0
    starts[count++] = replyStart

    for (let i = replyStart; i < replyEnd && count < MAX_TOKENS; i++) {
      if (chunk[i] === DOT) starts[count++] = i + 1
    }

    if (count < SHORT_TOKENS) return false
    const at = count === SHORT_TOKENS ? 5 : 7
    this.chunk = chunk
    this.deliveries = this.number(at - 1)
    this.sequence = this.integer(at)
    this.consumerSequence = this.number(at + 1)
    this.timestamp = at + 2
    this.pending = this.number(at + 3)
    return true
  }

  /** When the message was stored, in milliseconds since the epoch, to the microsecond. */
  get time(): number {
    const start = this.starts[this.timestamp]!
    let microseconds = 0
    // The time stamp has 19 digits, and a number is exact only to 16.
    const end = this.starts[this.timestamp + 1]! - 1 - 3
    for (let i = start; i < end; i++) microseconds = microseconds * 10 + this.chunk[i]! - 48
    return microseconds / 1000
  }

  get nanoseconds(): number {
    const end = this.starts[this.timestamp + 1]! - 1
    return Number(this.chunk.toString('latin1', end - 3, end))
  }

  /** Creates a bigint only for large values. */
  private integer(token: number): Integer {
    const {chunk, starts} = this
    const start = starts[token]!
    const end = starts[token + 1]! - 1
    return end - start < 16
      ? this.number(token)
      : parseInteger(chunk.toString('latin1', start, end))!
  }

  private number(token: number): number {
    const {chunk} = this
    let value = 0
    for (let i = this.starts[token]!; ; i++) {
      const digit = chunk[i]! - 48
      if (digit < 0 || digit > 9) return value
      value = value * 10 + digit
    }
  }
}
