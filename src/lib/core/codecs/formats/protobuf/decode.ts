// Decoding has two steps. `MessageReader` reads the bytes into `Values`, and this file converts
// them to the JSON format of Protobuf, in which well-known types such as Timestamp have their own
// `form`. For a field "without presence", being absent and having the default value are the same.
import {toInteger} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {setKey} from '#core/base/objects.ts'
import {quote} from '#core/base/text.ts'
import {shortenFloat, shortenFloats} from '../float.ts'
import {
  type FieldType,
  type FindType,
  getField,
  type MessageType,
  NULL_VALUE,
  type ProtoField,
} from './model.ts'
import {Notes} from './notes.ts'
import {createDefault, MessageReader, type Values} from './read.ts'
import {checkDepth, ValueCounter} from './reader.ts'
import {type ProtoTime, printDuration, printFieldMask, printTimestamp} from './text-forms.ts'

/**
 * `json` is the JSON format of Protobuf, and `defaults` adds the fields that have their default
 * value. `inspect` also adds the names of the schema, and has 64-bit integers as numbers.
 */
export type DecodeMode = 'json' | 'defaults' | 'inspect'

/** The reader returns values of these types in their JSON form already. */
const UNCONVERTED_KINDS = new Set([
  'string',
  'bool',
  'int32',
  'uint32',
  'sint32',
  'fixed32',
  'sfixed32',
])

/** Converts one body to JSON. `depth` is the level of a message, and is 1 for the body itself. */
export class BodyDecoder {
  private readonly mode: DecodeMode
  private readonly findType: FindType
  private readonly counter = new ValueCounter()
  private readonly notes = new Notes()

  constructor(mode: DecodeMode, findType: FindType) {
    this.mode = mode
    this.findType = findType
  }

  decode(type: MessageType, body: Buffer, note?: (text: string) => void): unknown {
    const reader = new MessageReader(body, this.counter, this.notes)
    const values = reader.read(type, 1)
    // Nearly any bytes can be read as unknown fields. A body with only those is of another type.
    if (body.length > 0 && !reader.hasKnownField) throw new Error('it has none of its fields')

    const result = this.convertMessage(type, values, 1)
    const noteText = note && this.notes.describe()
    if (noteText) note(noteText)
    return result
  }

  private convertMessage(type: MessageType, values: Values, depth: number): unknown {
    checkDepth(depth)
    switch (type.form) {
      case undefined:
        return this.convertFieldsInto(type, values, depth, {})
      case 'timestamp':
        return printTimestamp(toTime(values))
      case 'duration':
        return printDuration(toTime(values))
      case 'fieldMask':
        return printFieldMask((values.paths ?? []) as string[])
      case 'wrapper':
        // A type such as StringValue is printed as its only field, which has the number 1.
        return this.convertField(getField(type, 1), values, depth)
      case 'value':
        return this.convertWellKnownValue(type, values, depth)
      case 'any':
        return this.convertAny(values, depth)
    }
  }

  private convertFieldsInto(type: MessageType, values: Values, depth: number, result: Json): Json {
    const missing = type.required.find(({name}) => values[name] === undefined)
    if (missing) throw new Error(`the required field ${missing.name} of ${type.name} is missing`)

    for (const field of this.listShownFields(type, values)) {
      const value = this.convertField(field, values, depth)
      setKey(result, field.jsonName, value)

      // The name in the schema (`order_id`) is not enumerable, so that the field is listed only
      // once. It is left out if it is the JSON name of another field.
      const hasSecondName = this.mode === 'inspect' && field.name !== field.jsonName
      if (hasSecondName && type.byJsonName.get(field.name) === field) {
        Object.defineProperty(result, field.name, {value})
      }
    }
    return result
  }

  /**
   * The fields to print, in the order of the schema. A field with presence is shown if it was read.
   * One without is shown if it differs from its default, or always if the mode shows defaults. The
   * loop is over the values, so that absent optional fields take no time.
   */
  private listShownFields(type: MessageType, values: Values): ProtoField[] {
    const showsDefaults = this.mode !== 'json'
    const fields = showsDefaults ? [...type.withoutPresence] : []
    let isSorted = true

    for (const name of Object.keys(values)) {
      const field = type.byName.get(name)
      const value = values[name]
      if (!field || value === undefined) continue
      // With `showsDefaults`, the list has the fields without presence already.
      if (!field.hasPresence && (showsDefaults || isDefault(value))) continue

      isSorted &&= field.index > (fields.at(-1)?.index ?? -1)
      fields.push(field)
    }

    return isSorted ? fields : fields.sort((a, b) => a.index - b.index)
  }

