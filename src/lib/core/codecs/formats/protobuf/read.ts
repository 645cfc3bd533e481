// This file reads the bytes of a Protobuf message into `Values`. Each field begins with a tag: its
// number times 8, plus its wire type. A nested message begins with its length, unless it is a
// "group", which ends with a tag instead.
//
// The order of calls to the `Reader` matters, also among arguments: after a number is read,
// `reader.high` has its upper 32 bits, and after `advance`, `reader.position` is the end of the
// skipped bytes.
import {isUtf8} from 'node:buffer'
import {
  type FieldType,
  getWireType,
  isPackable,
  type MessageType,
  type ProtoField,
  type ScalarName,
} from './model.ts'
import type {Notes} from './notes.ts'
import {checkDepth, joinHalves, Reader, type ValueCounter, WireType} from './reader.ts'

/**
 * The values of a message by the names of its fields. An enum is a number, a 64-bit integer is a
 * number or a bigint, bytes are a Buffer, and a map is a Map with texts as keys.
 */
export type Values = {[name: string]: unknown}

/** `Reader.nextTag` takes NO_GROUP for a message that is no group, and returns END at its end. */
const NO_GROUP = 0
const END = 0
const NO_BYTES = Buffer.alloc(0)

/** Objects with this prototype inherit nothing, and are faster than those without a prototype. */
const EMPTY_PROTOTYPE = Object.create(null)

const createValues = (): Values => Object.create(EMPTY_PROTOTYPE)

/** The value of a field that is absent. */
export function createDefault({kind}: FieldType): unknown {
  if (kind === 'message') return createValues()
  if (kind === 'bytes') return NO_BYTES
  if (kind === 'string') return ''
  return kind === 'bool' ? false : 0
}

/**
 * Reads the bytes of one message. Unlike the library's decoder, it counts the values and notes all
 * that it drops.
 */
export class MessageReader {
  /** Whether any field was one of the schema. */
  hasKnownField = false
  private readonly reader: Reader
  private readonly counter: ValueCounter
  private readonly notes: Notes

  constructor(bytes: Buffer, counter: ValueCounter, notes: Notes) {
    this.reader = new Reader(bytes)
    this.counter = counter
    this.notes = notes
  }

  /**
   * @param groupNumber the number of the field, if the message is a group
   * @param earlier the values of an earlier part of the same message
   */
  read(type: MessageType, depth: number, groupNumber = NO_GROUP, earlier?: Values): Values {
    checkDepth(depth)
    const {reader} = this
    const values = earlier ?? createValues()
    let isFirstField = earlier === undefined

    for (let tag = reader.nextTag(groupNumber); tag !== END; tag = reader.nextTag(groupNumber)) {
      this.counter.add()
      const fieldNumber = tag >>> 3
      const wireType = tag & 7
      const field = type.byNumber.get(fieldNumber)
      const wasRead = field !== undefined && this.readField(field, wireType, values, depth)
      if (wasRead) {
        // The first field has no other member of its oneof to replace, which saves the loop.
        if (field.oneof && !isFirstField) clearOtherMembers(field, values)
        isFirstField = false
        this.hasKnownField = true
        continue
      }

      reader.skip(tag, depth)
      if (field) {
        this.notes.add(
          `is shown without field ${field.number}, which has another type in ${type.name}`,
        )
      } else {
        this.notes.addUnknownField(type.name, fieldNumber)
      }
    }

    return values
  }

  /** Returns false, and reads nothing, if the field cannot have this wire type. */
  private readField(field: ProtoField, wireType: number, values: Values, depth: number): boolean {
    if (wireType !== field.wireType) {
      const isPacked = wireType === WireType.Length && field.isRepeated && isPackable(field.type)
      if (isPacked) this.readPacked(field, values)
      return isPacked
    }

    if (field.keyType) this.readMapEntry(field, field.keyType, values, depth)
    else if (field.isRepeated) this.readListItem(field, values, depth)
    else this.readSingle(field, values, depth)
    return true
  }

