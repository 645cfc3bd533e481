import {
  addAssumption,
  type CheckContext,
  type Checked,
  describe,
  fault,
  readConstant,
  requireKind,
} from './check-context.ts'
import type {Tree} from './parse.ts'
import {suggestSimilar} from './suggest.ts'
import {
  ANY,
  findEntryType,
  findFieldType,
  hasKind,
  isOpen,
  listFields,
  listUnionMembers,
  type ValueType,
} from './types.ts'
import {isNil} from './values.ts'

/**
 * Checks a name without a parent, such as `subject` or `#`. Its tree gets the `fallback` of its
 * type, which is the value to use if the data omits the field.
 *
 * @throws UsageError for a name that does not exist
 */
export function checkFieldName(context: CheckContext, tree: Tree & {type: 'name'}): Checked {
  const {root, lists} = context
  const {name} = tree
  if (name === '#') {
    const list = lists.at(-1)
    if (list) return {tree, type: findEntryType(list.type)}
    throw fault(
      context,
      tree,
      '# and .field can only be used inside a list function',
      suggestParent(context, tree) ?? 'for example: any(list, .field > 5)',
    )
  }

  const type = findFieldType(root, name)
  if (!type && !isOpen(root)) {
    throw fault(
      context,
      tree,
      `unknown name ${name}`,
      suggestBrackets(context, tree) ?? suggestName(context, name),
    )
  }

  // A field of the kind `nil` never has a value, like `sequence` outside a stream. The assumption
  // then leads to a warning. It is about the scope, whatever list function the name is in.
  if (!type || type.kind === 'nil') {
    const claim = {
      kind: 'field',
      name,
      known: listFields(root),
      isKey: false,
      mayBeItem: false,
    } as const
    addAssumption({...context, lists: []}, undefined, claim, tree)
  }

  return {tree: {...tree, fallback: type?.fallback}, type: type ?? ANY}
}

/** For `.status` outside a list function, as in jq, suggests the path that was probably meant. */
function suggestParent(context: CheckContext, {at}: Tree): string | undefined {
  const [, name] = /^\.(\w+)/.exec(context.source.slice(at)) ?? []
  if (!name) return undefined

  const fields = listFields(context.root)
  if (fields.includes(name)) return `did you mean ${name}?`
  // Messages have the field `data`. For them, an unknown name is probably a field of the body.
  const parent = findParent(context.root, name) ?? (fields.includes('data') ? 'decoded' : undefined)
  return parent && `did you mean ${parent}.${name}?`
}

/** Suggests brackets for `headers.Nats-Msg-Id`, whose hyphens were read as subtractions. */
function suggestBrackets({source}: CheckContext, {at}: Tree): string | undefined {
  for (const match of source.matchAll(/(\w+)\.(\w+(?:-\w+)+)/g)) {
    const [whole, object, key] = match
    if (match.index < at && at < match.index + whole.length) return `write ${object}["${key}"]`
  }
  return undefined
}

const hasField = (type: ValueType | undefined, name: string): boolean =>
  type !== undefined && listFields(type).includes(name)

const findParent = (root: ValueType, name: string): string | undefined =>
  listFields(root).find((field) => hasField(findFieldType(root, field), name))

/** An unknown name is often a field without its parent: `messages` for `state.messages`. */
function suggestName({root, lists}: CheckContext, name: string): string | undefined {
  const list = lists.at(-1)
  if (list && hasField(findEntryType(list.type), name)) return `did you mean .${name}?`

  const parent = findParent(root, name)
  return parent ? `did you mean ${parent}.${name}?` : suggestSimilar(name, listFields(root))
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
    // The key is computed, or is nil, so there is no name to check.
    requireKind(context, object, '[…]', ['list', 'map', 'object'])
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
    addAssumption(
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
    return fault(context, key, `unknown field ${name}`, suggestSimilar(name, listFields(type)))
  }

  let hint: string | undefined
  if (name === 'length') {
    hint = 'use len(…)'
  } else if (listUnionMembers(type)[0]?.kind === 'list') {
    hint = `use [0].${name}, or any(…, .${name} == …)`
  }
  return fault(context, key, `${describe(object)}, which has no field ${name}`, hint)
}
