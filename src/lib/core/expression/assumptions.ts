import {isEqual} from './compare.ts'
import {compileTree, type Evaluate, type Scope} from './evaluate.ts'
import {isNumeric} from './numbers.ts'
import {type Tree, usesName} from './parse.ts'
import {findSimilar, suggestSimilar} from './suggest.ts'
import {findNumber, isNil, listEntries, listKeys, readField, toText, unwrap} from './values.ts'

/**
 * Something that an expression assumes about a value, such as the name of a field, and that only
 * the data can confirm. If no message confirms it, it is probably a typing error.
 */
export type Assumption = {
  /** The value; undefined for the scope itself. */
  tree: Tree | undefined
  /** The lists whose entries `#` stands for, from the outermost. */
  lists: Tree[]
  /** The field that it is about, as it is written. */
  path: string
  at: number
} & Claim

export type Claim =
  /**
   * The value has this field. `isKey`: of a map, whose keys are data. `mayBeItem`: any list will do
   * instead, as for `list[3]` and `"a" in list`.
   */
  | {kind: 'field'; name: string; known: string[]; isKey: boolean; mayBeItem: boolean}
  /** The value is this name or number of an enum, or a list with it. */
  | {kind: 'enum'; value: unknown; known: string[]}
  /** The value is of a type that can be equal to one of these. */
  | {kind: 'comparable'; values: unknown[]}

/** A valid comparison that often does not mean what its author thinks. */
export type Caveat = {
  text: string
  at: number
  /** It applies only if this field has one of the values that stand for something else. */
  special?: {tree: Tree; isSpecial(value: unknown): boolean}
}

/** An assumption that the data has not confirmed. */
export type Doubt = {
  text: string
  hint?: string
  at: number
  /** For the key of a map: whether the data has a similar one. */
  key?: {hasSimilar: boolean}
}

/**
 * Maximum number of names that are collected for a suggestion, and of the values that they are
 * from.
 */
const MAX_NAMES = 200
const MAX_SAMPLES = 100

/**
 * Looks for a value that confirms an assumption, even in parts of the expression that did not
 * decide the result.
 */
class Observation {
  readonly assumption: Assumption
  readonly needsBody: boolean
  private readonly value: Evaluate
  private readonly lists: Evaluate[]
  /** The fields, names or types that the data has instead. */
  private readonly seen = new Set<string>()
  private samples = 0
  private hasLooked = false

  constructor(assumption: Assumption) {
    const {tree, lists} = assumption
    this.assumption = assumption
    this.needsBody = [...lists, tree].some((part) => part && usesName(part, 'decoded'))
    this.value = tree ? compileTree(tree) : (scope) => scope
    this.lists = lists.map(compileTree)
  }

  isConfirmedBy(scope: Scope): boolean {
    this.hasLooked = true
    try {
      return this.search(scope, undefined, 0)
    } catch {
      // The filter reports such an error itself, if the result depends on this part.
      return false
    }
  }

  private search(scope: Scope, entry: unknown, depth: number): boolean {
    const list = this.lists[depth]
    if (list) {
      return listEntries(list(scope, entry)).some((inner) => this.search(scope, inner, depth + 1))
    }

    const value = this.value(scope, entry)
    if (isNil(value)) return false
    if (confirms(value, this.assumption)) return true
    if (this.samples++ < MAX_SAMPLES && this.seen.size < MAX_NAMES) {
      for (const name of listNames(value, this.assumption).slice(0, MAX_NAMES)) this.seen.add(name)
    }
    return false
  }

