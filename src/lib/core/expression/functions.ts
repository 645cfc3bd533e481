// The functions that an expression can call. Each entry of `FUNCTIONS` has a signature for the type
// check, and the code that runs for each item: `apply`, or `applyToEntries` if it goes over a list.

import {toInteger} from '#core/base/integers.ts'
import {formatIsoTime, parseNanoseconds} from '#core/base/units.ts'
import {checkSubject, covers, refusePartialWildcards} from '#core/message/subject.ts'
import {compare} from './compare.ts'
import {HeaderValues} from './headers.ts'
import {add, isNumeric, type Numeric, negate, toBigInt} from './numbers.ts'
import {parseInstant} from './times.ts'
import {
  BOOLEAN,
  DURATION,
  findEntryType,
  hasKind,
  listUnionMembers,
  NUMBER,
  TEXT_OR_NUMBER,
  TIME,
  union,
  type ValueType,
} from './types.ts'
import {
  isNil,
  listEntries,
  listKeys,
  toNumber,
  toSingle,
  toText,
  unwrap,
  wrongValue,
} from './values.ts'

type Signature = {
  /** The least and the greatest number of arguments. */
  arity: [number, number]
  /** The kinds that the first argument can have, if not all. */
  firstArgumentKinds?: ValueType['kind'][]
  /** @param args their types; for a `ListFunction`, those of the list and of its expression */
  result: ValueType | ((args: ValueType[]) => ValueType)
}

export type PlainFunction = Signature & {
  apply(...values: unknown[]): unknown
  /** Checks the arguments before anything is read. Those that are no constants are undefined. */
  checkConstants?(...values: unknown[]): void
}

/** A function of a list and an expression, in which `#` is the current entry. */
export type ListFunction = Signature & {
  /** Whether the expression is a condition. */
  isPredicate: boolean
  applyToEntries(entries: unknown[], evaluate: (entry: unknown) => unknown): unknown
}

export const isPlainFunction = (called: PlainFunction | ListFunction): called is PlainFunction =>
  'apply' in called

const CONTAINER_KINDS: Signature['firstArgumentKinds'] = ['list', 'map', 'object']
const LIST_OF_TEXTS: ValueType = {kind: 'list', item: TEXT_OR_NUMBER}

/** A function that changes a text, or each value of a header. */
const defineTextFunction = (change: (text: string) => string): PlainFunction => ({
  arity: [1, 1],
  result: TEXT_OR_NUMBER,
  apply: (value) =>
    value instanceof HeaderValues && value.values.length > 1
      ? new HeaderValues(value.values.map(change))
      : change(toText(value)),
})

/** A function of one value, which leaves nil as it is. */
const defineConversion = (
  result: ValueType,
  apply: (value: unknown) => unknown,
): PlainFunction => ({
  arity: [1, 1],
  result,
  apply: (value) => (isNil(value) ? undefined : apply(toSingle(value))),
})

const defineNumberFunction = (apply: (value: Numeric) => unknown): PlainFunction =>
  defineConversion(NUMBER, (value) =>
    apply(typeof value === 'boolean' ? Number(value) : toNumber(value)),
  )

function truncate(value: Numeric): Numeric {
  if (typeof value === 'number') return Math.trunc(value)
  return toInteger(toBigInt(value))
}

function toDuration(value: unknown): unknown {
  if (isNumeric(value)) return value
  // Servers omit a duration that they have not measured yet.
  if (value === '') return undefined
  const nanoseconds = typeof value === 'string' ? parseNanoseconds(value) : undefined
  if (nanoseconds === undefined) throw wrongValue(value, 'a duration such as "1h30m"')
  return nanoseconds
}

function toTime(value: unknown): unknown {
  if (parseInstant(value) === undefined) {
    throw wrongValue(value, 'a time such as "2026-01-31T08:15:00Z"')
  }
  return value
}

function measureLength(value: unknown): number {
  if (typeof value !== 'string') return listEntries(value).length
  // A character outside of the first plane has two code units.
  return value.length - (value.match(/[\ud800-\udbff][\udc00-\udfff]/g)?.length ?? 0)
}

