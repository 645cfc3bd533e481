import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  type Node,
  type Pair,
} from 'yaml'

/** Number of values that aliases may repeat. Ten short lines can describe billions of them. */
const MAX_REPEATED = 1_000_000

/** Receives an error with its offset. */
type Fail = (at: number, problem: string) => void

type Anchor = {
  node: Node
  /** Number of values in it; undefined until its end. */
  size?: number
}

/**
 * Replaces all aliases with the nodes that they refer to, and reports duplicate keys. This takes
 * one pass over the document: the library searches the whole document for each alias, and the whole
 * mapping for each key.
 */
export function replaceAliases(document: Document.Parsed, fail: Fail): void {
  const anchors = new Map<string, Anchor>()
  let repeated = 0

  const resolveAlias = (alias: Alias): Anchor | undefined => {
    const anchor = anchors.get(alias.source)
    if (anchor?.size !== undefined) return anchor

    // The name is not shown, because it may be a password without quotes.
    const problem = anchor
      ? 'this alias contains itself'
      : '* begins an alias, but there is no such anchor; if it is a string, put it in quotes'
    fail(alias.range?.[0] ?? 0, problem)
    return undefined
  }

  /**
   * Visits a node and its children. Returns the node that replaces it, and the number of values in
   * it.
   */
  const visit = <T>(node: T): {node: T; size: number} => {
    if (isAlias(node)) {
      const target = resolveAlias(node)
      repeated += target?.size ?? 0
      return {node: (target?.node ?? node) as T, size: target?.size ?? 1}
    }

    if (!isScalar(node) && !isMap(node) && !isSeq(node)) return {node, size: 1}
    const anchor: Anchor = {node}
    if (node.anchor) anchors.set(node.anchor, anchor)

    let size = 1
    const replace = (child: unknown) => {
      const result = visit(child)
      size += result.size
      return result.node
    }

    if (isMap(node)) {
      for (const pair of node.items) {
        pair.key = replace(pair.key)
        pair.value = replace(pair.value)
      }
      checkUnique(node.items, fail)
    } else if (isSeq(node)) {
      node.items = node.items.map(replace)
    }

    anchor.size = size
    return {node, size}
  }

  visit(document.contents)
  if (repeated > MAX_REPEATED) fail(0, `aliases repeat more than ${MAX_REPEATED} values`)
}

function checkUnique(pairs: Pair[], fail: Fail): void {
  const seen = new Set<unknown>()
  for (const {key} of pairs) {
    if (!isScalar(key)) continue
    if (seen.has(key.value)) fail(key.range?.[0] ?? 0, 'Map keys must be unique')
    seen.add(key.value)
  }
}
