import {type Binary, type CheckContext, formatPath} from './check-context.ts'
import {isEqual} from './compare.ts'
import {formatTree} from './parse.ts'
import {toText} from './values.ts'

/**
 * `contains`, `startsWith` and `endsWith` search a list as one text, so they find "retry" in
 * ["no-retry"]. Returns the tree with `onList`, which is called after each such search of a list,
 * and notes when the result is not what a search for an item would give.
 */
export function watchListSearch(context: CheckContext, tree: Binary): Binary {
  const {operator, at} = tree
  if (operator === 'matches') return tree

  const list = formatTree(tree.left)
  const wanted = formatTree(tree.right)
  const searchText = `${operator} ${wanted}`
  const path = formatPath(context, tree.left)
  const hint = `use ${wanted} in ${list} to match a whole item, or any(${list}, # ${searchText}) to match part of an item`
  const partial = {text: `${searchText} matched only a part of an item of ${path}`, hint, at}
  const missed = {
    text: `${searchText} missed an item of ${path}, because it reads the list as one string`,
    hint,
    at,
  }

  function onList(items: unknown[], value: unknown, isFound: boolean): void {
    if (!isFound) {
      if (items.some((item) => isEqual(item, value))) context.noteListSearch(missed)
      return
    }

    // `startsWith` and `endsWith` are meant to match a part of an item.
    if (operator !== 'contains') return
    // The search is by text, so "true" also matches the whole item `true`.
    const hasWholeItem =
      items.some((item) => isEqual(item, value)) ||
      items.some((item) => toText(item) === toText(value))
    if (!hasWholeItem) context.noteListSearch(partial)
  }

  return {...tree, onList}
}
