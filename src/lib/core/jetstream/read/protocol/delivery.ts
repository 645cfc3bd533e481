// This runs for every message, so it reads the digits from the received bytes without a string.

import {type Integer, parseInteger} from '#core/base/integers.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import {type Frame, hasBytes} from '#core/wire/scanner.ts'

const DOT = 46
const ZERO = 48
const PREFIX = Buffer.from('$JS.ACK.')
/** Tokens of `$JS.ACK.stream.consumer.delivered.streamSeq.consumerSeq.timestamp.pending`. */
export const SHORT_TOKENS = 9
const MAX_TOKENS = 12
/** The index of the token `streamSeq` in the short and in the long form. */
export const SHORT_SEQUENCE_TOKEN = 5
export const LONG_SEQUENCE_TOKEN = 7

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
  /** Where each token of the reply subject begins in `chunk`. */
  private readonly tokenStarts = new Int32Array(MAX_TOKENS)
  /** The index in `tokenStarts`. The time is parsed only if it is needed. */
  private timestampToken = 0

  /** Returns false if the frame is a status of the consumer. */
  read({chunk, replyStart, replyEnd}: Pick<Frame, 'chunk' | 'replyStart' | 'replyEnd'>): boolean {
    if (replyEnd - replyStart < PREFIX.length || !hasBytes(chunk, replyStart, PREFIX)) return false

    const {tokenStarts} = this
    let count = 0
    tokenStarts[count++] = replyStart

    for (let i = replyStart; i < replyEnd && count < MAX_TOKENS; i++) {
      if (chunk[i] === DOT) tokenStarts[count++] = i + 1
    }

    if (count < SHORT_TOKENS) return false
    const sequenceToken = count === SHORT_TOKENS ? SHORT_SEQUENCE_TOKEN : LONG_SEQUENCE_TOKEN
    this.chunk = chunk
    this.deliveries = this.number(sequenceToken - 1)
    this.sequence = this.integer(sequenceToken)
    this.consumerSequence = this.number(sequenceToken + 1)
    this.timestampToken = sequenceToken + 2
    this.pending = this.number(sequenceToken + 3)
    return true
  }

  /** When the message was stored, in milliseconds since the epoch, to the microsecond. */
  get time(): number {
    const start = this.tokenStarts[this.timestampToken]!
    let microseconds = 0
    // The time stamp has 19 digits, and a number is exact only to 16. So the loop leaves out the
    // dot after the token (1), and the digits of the nanoseconds (3).
    const end = this.tokenStarts[this.timestampToken + 1]! - 1 - 3
    for (let i = start; i < end; i++) microseconds = microseconds * 10 + this.chunk[i]! - ZERO
    return microseconds / 1000
  }

  /** The nanoseconds that `time` lacks: 0 to 999. */
  get nanoseconds(): number {
    const end = this.tokenStarts[this.timestampToken + 1]! - 1
    return Number(this.chunk.toString('latin1', end - 3, end))
  }

  /** Creates a bigint only for large values. */
  private integer(token: number): Integer {
    const {chunk, tokenStarts} = this
    const start = tokenStarts[token]!
    const end = tokenStarts[token + 1]! - 1
    return end - start < 16
      ? this.number(token)
      : parseInteger(chunk.toString('latin1', start, end))!
  }

  private number(token: number): number {
    const {chunk} = this
    let value = 0
    for (let i = this.tokenStarts[token]!; ; i++) {
      const digit = chunk[i]! - ZERO
      if (digit < 0 || digit > 9) return value
      value = value * 10 + digit
    }
  }
}
