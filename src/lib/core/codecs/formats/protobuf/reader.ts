import {counted} from '#core/output/human.ts'
import {MAX_DEPTH, MAX_VALUES, tooDeep, tooManyValues} from '../../limits.ts'

/** https://protobuf.dev/programming-guides/encoding/ */
export const WireType = {
  Varint: 0,
  Fixed64: 1,
  Length: 2,
  StartGroup: 3,
  EndGroup: 4,
  Fixed32: 5,
} as const

/** Counts the values of one body. */
export class ValueCounter {
  private count = 0

  add(count = 1): void {
    this.count += count
    if (this.count > MAX_VALUES) throw tooManyValues()
  }
}

export function checkDepth(depth: number): void {
  if (depth > MAX_DEPTH) throw tooDeep()
}

/** Reads the wire format. It needs no library, so that decoding without a schema loads none. */
export class Reader {
  readonly bytes: Buffer
  position = 0
  /** The end of the current message. */
  end: number
  /** The upper 32 bits of the last number. */
  high = 0

  constructor(bytes: Buffer) {
    this.bytes = bytes
    this.end = bytes.length
  }

  /** Returns the lower 32 bits, with a sign. */
  readVarint(): number {
    const {bytes, end} = this
    let {position} = this
    let low = 0
    let high = 0

    for (let shift = 0; shift < 70 && position < end; shift += 7) {
      const byte = bytes[position++] ?? 0
      const bits = byte & 0x7f
      if (shift < 32) low |= bits << shift
      if (shift >= 28) high |= shift === 28 ? bits >> 4 : bits << (shift - 32)
      if (byte >= 0x80) continue

      this.position = position
      this.high = high
      return low
    }

    return this.fail(
      position < end ? 'a number has more than 10 bytes' : 'it ends in the middle of a field',
    )
  }

  /** Returns the lower 32 bits, with a sign. */
  readFixed64(): number {
    const start = this.advance(8)
    this.high = this.bytes.readInt32LE(start + 4)
    return this.bytes.readInt32LE(start)
  }

  /** Returns the number of a field times 8, plus its wire type. */
  readTag(): number {
    const tag = this.readVarint() >>> 0
    return tag < 8 || this.high !== 0 ? this.fail('invalid field number') : tag
  }

  readLength(): number {
    const length = this.readVarint() >>> 0
    const remaining = this.end - this.position
    if (length <= remaining && this.high === 0) return length
    return this.fail(`a field is longer than the remaining ${counted(remaining, 'byte')}`)
  }

  /** Skips bytes, and returns the position of the first. */
  advance(length: number): number {
    const start = this.position
    if (length > this.end - start) return this.fail('it ends in the middle of a field')
    this.position += length
    return start
  }

  /**
   * Reads a length, and ends the current message after it. Returns the previous end, for `leave`.
   */
  enter(): number {
    const {end} = this
    const length = this.readLength()
    this.end = this.position + length
    return end
  }

  leave(outerEnd: number): void {
    this.position = this.end
    this.end = outerEnd
  }

  /**
   * Returns the next tag of a message, or 0 at its end.
   *
   * @param group the number of the field if the message is a group, otherwise 0
   */
  nextTag(group: number): number {
    if (this.position >= this.end) {
      return group === 0 ? 0 : this.fail(`the group ${group} has no end`)
    }
    const tag = this.readTag()
    return group !== 0 && tag === group * 8 + WireType.EndGroup ? 0 : tag
  }

  /** Skips the value after a tag. */
  skip(tag: number, depth: number): void {
    const wireType = tag & 7
    if (wireType === WireType.Varint) this.readVarint()
    else if (wireType === WireType.Length) this.advance(this.readLength())
    else if (wireType === WireType.Fixed32) this.advance(4)
    else if (wireType === WireType.Fixed64) this.advance(8)
    else if (wireType === WireType.StartGroup) this.skipMessage(tag >>> 3, depth + 1)
    else this.fail(`invalid wire type ${wireType}`)
  }

  skipMessage(group: number, depth: number): void {
    if (depth > MAX_DEPTH) this.failTooDeep()
    for (let tag = this.nextTag(group); tag !== 0; tag = this.nextTag(group)) this.skip(tag, depth)
  }

  protected failTooDeep(): void {
    throw tooDeep()
  }

  protected fail(problem: string): number {
    throw new Error(`${problem} at offset ${this.position}`)
  }
}

/** Joins the halves of a 64-bit integer. `high` has the sign, if the type has one. */
export function joinHalves(low: number, high: number): number | bigint {
  if (Math.abs(high) < 2 ** 20) return high * 2 ** 32 + (low >>> 0)
  return (BigInt(high) << 32n) + BigInt(low >>> 0)
}
