import {UsageError} from '#core/base/errors.ts'
import {groupBy} from '#core/base/group.ts'
import {BUILT_IN_FILES} from './built-in.ts'
import {
  type Declaration,
  type FieldJson,
  getScope,
  listDeclarations,
  type ProtoFile,
  shorten,
} from './declarations.ts'
import {listFirst} from './list.ts'
import {JSON_FORMS} from './model.ts'

const BUILT_IN = new Map(listDeclarations(BUILT_IN_FILES).types.map((type) => [type.name, type]))

/** Finds the declarations of a set of files by name. Several files can declare the same name. */
export class Names {
  /** Without the built-in ones. */
  readonly types: Declaration[]
  private readonly typesByShortName: Map<string, Declaration[]>
  /** By the short name of the message that they extend. */
  private readonly extensions: Map<string, Declaration<FieldJson>[]>

  constructor(files: ProtoFile[]) {
    const {types, extensions} = listDeclarations(files)
    this.types = types
    this.typesByShortName = groupBy(types, ({name}) => shorten(name))
    this.extensions = groupBy(extensions, ({json}) => shorten(json.extend ?? ''))
  }

  /** The types with this full name. */
  findExact(name: string): Declaration[] {
    const builtIn = BUILT_IN.get(name)
    // Their JSON form depends on their fields.
    if (builtIn && JSON_FORMS.has(name)) return [builtIn]

    const found = this.findBySuffix(name).filter((type) => type.name === name)
    return found.length === 0 && builtIn ? [builtIn] : found
  }

  /** The types with this name, which may lack the package or its first parts. */
  findBySuffix(name: string): Declaration[] {
    return (this.typesByShortName.get(shorten(name)) ?? []).filter((type) =>
      `.${type.name}`.endsWith(`.${name}`),
    )
  }

  findExtensions(message: Declaration): Declaration<FieldJson>[] {
    return (this.extensions.get(shorten(message.name)) ?? []).filter(
      ({name, json, file}) => this.lookUp(json.extend ?? '', getScope(name), file) === message,
    )
  }

  /**
   * Finds the type of a field.
   *
   * @param field its full name
   * @throws UsageError that names the missing import
   */
  resolve(typeName: string, field: string, file: ProtoFile): Declaration {
    const found = this.lookUp(typeName, getScope(field), file)
    if (found) return found
    throw explainMissingType(typeName, field, file)
  }

  /**
   * Looks in the scope and those around it, as protoc does. Types that are not imported come last.
   */
  private lookUp(typeName: string, scope: string, file: ProtoFile): Declaration | undefined {
    const candidates = listFullNames(typeName, scope).flatMap((name) => this.findExact(name))
    const isDirect = (type: Declaration) => type.file === file || file.imports.includes(type.file)
    const direct = candidates.find(isDirect)
    if (direct) return direct

    const reachable = listReachable(file)
    const indirect = candidates.find((type) => reachable.includes(type.file))
    if (indirect) return indirect

    // Like protobufjs, accept a name without its package, unless it can be that of a missing
    // import.
    const mayLackPackage = candidates.length === 0 && reachable.every(isComplete)
    const [only, ...others] = removeCopies(
      mayLackPackage ? this.findBySuffix(typeName) : candidates,
    )
    return others.length === 0 ? only : undefined
  }
}

/** Repositories often have the same file in several folders. */
export function removeCopies(types: Declaration[]): Declaration[] {
  if (types.length < 2) return types
  const byContent = groupBy(types, ({name, json}) => name + JSON.stringify(json))
  return [...byContent.values()].flatMap((copies) => copies.slice(0, 1))
}

/** What a name can mean in a scope, from the innermost. */
function listFullNames(name: string, scope: string): string[] {
  if (name.startsWith('.')) return [name.slice(1)]
  return scope === '' ? [name] : [`${scope}.${name}`, ...listFullNames(name, getScope(scope))]
}

/** A file and all that it imports, also indirectly. */
function listReachable(file: ProtoFile): ProtoFile[] {
  const files = new Set([file])
  for (const {imports} of files) {
    for (const imported of imports) files.add(imported)
  }
  return [...files]
}

const isComplete = (file: ProtoFile): boolean => file.missingImports.length === 0 && !file.problem

function explainMissingType(typeName: string, field: string, file: ProtoFile): Error {
  const reachable = listReachable(file)
  const problem = reachable.find((one) => one.problem)?.problem
  if (problem) return problem

  const type = typeName.replace(/^\./, '')
  const needs = `--schema: the field ${field} needs the type ${type}`
  const missing =
    file.missingImports.length > 0
      ? file.missingImports
      : reachable.flatMap((one) => one.missingImports)
  if (missing.length === 0) {
    return new UsageError(
      `${needs}, which ${file.name} neither declares nor imports`,
      'check the name and the imports',
    )
  }

  const likely = selectLikelyImports([...new Set(missing)], type)
  const imports =
    likely.length > 1 ? `the imports ${listFirst(likely)} were` : `the import ${likely[0]} was`
  return new UsageError(
    `${needs}, but ${imports} not found`,
    `${suggestFolder(likely[0]!)}, or use a descriptor set with all imports: ` +
      '`buf build -o schema.binpb` or `protoc --include_imports -o schema.binpb`',
  )
}

/** No folder has the prefix of a Go module, as in `github.com/acme/shop/order.proto`. */
function suggestFolder(target: string): string {
  const [, parent, module] = /^([\w-]+(?:\.[\w-]+)+\/[^/]+)\/([^/]+)\//.exec(target) ?? []
  if (!parent) return 'add the folder with --import-path'
  return `link the folder of the Go module with \`mkdir -p imports/${parent} && ln -s "$PWD" imports/${parent}/${module}\` and add --import-path imports`
}

/** By convention, google.type.Money is in the folder google/type, and often in money.proto. */
function selectLikelyImports(imports: string[], type: string): string[] {
  const folder = `${getScope(type).replaceAll('.', '/')}/`
  const inFolder = imports.filter((path) => path.includes(folder))
  const likely = type.includes('.') && inFolder.length > 0 ? inFolder : imports

  const fileName = `/${shorten(type).toLowerCase()}.proto`
  const byName = likely.filter((path) => `/${path}`.replaceAll('_', '').endsWith(fileName))
  return byName.length > 0 ? byName : likely
}
