import {quote} from '#core/base/text.ts'
import {Decimal} from '../decimal.ts'
import {isMap} from './definitions.ts'
import {convertScalar, isFloatName, type ScalarType} from './scalars.ts'
import {type AvroType, dropNamespace, Mismatch, nameBranch, type UnionType} from './types.ts'

// A value of a union is bare (`"urgent"`), or wrapped in the name of its branch as in the JSON
// format of the specification (`{"string": "urgent"}`). It is printed bare if that is encoded as
// the same value again.

/**
 * A union with more branches is always wrapped, which limits the branches that are tried for each
 * decoded value. Most such unions have two of one group anyway, but decimals are in no group.
 */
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
    (branch) => !isWrapped && branches.some((other) => mayBeEncodedAs(branch, other)),
  )
  return {kind: 'union', branches, isWrapped, overlaps}
}

const GROUP_OF_KIND: {[kind: string]: string} = {
  long: 'int',
  float: 'int',
  double: 'int',
  fixed: 'bytes',
  enum: 'string',
  record: 'map',
}

/**
 * The types of a group look alike in JSON, so a union with two of them is always wrapped. A logical
 * type that is printed as text (`format`) is in no group. The plain schema "long" has its own, so
 * ["int", "long"] is printed bare. A change here changes the JSON that scripts read.
 */
function findGroup(branch: AvroType, schema: unknown): string | undefined {
  if (branch.logical?.format) return undefined
  return schema === 'long' ? 'long' : (GROUP_OF_KIND[branch.kind] ?? branch.kind)
}

const NUMBERS = ['int', 'long', 'float', 'double']

/** It does not matter which of these stores a number. */
const isPlainNumber = (type: AvroType) => NUMBERS.includes(type.kind) && !type.logical

export const isScalar = (type: AvroType): type is ScalarType =>
  !['record', 'array', 'map', 'union'].includes(type.kind)

/** Whether some bare value of a branch may be encoded as another. */
function mayBeEncodedAs(branch: AvroType, other: AvroType): boolean {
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
    return wrapped !== undefined && rankBranch(wrapped.branch, wrapped.value) !== undefined
  }

  // The writer takes the first of these branches that the value fits. The name is needed if that is
  // another branch, unless both are plain numbers.
  for (const candidate of listCandidateBranches(union, value)) {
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
export function listCandidateBranches({branches}: UnionType, value: unknown): AvroType[] {
  const branchesByRank: AvroType[][] = [[], [], []]
  for (const branch of branches) {
    const rank = rankBranch(branch, value)
    if (rank !== undefined) branchesByRank[rank]!.push(branch)
  }
  return branchesByRank.flat()
}

/**
 * When a branch is tried for a bare value; undefined if the value cannot fit.
 * - 0: the value has the usual form of the type.
 * - 1: a float after the other numbers, "NaN" after strings, a duration after records and maps.
 * - 2: bytes, because many words are valid base64, and the remaining forms of logical types, such
 *   as a number for a timestamp.
 */
function rankBranch(type: AvroType, value: unknown): number | undefined {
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
