// Each field begins with a tag: `tag >>> 3` is its number, and `tag & 7` its wire type. A nested
// message is either bytes with a length, or a group that lasts until an end tag with its number.
// `groupNumber` is 0 outside of a group. Only a schema could tell a nested message from text, so
// all bytes that can be read as a message are shown as one.
import {toTextOrBase64} from '#core/base/decode-text.ts'
import {toInteger} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {setKey} from '#core/base/objects.ts'
import type {Codec} from '../codec.ts'
import {MAX_VALUES} from '../limits.ts'
import {checkDepth, joinHalves, Reader, ValueCounter, WireType} from './protobuf/reader.ts'

/** Protobuf without a schema: the fields by number, as `protoc --decode_raw` shows them. */
export const rawProtobuf: Codec = {
  name: 'protobuf',
  mayBeEmpty: true,
  decode(body) {
    // Objects with numbers as keys need much memory, so count first. A field has at least two
    // bytes.
    if (body.length > 2 * MAX_VALUES) new RawDecoder(body).countValues(0, 1, new ValueCounter())
    return new RawDecoder(body).readMessage(0, 1)
  },
  encode() {
    throw new Error('it needs a schema; add --schema order.proto:shop.Order')
  },
}

/**
 * Checks whether bytes are a message. Most texts are not, and an exception for each would be slow.
 */
class MessageProbe extends Reader {
  private isValid = true

  isMessage(start: number, end: number, depth: number): boolean {
    this.position = start
    this.end = end
    this.isValid = true
    this.skipMessage(0, depth)
    return this.isValid && start < end
  }

  /** Instead of throwing, this moves to the end and returns 0, which ends every loop over tags. */
  protected override fail(): number {
    this.isValid = false
    this.position = this.end
    return 0
  }

  /** Characters such as `3` and `{` begin a group, so a text can look deeply nested. */
  protected override failTooDeep(): void {
    this.fail()
  }
}

class RawDecoder {
  private readonly reader: Reader
  private readonly probe: MessageProbe

  constructor(body: Buffer) {
    this.reader = new Reader(body)
    this.probe = new MessageProbe(body)
  }

  /** Walks the fields as `readMessage` does, but creates no values. It throws above the limits. */
  countValues(groupNumber: number, depth: number, counter: ValueCounter): void {
    checkDepth(depth)
    const {reader, probe} = this
    for (let tag = reader.nextTag(groupNumber); tag !== 0; tag = reader.nextTag(groupNumber)) {
      counter.add()
      if ((tag & 7) === WireType.StartGroup) {
        this.countValues(tag >>> 3, depth + 1, counter)
      } else if ((tag & 7) === WireType.Length) {
        const outerEnd = reader.enter()
        if (probe.isMessage(reader.position, reader.end, depth)) {
          this.countValues(0, depth + 1, counter)
        }
        reader.leave(outerEnd)
      } else {
        reader.skip(tag, depth)
      }
    }
  }

  readMessage(groupNumber: number, depth: number): object {
    checkDepth(depth)
    const {reader} = this
    const fields: Json = {}
    for (let tag = reader.nextTag(groupNumber); tag !== 0; tag = reader.nextTag(groupNumber)) {
      addField(fields, tag >>> 3, this.readValue(tag, depth))
    }
    return fields
  }

  private readValue(tag: number, depth: number): unknown {
    const {reader} = this
    switch (tag & 7) {
      case WireType.Varint: {
        // Reading a number returns its lower 32 bits, and then `reader.high` has the upper ones.
        const value = joinHalves(reader.readVarint(), reader.high >>> 0)
        return typeof value === 'bigint' ? toInteger(value) : value
      }
      case WireType.Fixed32:
        return `0x${toHex(reader.bytes.readInt32LE(reader.advance(4)))}`
      case WireType.Fixed64: {
        const low = reader.readFixed64()
        return `0x${toHex(reader.high)}${toHex(low)}`
      }
      case WireType.Length:
        return this.readBytes(depth)
      case WireType.StartGroup:
        return this.readMessage(tag >>> 3, depth + 1)
      default:
        // Fails, because no value has this wire type.
        return reader.skip(tag, depth)
    }
  }

  /** A message if the bytes can be read as one, otherwise text or base64. */
  private readBytes(depth: number): unknown {
    const {reader, probe} = this
    const outerEnd = reader.enter()
    const {position, end} = reader
    const isMessage = probe.isMessage(position, end, depth)
    const value = isMessage
      ? this.readMessage(0, depth + 1)
      : toTextOrBase64(reader.bytes.subarray(position, end))
    reader.leave(outerEnd)
    return value
  }
}

/** A field that occurs several times becomes a list. */
function addField(fields: Json, number: number, value: unknown): void {
  const earlier = fields[number]
  if (Array.isArray(earlier)) earlier.push(value)
  else setKey(fields, number, earlier === undefined ? value : [earlier, value])
}

const toHex = (bits: number): string => (bits >>> 0).toString(16).padStart(8, '0')