  private readSingle(field: ProtoField, values: Values, depth: number): void {
    const value = this.readValue(field, depth, values[field.name])
    if (this.acceptOrNote(field, value)) values[field.name] = value
  }

  private readListItem(field: ProtoField, values: Values, depth: number): void {
    const value = this.readValue(field, depth)
    if (!this.acceptOrNote(field, value)) return

    const list = values[field.name] as unknown[] | undefined
    if (list) list.push(value)
    else values[field.name] = [value]
  }

  /** Reads a list of numbers that share one tag. This form is valid whatever the schema says. */
  private readPacked(field: ProtoField, values: Values): void {
    const {reader} = this
    values[field.name] ??= []
    const list = values[field.name] as unknown[]
    const isEnum = field.type.kind === 'enum'
    const kind = isEnum ? 'int32' : (field.type.kind as ScalarName)

    const outerEnd = reader.enter()
    if (kind === 'float' || kind === 'double') {
      this.readFloatingPoints(kind === 'float' ? 4 : 8, list)
    }
    while (reader.position < reader.end) {
      this.counter.add()
      const value = this.readScalar(kind, field)
      if (!isEnum || this.acceptOrNote(field, value)) list.push(value)
    }
    reader.leave(outerEnd)
  }

  /**
   * Reads a packed list faster than `readScalar` does, because such lists are often long. It leaves
   * an incomplete number at the end, for which `readScalar` then throws.
   */
  private readFloatingPoints(size: 4 | 8, list: unknown[]): void {
    const {reader} = this
    const count = Math.floor((reader.end - reader.position) / size)
    this.counter.add(count)

    const view = new DataView(
      reader.bytes.buffer,
      reader.bytes.byteOffset + reader.advance(count * size),
      count * size,
    )
    for (let i = 0; i < count; i++) {
      list.push(size === 4 ? view.getFloat32(i * 4, true) : view.getFloat64(i * 8, true))
    }
  }

  private readMapEntry(
    field: ProtoField,
    keyType: {kind: ScalarName},
    values: Values,
    depth: number,
  ): void {
    const {reader} = this
    let key = createDefault(keyType)
    let value: unknown
    let fieldCount = 0
    // An entry is a message with the key as field 1, and the value as field 2.
    const keyTag = 1 * 8 + getWireType(keyType)
    const valueTag = 2 * 8 + getWireType(field.type)

    const outerEnd = reader.enter()
    for (let tag = reader.nextTag(NO_GROUP); tag !== END; tag = reader.nextTag(NO_GROUP)) {
      // The entry is counted already, but it can repeat its key and value.
      fieldCount++
      if (fieldCount > 2) this.counter.add()
      if (tag === keyTag) {
        key = this.readScalar(keyType.kind, field)
      } else if (tag === valueTag) {
        value = this.readValue(field, depth, value)
      } else {
        reader.skip(tag, depth)
        this.notes.add(`is shown without parts of the map ${field.name}, which have another type`)
      }
    }
    reader.leave(outerEnd)

    value ??= createDefault(field.type)
    if (!this.acceptOrNote(field, value)) return

    const map = (values[field.name] ?? new Map()) as Map<string, unknown>
    const {size: sizeBefore} = map
    // Only a new map is empty.
    if (sizeBefore === 0) values[field.name] = map
    map.set(String(key), value)
    if (map.size === sizeBefore) {
      this.notes.add(
        `has a duplicate key in the map ${field.name}, and is shown with the last value`,
      )
    }
  }

  /**
   * Whether a value is kept. A closed enum drops a number without a name like an unknown field, and
   * this adds a note about it.
   */
  private acceptOrNote({type}: ProtoField, value: unknown): boolean {
    if (type.kind !== 'enum' || !type.isClosed || type.names.has(value as number)) return true
    this.notes.add(`is shown without the value ${value}, which ${type.name} does not have`)
    return false
  }

