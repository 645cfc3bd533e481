// This file writes JSON as Protobuf. Well-known types such as Timestamp have their own `form` in
// JSON. A field "without presence" is left out if it has its default value. The writer of the
// library puts a length in front of all that is written between `fork()` and `ldelim()`.
import protobuf from 'protobufjs'
import type {Json} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {
  type FieldType,
  type FindType,
  getField,
  getWireType,
  type MessageType,
  NULL_VALUE,
  type ProtoField,
  type ScalarName,
} from './model.ts'
import {checkDepth, WireType} from './reader.ts'
import {
  createError,
  createValueError,
  isDefaultScalar,
  type ProtoScalar,
  parseBytesField,
  parseEnum,
  parseKey,
  parseScalar,
  suggestName,
  writeScalar,
} from './scalars.ts'
import {parseFieldMask, parseProtoDuration, parseTimestamp} from './text-forms.ts'

/** Where a value is in the body: its path for errors, and the number of messages around it. */
type Place = {path: string; depth: number}

/** A field of a message, with its key and value in JSON. */
type GivenField = {field: ProtoField; key: string; value: unknown}

const TEXT_FORMS = {
  timestamp: {parse: parseTimestamp, expected: 'a time such as "2026-01-31T12:00:00.5Z"'},
  duration: {parse: parseProtoDuration, expected: 'a duration such as "1.5s"'},
  fieldMask: {parse: parseFieldMask, expected: 'a field mask such as "id,customer.firstName"'},
}

/**
 * Converts the JSON format of Protobuf to a body. The library's own conversion rounds numbers and
 * drops some values.
 *
 * @throws Error that names the place of a value that cannot be written exactly
 */
