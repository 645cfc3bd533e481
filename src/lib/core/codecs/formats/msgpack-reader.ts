import {NANOSECONDS} from '#core/base/units.ts'
import {canFormatTime, type PlainObject, toPlainInteger, toPlainNumber, toTime} from '../plain.ts'
import {BodyReader} from './body-reader.ts'

const TIMESTAMP = -1

/**
 * Reads MessagePack (https://github.com/msgpack/msgpack/blob/master/spec.md). The decoder of the
 * library has no limits, misreads text that is not UTF-8, and does not report repeated keys.
 */
export class MsgpackReader extends BodyReader {
  readBody(): unknown {
    this.countValues(1)
    const value = this.readValue()
    this.finish()
    return value
  }

  protected readValue(): unknown {
    const head = this.readByte()
    // In these ranges, the first byte contains a small integer, or the length of the value.
    if (head < 0x80) return head
    if (head < 0x90) return this.readMap(head - 0x80)
    if (head < 0xa0) return this.readArray(head - 0x90)
    if (head < 0xc0) return this.readText(head - 0xa0)
    if (head >= 0xe0) return head - 0x100

    // Most other types have a range of first bytes each, in which the size doubles from one to the
    // next: 0xc4, 0xc5 and 0xc6 begin binary data whose length has 1, 2 and 4 bytes.
    if (head === 0xc0) return null
    if (head === 0xc1) throw new Error(`byte ${this.at - 1} is 0xc1, with which no value begins`)
    if (head <= 0xc3) return head === 0xc3
    if (head <= 0xc6) return this.readBase64(this.readUnsigned(1 << (head - 0xc4)))
    if (head <= 0xc9) return this.readExtension(this.readUnsigned(1 << (head - 0xc7)))
    if (head <= 0xd3) return this.readNumber(head)
    if (head <= 0xd8) return this.readExtension(1 << (head - 0xd4))
    if (head <= 0xdb) return this.readText(this.readUnsigned(1 << (head - 0xd9)))
    if (head <= 0xdd) return this.readArray(this.readUnsigned(2 << (head - 0xdc)))
    return this.readMap(this.readUnsigned(2 << (head - 0xde)))
  }

  /** 0xca and 0xcb are floats, 0xcc to 0xcf unsigned integers, and 0xd0 to 0xd3 signed ones. */
  private readNumber(head: number): unknown {
    const {body} = this
    if (head === 0xca) return toPlainNumber(body.readFloatBE(this.advance(4)))
    if (head === 0xcb) return toPlainNumber(body.readDoubleBE(this.advance(8)))
    if (head === 0xcf) return toPlainInteger(body.readBigUInt64BE(this.advance(8)))
    if (head === 0xd3) return toPlainInteger(body.readBigInt64BE(this.advance(8)))
    if (head < 0xcf) return this.readUnsigned(1 << (head - 0xcc))

    const length = 1 << (head - 0xd0)
    return body.readIntBE(this.advance(length), length)
  }

  private readUnsigned(length: number): number {
    return this.body.readUIntBE(this.advance(length), length)
  }

  private readArray(count: number): unknown[] {
    this.countNonEmptyValues(count)
    this.enterLevel()
    const array = new Array<unknown>(count)
    for (let i = 0; i < count; i++) array[i] = this.readValue()
    this.leaveLevel()
    return array
  }

  private readMap(count: number): PlainObject {
    this.countNonEmptyValues(count)
    this.enterLevel()

    const map: PlainObject = {}
    let hasNonTextKeys = false
    for (let i = 0; i < count; i++) {
      const head = this.body[this.at] ?? 0
      const isText = beginsText(head)
      const key = isText
        ? String(this.readValue())
        : this.readNonTextKey(() => this.readValue(), mayBeginTime(head))
      hasNonTextKeys ||= !isText
      this.addEntry(map, key, this.readValue(), hasNonTextKeys)
    }

    this.leaveLevel()
    return map
  }

  private readExtension(length: number): unknown {
    const type = this.body.readInt8(this.advance(1))
    const data = this.readBytes(length)
    const time = type === TIMESTAMP ? readTimestamp(data) : undefined
    if (time !== undefined && canFormatTime(time)) return toTime(time)

    // The extension is printed as an object, whose two values and one level count for the limits.
    this.countValues(2)
    this.enterLevel()
    this.leaveLevel()
    return {type, data: data.toString('base64')}
  }
}

const beginsText = (head: number) => (head >= 0xa0 && head < 0xc0) || (head >= 0xd9 && head <= 0xdb)

/** Whether this begins an extension of a kind that timestamps use: for 4, 8 or 12 bytes. */
const mayBeginTime = (head: number) => head === 0xd6 || head === 0xd7 || head === 0xc7

/** Returns nanoseconds since the epoch. */
function readTimestamp(data: Buffer): bigint {
  if (data.length === 4) return BigInt(data.readUInt32BE()) * NANOSECONDS.s
  if (data.length === 12) {
    return data.readBigInt64BE(4) * NANOSECONDS.s + BigInt(data.readUInt32BE())
  }
  if (data.length !== 8) throw new Error(`it has a timestamp of ${data.length} bytes`)

  // The upper 30 bits are nanoseconds, and the lower 34 are seconds.
  const both = data.readBigUInt64BE()
  return BigInt.asUintN(34, both) * NANOSECONDS.s + (both >> 34n)
}
