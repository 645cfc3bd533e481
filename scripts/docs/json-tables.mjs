/**
 * An object with more fields than this has a table of its own, even if only one command prints it.
 */
const MAX_INLINE_FIELDS = 12
/** An object with more rows than this is described only once in a table. */
const MAX_REPEATED_ROWS = 3

/**
 * Renders the output of commands as Markdown, with a table row for each field.
 *
 * @param outputs as `describeOutputs` returns them
 * @param page the page for objects that several commands print
 * @param table renders a table from its titles and rows
 * @param prose renders a description
 */
export function jsonTables(outputs, {page, table, prose}) {
  const shared = findShared(outputs)
  const isShared = ({id, name}) => id !== undefined && shared.get(name)?.id === id

  const typeName = (type, file) => {
    const {kind, name, value, items, parts, members, others} = type
    if (isShared(type)) return `[${name}](${file}#${name.toLowerCase()})`
    if (kind === 'array') return items ? `array of ${plural(typeName(items, file))}` : 'array'
    if (kind === 'union') return either(parts.map((part) => typeName(part, file)))
    if (kind === 'object' && members.length === 0 && others) {
      return `object with values: ${typeName(others, file)}`
    }

    return value === undefined ? kind : `\`${value}\``
  }

  /** The objects within a type whose fields are listed with it. */
  const inlineObjects = (type) => {
    if (isShared(type)) return []
    if (type.kind === 'object') {
      if (type.members.length > 0) return [type]
      return type.others ? inlineObjects(type.others) : []
    }
    return [...(type.parts ?? []), ...(type.items ? [type.items] : [])].flatMap(inlineObjects)
  }

  /** @param seen the first path of each list of rows or names in this table */
  const rows = (objects, file, path = '', seen = new Map()) =>
    foldMembers(mergeMembers(objects), file).flatMap(({name, names, text, isOptional, type}) => {
      const findEarlier = (list) => {
        const key = JSON.stringify(list)
        if (seen.has(key)) return `\`${seen.get(key)}\``
        seen.set(key, path + name)
      }

      const inner = inlineObjects(type)
      const own = rows(inner, file)
      const original = own.length > MAX_REPEATED_ROWS && findEarlier(own)
      const row = [
        `\`${path}${name}${isOptional ? '?' : ''}\``,
        typeName(type, file) + (original ? `, with the fields of ${original}` : ''),
        names ? describeNames(names, findEarlier(names)) : prose(text),
      ]
      if (original) return [row]
      return [row, ...rows(inner, file, `${path}${name}${isArray(type) ? '[]' : ''}.`, seen)]
    })

  /** Many members that differ only in their names become one, `NAME`. */
  const foldMembers = (members, file) => {
    if (members.length <= MAX_INLINE_FIELDS) return members

    const describe = ({isOptional, type}) =>
      JSON.stringify([isOptional, typeName(type, file), rows(inlineObjects(type), file)])
    const [first] = members
    const areEqual = members.every((one) => !one.text && describe(one) === describe(first))
    if (!areEqual) return members
    return [{...first, name: 'NAME', names: members.map(({name}) => `\`${name}\``)}]
  }

  const fields = (objects, file) => {
    const all = rows(objects, file)
    const hasText = all.some(([, , text]) => text)
    const titles = ['Field', 'Type', ...(hasText ? ['Description'] : [])]
    return all.length > 0 && table(titles, hasText ? all : all.map((row) => row.slice(0, 2)))
  }

  /** The paragraphs on what `--json` prints for a command. */
  const outputOf = (id) => {
    const {forms, text} = outputs[id]
    const parts = [true, undefined].flatMap((isStream) => {
      const types = forms.filter(({lines}) => lines === isStream).map(({type}) => type)
      if (types.length === 0) return []

      const name = either(types.map((type) => typeName(type, page)))
      const objects = types.flatMap(inlineObjects)
      const what = isStream
        ? `one ${name} per line`
        : name.replace(/^(?=object|\[)/, 'one ').replace(/^array/, 'an array')
      return [`\`--json\` prints ${what}${objects.length > 0 ? ':' : '.'}`, fields(objects, page)]
    })
    return [...parts, text && prose(text)]
  }

  const sharedObjects = () =>
    [...shared]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([name, type]) => [`## ${name}`, fields([type], '')])

  return {outputOf, sharedObjects}
}

const describeNames = (names, earlier) =>
  earlier ? `The same names as in ${earlier}.` : `NAME is ${either(names)}.`
const plural = (name) => name.replace(/^(string|number|boolean|object|array)\b/, '$1s')
const isArray = ({kind, parts = []}) => kind === 'array' || parts.some(isArray)

/** `a, b or c`, with arrays and then null at the end. */
function either(names) {
  const rank = (name) => (name === 'null' ? 2 : Number(name.startsWith('array')))
  const all = [...new Set(names)].sort((a, b) => rank(a) - rank(b))
  return all.length > 1 ? `${all.slice(0, -1).join(', ')} or ${all.at(-1)}` : all[0]
}

/**
 * Merges the members of objects that can appear in the same place. Those that some objects lack are
 * optional.
 */
function mergeMembers(objects) {
  const merged = new Map()
  for (const {members} of objects) {
    for (const member of members) {
      const known = merged.get(member.name)
      const types = [known?.type, member.type].flatMap((type) => type?.parts ?? type ?? [])
      const type = types.length > 1 ? {kind: 'union', parts: types} : member.type
      merged.set(member.name, {...member, text: known?.text || member.text, type})
    }
  }

  const isInAll = (name) =>
    objects.every(({members}) =>
      members.some((member) => member.name === name && !member.isOptional),
    )
  return [...merged.values()].map((member) => ({...member, isOptional: !isInAll(member.name)}))
}

/** The named objects that get a table of their own: those of several commands, and large ones. */
function findShared(outputs) {
  const found = new Map()
  const visit = (type, command) => {
    if (type.name && type.members.length > 1) {
      const entry = found.get(type.name) ?? {type, ids: new Set(), commands: new Set()}
      entry.ids.add(type.id)
      entry.commands.add(command)
      found.set(type.name, entry)
    }

    const within = [
      ...(type.members ?? []).map((member) => member.type),
      type.others,
      type.items,
      ...(type.parts ?? []),
    ]
    for (const one of within) if (one) visit(one, command)
  }

  for (const [command, {forms}] of Object.entries(outputs)) {
    for (const {type} of forms) visit(type, command)
  }

  // A name that stands for several types explains nothing.
  const isShared = ({type, ids, commands}) =>
    ids.size === 1 && (commands.size > 1 || type.members.length > MAX_INLINE_FIELDS)
  return new Map(
    [...found].filter(([, entry]) => isShared(entry)).map(([name, {type}]) => [name, type]),
  )
}
