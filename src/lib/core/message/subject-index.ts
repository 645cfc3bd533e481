/**
 * Values by subject pattern, as a tree of tokens. Comparing a pattern with each of thousands would
 * take seconds.
 */
export class SubjectIndex<T> {
  private readonly children = new Map<string, SubjectIndex<T>>()
  private readonly values: T[] = []

  add(pattern: string, value: T): void {
    let node: SubjectIndex<T> = this
    for (const token of pattern.split('.')) {
      node = node.children.getOrInsertComputed(token, () => new SubjectIndex<T>())
    }
    node.values.push(value)
  }

  /** The values of all patterns that match a subject which `pattern` also matches. */
  overlapping(pattern: string): Generator<T> {
    return this.find(pattern.split('.'))
  }

  private *find([token, ...rest]: string[]): Generator<T> {
    if (token === undefined) {
      yield* this.values
      return
    }

    yield* this.children.get('>')?.values ?? []
    if (token === '>') for (const child of this.others()) yield* child.all()
    else if (token === '*') for (const child of this.others()) yield* child.find(rest)
    else for (const key of [token, '*']) yield* this.children.get(key)?.find(rest) ?? []
  }

  /** All children but `>`. */
  private *others(): Generator<SubjectIndex<T>> {
    for (const [token, child] of this.children) if (token !== '>') yield child
  }

  private *all(): Generator<T> {
    yield* this.values
    for (const child of this.children.values()) yield* child.all()
  }
}
