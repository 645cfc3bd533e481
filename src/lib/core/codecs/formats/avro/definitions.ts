import type {PlainObject} from '../../plain.ts'
import {dropNamespace} from './types.ts'

/** The JSON of a named type. */
export type Definition = {
  /** With the namespace. */
  name: string
  schema: PlainObject
  document: SchemaDocument
  /** False if it is defined inside of another type. */
  isTopLevel: boolean
}

const NAMED_KINDS: unknown[] = ['record', 'error', 'enum', 'fixed']

export const isMap = (value: unknown): value is PlainObject =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype

/**
 * The JSON of a schema, with its named types. They can be used before the place that defines them.
 */
export class SchemaDocument {
  readonly schema: unknown
  /** Undefined for the schema of a container file. */
  readonly path: string | undefined
  readonly definitions = new Map<string, Definition>()

  constructor(schema: unknown, path?: string) {
    this.schema = schema
    this.path = path
    this.collect(schema, '', true)
  }

  private collect(schema: unknown, namespace: string, isTopLevel: boolean): void {
    if (Array.isArray(schema)) {
      for (const branch of schema) this.collect(branch, namespace, isTopLevel)
    }
    if (!isMap(schema)) return

    const name = readName(schema, namespace)
    if (name !== undefined && !this.definitions.has(name)) {
      this.definitions.set(name, {name, schema, document: this, isTopLevel})
    }

    const fields = Array.isArray(schema.fields) ? schema.fields.filter(isMap) : []
    for (const inner of [
      schema.type,
      schema.items,
      schema.values,
      ...fields.map((field) => field.type),
    ]) {
      this.collect(inner, name === undefined ? namespace : takeNamespace(name), false)
    }
  }
}

export const definesType = (schema: PlainObject): boolean => NAMED_KINDS.includes(schema.type)

/**
 * The full name that a schema defines, if any.
 *
 * @param namespace that of the enclosing type
 */
export function readName(schema: PlainObject, namespace: string): string | undefined {
  if (!definesType(schema) || typeof schema.name !== 'string') return undefined
  return qualify(schema.name, typeof schema.namespace === 'string' ? schema.namespace : namespace)
}

export function qualify(name: string, namespace: string): string {
  if (name.includes('.')) return name.replace(/^\./, '')
  return namespace === '' ? name : `${namespace}.${name}`
}

export const takeNamespace = (name: string): string =>
  name.slice(0, Math.max(0, name.lastIndexOf('.')))

/**
 * Whether two definitions of a name mean the same. Files often repeat a type, with other comments.
 */
export const isSameDefinition = (a: PlainObject, b: PlainObject): boolean =>
  a === b || summarize(a) === summarize(b)

const ESSENTIAL = [
  'name',
  'type',
  'fields',
  'symbols',
  'items',
  'values',
  'size',
  'logicalType',
  'precision',
  'scale',
]

function summarize(schema: PlainObject): string {
  const shorten = (value: unknown): unknown => {
    if (typeof value === 'string') return dropNamespace(value)
    if (Array.isArray(value)) return value.map(shorten)
    return isMap(value) ? ESSENTIAL.map((key) => shorten(value[key])) : String(value)
  }
  return JSON.stringify(shorten(schema))
}
