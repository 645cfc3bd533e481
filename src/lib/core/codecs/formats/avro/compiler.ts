import {quote} from '#core/base/text.ts'
import type {PlainObject} from '../../plain.ts'
import {
  type Definition,
  definesType,
  isMap,
  isSameDefinition,
  qualify,
  readName,
  type SchemaDocument,
  takeNamespace,
} from './definitions.ts'
import {readLogicalType} from './logical.ts'
import {
  type AvroField,
  type AvroType,
  type NamedType,
  PRIMITIVES,
  type RecordType,
} from './types.ts'
import {createUnion} from './unions.ts'

/** The place of a schema. */
type Scope = {document: SchemaDocument; namespace: string}

/** Finds a type that a document uses but does not define. */
export type FindDefinition = (name: string, user: SchemaDocument) => Definition | undefined

export class UndefinedTypeError extends Error {}

/**
 * Converts the JSON of schemas to types. It refuses only what makes data unreadable: names may have
 * any characters, and a default is checked when it is used. The methods throw an Error for an
 * invalid schema.
 */
export class Compiler {
  private readonly named = new Map<string, {type: NamedType; schema: PlainObject}>()
  private readonly findElsewhere: FindDefinition | undefined

  constructor(findElsewhere?: FindDefinition) {
    this.findElsewhere = findElsewhere
  }

  compileDocument(document: SchemaDocument): AvroType {
    return this.compile(document.schema, {document, namespace: ''})
  }

  compileDefinition({
    name,
    schema,
    document,
  }: Pick<Definition, 'name' | 'schema' | 'document'>): NamedType {
    const known = this.named.get(name)
    if (known && !isSameDefinition(known.schema, schema)) {
      throw new Error(`${quote(name)} has two different definitions`)
    }
    if (known) return known.type

    const type = createNamedType(name, schema)
    // Before the fields, which can refer to their record.
    this.named.set(name, {type, schema})
    if (type.kind === 'record') {
      this.addFields(type, schema.fields, {document, namespace: takeNamespace(name)})
    }
    return type
  }

  private compile(schema: unknown, scope: Scope): AvroType {
    if (typeof schema === 'string') return this.compile({type: schema}, scope)
    if (Array.isArray(schema)) {
      const branches = schema.map((branch) => this.compile(branch, scope))
      return createUnion(branches, schema)
    }
    if (schema === null) throw new Error('the type null needs quotes: "null"')
    if (!isMap(schema) || schema.type === undefined) throw new Error('a type is missing')

    const {type} = schema
    if (typeof type !== 'string') return this.compile(type, scope)
    if (type === 'array') return {kind: 'array', items: this.compile(schema.items, scope)}
    if (type === 'map') return {kind: 'map', values: this.compile(schema.values, scope)}

    const kind = PRIMITIVES.find((primitive) => primitive === type)
    if (kind) return {kind, logical: readLogicalType(schema)}
    if (!definesType(schema)) return this.resolve(type, scope)

    const name = readName(schema, scope.namespace)
    // Some libraries write types without a name.
    if (name === undefined) return this.compileAnonymous(schema, scope)
    return this.compileDefinition({name, schema, document: scope.document})
  }

  private compileAnonymous(schema: PlainObject, scope: Scope): NamedType {
    const type = createNamedType(String(schema.type), schema)
    if (type.kind === 'record') this.addFields(type, schema.fields, scope)
    return type
  }

  private resolve(reference: string, {document, namespace}: Scope): NamedType {
    const fullName = qualify(reference, namespace)
    // As in Java, a name can also be that of a type without a namespace.
    const names = [fullName, reference]

    for (const name of names) {
      const own = document.definitions.get(name)
      const known = this.named.get(name)
      if (known && (!own || own.schema === known.schema)) return known.type
      if (own) return this.compileDefinition(own)
    }
    for (const name of names) {
      const other = this.findElsewhere?.(name, document)
      if (other) return this.compileDefinition(other)
    }
    throw new UndefinedTypeError(`the type ${quote(fullName)} is not defined`)
  }

  private addFields(record: RecordType, fields: unknown, scope: Scope): void {
    if (!Array.isArray(fields)) throw new Error(`${quote(record.name)} has no list of fields`)

    const names = new Set<string>()
    for (const field of fields) {
      if (!isMap(field) || typeof field.name !== 'string') {
        throw new Error(`a field of ${quote(record.name)} has no name`)
      }
      if (names.has(field.name)) {
        throw new Error(`${quote(record.name)} has the field ${quote(field.name)} twice`)
      }

      names.add(field.name)
      record.fields.push(this.compileField(field.name, field, scope))
    }
  }

  private compileField(name: string, field: PlainObject, scope: Scope): AvroField {
    if (field.type === undefined) throw new Error(`the field ${quote(name)} has no type`)
    return {name, type: this.compile(field.type, scope), default: field.default}
  }
}

/** A record has no fields yet. */
function createNamedType(name: string, schema: PlainObject): NamedType {
  const {type, size, symbols} = schema
  if (type === 'fixed') {
    if (typeof size !== 'number' || !Number.isInteger(size) || size < 0) {
      throw new Error(`${quote(name)} has no size`)
    }
    return {kind: 'fixed', name, size, logical: readLogicalType(schema)}
  }
  if (type !== 'enum') return {kind: 'record', name, fields: []}

  if (!Array.isArray(symbols) || symbols.some((symbol) => typeof symbol !== 'string')) {
    throw new Error(`${quote(name)} has no list of symbols`)
  }
  if (new Set(symbols).size < symbols.length) throw new Error(`${quote(name)} has a symbol twice`)
  return {kind: 'enum', name, symbols}
}