/** @param isBetter gets the result of comparing a value with the best one so far */
const defineMinOrMax = (isBetter: (order: number) => boolean): PlainFunction => ({
  arity: [1, Infinity],
  result: (args) =>
    union(
      ...args
        .flatMap(listUnionMembers)
        .map((type) => (hasKind(type, 'list') ? findEntryType(type) : type)),
    ),
  apply(...values) {
    let best: unknown
    for (const value of values.flatMap(unwrap)) {
      if (isNil(best) || isBetter(compare(value, best))) best = value
    }
    return best
  },
})

const definePredicateFunction = (
  result: Signature['result'],
  applyToEntries: ListFunction['applyToEntries'],
): ListFunction => ({
  arity: [1, 2],
  firstArgumentKinds: CONTAINER_KINDS,
  result,
  isPredicate: true,
  applyToEntries,
})

const toEntryListType = (args: ValueType[]): ValueType => ({
  kind: 'list',
  item: findEntryType(union(...args.slice(0, 1))),
})

function sum(entries: unknown[], evaluate: (entry: unknown) => unknown): Numeric {
  return entries.reduce<Numeric>((total, entry) => add(total, toNumber(evaluate(entry) ?? 0)), 0)
}

const subjectMatches: PlainFunction = {
  arity: [2, 2],
  firstArgumentKinds: ['text'],
  result: BOOLEAN,
  apply: (subject, pattern) => Boolean(subject) && covers(toText(pattern), toText(subject)),
  checkConstants(_, pattern) {
    if (typeof pattern !== 'string') return
    checkSubject(pattern, 'subjectMatches:', {wildcards: true})
    refusePartialWildcards(pattern, 'subjectMatches:')
  },
}

/** The functions of expressions. They throw a UsageError for values that they cannot use. */
export const FUNCTIONS = new Map<string, PlainFunction | ListFunction>(
  Object.entries({
    len: {
      arity: [1, 1],
      firstArgumentKinds: ['text', 'enum', ...CONTAINER_KINDS],
      result: NUMBER,
      apply: measureLength,
    },
    lower: defineTextFunction((text) => text.toLowerCase()),
    upper: defineTextFunction((text) => text.toUpperCase()),
    trim: defineTextFunction((text) => text.trim()),
    split: {
      arity: [2, 2],
      result: LIST_OF_TEXTS,
      apply: (text, separator) => toText(text).split(toText(separator)),
    },
    subjectMatches,
    string: {arity: [1, 1], result: TEXT_OR_NUMBER, apply: toText},
    abs: defineNumberFunction((value) => (Number(value) < 0 ? negate(value) : value)),
    int: defineNumberFunction(truncate),
    float: defineNumberFunction(Number),
    min: defineMinOrMax((order) => order < 0),
    max: defineMinOrMax((order) => order > 0),
    keys: {
      arity: [1, 1],
      firstArgumentKinds: CONTAINER_KINDS,
      result: LIST_OF_TEXTS,
      apply: listKeys,
    },
    values: {
      arity: [1, 1],
      firstArgumentKinds: CONTAINER_KINDS,
      result: toEntryListType,
      apply: listEntries,
    },
    now: {arity: [0, 0], result: TIME, apply: (time) => formatIsoTime(Number(time ?? Date.now()))},
    date: defineConversion(TIME, toTime),
    duration: defineConversion(DURATION, toDuration),
    all: definePredicateFunction(BOOLEAN, (entries, holds) => entries.every(holds)),
    any: definePredicateFunction(BOOLEAN, (entries, holds) => entries.some(holds)),
    none: definePredicateFunction(BOOLEAN, (entries, holds) => !entries.some(holds)),
    one: definePredicateFunction(BOOLEAN, (entries, holds) => entries.filter(holds).length === 1),
    count: definePredicateFunction(NUMBER, (entries, holds) => entries.filter(holds).length),
    filter: definePredicateFunction(toEntryListType, (entries, holds) => entries.filter(holds)),
    map: {
      arity: [1, 2],
      firstArgumentKinds: CONTAINER_KINDS,
      result: (args) => ({kind: 'list', item: union(...args.slice(1))}),
      isPredicate: false,
      applyToEntries: (entries, evaluate) => entries.map(evaluate),
    },
    sum: {
      arity: [1, 2],
      firstArgumentKinds: CONTAINER_KINDS,
      result: NUMBER,
      isPredicate: false,
      applyToEntries: sum,
    },
  } satisfies {[name: string]: PlainFunction | ListFunction}),
)
