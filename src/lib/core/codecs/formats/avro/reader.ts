import type {Integer} from '#core/base/integers.ts'
import {setKey} from '#core/base/objects.ts'
import {type PlainObject, toPlainInteger, toPlainNumber} from '../../plain.ts'
import {BodyReader} from '../body-reader.ts'
import {toPrintedFloat} from './scalars.ts'
import {
  type AvroType,
  type LogicalType,
  nameBranch,
  type RecordType,
  type Underlying,
  type UnionType,
} from './types.ts'
import {needsWrapping} from './unions.ts'

/** The first seven bytes of a long have 49 bits, which a JavaScript number keeps exactly. */
const SAFE_FACTOR = 2 ** 49

/**
 * Reads the binary encoding of Avro. The methods throw an Error if a body does not have the type.
 */
export class AvroReader extends BodyReader {
  /** Reads the only value of the body. */
  readBody(type: AvroType): unknown {
    this.countValues(1)
    const value = this.readValue(type)
    this.finish()
    return value
  }

  /**
   * Replaces the body with a block of a container file, and appends its values to `list`. The
   * limits are for all blocks together.
   */
  appendBlock(block: Buffer, type: AvroType, count: number, list: unknown[]): void {
    this.body = block
    this.at = 0
    this.enterLevel()
    this.readItems(type, count, list)
    this.leaveLevel()
    this.finish()
  }

  private readValue(type: AvroType): unknown {
    if (type.logical) return this.readLogical(type, type.logical)
    switch (type.kind) {
      case 'null':
        return null
      case 'boolean':
        return this.readBoolean()
      case 'int':
        return this.readInt()
      case 'long':
        return this.readLong()
      case 'float':
        return toPlainNumber(toPrintedFloat(this.body.readFloatLE(this.advance(4))))
      case 'double':
        return toPlainNumber(this.body.readDoubleLE(this.advance(8)))
      case 'string':
        return this.readText(this.readLength())
      case 'bytes':
        return this.readBase64(this.readLength())
      case 'fixed':
        return this.readBase64(type.size)
      case 'enum':
        return this.readChoice(type.symbols, 'an enum', 'symbol')
      case 'record':
        return this.readRecord(type)
      case 'array':
        return this.readArray(type.items)
      case 'map':
        return this.readMap(type.values)
      case 'union':
        return this.readUnion(type)
    }
  }

  private readBoolean(): boolean {
    const byte = this.readByte()
    if (byte > 1) throw new Error(`a boolean is ${byte}`)
    return byte === 1
  }

  private readInt(): number {
    const value = this.readLong()
    if (typeof value === 'number' && value === (value | 0)) return value
    throw new Error(`an int is ${value}, which has more than 32 bits`)
  }

  /**
   * Each byte has seven bits of the number, the lowest first, and 0x80 if another byte follows. The
   * number is in "zigzag" form: 0, 1, 2, 3, … stand for 0, -1, 1, -2, …
   */
  private readLong(): Integer {
    let zigzag = 0
    for (let factor = 1; factor < SAFE_FACTOR; factor *= 0x80) {
      const byte = this.readByte()
      zigzag += (byte & 0x7f) * factor
      if (byte < 0x80) return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2
    }

    // Up to three more bytes have the upper 15 of the 64 bits.
    let high = 0
    for (let shift = 0; shift <= 14; shift += 7) {
      const byte = this.readByte()
      high |= (byte & 0x7f) << shift
      if (high >= 2 ** 15) break
      if (byte >= 0x80) continue
      const whole = (BigInt(high) << 49n) | BigInt(zigzag)
      return toPlainInteger((whole >> 1n) ^ -(whole & 1n))
    }
    throw new Error('a long has more than 64 bits')
  }

  readLength(): number {
    const length = this.readLong()
    if (length < 0) throw new Error(`a length is ${length}`)
    return Number(length)
  }

  /** Reads an index, and returns that item of `choices`. The two names are for the error. */
  private readChoice<T>(choices: T[], listName: string, itemName: string): T {
    const index = this.readLong()
    const choice = choices[Number(index)]
    if (choice === undefined) {
      throw new Error(`${listName} has no ${itemName} with the index ${index}`)
    }
    return choice
  }

