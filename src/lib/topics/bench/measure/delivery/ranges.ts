/** Whole numbers, including both ends. */
export type NumberRange = [first: number, last: number]

/** A set of whole numbers. Its memory depends on the number of gaps, not on its size. */
export class RangeSet {
  /** Ascending, with a gap between each two. */
  readonly ranges: NumberRange[] = []

  constructor(ranges: NumberRange[] = []) {
    for (const [first, last] of ranges.toSorted(([a], [b]) => a - b)) this.addRange(first, last)
  }

  /** -1 if the set is empty. */
  get highest(): number {
    return this.ranges[this.ranges.length - 1]?.[1] ?? -1
  }

  /** Returns false if the set already has the number. */
  add(value: number): boolean {
    const {ranges} = this
    const last = ranges[ranges.length - 1]
    if (last !== undefined && last[1] + 1 === value) {
      last[1] = value
      return true
    }

    const next = ranges[this.findFrom(value)]
    if (next !== undefined && next[0] <= value) return false
    this.addRange(value, value)
    return true
  }

  /** The parts of a range that are in the set. */
  intersect([first, last]: NumberRange): NumberRange[] {
    return this.findOverlapping(first, last).map(([from, to]) => [
      Math.max(from, first),
      Math.min(to, last),
    ])
  }

  /** The parts of a range that are not in the set. */
  findMissing([first, last]: NumberRange): NumberRange[] {
    const missing: NumberRange[] = []
    let next = first
    for (const [from, to] of this.findOverlapping(first, last)) {
      if (from > next) missing.push([next, from - 1])
      next = to + 1
    }

    if (next <= last) missing.push([next, last])
    return missing
  }

  addRange(first: number, last: number): void {
    const touched = this.findOverlapping(first - 1, last + 1)
    const from = Math.min(first, touched[0]?.[0] ?? first)
    const to = Math.max(last, touched.at(-1)?.[1] ?? last)
    this.ranges.splice(this.findFrom(first - 1), touched.length, [from, to])
  }

  private findOverlapping(first: number, last: number): NumberRange[] {
    const start = this.findFrom(first)
    let end = start
    while ((this.ranges[end]?.[0] ?? Infinity) <= last) end++
    return this.ranges.slice(start, end)
  }

  /** The position of the first range that ends at or after a number. */
  private findFrom(value: number): number {
    let low = 0
    let high = this.ranges.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.ranges[middle]![1] < value) low = middle + 1
      else high = middle
    }
    return low
  }
}

export const countNumbers = (ranges: NumberRange[]): number =>
  ranges.reduce((count, [first, last]) => count + last - first + 1, 0)
