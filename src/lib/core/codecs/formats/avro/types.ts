import type {Integer} from '#core/base/integers.ts'

// The types of a schema (https://avro.apache.org/docs/1.12.0/specification/), with all names
// resolved.

export const PRIMITIVES = [
  'null',
  'boolean',
  'int',
  'long',
  'float',
  'double',
  'bytes',
  'string',
] as const

/** A value of the type that a logical type annotates. */
export type Underlying = Integer | Buffer | string

/** The meaning of a number, of bytes or of a text. */
export type LogicalType = {
  name: string
  /** What it accepts, for errors. */
  expects: string
  /**
   * Converts a value in the form of the logical type; undefined if it has another form, or does not
   * fit.
   */
  parse(value: unknown): Underlying | undefined
  /**
   * Absent if values are printed as their underlying type. Returns undefined for a value that has
   * no text.
   */
  format?(value: Underlying): string | undefined
  /**
   * Whether the type allows a value that was read. If this is absent, it allows all values of the
   * underlying type, and they can be given in that form, too.
   */
  allows?(printed: string): boolean
  /** Whether it is printed as text, and compared as a number. */
  isDecimal?: boolean
}

export type PrimitiveType = {kind: (typeof PRIMITIVES)[number]; logical?: LogicalType}
export type FixedType = {kind: 'fixed'; name: string; size: number; logical?: LogicalType}
export type AvroEnum = {kind: 'enum'; name: string; symbols: string[]; logical?: undefined}
export type RecordType = {kind: 'record'; name: string; fields: AvroField[]; logical?: undefined}
export type ArrayType = {kind: 'array'; items: AvroType; logical?: undefined}
export type MapType = {kind: 'map'; values: AvroType; logical?: undefined}

export type UnionType = {
  kind: 'union'
  branches: AvroType[]
  /**
   * Whether all values but null are printed with the name of their branch: `{"shop.Paid": {…}}`.
   */
  isWrapped: boolean
  /** For each branch, whether some of its values could be taken for those of another. */
  overlaps: boolean[]
  logical?: undefined
}

/** `default` is in the JSON format of the specification. */
export type AvroField = {name: string; type: AvroType; default?: unknown}

export type NamedType = FixedType | AvroEnum | RecordType
export type AvroType = PrimitiveType | NamedType | ArrayType | MapType | UnionType

/** The name of a type as a branch of a union. */
export const nameBranch = (type: AvroType): string => ('name' in type ? type.name : type.kind)

export const dropNamespace = (name: string): string => name.slice(name.lastIndexOf('.') + 1)

/** For errors: `long`, `shop.Order`, `null or timestamp-millis`. */
export function describeType(type: AvroType): string {
  if (type.kind === 'union') return type.branches.map(describeType).join(' or ')
  return type.logical?.name ?? nameBranch(type)
}

/**
 * A value that does not fit its type. No Error, because branches of unions are tried, and stack
 * traces are slow.
 */
export class Mismatch {
  /** The end of a sentence about the value. */
  readonly problem: string
  readonly path: readonly string[]

  constructor(problem: string, path: readonly string[] = []) {
    this.problem = problem
    this.path = path
  }

  static wrong(type: AvroType, reason?: string): Mismatch {
    return new Mismatch(
      `does not match its type, ${describeType(type)}${reason ? `: ${reason}` : ''}`,
    )
  }

  static missing(type: AvroType): Mismatch {
    return new Mismatch(`is missing; its type is ${describeType(type)}`)
  }

  /** The same problem, as seen from the record, array or map that has the value. */
  inside(key: string): Mismatch {
    return new Mismatch(this.problem, [key, ...this.path])
  }
}
