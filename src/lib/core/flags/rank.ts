import {compareValues} from '#core/base/integers.ts'
import {Flags} from './flags.ts'

/** @param sorts an entry for each allowed value */
export const sortFlag = <S extends string>(sorts: {[word in S]: unknown}, usual: NoInfer<S>) =>
  Flags.option({options: Object.keys(sorts) as S[], default: usual})({summary: 'Order of the rows'})

export type Order<R> = {
  by: keyof R
  /** Fields that order equal rows, always ascending. */
  ties: (keyof R)[]
  reverse?: boolean
  /** Keep only this many rows: the largest numbers, or the first texts. */
  top?: number
}

/** Sorts rows in ascending order, or in descending order with `reverse`. */
export function rank<R>(rows: R[], {by, ties, reverse = false, top = Infinity}: Order<R>): R[] {
  const compare = (direction: 1 | -1) => (a: R, b: R) => {
    const order = direction * compareValues(a[by], b[by])
    return order || ties.reduce((found, field) => found || compareValues(a[field], b[field]), 0)
  }
  const isText = typeof rows[0]?.[by] === 'string'
  const kept = rows.length > top ? rows.toSorted(compare(isText ? 1 : -1)).slice(0, top) : [...rows]
  return kept.sort(compare(reverse ? -1 : 1))
}
