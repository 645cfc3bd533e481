import {truncate} from '#core/base/text.ts'
import {shortList} from '#core/output/human.ts'
import {MAX_DEPTH, tooDeep} from '../../limits.ts'
import {isMap} from './definitions.ts'
import {type AvroScalar, convertDefault, convertScalar, type ScalarType} from './scalars.ts'
import {
  type AvroField,
  type AvroType,
  Mismatch,
  nameBranch,
  type RecordType,
  type UnionType,
} from './types.ts'
import {findBranches, isScalar, unwrapUnion} from './unions.ts'

/** Pieces of a body, which are joined at the end. */
type Parts = Buffer | Parts[]
type Result = Parts | Mismatch

const NOTHING = Buffer.alloc(0)
const END_OF_BLOCKS = Buffer.from([0])
const SHOWN_KEY = 60

/**
 * Writes a value of JSON in the binary encoding of Avro.
 *
 * @throws Error that names the part that does not fit
 */
export function writeAvro(type: AvroType, value: unknown): Buffer {
  const result = new Writer(false).write(type, value, 0)
  if (result instanceof Mismatch) {
    throw new Error(
      `${result.path.map((key) => truncate(key, SHOWN_KEY)).join('.') || 'it'} ${result.problem}`,
    )
  }
  return Buffer.concat(([result] as unknown[]).flat(Infinity) as Buffer[])
}

class Writer {
  /** Whether the values are defaults of the schema. */
  private readonly isDefault: boolean
  /** Without these, the time to try the branches of nested unions would double with each level. */
  private readonly tried = new Map<UnionType, Map<unknown, Result>>()

  constructor(isDefault: boolean) {
    this.isDefault = isDefault
  }

  write(type: AvroType, value: unknown, depth: number): Result {
    // A default can contain itself.
    if (depth > MAX_DEPTH) throw tooDeep()
    switch (type.kind) {
      case 'record':
        return this.writeRecord(type, value, depth + 1)
      case 'array':
        return Array.isArray(value)
          ? this.writeBlock(type.items, [...value.entries()], depth + 1)
          : Mismatch.wrong(type)
      case 'map':
        return isMap(value)
          ? this.writeBlock(type.values, Object.entries(value), depth + 1)
          : Mismatch.wrong(type)
      case 'union':
        return this.writeUnion(type, value, depth)
      default:
        return writeScalar(
          type,
          this.isDefault ? convertDefault(type, value) : convertScalar(type, value),
        )
    }
  }

  private writeRecord(record: RecordType, value: unknown, depth: number): Result {
    if (!isMap(value)) return Mismatch.wrong(record)

    const names = record.fields.map(({name}) => name)
    const unknown = Object.keys(value).find((key, i) => key !== names[i] && !names.includes(key))
    if (unknown !== undefined && !this.isDefault) {
      return new Mismatch(
        `is not a field of ${record.name}, which has ${shortList(names).join(', ') || 'none'}`,
        [unknown],
      )
    }

    const parts: Parts[] = []
    for (const field of record.fields) {
      const isGiven = Object.hasOwn(value, field.name)
      const result = isGiven
        ? this.write(field.type, value[field.name], depth)
        : writeDefault(field, depth)
      if (result instanceof Mismatch) return result.inside(field.name)
      parts.push(result)
    }
    return parts
  }

  /** Writes the items of an array, whose keys are numbers, or the entries of a map. */
  private writeBlock(type: AvroType, entries: [string | number, unknown][], depth: number): Result {
    if (entries.length === 0) return END_OF_BLOCKS

    const parts: Parts[] = [writeLong(entries.length)]
    for (const [key, item] of entries) {
      const result = this.write(type, item, depth)
      if (result instanceof Mismatch) return result.inside(String(key))
      if (typeof key === 'string') parts.push(writeWithLength(Buffer.from(key)))
      parts.push(result)
    }
    return [parts, END_OF_BLOCKS]
  }

  private writeUnion(union: UnionType, value: unknown, depth: number): Result {
    if (typeof value !== 'object' || value === null) return this.chooseBranch(union, value, depth)

    const tried = this.tried.get(union) ?? new Map<unknown, Result>()
    const result = tried.get(value) ?? this.chooseBranch(union, value, depth)
    this.tried.set(union, tried.set(value, result))
    return result
  }

  private chooseBranch(union: UnionType, value: unknown, depth: number): Result {
    const wrapped = this.isDefault ? undefined : unwrapUnion(union, value)
    const named = wrapped && this.writeBranch(union, wrapped.branch, wrapped.value, depth)
    if (named && !(named instanceof Mismatch)) return named

    const mismatches: Mismatch[] = []
    const fitting = new Map<string, Parts>()
    for (const branch of this.isDefault ? union.branches : findBranches(union, value)) {
      const result = this.writeBranch(union, branch, value, depth)
      if (result instanceof Mismatch) mismatches.push(result)
      else if (this.isDefault || (isScalar(branch) && fitting.size === 0)) return result
      else fitting.set(nameBranch(branch), result)
    }

    const [first, second] = fitting
    if (first && !second) return first[1]
    if (first) {
      return new Mismatch(`fits ${[...fitting.keys()].join(' and ')}: write {"${first[0]}": …}`)
    }
    if (wrapped && named) return named.inside(nameBranch(wrapped.branch))
    return explain(union, mismatches)
  }

  private writeBranch(union: UnionType, branch: AvroType, value: unknown, depth: number): Result {
    const result = this.write(branch, value, depth)
    return result instanceof Mismatch ? result : [writeLong(union.branches.indexOf(branch)), result]
  }
}

/** The reason of the only branch that is of the right kind, or else the types of all. */
function explain(union: UnionType, [only, other]: Mismatch[]): Mismatch {
  if (only && !other) return only
  const hasRecords = only !== undefined && only.path.length > 0
  return Mismatch.wrong(
    union,
    hasRecords ? 'it matches no type of the union; to see why, write {"TYPE": …}' : undefined,
  )
}

function writeDefault(field: AvroField, depth: number): Result {
  if (field.default === undefined) return Mismatch.missing(field.type)

  const result = new Writer(true).write(field.type, field.default, depth)
  return result instanceof Mismatch
    ? new Mismatch('is missing, and its default does not match its type')
    : result
}

function writeScalar({kind}: ScalarType, value: AvroScalar | Mismatch): Result {
  if (value instanceof Mismatch) return value
  if (value === null) return NOTHING
  if (typeof value === 'boolean') return Buffer.from([Number(value)])
  if (typeof value === 'string') return writeWithLength(Buffer.from(value))
  if (typeof value === 'object') return kind === 'fixed' ? value : writeWithLength(value)
  if (kind !== 'float' && kind !== 'double') return writeLong(value)

  const bytes = Buffer.allocUnsafe(kind === 'float' ? 4 : 8)
  if (kind === 'float') bytes.writeFloatLE(Number(value))
  else bytes.writeDoubleLE(Number(value))
  return bytes
}

const writeWithLength = (bytes: Buffer): Parts => [writeLong(bytes.length), bytes]

function writeLong(value: number | bigint): Buffer {
  const bytes: number[] = []
  let zigzag = (BigInt(value) << 1n) ^ (BigInt(value) >> 63n)
  for (; zigzag >= 0x80n; zigzag >>= 7n) bytes.push(Number(zigzag & 0x7fn) | 0x80)
  bytes.push(Number(zigzag))
  return Buffer.from(bytes)
}
