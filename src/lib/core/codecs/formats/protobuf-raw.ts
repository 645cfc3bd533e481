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
class Probe extends Reader {
  private isValid = true

  isMessage(start: number, end: number, depth: number): boolean {
    this.position = start
    this.end = end
    this.isValid = true
    this.skipMessage(0, depth)
    return this.isValid && start < end
  }

  protected override fail(): number {
    this.isValid = false
    this.position = this.end
    return 0
  }
}

class RawDecoder {
  private readonly reader: Reader
  private readonly probe: Probe

  constructor(body: Buffer) {
    this.reader = new Reader(body)
    this.probe = new Probe(body)
  }

  countValues(group: number, depth: number, counter: ValueCounter): void {
    checkDepth(depth)
    const {reader, probe} = this
    for (let tag = reader.nextTag(group); tag !== 0; tag = reader.nextTag(group)) {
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

  readMessage(group: number, depth: number): object {
    checkDepth(depth)
    const {reader} = this
    const fields: Json = {}
    for (let tag = reader.nextTag(group); tag !== 0; tag = reader.nextTag(group)) {
      addField(fields, tag >>> 3, this.readValue(tag, depth))
    }
    return fields
  }

  private readValue(tag: number, depth: number): unknown {
    const {reader} = this
    switch (tag & 7) {
      case WireType.Varint: {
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
