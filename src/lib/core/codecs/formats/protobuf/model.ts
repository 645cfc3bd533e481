import {WireType} from './reader.ts'

/** The scalar types, and how their values are written. */
export const SCALARS = {
  double: WireType.Fixed64,
  float: WireType.Fixed32,
  int32: WireType.Varint,
  int64: WireType.Varint,
  uint32: WireType.Varint,
  uint64: WireType.Varint,
  sint32: WireType.Varint,
  sint64: WireType.Varint,
  fixed32: WireType.Fixed32,
  fixed64: WireType.Fixed64,
  sfixed32: WireType.Fixed32,
  sfixed64: WireType.Fixed64,
  bool: WireType.Varint,
  string: WireType.Length,
  bytes: WireType.Length,
} as const

export type ScalarName = keyof typeof SCALARS

export const isScalar = (name: string): name is ScalarName => Object.hasOwn(SCALARS, name)

export type ProtoEnum = {
  kind: 'enum'
  name: string
  /** The printed name of each number. Of several aliases, it is the first. */
  names: Map<number, string>
  numbers: Map<string, number>
  /** Whether numbers without a name are invalid, as in proto2. */
  isClosed: boolean
}

export type MessageType = {
  kind: 'message'
  /** With the package: `shop.Order`. */
  name: string
  /** Set for the well-known types that have their own form in JSON. */
  form?: JsonForm
  /** In the order of the schema, followed by the extensions. */
  fields: ProtoField[]
  required: ProtoField[]
  withoutPresence: ProtoField[]
  byNumber: Map<number, ProtoField>
  /** By their name in the schema. */
  byName: Map<string, ProtoField>
  /** By all names that JSON may use. */
  byJsonName: Map<string, ProtoField>
}

export type FieldType = {kind: ScalarName} | ProtoEnum | MessageType

export type ProtoField = {
  /** `order_id`, or `[shop.note]` for an extension. */
  name: string
  jsonName: string
  number: number
  /** The position in `fields` of its message. */
  index: number
  /** For a map, the type of its values. */
  type: FieldType
  /** Set for a map. */
  keyType: {kind: ScalarName} | undefined
  /** That of a single value, or of an entry of a map. */
  wireType: number
  isRepeated: boolean
  isPacked: boolean
  isRequired: boolean
  /** Whether a default value differs from no value. */
  hasPresence: boolean
  /** Whether text that is not UTF-8 makes the message invalid, as in proto3. */
  requiresUtf8: boolean
  /** All members of its oneof. */
  oneof: ProtoField[] | undefined
}

/** Finds the type of the message in an Any by its URL. */
export type FindType = (url: string) => MessageType | undefined

type JsonForm = 'any' | 'duration' | 'fieldMask' | 'timestamp' | 'value' | 'wrapper'

/**
 * https://protobuf.dev/programming-guides/json/. A wrapper is written as the value of its only
 * field.
 */
export const JSON_FORMS = new Map<string, JsonForm>([
  ['google.protobuf.Any', 'any'],
  ['google.protobuf.Duration', 'duration'],
  ['google.protobuf.FieldMask', 'fieldMask'],
  ['google.protobuf.Timestamp', 'timestamp'],
  ['google.protobuf.Value', 'value'],
  ['google.protobuf.Struct', 'wrapper'],
  ['google.protobuf.ListValue', 'wrapper'],
  ['google.protobuf.BoolValue', 'wrapper'],
  ['google.protobuf.BytesValue', 'wrapper'],
  ['google.protobuf.DoubleValue', 'wrapper'],
  ['google.protobuf.FloatValue', 'wrapper'],
  ['google.protobuf.Int32Value', 'wrapper'],
  ['google.protobuf.Int64Value', 'wrapper'],
  ['google.protobuf.StringValue', 'wrapper'],
  ['google.protobuf.UInt32Value', 'wrapper'],
  ['google.protobuf.UInt64Value', 'wrapper'],
])

/** The enum whose value is `null` in JSON. */
export const NULL_VALUE = 'google.protobuf.NullValue'

/** A field of a well-known type. */
export function getField(type: MessageType, number: number): ProtoField {
  const field = type.byNumber.get(number)
  if (!field) throw new Error(`${type.name} has no field ${number}`)
  return field
}

export function getWireType({kind}: FieldType): number {
  if (kind === 'message') return WireType.Length
  return kind === 'enum' ? WireType.Varint : SCALARS[kind]
}

/** Whether several values can be written as one field. */
export const isPackable = (type: FieldType): boolean => getWireType(type) !== WireType.Length
