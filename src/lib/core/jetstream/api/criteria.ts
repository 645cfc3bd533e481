import type {Integer} from '#core/base/integers.ts'

/** Whether an item matches. Undefined means unknown, and omits the item even with --invert. */
type Test<T, V> = (item: T, value: V) => boolean | undefined

/** The filters of a find command, which must all match. With `invert`, each filter is inverted. */
export class Criteria<T> {
  private readonly tests: ((item: T) => boolean)[] = []
  private readonly invert: boolean

  constructor(invert = false) {
    this.invert = invert
  }

  /**
   * @param flag the value of the flag; undefined and false add no filter
   * @param test gets an item and the value of the flag
   * @param inverted the test for --invert. By default, it matches if `test` returns false.
   */
  add<V>(
    flag: V | undefined | false,
    test: Test<T, V>,
    inverted: Test<T, V> = (item, value) => test(item, value) === false,
  ): void {
    if (flag === undefined || flag === false) return
    const chosen = this.invert ? inverted : test
    this.tests.push((item) => chosen(item, flag) === true)
  }

  /** Adds a filter for at most `limit`. Inverted, it is for at least `limit`. */
  addAtMost(limit: number | undefined, count: (item: T) => number): void {
    this.add(
      limit,
      (item, limit) => count(item) <= limit,
      (item, limit) => count(item) >= limit,
    )
  }

  /**
   * Adds a filter for a count between 0 and `limit`, exclusive, or of 0 for the limit 0. Inverted,
   * it is above `limit`.
   */
  addBelow(limit: number | undefined, count: (item: T) => Integer): void {
    this.add(
      limit,
      (item, limit) => (limit === 0 ? count(item) === 0 : count(item) > 0 && count(item) < limit),
      (item, limit) => count(item) > limit,
    )
  }

  get isEmpty(): boolean {
    return this.tests.length === 0
  }

  /** Whether an item matches all filters. */
  readonly matches = (item: T): boolean => this.tests.every((test) => test(item))
}