  /** A logical type, such as a date, is stored as an underlying type, such as an int. */
  private readLogical(type: AvroType, logical: LogicalType): unknown {
    const underlying = this.readUnderlying(type)
    const value = logical.format?.(underlying) ?? underlying
    if (Buffer.isBuffer(value)) return value.toString('base64')
    if (typeof value !== 'string') return value

    // A byte can stand for a decimal with thousands of digits. To limit the memory, each 64
    // characters count as a value.
    if (value.length > 64) this.countValues(value.length >> 6)
    if (logical.allows?.(value) === false) {
      this.note(`has a ${logical.name} that its schema does not allow`)
    }
    return value
  }

  private readUnderlying(type: AvroType): Underlying {
    if (type.kind === 'int') return this.readInt()
    if (type.kind === 'long') return this.readLong()
    if (type.kind === 'string') return this.readText(this.readLength())
    return this.readBytes(type.kind === 'fixed' ? type.size : this.readLength())
  }

  private readRecord({fields}: RecordType): PlainObject {
    this.countValues(fields.length)
    this.enterLevel()
    const record: PlainObject = {}
    for (const {name, type} of fields) setKey(record, name, this.readValue(type))
    this.leaveLevel()
    return record
  }

  /** The number of items in the next block of an array or map; 0 at its end. */
  private readBlockCount(): number {
    const count = Number(this.readLong())
    // After a negative count comes the size of the block in bytes, which is not needed here.
    if (count < 0) this.readLength()
    return Math.abs(count)
  }

  private readArray(itemType: AvroType): unknown[] {
    this.enterLevel()
    const array: unknown[] = []
    for (let count = this.readBlockCount(); count > 0; count = this.readBlockCount()) {
      this.readItems(itemType, count, array)
    }
    this.leaveLevel()
    return array
  }

  private readItems(type: AvroType, count: number, list: unknown[]): void {
    // There can be more items than bytes only if the items are written as nothing, such as null.
    if (count > this.remaining && hasNoBytes(type)) this.countValues(count)
    else this.countNonEmptyValues(count)

    for (let i = 0; i < count; i++) list.push(this.readValue(type))
  }

  readMap(valueType: AvroType): PlainObject {
    this.enterLevel()
    const map: PlainObject = {}
    for (let count = this.readBlockCount(); count > 0; count = this.readBlockCount()) {
      this.countNonEmptyValues(count)
      for (let i = 0; i < count; i++) {
        this.addEntry(map, this.readText(this.readLength()), this.readValue(valueType))
      }
    }

    this.leaveLevel()
    return map
  }

  /**
   * A value is printed bare (`"a"`), or wrapped in the name of its branch (`{"string": "a"}`). Some
   * unions wrap all values. The others wrap a value only if --encode would choose another branch.
   */
  private readUnion(union: UnionType): unknown {
    const branch = this.readChoice(union.branches, 'a union', 'branch')
    if (branch.kind === 'null') return null

    if (union.isWrapped) {
      this.enterLevel()
      const value = this.readValue(branch)
      this.leaveLevel()
      return this.wrap(branch, value)
    }

    const value = this.readValue(branch)
    // `needsWrapping` is slow, so it is skipped for a branch whose values fit no other branch.
    const mayFitOtherBranch = union.overlaps[union.branches.indexOf(branch)]
    const isAmbiguous = mayFitOtherBranch && needsWrapping(union, branch, value)
    return isAmbiguous ? this.wrap(branch, value) : value
  }

  private wrap(branch: AvroType, value: unknown): PlainObject {
    this.countValues(1)
    const wrapped: PlainObject = {}
    setKey(wrapped, nameBranch(branch), value)
    return wrapped
  }
}

/** Whether the values of a type are written as nothing. */
function hasNoBytes(type: AvroType, seen = new Set<AvroType>()): boolean {
  if (type.kind === 'fixed') return type.size === 0
  if (type.kind !== 'record') return type.kind === 'null'
  // A record that was seen has no bytes, or it contains itself and its other fields will decide.
  if (seen.has(type)) return true

  seen.add(type)
  return type.fields.every((field) => hasNoBytes(field.type, seen))
}