  /** Undefined if there was no data to judge by. */
  describe(noun: string, needsData: boolean): Doubt | undefined {
    const {assumption} = this
    const {path, at} = assumption
    const seen = [...this.seen]
    if (needsData && !this.hasLooked) return undefined

    if (assumption.kind === 'comparable') {
      if (seen.length === 0) return undefined
      const type = describeValue(assumption.values[0])
      return {
        text: `${path} is compared with ${type}, but it is ${seen.join(' or ')} in every ${noun}`,
        at,
      }
    }

    const known = [...new Set([...assumption.known, ...seen])]
    if (assumption.kind === 'enum') {
      const name = toText(assumption.value)
      return {
        text: `no ${noun} has the value ${name} in ${path}`,
        hint: suggestSimilar(name, known),
        at,
      }
    }

    const {name, isKey} = assumption
    // The name is right, but these messages never have a value for it.
    if (known.includes(name)) return {text: `no ${noun} has the field ${path}`, at}

    const key = isKey ? {hasSimilar: findSimilar(name, known) !== undefined} : undefined
    return {text: `no ${noun} has the field ${path}`, hint: suggestSimilar(name, known), at, key}
  }
}

function confirms(value: unknown, assumption: Assumption): boolean {
  switch (assumption.kind) {
    case 'field':
      return Array.isArray(value)
        ? assumption.mayBeItem
        : readField(value, assumption.name) !== undefined
    case 'enum':
      return [value].flat().some((one) => isEqual(one, assumption.value))
    case 'comparable':
      return assumption.values.some((other) => isComparable(value, other))
  }
}

function isComparable(value: unknown, other: unknown): boolean {
  if (findNumber(value) !== undefined && findNumber(other) !== undefined) return true
  return describeValue(value) === describeValue(other)
}

function listNames(value: unknown, {kind}: Assumption): string[] {
  if (kind === 'comparable') return [describeValue(value)]
  if (kind === 'enum') return typeof value === 'string' ? [value] : []
  return Array.isArray(unwrap(value)) ? [] : listKeys(value)
}

function describeValue(value: unknown): string {
  if (isNumeric(value)) return 'a number'
  if (typeof value === 'string') return 'a string'
  if (typeof value === 'boolean') return 'true or false'
  return Array.isArray(value) ? 'a list' : 'an object'
}

/** Keeps the assumptions of an expression until the data confirms them. */
export class Observer {
  /** The caveats that apply to the data so far. */
  readonly caveats: Caveat[]
  private open: Observation[]
  private possible: {caveat: Caveat; value: Evaluate}[]

  constructor(assumptions: Assumption[], caveats: Caveat[]) {
    this.caveats = caveats.filter(({special}) => !special)
    this.possible = caveats.flatMap((caveat) =>
      caveat.special ? [{caveat, value: compileTree(caveat.special.tree)}] : [],
    )
    this.open = assumptions.map((assumption) => new Observation(assumption))
  }

  /** Whether an assumption about `decoded` is not confirmed yet. */
  get needsBody(): boolean {
    return this.open.some(({needsBody}) => needsBody)
  }

  /** @param hasBody false if `decoded` must not be read */
  observe(scope: Scope, hasBody = true): void {
    if (hasBody && this.possible.length > 0) this.findCaveats(scope)
    if (this.open.length === 0) return
    this.open = this.open.filter((one) => (one.needsBody && !hasBody) || !one.isConfirmedBy(scope))
  }

  private findCaveats(scope: Scope): void {
    const found = this.possible.filter(({caveat, value}) => caveat.special?.isSpecial(value(scope)))
    this.caveats.push(...found.map(({caveat}) => caveat))
    this.possible = this.possible.filter((one) => !found.includes(one))
  }

  /**
   * @param noun what was observed: `stream`
   * @param needsData whether there are no doubts without any data
   */
  listDoubts(noun: string, needsData: boolean): Doubt[] {
    const doubts: Doubt[] = []
    const paths: string[] = []
    for (const observation of this.open) {
      const {path} = observation.assumption
      const doubt = observation.describe(noun, needsData)

      // Everything below a missing field is missing, too.
      const isReported = paths.some(
        (other) => path.startsWith(other) && /^($|[.[])/.test(path.slice(other.length)),
      )
      if (!doubt || isReported) continue

      doubts.push(doubt)
      paths.push(path)
    }

    return doubts
  }
}
