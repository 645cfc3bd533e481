import type {ValueType} from '#core/expression/types.ts'
import {type AvroType, nameBranch, type UnionType} from './types.ts'

/**
 * Describes the decoded values of a type for filters.
 *
 * @param known keeps a recursive type the same object
 */
export function toValueType(type: AvroType, known = new Map<AvroType, ValueType>()): ValueType {
  return known.getOrInsertComputed(type, () => convert(type, (inner) => toValueType(inner, known)))
}

type Convert = (type: AvroType) => ValueType

function convert(type: AvroType, convertInner: Convert): ValueType {
  const {logical} = type
  if (logical?.isDecimal) return {kind: 'number'}
  if (logical?.format) {
    return {kind: 'text', format: logical.name.startsWith('timestamp') ? 'time' : undefined}
  }

  switch (type.kind) {
    case 'null':
      return {kind: 'nil'}
    case 'boolean':
      return {kind: 'boolean'}
    case 'string':
    case 'bytes':
    case 'fixed':
      return {kind: 'text'}
    case 'enum':
      return {kind: 'enum', names: type.symbols}
    case 'array':
      return {kind: 'list', item: convertInner(type.items)}
    case 'map':
      return {kind: 'map', value: convertInner(type.values)}
    case 'record':
      return {
        kind: 'object',
        fields: () => new Map(type.fields.map((field) => [field.name, convertInner(field.type)])),
      }
    case 'union':
      return convertUnion(type, convertInner)
    default:
      return {kind: 'number'}
  }
}

function convertUnion(
  {branches, isWrapped, overlaps}: UnionType,
  convertInner: Convert,
): ValueType {
  const bare = branches.filter(({kind}) => !isWrapped || kind === 'null')
  const wrapped = branches.filter(({kind}, i) => kind !== 'null' && (isWrapped || overlaps[i]))

  const options = bare.map(convertInner)
  if (wrapped.length > 0) {
    const fields = () =>
      new Map(wrapped.map((branch) => [nameBranch(branch), convertInner(branch)]))
    options.push({kind: 'object', fields})
  }
  return {kind: 'union', options}
}
