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
    if (head < 0x80) return head
    if (head < 0x90) return this.readMap(head - 0x80)
    if (head < 0xa0) return this.readArray(head - 0x90)
    if (head < 0xc0) return this.readText(head - 0xa0)
    if (head >= 0xe0) return head - 0x100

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

  private readNumber(head: number): unknown {
    const {body} = this
    if (head === 0xca) return toPlainNumber(body.readFloatBE(this.take(4)))
    if (head === 0xcb) return toPlainNumber(body.readDoubleBE(this.take(8)))
    if (head === 0xcf) return toPlainInteger(body.readBigUInt64BE(this.take(8)))
    if (head === 0xd3) return toPlainInteger(body.readBigInt64BE(this.take(8)))
    if (head < 0xcf) return this.readUnsigned(1 << (head - 0xcc))

    const length = 1 << (head - 0xd0)
    return body.readIntBE(this.take(length), length)
  }

  private readUnsigned(length: number): number {
    return this.body.readUIntBE(this.take(length), length)
  }

  private readArray(count: number): unknown[] {
    this.expectValues(count)
    this.enter()
    const array = new Array<unknown>(count)
    for (let i = 0; i < count; i++) array[i] = this.readValue()
    this.leave()
    return array
  }

  private readMap(count: number): PlainObject {
    this.expectValues(count)
    this.enter()

    const map: PlainObject = {}
    let hasOtherKeys = false
    for (let i = 0; i < count; i++) {
      const head = this.body[this.at] ?? 0
      const isText = beginsText(head)
      const key = isText
        ? String(this.readValue())
        : this.readOtherKey(() => this.readValue(), mayBeginTime(head))
      hasOtherKeys ||= !isText
      this.addEntry(map, key, this.readValue(), hasOtherKeys)
    }

    this.leave()
    return map
  }

  private readExtension(length: number): unknown {
    const type = this.body.readInt8(this.take(1))
    const data = this.readBytes(length)
    const time = type === TIMESTAMP ? readTimestamp(data) : undefined
    if (time !== undefined && canFormatTime(time)) return toTime(time)

    this.countValues(2)
    this.enter()
    this.leave()
    return {type, data: data.toString('base64')}
  }
}

const beginsText = (head: number) => (head >= 0xa0 && head < 0xc0) || (head >= 0xd9 && head <= 0xdb)

const mayBeginTime = (head: number) => head === 0xd6 || head === 0xd7 || head === 0xc7

/** Returns nanoseconds since the epoch. */
function readTimestamp(data: Buffer): bigint {
  if (data.length === 4) return BigInt(data.readUInt32BE()) * NANOSECONDS.s
  if (data.length === 12) {
    return data.readBigInt64BE(4) * NANOSECONDS.s + BigInt(data.readUInt32BE())
  }
  if (data.length !== 8) throw new Error(`it has a timestamp of ${data.length} bytes`)

  const both = data.readBigUInt64BE()
  return BigInt.asUintN(34, both) * NANOSECONDS.s + (both >> 34n)
}
