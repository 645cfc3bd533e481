import {readdir} from 'node:fs/promises'
import {join} from 'node:path'
import {getTextOfJSDocComment} from 'typescript/ast'
import {API, SymbolFlags, TypeFlags} from 'typescript/sync'

const {
  Any,
  BigIntLike,
  BooleanLike,
  Never,
  NonPrimitive,
  Null,
  NumberLike,
  StringLike,
  Undefined,
  Unknown,
  Void,
} = TypeFlags
const knownMembers = new WeakMap()
let checker

/**
 * The JSON that each command prints, from the types of its class: `run` returns a single value,
 * `emit` takes the lines of a stream.
 *
 * @returns by command ID: the `forms` of the output, with the `type` of each as `describe` returns
 *   it, and the comment on `run`
 */
export async function describeOutputs(root) {
  const folder = join(root, 'src', 'commands')
  const paths = (await readdir(folder, {recursive: true}))
    .filter((path) => path.endsWith('.ts'))
    .sort()
  const files = [join(root, 'src', 'globals.d.ts'), ...paths.map((path) => join(folder, path))]
  const api = new API({cwd: root})

  try {
    const {options} = api.parseConfigFile(join(root, 'tsconfig.json'))
    const program = api.createProgram(files, options)
    checker = program.getProject().checker

    return Object.fromEntries(
      paths.map((path) => {
        const id = path.replace(/\.ts$/, '').replaceAll(/[\\/]/g, ':')
        return [id, outputsOf(join(folder, path))]
      }),
    )
  } finally {
    api.close()
  }
}

/** The text of src/shapes.json, with a line for each command. */
export function formatShapes(outputs) {
  const lines = Object.entries(outputs).map(([id, {forms}]) => {
    const texts = forms.map(({lines, type}) => JSON.stringify({lines, shape: shapeOf(type)}))
    return `${JSON.stringify(id)}: [${[...new Set(texts)].join(',')}]`
  })
  return `{\n${lines.join(',\n')}\n}\n`
}

function outputsOf(file) {
  const exported = checker.getExportsOfModule(checker.getSymbolOfSourceFile(file))
  const command = checker.getDeclaredTypeOfSymbol(exported.find(({name}) => name === 'default'))
  const signatureOf = (method) =>
    checker.getTypeOfSymbol(command.getProperty(method)).getCallSignatures()[0]
  const result = checker.getAwaitedType(signatureOf('run').getReturnType())
  const line = checker.getTypeOfSymbol(signatureOf('emit').getParameters()[0])
  const forms = [
    ...printedParts(result).map((part) => ({type: describe(part)})),
    ...printedParts(line).map((part) => ({lines: true, type: describe(part)})),
  ]

  // Not getDocumentationComment, which also returns the comment of the base class.
  const [comment] = command.getProperty('run').declarations[0].resolve().jsDoc ?? []
  return {forms, text: getTextOfJSDocComment(comment?.comment)?.replaceAll('\n', ' ')}
}

const commentOn = (symbol) => symbol.getDocumentationComment(checker).replaceAll('\n', ' ')

const has = (type, flags) => (type.flags & flags) !== 0

/** The parts of a union, without those that JSON omits. */
const printedParts = (type) =>
  (type.isUnionType() ? type.getTypes() : [type]).filter(
    (part) => !has(part, Undefined | Void | Never),
  )

/**
 * Describes a type as `{kind}`: `any`, `string`, `number`, `boolean` or `null`; `array` with
 * `items`; `union` with its `parts`; `object` with its `members`, the type of `others`, and the
 * name and `id` of the type.
 *
 * @param above the types that it is part of: a type that contains itself ends there
 */
function describe(type, above = []) {
  if (has(type, Any | Unknown | NonPrimitive)) return {kind: 'any'}
  if (has(type, StringLike)) return {kind: 'string', value: type.value}
  if (has(type, NumberLike | BigIntLike)) return {kind: 'number'}
  if (has(type, BooleanLike)) return {kind: 'boolean'}
  if (has(type, Null)) return {kind: 'null'}
  if (above.includes(type)) return {kind: 'any'}

  const within = [...above, type]
  const describeAll = (types) => {
    const parts = types.map((one) => describe(one, within))
    return parts.length === 1 ? parts[0] : {kind: 'union', parts}
  }

  if (type.isUnionType()) return describeAll(printedParts(type))
  if (checker.isArrayType(type) || checker.isTupleType(type)) {
    const items = checker.getTypeArguments(type).flatMap(printedParts)
    return {kind: 'array', items: items.length > 0 ? describeAll(items) : undefined}
  }

  const members = membersOf(type).map(({types, ...member}) => ({
    ...member,
    type: describeAll(types),
  }))

  const index = type.getStringIndexType()
  return {
    kind: 'object',
    id: type.id,
    name: type.getAliasSymbol()?.name,
    members,
    others: index && describe(index, within),
  }
}

/** The members that JSON prints. They are kept, because each call of the checker is a request. */
function membersOf(type) {
  if (knownMembers.has(type)) return knownMembers.get(type)

  const members = checker.getPropertiesOfType(type).flatMap((symbol) => {
    const all = checker.getTypeOfSymbol(symbol)
    const types = printedParts(all)
    if (types.length === 0) return []
    const isOptional =
      (symbol.flags & SymbolFlags.Optional) !== 0 ||
      (all.isUnionType() && all.getTypes().length > types.length)
    return [{name: symbol.name, text: commentOn(symbol), isOptional, types}]
  })
  knownMembers.set(type, members)
  return members
}

/** A type as `nats help --json` describes it. */
function shapeOf({kind, parts, items, members, others}) {
  if (kind === 'union') return parts.map(shapeOf).reduce(merge)
  if (kind === 'array') return items ? [shapeOf(items)] : []
  if (kind !== 'object') return kind

  const shapes = members.map(({name, type}) => [name, shapeOf(type)])
  // Objects of newer servers may have additional members. They are only listed if the names are
  // data.
  const other = others && shapeOf(others)
  if (other && (other !== 'any' || members.length === 0)) shapes.push(['*', other])
  return Object.fromEntries(shapes.sort(([a], [b]) => (a < b ? -1 : 1)))
}

function merge(a, b) {
  if (a === 'null') return b
  if (b === 'null' || a === b) return a
  if (typeof a === 'string' || typeof b === 'string' || Array.isArray(a) !== Array.isArray(b)) {
    return 'any'
  }
  if (Array.isArray(a)) return a.length > 0 && b.length > 0 ? [merge(a[0], b[0])] : [...a, ...b]

  const names = [...new Set([...Object.keys(a), ...Object.keys(b)])].sort()
  return Object.fromEntries(
    names.map((name) => [
      name,
      name in a && name in b ? merge(a[name], b[name]) : (a[name] ?? b[name]),
    ]),
  )
}