  private convertField(field: ProtoField, values: Values, depth: number): unknown {
    const {type} = field
    const value = values[field.name]
    // The reader has counted only the values in the body, but defaults take up memory too.
    if (value === undefined) this.counter.add()
    if (field.isRepeated) return this.convertList(type, (value ?? []) as unknown[], depth)
    const isMap = field.keyType !== undefined
    if (!isMap) return this.convertValue(type, value ?? createDefault(type), depth)

    const map: Json = {}
    for (const [key, item] of (value ?? []) as Map<string, unknown>) {
      setKey(map, key, this.convertValue(type, item, depth))
    }
    return map
  }

  private convertList(type: FieldType, list: unknown[], depth: number): unknown[] {
    if (UNCONVERTED_KINDS.has(type.kind)) return list
    if (type.kind === 'double' && list.every(Number.isFinite)) return list
    if (type.kind === 'float' && list.every(Number.isFinite)) return shortenFloats(list as number[])
    return list.map((item) => this.convertValue(type, item, depth))
  }

  private convertValue(type: FieldType, value: unknown, depth: number): unknown {
    switch (type.kind) {
      case 'string':
        return value
      case 'message':
        return this.convertMessage(type, value as Values, depth + 1)
      case 'enum':
        if (type.name === NULL_VALUE && value === 0) return null
        return type.names.get(value as number) ?? value
      case 'int64':
      case 'uint64':
      case 'sint64':
      case 'fixed64':
      case 'sfixed64':
        if (this.mode !== 'inspect') return String(value)
        return typeof value === 'bigint' ? toInteger(value) : value
      case 'float':
        return Number.isFinite(value) ? shortenFloat(value as number) : String(value)
      case 'double':
        return Number.isFinite(value) ? value : String(value)
      case 'bytes':
        return (value as Buffer).toString('base64')
      default:
        return value
    }
  }

  /** A google.protobuf.Value. */
  private convertWellKnownValue(type: MessageType, values: Values, depth: number): unknown {
    const {number_value: number} = values
    // As text, it would be read as a string_value.
    if (number !== undefined && !Number.isFinite(number)) {
      throw new Error(`a ${type.name} is ${number}, which JSON does not have`)
    }
    // 5 and 6 are the numbers of these two fields.
    if (values.struct_value) return this.convertField(getField(type, 5), values, depth)
    if (values.list_value) return this.convertField(getField(type, 6), values, depth)
    return number ?? values.string_value ?? values.bool_value ?? null
  }

  private convertAny(any: Values, depth: number): Json {
    const url = (any.type_url ?? '') as string
    const bytes = (any.value ?? Buffer.alloc(0)) as Buffer
    if (url === '' && bytes.length === 0) return {}

    const type = this.findType(url)
    if (!type) {
      this.notes.add(
        `has an Any of the type ${quote(url)}, which is not in the schema; its bytes are shown as "@value"`,
      )
      return {'@type': url, '@value': bytes.toString('base64')}
    }

    const values = new MessageReader(bytes, this.counter, this.notes).read(type, depth + 1)
    if (type.form) return {'@type': url, value: this.convertMessage(type, values, depth + 1)}
    return this.convertFieldsInto(type, values, depth + 1, {'@type': url})
  }
}

const toTime = ({seconds = 0, nanos = 0}: Values): ProtoTime => ({
  seconds: Number(seconds),
  nanos: Number(nanos),
})

/**
 * For fields without presence, which are never messages. JSON prints -0 as 0, so it counts as the
 * default.
 */
function isDefault(value: unknown): boolean {
  // Lists and bytes have a length. A Map has none, but exists only once it has an entry.
  if (typeof value === 'object') return (value as {length?: number}).length === 0
  return value === '' || value === false || value === 0
}
