import fields from './server-fields.json' with {type: 'json'}
import {BOOLEAN, DURATION, NUMBER, TEXT, TEXT_OR_NUMBER, TIME, type ValueType} from './types.ts'

/**
 * A type in server-fields.json, which scripts/docs/fields.ts generates from our types of the JSON of
 * servers.
 */
export type FieldShape =
  | keyof typeof SCALARS
  | {names: string[]}
  | {items: FieldShape}
  | {values: FieldShape}
  | {fields: {[name: string]: FieldShape}}

/** Servers omit most fields that have the zero value of their type in Go. */
const SCALARS = {
  boolean: {...BOOLEAN, fallback: false},
  number: {...NUMBER, fallback: 0},
  text: {...TEXT, fallback: ''},
  time: TIME,
  nanoseconds: {...DURATION, fallback: 0},
  duration: {kind: 'text', format: 'duration', fallback: ''},
} satisfies {[name: string]: ValueType}

function toType(shape: FieldShape): ValueType {
  if (typeof shape === 'string') return SCALARS[shape]
  if ('names' in shape) {
    return {kind: 'enum', names: shape.names, isOpen: true, fallback: shape.names[0]}
  }
  // An item or a key that is missing is nil.
  if ('items' in shape) {
    return {kind: 'list', item: {...toType(shape.items), fallback: undefined}, fallback: []}
  }

  if ('values' in shape) {
    const value = shape.values === 'text' ? TEXT_OR_NUMBER : toType(shape.values)
    return {kind: 'map', value: {...value, fallback: undefined}}
  }

  return {
    kind: 'object',
    fields: () => new Map(Object.entries(toFieldTypes(shape.fields))),
    isOpen: true,
  }
}

const toFieldTypes = (shapes: {[name: string]: FieldShape}): {[name: string]: ValueType} =>
  Object.fromEntries(Object.entries(shapes).map(([name, shape]) => [name, toType(shape)]))

/** The types of the fields of a stream, consumer, connection or server. */
export const loadServerFields = (name: keyof typeof fields): {[name: string]: ValueType} =>
  toFieldTypes(fields[name] as {[name: string]: FieldShape})
