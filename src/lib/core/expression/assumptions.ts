// Types cannot show every mistake in an expression, because headers and JSON bodies can have any
// field. So the type check notes what the expression assumes. An `Observer` then sees each message,
// stream or other item as a `Scope`, and drops the assumptions that the item confirms.
//
// The user gets two kinds of warnings from it. A `Doubt` says that no item has confirmed an
// assumption. A `Caveat` is about a comparison that is valid, but easy to misunderstand.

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
  /** The value that the claim is about: `a`, if `a.b` must exist. Undefined for the item itself. */
  tree: Tree | undefined
  /** The lists whose entries `#` stands for, from the outermost. */
  lists: Tree[]
  /** The field as the user would write it, for warnings. */
  path: string
  /** The position in the text of the expression. */
  at: number
} & Claim

/** What an assumption says about its value. */
export type Claim =
  /** The value has the field `name`. `known` has the fields of its type, for suggestions. */
  | {
      kind: 'field'
      name: string
      known: string[]
      /** Whether the value is a map, such as the headers, whose keys are chosen by users. */
      isKey: boolean
      /** Whether any list also confirms the claim, as for `list[3]` and `"a" in list`. */
      mayBeItem: boolean
    }
  /** The value is this name or number of an enum, or a list with it. */
  | {kind: 'enum'; value: unknown; known: string[]}
  /** The value is of a type that can be equal to one of these. */
  | {kind: 'comparable'; values: unknown[]}

/** A valid comparison that often does not mean what its author thinks. */
export type Caveat = {
  text: string
  at: number
  /**
   * If set, the caveat applies only once the field `tree` has had a special value, such as -1 for
   * "no limit".
   */
  special?: {tree: Tree; isSpecial(value: unknown): boolean}
}

/** An assumption that the data has not confirmed. */
export type Doubt = {
  text: string
  hint?: string
  at: number
  /** Set if the missing field is a key of a map. `hasSimilar`: the data has a similar key. */
  mapKey?: {hasSimilar: boolean}
}

/** Suggestions come from about this many names, taken from at most `MAX_SAMPLES` values. */
const MAX_NAMES = 200
const MAX_SAMPLES = 100

/**
 * Looks for a value that confirms an assumption, even in parts of the expression that did not
 * decide the result.
 */
class UnconfirmedAssumption {
  readonly assumption: Assumption
  /** Whether the assumption reads `decoded`, which is the decoded body of a message. */
  readonly needsBody: boolean
  private readonly evaluateValue: Evaluate
  private readonly evaluateLists: Evaluate[]
  /** The fields, names or types that the data has instead. */
  private readonly seenInstead = new Set<string>()
  private sampleCount = 0
  private wasTried = false

  constructor(assumption: Assumption) {
    const {tree, lists} = assumption
    this.assumption = assumption
    this.needsBody = [...lists, tree].some((part) => part && usesName(part, 'decoded'))
    this.evaluateValue = tree ? compileTree(tree) : (scope) => scope
    this.evaluateLists = lists.map(compileTree)
  }

  /** Returns whether the scope confirms the assumption. If not, notes what it has instead. */
  tryToConfirm(scope: Scope): boolean {
    this.wasTried = true
    try {
      return this.search(scope, undefined, 0)
    } catch {
      // The filter reports such an error itself, if the result depends on this part.
      return false
    }
  }

  /** Tries each entry of the enclosing lists as `#`. `depth` counts the lists that are entered. */
  private search(scope: Scope, entry: unknown, depth: number): boolean {
    const evaluateList = this.evaluateLists[depth]
    if (evaluateList) {
      return listEntries(evaluateList(scope, entry)).some((inner) =>
        this.search(scope, inner, depth + 1),
      )
    }

    const value = this.evaluateValue(scope, entry)
    if (isNil(value)) return false
    if (confirms(value, this.assumption)) return true

    this.sampleCount++
    if (this.sampleCount <= MAX_SAMPLES && this.seenInstead.size < MAX_NAMES) {
      for (const name of listAlternatives(value, this.assumption).slice(0, MAX_NAMES)) {
        this.seenInstead.add(name)
      }
    }
    return false
  }

