import type {ValueType} from '#core/expression/types.ts'
import {type FieldType, getField, type MessageType, NULL_VALUE, type ProtoField} from './model.ts'
import {NOT_FINITE} from './numbers.ts'

const FLOATING_POINT: ValueType = {
  kind: 'union',
  options: [{kind: 'number'}, {kind: 'enum', names: NOT_FINITE}],
}

/** The type of the value that filters see. */
export function describeType(type: FieldType): ValueType {
  switch (type.kind) {
    case 'message':
      return describeMessage(type)
    case 'enum':
      return type.name === NULL_VALUE
        ? {kind: 'nil'}
        : {kind: 'enum', names: [...type.names.values()]}
    case 'string':
    case 'bytes':
      return {kind: 'text'}
    case 'bool':
      return {kind: 'boolean'}
    case 'float':
    case 'double':
      return FLOATING_POINT
    default:
      return {kind: 'number'}
  }
}

function describeMessage(type: MessageType): ValueType {
  switch (type.form) {
    case undefined: {
      let fields: Map<string, ValueType> | undefined
      return {kind: 'object', fields: () => (fields ??= describeFields(type))}
    }
    case 'wrapper':
      return describeField(getField(type, 1))
    case 'value':
      return {kind: 'any'}
    case 'any':
      return {kind: 'map', value: {kind: 'any'}}
    case 'timestamp':
      return {kind: 'text', format: 'time'}
    case 'duration':
      return {kind: 'text', format: 'duration'}
    case 'fieldMask':
      return {kind: 'text'}
  }
}

function describeFields({fields}: MessageType): Map<string, ValueType> {
  const types = new Map(fields.map((field) => [field.jsonName, describeField(field)]))
  for (const field of fields) {
    if (!types.has(field.name)) types.set(field.name, describeField(field))
  }
  return types
}

function describeField(field: ProtoField): ValueType {
  const type = describeType(field.type)
  if (field.keyType) return {kind: 'map', value: type}
  if (field.isRepeated) return {kind: 'list', item: type}
  return field.hasPresence && !field.isRequired
    ? {kind: 'union', options: [type, {kind: 'nil'}]}
    : type
}