  /** @param earlier the value so far; a message that occurs twice is merged */
  private readValue(field: ProtoField, depth: number, earlier?: unknown): unknown {
    const {type} = field
    if (type.kind === 'enum') return this.readScalar('int32', field)
    if (type.kind !== 'message') return this.readScalar(type.kind, field)

    const values = earlier as Values | undefined
    if (field.wireType === WireType.StartGroup) {
      return this.read(type, depth + 1, field.number, values)
    }
    const outerEnd = this.reader.enter()
    const message = this.read(type, depth + 1, NO_GROUP, values)
    this.reader.leave(outerEnd)
    return message
  }

  private readScalar(kind: ScalarName, field: ProtoField): unknown {
    const {reader} = this
    const {bytes} = reader
    switch (kind) {
      case 'string':
        return this.readString(field)
      case 'int32':
        return this.read32Bits(field, kind)
      case 'int64':
        return joinHalves(reader.readVarint(), reader.high)
      case 'bool':
        return (reader.readVarint() | reader.high) !== 0
      case 'double':
        return bytes.readDoubleLE(reader.advance(8))
      case 'float':
        return bytes.readFloatLE(reader.advance(4))
      case 'bytes':
        return bytes.subarray(reader.advance(reader.readLength()), reader.position)
      case 'uint32':
        return this.read32Bits(field, kind) >>> 0
      case 'uint64':
        return joinHalves(reader.readVarint(), reader.high >>> 0)
      case 'sint32': {
        const bits = this.read32Bits(field, kind)
        return (bits >>> 1) ^ -(bits & 1)
      }
      case 'sint64': {
        const low = reader.readVarint()
        // Zigzag over both halves: shift right, and invert if the lowest bit was set.
        const sign = -(low & 1)
        return joinHalves(((low >>> 1) | (reader.high << 31)) ^ sign, (reader.high >>> 1) ^ sign)
      }
      case 'fixed32':
        return bytes.readUInt32LE(reader.advance(4))
      case 'sfixed32':
        return bytes.readInt32LE(reader.advance(4))
      case 'fixed64':
        return joinHalves(reader.readFixed64(), reader.high >>> 0)
      case 'sfixed64':
        return joinHalves(reader.readFixed64(), reader.high)
    }
  }

  /**
   * A sender whose schema has a 64-bit field here can set the upper bits. They are dropped, as in
   * all implementations, and a note says so. Only a negative int32 has them all set by itself.
   */
  private read32Bits(field: ProtoField, kind: 'int32' | 'uint32' | 'sint32'): number {
    const low = this.reader.readVarint()
    const {high} = this.reader
    const fits = high === 0 || (high === -1 && low < 0 && kind === 'int32')
    if (!fits) {
      this.notes.add(`has a number in ${field.name} that is shown with only its lower 32 bits`)
    }
    return low
  }

  private readString(field: ProtoField): string {
    const {reader} = this
    const start = reader.advance(reader.readLength())
    const ascii = readShortAscii(reader.bytes, start, reader.position)
    if (ascii !== undefined) return ascii

    const text = reader.bytes.toString('utf8', start, reader.position)
    // Invalid bytes become U+FFFD, which is faster to look for than to check all text.
    if (!text.includes('\ufffd') || isUtf8(reader.bytes.subarray(start, reader.position))) {
      return text
    }

    if (field.requiresUtf8) throw new Error(`the text in ${field.name} is not UTF-8`)
    this.notes.add(
      `has text in ${field.name} that is not UTF-8, and is shown with \ufffd for its invalid bytes`,
    )
    return text
  }
}

/** Of the members of a oneof, the last one counts. */
function clearOtherMembers({name, oneof = []}: ProtoField, values: Values): void {
  if (values[name] === undefined) return
  for (const member of oneof) {
    if (member.name !== name && values[member.name] !== undefined) values[member.name] = undefined
  }
}

/** Up to this length, JavaScript is faster than a call into Node. */
const MAX_SHORT_TEXT = 12

function readShortAscii(bytes: Buffer, start: number, end: number): string | undefined {
  if (end - start > MAX_SHORT_TEXT) return undefined

  let text = ''
  for (let position = start; position < end; position++) {
    const byte = bytes[position] ?? 0
    if (byte >= 0x80) return undefined
    text += String.fromCharCode(byte)
  }

  return text
}