  /** Undefined if there was no data to judge by. */
  toDoubt(noun: string, onlyIfObserved: boolean): Doubt | undefined {
    const {assumption} = this
    const {path, at} = assumption
    const seen = [...this.seenInstead]
    if (onlyIfObserved && !this.wasTried) return undefined

    if (assumption.kind === 'comparable') {
      if (seen.length === 0) return undefined
      const type = describeTypeOf(assumption.values[0])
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

    const mapKey = isKey ? {hasSimilar: findSimilar(name, known) !== undefined} : undefined
    return {text: `no ${noun} has the field ${path}`, hint: suggestSimilar(name, known), at, mapKey}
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
  return describeTypeOf(value) === describeTypeOf(other)
}

/** What a value has in place of the assumed one: its type, its enum name, or its fields. */
function listAlternatives(value: unknown, {kind}: Assumption): string[] {
  if (kind === 'comparable') return [describeTypeOf(value)]
  if (kind === 'enum') return typeof value === 'string' ? [value] : []
  return Array.isArray(unwrap(value)) ? [] : listKeys(value)
}

function describeTypeOf(value: unknown): string {
  if (isNumeric(value)) return 'a number'
  if (typeof value === 'string') return 'a string'
  if (typeof value === 'boolean') return 'true or false'
  return Array.isArray(value) ? 'a list' : 'an object'
}

/** Keeps the assumptions of an expression until the data confirms them. */
export class Observer {
  /** The caveats that apply to the data so far. */
  readonly caveats: Caveat[]
  private unconfirmed: UnconfirmedAssumption[]
  /** The caveats whose special value has not occurred yet. */
  private inactiveCaveats: {caveat: Caveat; evaluateField: Evaluate}[]

  constructor(assumptions: Assumption[], caveats: Caveat[]) {
    this.caveats = caveats.filter(({special}) => !special)
    this.inactiveCaveats = caveats.flatMap((caveat) =>
      caveat.special ? [{caveat, evaluateField: compileTree(caveat.special.tree)}] : [],
    )
    this.unconfirmed = assumptions.map((assumption) => new UnconfirmedAssumption(assumption))
  }

  /** Whether an assumption about the decoded body of a message is not confirmed yet. */
  get needsBody(): boolean {
    return this.unconfirmed.some(({needsBody}) => needsBody)
  }

  /**
   * Drops the assumptions that one message or other item confirms.
   *
   * @param hasBody false if the body was not decoded. Decoding only for this check is too slow.
   */
  observe(scope: Scope, hasBody = true): void {
    if (hasBody && this.inactiveCaveats.length > 0) this.activateCaveats(scope)
    if (this.unconfirmed.length === 0) return
    this.unconfirmed = this.unconfirmed.filter((assumption) => {
      if (assumption.needsBody && !hasBody) return true
      const isConfirmed = assumption.tryToConfirm(scope)
      return !isConfirmed
    })
  }

  private activateCaveats(scope: Scope): void {
    const activated = this.inactiveCaveats.filter(({caveat, evaluateField}) => {
      try {
        return caveat.special?.isSpecial(evaluateField(scope))
      } catch {
        // The filter reports such an error itself, if the result depends on this part.
        return false
      }
    })
    this.caveats.push(...activated.map(({caveat}) => caveat))
    this.inactiveCaveats = this.inactiveCaveats.filter((one) => !activated.includes(one))
  }

  /**
   * Describes the assumptions that are still unconfirmed.
   *
   * @param noun what was observed: `stream`
   * @param onlyIfObserved leaves out the assumptions that were never tried on any data
   */
  listDoubts(noun: string, onlyIfObserved: boolean): Doubt[] {
    const doubts: Doubt[] = []
    const reportedPaths: string[] = []
    for (const unconfirmed of this.unconfirmed) {
      const {path} = unconfirmed.assumption
      const doubt = unconfirmed.toDoubt(noun, onlyIfObserved)

      // Everything below a missing field is missing, too.
      const isCoveredByEarlier = reportedPaths.some(
        (other) => path.startsWith(other) && /^($|[.[])/.test(path.slice(other.length)),
      )
      if (!doubt || isCoveredByEarlier) continue

      doubts.push(doubt)
      reportedPaths.push(path)
    }

    return doubts
  }
}
