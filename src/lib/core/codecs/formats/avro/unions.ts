import {quote} from '#core/base/text.ts'
import {Decimal} from '../decimal.ts'
import {isMap} from './definitions.ts'
import {convertScalar, isFloatName, type ScalarType} from './scalars.ts'
import {type AvroType, dropNamespace, Mismatch, nameBranch, type UnionType} from './types.ts'

// A value of a union is bare (`"urgent"`), or wrapped in the name of its branch as in the JSON
// format of the specification (`{"string": "urgent"}`). It is printed bare if that is encoded as
// the same value again.

/** Limits the branches that are tried for each decoded value. Only many decimals can exceed it. */
const MAX_BARE_BRANCHES = 16

/** @param schemas the JSON of the branches */
export function createUnion(branches: AvroType[], schemas: unknown[]): UnionType {
  if (branches.length === 0) throw new Error('a union has no types')
  const names = new Set<string>()
  for (const branch of branches) {
    const name = nameBranch(branch)
    if (branch.kind === 'union') throw new Error('a union has a union as a branch')
    if (names.has(name)) throw new Error(`a union has ${quote(name)} twice`)
    names.add(name)
  }

  const groups = branches.flatMap((branch, i) => findGroup(branch, schemas[i]) ?? [])
  const isWrapped = new Set(groups).size < groups.length || branches.length > MAX_BARE_BRANCHES
  const overlaps = branches.map(
    (branch) => !isWrapped && branches.some((other) => mayBeTaken(branch, other)),
  )
  return {kind: 'union', branches, isWrapped, overlaps}
}

const GROUPS: {[kind: string]: string} = {
  long: 'int',
  float: 'int',
  double: 'int',
  fixed: 'bytes',
  enum: 'string',
  record: 'map',
}

/**
 * A union with two branches of one group is always wrapped. Scripts depend on these groups, also on
 * that of "long".
 */
function findGroup(branch: AvroType, schema: unknown): string | undefined {
  if (branch.logical?.format) return undefined
  return schema === 'long' ? 'long' : (GROUPS[branch.kind] ?? branch.kind)
}

const NUMBERS = ['int', 'long', 'float', 'double']

/** It does not matter which of these stores a number. */
const isPlainNumber = (type: AvroType) => NUMBERS.includes(type.kind) && !type.logical

export const isScalar = (type: AvroType): type is ScalarType =>
  !['record', 'array', 'map', 'union'].includes(type.kind)

/** Whether some bare value of a branch may be encoded as another. */
function mayBeTaken(branch: AvroType, other: AvroType): boolean {
  if (other.kind === 'null') return false
  // An object with one key can look like a wrapped value.
  if (branch.kind === 'map') return true

  if (branch.kind === 'record') {
    const [first, second] = branch.fields
    return (
      first !== undefined &&
      !second &&
      dropNamespace(first.name) === dropNamespace(nameBranch(other))
    )
  }

  return branch !== other && isTextOrNumber(branch) && isTextOrNumber(other)
}

const isTextOrNumber = (type: AvroType) =>
  isScalar(type) && type.kind !== 'null' && type.kind !== 'boolean'

/** Whether a decoded value needs the name of its branch to be encoded as the same value again. */
export function needsWrapping(union: UnionType, branch: AvroType, value: unknown): boolean {
  if (isMap(value)) {
    const wrapped = unwrapUnion(union, value)
    return wrapped !== undefined && rank(wrapped.branch, wrapped.value) !== undefined
  }

  for (const candidate of findBranches(union, value)) {
    if (candidate === branch) return false
    if (!isScalar(candidate) || convertScalar(candidate, value) instanceof Mismatch) continue
    return !(isPlainNumber(candidate) && isPlainNumber(branch))
  }
  return true
}

/** The branch that a value names, with or without its namespace, and the value inside. */
export function unwrapUnion(
  {branches}: UnionType,
  value: unknown,
): {branch: AvroType; value: unknown} | undefined {
  if (!isMap(value)) return undefined
  const [key, ...others] = Object.keys(value)
  if (key === undefined || others.length > 0 || key === 'null') return undefined

  const exact = branches.filter((branch) => nameBranch(branch) === key)
  const [branch, second] =
    exact.length > 0 ? exact : branches.filter((one) => dropNamespace(nameBranch(one)) === key)
  return branch && !second ? {branch, value: value[key]} : undefined
}

/** The branches that can have a bare value of this kind, in the order in which they are tried. */
export function findBranches({branches}: UnionType, value: unknown): AvroType[] {
  const ranks: AvroType[][] = [[], [], []]
  for (const branch of branches) ranks[rank(branch, value) ?? ranks.length]?.push(branch)
  return ranks.flat()
}

/** 0 if a value has the usual form of a type, more for other forms; undefined if it cannot fit. */
function rank(type: AvroType, value: unknown): number | undefined {
  const {kind, logical} = type
  if (value === null) return kind === 'null' ? 0 : undefined
  if (typeof value === 'boolean') return kind === 'boolean' ? 0 : undefined
  if (typeof value === 'string') return rankText(type, value)
  if (Array.isArray(value)) return kind === 'array' ? 0 : undefined
  if (typeof value !== 'object' || value instanceof Decimal) return rankNumber(type)
  if (logical?.name === 'duration') return 1
  return kind === 'record' || kind === 'map' ? 0 : undefined
}

function rankText({kind, logical}: AvroType, text: string): number | undefined {
  if (kind === 'string' || kind === 'enum' || logical?.format) return 0
  if (kind === 'float' || kind === 'double') return isFloatName(text) ? 1 : undefined
  return kind === 'bytes' || kind === 'fixed' || logical ? 2 : undefined
}

function rankNumber({kind, logical}: AvroType): number | undefined {
  if (logical?.isDecimal) return 2
  if (!NUMBERS.includes(kind)) return undefined
  if (logical) return 2
  return kind === 'float' ? 1 : 0
}
