import type {Integer} from '#core/base/integers.ts'
import {formatNanoTime} from '#core/base/units.ts'
import {
  canFormatTime,
  type PlainObject,
  readUnsigned,
  toPlainInteger,
  toPlainNumber,
} from '../plain.ts'
import {BodyReader} from './body-reader.ts'
import {Decimal} from './decimal.ts'

// A value begins with a byte, its "head". The high three bits of the head (`head >> 5`) are the
// major type, and the low five bits (`head & 31`) say what follows.

/** The major types. */
const UNSIGNED = 0
const NEGATIVE = 1
const BYTES = 2
const TEXT = 3
const ARRAY = 4
const MAP = 5
const TAG = 6

/** These low five bits mean that no length is given: items follow until the byte BREAK. */
const INDEFINITE = 31
const BREAK = 0xff

/** The tags that JSON shows as a plain value, and not as `{tag, contents}`. */
const TIME_TEXT = 0
const TIME_NUMBER = 1
const BIG_UNSIGNED = 2
const BIG_NEGATIVE = 3
const SELF_DESCRIBED = 55799

/** The heads of the last major type, which has simple values and floats. */
const FALSE = 0xf4
const TRUE = 0xf5
const NULL = 0xf6
const UNDEFINED = 0xf7
const FLOAT_16 = 0xf9
const FLOAT_32 = 0xfa
const FLOAT_64 = 0xfb

/**
 * Reads CBOR (RFC 8949). The decoder of the library has no limits, refuses texts and bytes of
 * indefinite length, and does not report repeated keys.
 */
export class CborReader extends BodyReader {
  readBody(): unknown {
    this.countValues(1)
    const value = this.readValue()
    this.finish()
    return value
  }

  protected readValue(): unknown {
    const head = this.readByte()
    switch (head >> 5) {
      case UNSIGNED:
        return toPlain(this.readArgument(head))
      case NEGATIVE:
        return toNegative(this.readArgument(head))
      case BYTES:
        return this.readByteString(head).toString('base64')
      case TEXT:
        return this.readTextString(head)
      case ARRAY:
        return this.readArray(head)
      case MAP:
        return this.readMap(head)
      case TAG:
        return this.readTagged(toPlain(this.readArgument(head)))
      default:
        return this.readSimple(head)
    }
  }

  /**
   * Reads the number that belongs to a head: an integer, a length or a tag. The low five bits are
   * the number itself, or 24 to 27 if it is in the next 1, 2, 4 or 8 bytes.
   */
  private readArgument(head: number): number | bigint {
    const info = head & 31
    if (info < 24) return info
    if (info === 27) return this.body.readBigUInt64BE(this.advance(8))
    if (info > 27) throw this.unexpected(head)

    const length = 1 << (info - 24)
    return this.body.readUIntBE(this.advance(length), length)
  }

  private readLength(head: number): number {
    return Number(this.readArgument(head))
  }

  private unexpected(head: number): Error {
    return new Error(`0x${head.toString(16)} is unexpected before byte ${this.at}`)
  }

  /** The number of items of an array or map; Infinity if they end with a break. */
  private readCount(head: number): number {
    if ((head & 31) === INDEFINITE) return Infinity
    const count = this.readLength(head)
    this.countNonEmptyValues(count)
    return count
  }

  /**
   * Returns false after the last item. If the `count` is Infinity, this also skips the break, or
   * counts the item.
   */
  private moveToItem(index: number, count: number): boolean {
    if (count !== Infinity) return index < count
    if (this.body[this.at] === BREAK) {
      this.at++
      return false
    }
    this.countValues(1)
    return true
  }

  /** Reads the chunks of a text or of bytes of indefinite length. */
  private readChunks<T>(head: number, read: (length: number) => T): T[] {
    const chunks: T[] = []
    while (this.moveToItem(chunks.length, Infinity)) {
      const chunkHead = this.readByte()
      if (chunkHead >> 5 !== head >> 5) throw this.unexpected(chunkHead)
      chunks.push(read(this.readLength(chunkHead)))
    }
    return chunks
  }

  private readByteString(head: number): Buffer {
    if ((head & 31) !== INDEFINITE) return this.readBytes(this.readLength(head))
    return Buffer.concat(this.readChunks(head, (length) => this.readBytes(length)))
  }

