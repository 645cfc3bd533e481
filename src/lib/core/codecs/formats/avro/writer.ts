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
import {isScalar, listCandidateBranches, unwrapUnion} from './unions.ts'

/** Pieces of a body, which are joined at the end. */
type Parts = Buffer | Parts[]
/** A mismatch is returned and not thrown, because a union tries a value in several branches. */
type Result = Parts | Mismatch

const NOTHING = Buffer.alloc(0)
const END_OF_BLOCKS = Buffer.from([0])
const MAX_SHOWN_KEY_LENGTH = 60

/**
 * Writes a value of JSON in the binary encoding of Avro.
 *
 * @throws Error that names the part that does not fit
 */
export function writeAvro(type: AvroType, value: unknown): Buffer {
  const result = new Writer('input').write(type, value, 0)
  if (result instanceof Mismatch) {
    const path = result.path.map((key) => truncate(key, MAX_SHOWN_KEY_LENGTH)).join('.')
    throw new Error(`${path || 'it'} ${result.problem}`)
  }
  return Buffer.concat(([result] as unknown[]).flat(Infinity) as Buffer[])
}

class Writer {
  /**
   * Whether the values are defaults of the schema. These have the JSON format of the specification:
   * bytes are not base64, and a union is never wrapped and takes its first branch that fits.
   * Unknown fields in them are ignored.
   */
  private readonly isWritingDefault: boolean
  /** The result for each union and object. Without it, nested unions take exponential time. */
  private readonly unionResults = new Map<UnionType, Map<unknown, Result>>()

  constructor(valuesFrom: 'input' | 'default') {
    this.isWritingDefault = valuesFrom === 'default'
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
          this.isWritingDefault ? convertDefault(type, value) : convertScalar(type, value),
        )
    }
  }

  private writeRecord(record: RecordType, value: unknown, depth: number): Result {
    if (!isMap(value)) return Mismatch.wrong(record)

    const names = record.fields.map(({name}) => name)
    // Keys are usually in the order of the fields, which saves the search.
    const unknownKey = Object.keys(value).find((key, i) => key !== names[i] && !names.includes(key))
    if (unknownKey !== undefined && !this.isWritingDefault) {
      return new Mismatch(
        `is not a field of ${record.name}, which has ${shortList(names).join(', ') || 'none'}`,
        [unknownKey],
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
    if (typeof value !== 'object' || value === null) {
      return this.writeFittingBranch(union, value, depth)
    }

    const resultsByValue = this.unionResults.get(union) ?? new Map<unknown, Result>()
    const result = resultsByValue.get(value) ?? this.writeFittingBranch(union, value, depth)
    this.unionResults.set(union, resultsByValue.set(value, result))
    return result
  }

  /**
   * A value that is wrapped in the name of a branch (`{"string": "a"}`) is tried in that branch
   * first. Then it is tried as a bare value in each candidate. The first scalar branch that fits
   * wins, unless a record or map has fitted before it. Otherwise exactly one branch must fit.
   */
  private writeFittingBranch(union: UnionType, value: unknown, depth: number): Result {
    const wrapped = this.isWritingDefault ? undefined : unwrapUnion(union, value)
    const wrappedResult = wrapped && this.writeBranch(union, wrapped.branch, wrapped.value, depth)
    if (wrappedResult && !(wrappedResult instanceof Mismatch)) return wrappedResult

    const mismatches: Mismatch[] = []
    const fitting = new Map<string, Parts>()
    const candidates = this.isWritingDefault ? union.branches : listCandidateBranches(union, value)
    for (const branch of candidates) {
      const result = this.writeBranch(union, branch, value, depth)
      if (result instanceof Mismatch) mismatches.push(result)
      else if (this.isWritingDefault || (isScalar(branch) && fitting.size === 0)) return result
      else fitting.set(nameBranch(branch), result)
    }

    if (fitting.size > 1) {
      const names = [...fitting.keys()]
      return new Mismatch(`fits ${names.join(' and ')}: write {"${names[0]}": …}`)
    }
    const [onlyFit] = fitting.values()
    if (onlyFit) return onlyFit

    // No branch fits. If the value names one, the mismatch of that branch explains most.
    if (wrapped && wrappedResult) return wrappedResult.inside(nameBranch(wrapped.branch))
    return explainUnionMismatch(union, mismatches)
  }

  private writeBranch(union: UnionType, branch: AvroType, value: unknown, depth: number): Result {
    const result = this.write(branch, value, depth)
    return result instanceof Mismatch ? result : [writeLong(union.branches.indexOf(branch)), result]
  }
}

/** The mismatch of the only branch that was tried, or else one that lists all branches. */
function explainUnionMismatch(union: UnionType, [first, second]: Mismatch[]): Mismatch {
  if (first && !second) return first
  // A path means that a field or entry does not fit, which the list of types would not explain.
  const failsInsideValue = first !== undefined && first.path.length > 0
  return Mismatch.wrong(
    union,
    failsInsideValue ? 'it matches no type of the union; to see why, write {"TYPE": …}' : undefined,
  )
}

function writeDefault(field: AvroField, depth: number): Result {
  if (field.default === undefined) return Mismatch.missing(field.type)

  const result = new Writer('default').write(field.type, field.default, depth)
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
