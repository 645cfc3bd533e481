import type {UsageError} from '#core/base/errors.ts'
import type {Assumption, Caveat, Claim, Doubt} from './assumptions.ts'
import {faultAt, formatTree, type Tree} from './parse.ts'
import {describeType, hasKind, mayBe, type ValueType} from './types.ts'

/** A part of an expression with the type of its value. */
export type Checked = {tree: Tree; type: ValueType}

export type Binary = Tree & {type: 'binary'}

/** The place in an expression that is being checked. */
export type CheckContext = {
  source: string
  /** An object whose fields are the names of the expression. */
  root: ValueType
  /** The lists whose entries `#` stands for, from the outermost. */
  lists: Checked[]
  /** Collects what only the data can show. */
  assumptions: Assumption[]
  caveats: Caveat[]
  /** Called while the expression is evaluated. */
  noteListSearch(doubt: Doubt): void
}

export const fault = (
  {source}: CheckContext,
  {at}: Tree,
  message: string,
  hint?: string,
): UsageError => faultAt(source, at, message, hint)

/**
 * Writes a field with the lists that it is in, because `#.sku` says less than
 * `decoded.items[*].sku`.
 */
export const formatPath = ({lists}: CheckContext, tree: Tree): string =>
  lists.reduceRight(
    (inner, list) => inner.replace(/^#/, () => `${formatTree(list.tree)}[*]`),
    formatTree(tree),
  )

/** @param about the part that messages name */
export function assume(
  context: CheckContext,
  tree: Tree | undefined,
  claim: Claim,
  about: Tree,
): void {
  const lists = context.lists.map((list) => list.tree)
  const {at} = about.type === 'member' ? about.key : about
  context.assumptions.push({...claim, tree, lists, path: formatPath(context, about), at})
}

/** An operation with its checked operands. */
export const combine = (
  tree: Binary,
  [left, right]: [Checked, Checked],
  type: ValueType,
): Checked => ({
  tree: {...tree, left: left.tree, right: right.tree},
  type,
})

/** The value of a constant; undefined for anything else. */
export const readConstant = ({tree}: Checked): unknown =>
  tree.type === 'value' ? tree.value : undefined

/** `state.messages is a number` */
export const describe = ({tree, type}: Checked): string =>
  `${formatTree(tree)} is ${describeType(type)}`

/** @throws UsageError if the value is never of one of these kinds */
export function needKind(
  context: CheckContext,
  value: Checked,
  user: string,
  kinds: ValueType['kind'][],
): void {
  if (!mayBe(value.type, ...kinds)) {
    throw fault(context, value.tree, `${describe(value)}, which cannot be used with ${user}`)
  }
}

/** Makes a field nil if it is not printed, for expressions that ask whether it is set. */
export function withoutDefault({tree, type}: Checked): Checked {
  if (tree.type === 'name') return {tree: {...tree, fallback: undefined}, type}
  if (tree.type === 'binary' && tree.operator === '??') {
    return {tree: {...tree, right: withoutDefault({tree: tree.right, type}).tree}, type}
  }
  if (tree.type !== 'member') return {tree, type}
  return {tree: {...tree, fallback: undefined, presence: {isEnum: hasKind(type, 'enum')}}, type}
}

/** Replaces an object with the printed one, for searches and for functions of all its fields. */
export function asPrinted({tree, type}: Checked): Checked {
  return hasKind(type, 'object')
    ? {tree: {type: 'printed', operand: tree, at: tree.at}, type}
    : {tree, type}
}