  private readTextString(head: number): string {
    if ((head & 31) !== INDEFINITE) return this.readText(this.readLength(head))
    return this.readChunks(head, (length) => this.readText(length)).join('')
  }

  private readArray(head: number): unknown[] {
    const count = this.readCount(head)
    this.enterLevel()
    const array = count === Infinity ? [] : new Array<unknown>(count)
    for (let i = 0; this.moveToItem(i, count); i++) array[i] = this.readValue()
    this.leaveLevel()
    return array
  }

  private readMap(head: number): PlainObject {
    const count = this.readCount(head)
    this.enterLevel()

    const map: PlainObject = {}
    let hasNonTextKeys = false
    for (let i = 0; this.moveToItem(i, count); i++) {
      const keyHead = this.body[this.at] ?? 0
      const isText = keyHead >> 5 === TEXT
      const isTimeText = keyHead === ((TAG << 5) | TIME_TEXT)
      const key = isText
        ? String(this.readValue())
        : this.readNonTextKey(() => this.readValue(), isTimeText)
      hasNonTextKeys ||= !isText
      this.addEntry(map, key, this.readValue(), hasNonTextKeys)
    }

    this.leaveLevel()
    return map
  }

  private readTagged(tag: Integer): unknown {
    const hasBytes = (this.body[this.at] ?? 0) >> 5 === BYTES
    if ((tag === BIG_UNSIGNED || tag === BIG_NEGATIVE) && hasBytes) {
      const unsigned = readUnsigned(this.readByteString(this.readByte()))
      return tag === BIG_NEGATIVE ? toNegative(unsigned) : toPlainInteger(unsigned)
    }

    this.enterLevel()
    const contents = this.readValue()
    this.leaveLevel()
    if (tag === TIME_TEXT || tag === SELF_DESCRIBED) return contents
    const time = tag === TIME_NUMBER ? formatSeconds(contents) : undefined
    if (time !== undefined) return time

    // Any other tag is printed as an object with two values.
    this.countValues(2)
    return {tag, contents}
  }

  private readSimple(head: number): unknown {
    if (head === FALSE || head === TRUE) return head === TRUE
    // JSON has no undefined.
    if (head === NULL || head === UNDEFINED) return null
    if (head === FLOAT_16) return toPlainNumber(fromHalf(this.body.readUInt16BE(this.advance(2))))
    if (head === FLOAT_32) return toPlainNumber(this.body.readFloatBE(this.advance(4)))
    if (head === FLOAT_64) return toPlainNumber(this.body.readDoubleBE(this.advance(8)))
    throw this.unexpected(head)
  }
}

const toPlain = (value: number | bigint): Integer =>
  typeof value === 'number' ? value : toPlainInteger(value)

/** CBOR stores a negative integer n as -1 - n. */
const toNegative = (value: number | bigint): Integer =>
  typeof value === 'number' ? -1 - value : toPlain(-1n - value)

/** Converts a float of 16 bits (RFC 8949, appendix D). */
function fromHalf(half: number): number {
  const sign = half & 0x8000 ? -1 : 1
  const exponent = (half >> 10) & 31
  const fraction = half & 1023
  if (exponent === 0) return sign * fraction * 2 ** -24
  if (exponent < 31) return sign * (fraction + 1024) * 2 ** (exponent - 25)
  return fraction === 0 ? sign * Infinity : Number.NaN
}

const NANOSECOND_DECIMALS = 9
/** The latest Date has this many digits in nanoseconds since the epoch. */
const MAX_TIME_DIGITS = 22

/**
 * Formats seconds since the epoch, with at least milliseconds. Undefined if that would lose digits.
 */
function formatSeconds(seconds: unknown): string | undefined {
  // This is the fast path. A Date can hold all whole seconds up to 2^40, about 35,000 years.
  if (Number.isInteger(seconds) && Math.abs(Number(seconds)) < 2 ** 40) {
    return new Date(Number(seconds) * 1000).toISOString()
  }

  const nanoseconds = Decimal.from(seconds)?.toUnscaled(NANOSECOND_DECIMALS, MAX_TIME_DIGITS)
  if (nanoseconds === undefined || !canFormatTime(nanoseconds)) return undefined
  return formatNanoTime(nanoseconds).replace(/(000){1,2}Z$/, 'Z')
}