export function encodeBody(
  type: MessageType,
  value: unknown,
  findType: FindType,
  place = {path: '', depth: 0},
): Buffer {
  const writer = protobuf.Writer.create()
  new MessageWriter(writer, findType).writeMessage(type, value, place)
  const bytes = writer.finish()
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

class MessageWriter {
  private readonly writer: protobuf.Writer
  private readonly findType: FindType

  constructor(writer: protobuf.Writer, findType: FindType) {
    this.writer = writer
    this.findType = findType
  }

  writeMessage(type: MessageType, value: unknown, {path, depth}: Place): void {
    const place = {path, depth: depth + 1}
    checkDepth(place.depth)
    switch (type.form) {
      case undefined:
        this.writeFields(type, expectObject(value, path), place)
        break
      case 'wrapper':
        // A type such as StringValue is given as its only field, which has the number 1.
        this.writeField(getField(type, 1), value, place)
        break
      case 'value':
        this.writeField(getField(type, chooseValueField(value)), value, place)
        break
      case 'any':
        this.writeAny(type, expectObject(value, path), place)
        break
      default: {
        const {parse, expected} = TEXT_FORMS[type.form]
        const fields = typeof value === 'string' ? parse(value) : undefined
        if (!fields) throw createValueError(path, value, `is not ${expected}`)
        this.writeFields(type, fields, place)
      }
    }
  }

  private writeFields(type: MessageType, object: Json, {path, depth}: Place): void {
    for (const {field, key, value} of listFieldsToWrite(type, object, path)) {
      this.writeField(field, value, {path: path ? `${path}.${key}` : key, depth})
    }
  }

  private writeField(field: ProtoField, value: unknown, place: Place): void {
    if (field.keyType) {
      this.writeMap(field, field.keyType.kind, expectObject(value, place.path), place)
    } else if (field.isRepeated) {
      this.writeList(field, value, place)
    } else if (field.hasPresence) {
      this.writeTagged(field.number, field.wireType, field.type, value, place)
    } else {
      this.writeUnlessDefault(field, value, place)
    }
  }

  private writeUnlessDefault(
    {number, wireType, type}: ProtoField,
    value: unknown,
    place: Place,
  ): void {
    const isDefault =
      type.kind !== 'message' && isDefaultScalar(parseValue(type, value, place.path))
    if (!isDefault) this.writeTagged(number, wireType, type, value, place)
  }

  private writeList(field: ProtoField, list: unknown, {path, depth}: Place): void {
    if (!Array.isArray(list)) throw createValueError(path, list, 'is not a list')
    if (list.length === 0) return

    if (field.isPacked) this.writeTag(field.number, WireType.Length).fork()
    for (const [index, item] of list.entries()) {
      const place = {path: `${path}[${index}]`, depth}
      if (field.isPacked) this.writeValue(field.type, item, place)
      else this.writeTagged(field.number, field.wireType, field.type, item, place)
    }
    if (field.isPacked) this.writer.ldelim()
  }

  private writeMap(field: ProtoField, keyKind: ScalarName, map: Json, {path, depth}: Place): void {
    const keys = new Set<ProtoScalar>()
    for (const [text, value] of Object.entries(map)) {
      const key = parseKey(keyKind, text, path)
      if (keys.has(key)) throw createError(path, `the key ${key} is given twice`)
      keys.add(key)

      // An entry is a message with the key as field 1, and the value as field 2.
      this.writeTag(field.number, WireType.Length).fork()
      writeScalar(this.writeTag(1, getWireType({kind: keyKind})), keyKind, key)
      this.writeTagged(2, getWireType(field.type), field.type, value, {
        path: `${path}[${quote(text)}]`,
        depth,
      })
      this.writer.ldelim()
    }
  }

  private writeTagged(
    number: number,
    wireType: number,
    type: FieldType,
    value: unknown,
    place: Place,
  ): void {
    this.writeTag(number, wireType)
    if (wireType === WireType.StartGroup && type.kind === 'message') {
      this.writeMessage(type, value, place)
      this.writeTag(number, WireType.EndGroup)
    } else {
      this.writeValue(type, value, place)
    }
  }

  private writeValue(type: FieldType, value: unknown, place: Place): void {
    if (type.kind === 'message') {
      this.writer.fork()
      this.writeMessage(type, value, place)
      this.writer.ldelim()
    } else {
      writeScalar(this.writer, type.kind, parseValue(type, value, place.path))
    }
  }

  private writeTag(number: number, wireType: number): protobuf.Writer {
    return this.writer.uint32(number * 8 + wireType)
  }

  private writeAny(any: MessageType, object: Json, place: Place): void {
    if (Object.keys(object).length === 0) return
    const {'@type': url, ...content} = object
    if (typeof url !== 'string') {
      throw createError(place.path, 'an Any needs "@type", with the URL of its type')
    }

    const bytes = this.encodeAnyContent(url, content, place)
    // An Any has the URL as field 1, and the encoded message as field 2.
    this.writeField(getField(any, 1), url, place)
    if (bytes.length > 0) this.writeTag(2, WireType.Length).bytes(bytes)
  }

  private encodeAnyContent(url: string, content: Json, place: Place): Buffer {
    const {path} = place
    if (Object.hasOwn(content, '@value')) {
      return parseBytesField(getOnlyValue(content, '@value', path), path)
    }

    const type = this.findType(url)
    if (!type) {
      throw createError(
        path,
        `the schema lacks the type ${quote(url)}; give its bytes in base64 as "@value"`,
      )
    }

    // A type with its own form is under the key "value". Some programs put an Empty there too.
    const isUnderValueKey =
      type.form || (type.name === 'google.protobuf.Empty' && Object.hasOwn(content, 'value'))
    return encodeBody(
      type,
      isUnderValueKey ? getOnlyValue(content, 'value', path) : content,
      this.findType,
      place,
    )
  }
}

/** Checks the keys of an object, and returns the fields that are set, sorted by their numbers. */
function listFieldsToWrite(type: MessageType, object: Json, path: string): GivenField[] {
  const givenFields = new Map<ProtoField, GivenField>()
  for (const [key, value] of Object.entries(object)) {
    const field = type.byJsonName.get(key)
    if (!field) {
      const known = type.fields.map(({jsonName}) => jsonName)
      throw createError(path, `${type.name} has no field ${quote(key)}${suggestName(key, known)}`)
    }

    const earlier = givenFields.get(field)
    if (earlier) throw createError(path, `${earlier.key} and ${key} are the same field`)
    givenFields.set(field, {field, key, value})
  }

  const toWrite = [...givenFields.values()].filter(
    ({field, value}) => value !== null || takesNullAsValue(field),
  )
  for (const {field, key} of toWrite) {
    const sameOneof =
      field.oneof && toWrite.find((one) => one.field !== field && one.field.oneof === field.oneof)
    if (sameOneof) throw createError(path, `only one of ${key} and ${sameOneof.key} can be set`)
  }

  const missing = type.required.find((field) => !toWrite.some((one) => one.field === field))
  if (missing) throw createError(path, `the required field ${missing.jsonName} is missing`)
  return toWrite.sort((a, b) => a.field.number - b.field.number)
}

/** For all other fields, null means that they are not set. */
function takesNullAsValue({type, isRepeated, keyType}: ProtoField): boolean {
  if (isRepeated || keyType) return false
  return type.kind === 'enum'
    ? type.name === NULL_VALUE
    : type.kind === 'message' && type.form === 'value'
}

/** The number of the field of google.protobuf.Value for a value of JSON. */
function chooseValueField(value: unknown): number {
  if (value === null) return 1
  if (typeof value === 'number' || typeof value === 'bigint') return 2
  if (typeof value === 'string') return 3
  if (typeof value === 'boolean') return 4
  return Array.isArray(value) ? 6 : 5
}

function parseValue(
  type: Exclude<FieldType, MessageType>,
  value: unknown,
  path: string,
): ProtoScalar {
  return type.kind === 'enum' ? parseEnum(type, value, path) : parseScalar(type.kind, value, path)
}

function expectObject(value: unknown, path: string): Json {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
    return value as Json
  }
  throw createValueError(path, value, 'is not an object')
}

function getOnlyValue(content: Json, key: string, path: string): unknown {
  if (Object.keys(content).length === 1 && Object.hasOwn(content, key)) return content[key]
  throw createError(path, `this Any needs "@type" and "${key}", and nothing else`)
}
