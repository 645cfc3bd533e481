import {
  assume,
  type CheckContext,
  type Checked,
  describe,
  fault,
  needKind,
  readConstant,
} from './check-context.ts'
import type {Tree} from './parse.ts'
import {suggest} from './suggest.ts'
import {
  ANY,
  findEntryType,
  findFieldType,
  hasKind,
  isOpen,
  listFields,
  listOptions,
  type ValueType,
} from './types.ts'
import {isNil} from './values.ts'

/** @throws UsageError for a name that does not exist */
export function checkName(context: CheckContext, tree: Tree & {type: 'name'}): Checked {
  const {root, lists} = context
  const {name} = tree
  if (name === '#') {
    const list = lists.at(-1)
    if (list) return {tree, type: findEntryType(list.type)}
    throw fault(
      context,
      tree,
      '# and .field need a function of a list',
      'for example: any(list, .field > 5)',
    )
  }

  const type = findFieldType(root, name)
  if (!type && !isOpen(root)) {
    throw fault(context, tree, `unknown name ${name}`, suggestName(context, name))
  }

  if (!type || type.kind === 'nil') {
    const claim = {
      kind: 'field',
      name,
      known: listFields(root),
      isKey: false,
      mayBeItem: false,
    } as const
    assume({...context, lists: []}, undefined, claim, tree)
  }

  return {tree: {...tree, fallback: type?.fallback}, type: type ?? ANY}
}

/** A name is often a field whose object was left out. */
function suggestName({root, lists}: CheckContext, name: string): string | undefined {
  const hasField = (type: ValueType | undefined) =>
    type !== undefined && listFields(type).includes(name)
  const list = lists.at(-1)
  if (list && hasField(findEntryType(list.type))) return `did you mean .${name}?`

  const parent = listFields(root).find((field) => hasField(findFieldType(root, field)))
  return parent ? `did you mean ${parent}.${name}?` : suggest(name, listFields(root))
}

/**
 * Checks `object.name` and `object[key]`.
 *
 * @param mayBeItem whether the key may be an item of a list, as in `key in object`
 * @throws UsageError for a field that does not exist
 */
export function checkMember(
  context: CheckContext,
  object: Checked,
  key: Checked,
  mayBeItem = false,
): Checked {
  const tree: Tree = {type: 'member', object: object.tree, key: key.tree, at: object.tree.at}
  const constant = readConstant(key)
  if (isNil(constant)) {
    needKind(context, object, '[…]', ['list', 'map', 'object'])
    return {tree, type: findEntryType(object.type)}
  }

  const name = String(constant)
  const isIndex = typeof constant === 'number'
  if (isIndex && hasKind(object.type, 'list')) return {tree, type: findEntryType(object.type)}

  const type = findFieldType(object.type, name)
  if (!type && !isOpen(object.type)) throw unknownField(context, object, key.tree, name)

  const known = listFields(object.type)
  if (!known.includes(name)) {
    const isKey = hasKind(object.type, 'map')
    assume(
      context,
      object.tree,
      {kind: 'field', name, known, isKey, mayBeItem: mayBeItem || isIndex},
      tree,
    )
  }
  return {tree: {...tree, fallback: type?.fallback}, type: type ?? ANY}
}

function unknownField(context: CheckContext, object: Checked, key: Tree, name: string) {
  const {type} = object
  if (hasKind(type, 'object')) {
    return fault(context, key, `unknown field ${name}`, suggest(name, listFields(type)))
  }

  let hint: string | undefined
  if (name === 'length') hint = 'use len(…)'
  else if (listOptions(type)[0]?.kind === 'list') hint = `use [0].${name}, or any(…, .${name} == …)`
  return fault(context, key, `${describe(object)}, which has no field ${name}`, hint)
}
