import {expect} from 'vitest'
import {UsageError} from '#core/base/errors.ts'
import {type Reporter, SILENT} from '#core/output/reporter.ts'
import {recordIn} from '../run/reporter.ts'
import {generator} from './random.ts'

/** A value of a field, and the ways to write it in a filter. */
export type Choice = {value: unknown; written: string[]}

/** A field of the selected items. Its choices are in ascending order. */
export type FilterField = {
  /** The ways to write it. */
  paths: string[]
  choices: Choice[]
  hasOrder?: boolean
  /** Constants that it can never be equal to. */
  wrong?: string[]
  /** Puts a comparison into the function that reaches the field, if it is in a list. */
  wrap?: (comparison: string) => string
}

export const choice = (value: unknown, ...written: string[]): Choice => ({value, written})

/** For each field, the index of a choice. */
type Row = number[]
type Generated = {source: string; holds(row: Row): boolean}

const COMPARISONS: {[operator: string]: (a: number, b: number) => boolean} = {
  '==': (a, b) => a === b,
  '!=': (a, b) => a !== b,
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
}

const ROWS = 12
const FILTERS = 150

/** Returns the indexes of the selected items. */
type Select = (source: string, reporter: Reporter) => number[] | Promise<number[]>

/**
 * Checks that a filter gives the answer that its author meant, or an error. Random filters have to
 * select exactly the items that a model selects. With one mistake anywhere in them, they have to be
 * refused.
 *
 * @param prepare gets the values of the fields of each item
 */
export async function checkFilters<Name extends string>(
  byName: {[name in Name]: FilterField},
  prepare: (items: {[name in Name]: unknown}[]) => Select,
): Promise<void> {
  const {below} = generator(20_260_131)
  const pick = <T>(list: T[]) => list[below(list.length)] as T
  const fields = Object.values<FilterField>(byName)

  // The first rows have every choice.
  const rows = Array.from({length: ROWS}, (_, i) =>
    fields.map(({choices}) => (i < choices.length ? i : below(choices.length))),
  )
  const toItem = (row: Row) =>
    Object.keys(byName).map((name, i) => [name, fields[i]?.choices[row[i] ?? 0]?.value])
  const select = prepare(rows.map((row) => Object.fromEntries(toItem(row))))

  function comparison(): Generated {
    const field = pick(fields)
    const {paths, choices, hasOrder, wrap = String} = field
    const rank = (row: Row) => row[fields.indexOf(field)] ?? 0

    const write = (index: number) => pick(choices[index]?.written ?? [])
    const one = below(choices.length)
    const other = below(choices.length)
    if (below(5) === 0) {
      const source = wrap(`${pick(paths)} in [${write(one)}, ${write(other)}]`)
      return {source, holds: (row) => [one, other].includes(rank(row))}
    }

    const [operator, test] = pick(Object.entries(COMPARISONS).slice(0, hasOrder ? undefined : 2))
    if (below(4) === 0) {
      return {
        source: wrap(`${write(one)} ${operator} ${pick(paths)}`),
        holds: (row) => test(one, rank(row)),
      }
    }

    return {
      source: wrap(`${pick(paths)} ${operator} ${write(one)}`),
      holds: (row) => test(rank(row), one),
    }
  }

  function mistake(): Generated {
    const {paths, choices, wrong = [], wrap = String} = pick(fields)
    const path = pick(paths)
    const operator = pick(['==', '!='])
    if (wrong.length > 0 && below(2) === 0) {
      return {source: wrap(`${path} ${operator} ${pick(wrong)}`), holds: () => false}
    }

    const {index} = pick([...path.matchAll(/[a-z]/gi)])
    const misspelled = `${path.slice(0, index)}q${path.slice(index)}`
    return {
      source: wrap(`${misspelled} ${operator} ${pick(pick(choices).written)}`),
      holds: () => false,
    }
  }

  /** @param leaf creates one of the comparisons */
  function combine(depth: number, leaf: () => Generated): Generated {
    if (depth === 0) return leaf()
    const inner = combine(depth - 1, leaf)
    const kind = below(3)
    if (kind === 0) {
      return {source: `${pick(['!', 'not '])}(${inner.source})`, holds: (row) => !inner.holds(row)}
    }

    const other = combine(below(depth), comparison)
    const parts = below(2) === 0 ? [inner, other] : [other, inner]
    const source = parts.map((part) => `(${part.source})`).join(kind === 1 ? ' and ' : ' or ')
    return {source, holds: (row) => parts[kind === 1 ? 'every' : 'some']((part) => part.holds(row))}
  }

  for (let i = 0; i < FILTERS; i++) {
    const {source, holds} = combine(below(4), comparison)
    const warnings: string[] = []
    const selected = await select(source, recordIn(warnings))
    const meant = rows.flatMap((row, index) => (holds(row) ? [index] : []))
    expect({source, selected, warnings}).toEqual({source, selected: meant, warnings: []})

    const wrong = combine(below(4), mistake).source
    const outcome = await (async () => select(wrong, SILENT))().catch((error) => error)
    expect({wrong, outcome}).toEqual({wrong, outcome: expect.any(UsageError)})
  }
}
