import {readdirSync} from 'node:fs'
import {dirname, extname, join, resolve} from 'node:path'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {parseDocument} from '#core/documents/json-file.ts'
import {isVisibleFolder} from '#core/os/file-types.ts'
import {readNamedFile} from '#core/os/files.ts'
import {shortList} from '#core/output/human.ts'
import {Compiler, UndefinedTypeError} from './compiler.ts'
import {type Definition, isSameDefinition, SchemaDocument} from './definitions.ts'
import type {AvroType} from './types.ts'

/** Reads a type, and those that it uses from other files. @see openAvro */
export function loadAvroSchema(
  path: string,
  name: string | undefined,
  otherFiles: string[],
): AvroType {
  const files = new SchemaFiles([path, ...otherFiles])
  const compiler = new Compiler((wanted, user) => files.find(wanted, user))
  try {
    if (name === undefined && !isVisibleFolder(path)) {
      return compiler.compileDocument(files.read(path))
    }
    return compiler.compileDefinition(files.select(path, name))
  } catch (error) {
    if (error instanceof CliError) throw error

    const {message} = error as Error
    if (!(error instanceof UndefinedTypeError)) {
      throw new UsageError(`--schema: ${quote(path)} is not an Avro schema: ${message}`)
    }

    const hint =
      files.problem ?? 'put its .avsc file in the same folder, or add its folder with --import-path'
    throw new UsageError(`--schema: ${quote(path)}: ${message}`, hint)
  }
}

/**
 * The full names of the types in a file or folder.
 *
 * @throws CliError if it is unreadable, or has none
 */
export const listTypeNames = (path: string): string[] =>
  listNames(new SchemaFiles([path]).list(path))

/** The files in which named types are searched. Each is read when it is first needed. */
class SchemaFiles {
  /** Why a file was skipped. It matters only if a type is not found. */
  problem: string | undefined
  private readonly paths: string[]
  private readonly documents = new Map<string, SchemaDocument>()
  private readonly listings = new Map<string, SchemaDocument[]>()

  /** @param paths the files and folders of the command line */
  constructor(paths: string[]) {
    this.paths = paths
  }

  /** @throws CliError if it is unreadable, or not JSON */
  read(path: string): SchemaDocument {
    const document = this.documents.get(resolve(path)) ?? readDocument(path)
    this.documents.set(resolve(path), document)
    return document
  }

  /**
   * The named types of a file or folder.
   *
   * @throws UsageError if there are none
   */
  list(path: string): Definition[] {
    const documents = isVisibleFolder(path) ? this.readFolder(path, true) : [this.read(path)]
    const all = documents.flatMap((document) => [...document.definitions.values()])
    if (all.length === 0) {
      throw new UsageError(`--schema: ${quote(path)} has no named Avro type`, this.problem)
    }
    return all
  }

  /** Finds the type of `--schema PATH:NAME`; without a name, the only one of a folder. */
  select(path: string, name: string | undefined): Definition {
    const all = this.list(path)
    const exact = all.filter((one) => one.name === name)
    const isWanted = (one: Definition) =>
      name === undefined ? one.isTopLevel : one.name.endsWith(`.${name}`)
    const found = exact.length > 0 ? exact : all.filter(isWanted)
    const names = listNames(found)
    const chosen =
      names.length === 1 && (choose(found.filter((one) => one.isTopLevel)) ?? choose(found))
    if (chosen) return chosen

    const amount = names.length > 1 ? 'several types' : 'no type'
    const problem = name === undefined ? 'needs the name of a type' : `has ${amount} ${name}`
    const known = shortList(names.length > 1 ? names : listNames(all)).join(', ')
    const skipped = this.problem ? `; ${this.problem}` : ''
    throw new UsageError(
      `--schema: ${quote(path)} ${problem}`,
      `write ${path}:NAME; known: ${known}${skipped}`,
    )
  }

  /**
   * Finds a type that a file uses. Several versions of a schema can be given at once, so the
   * nearest file wins.
   */
  find(name: string, user: SchemaDocument): Definition | undefined {
    const search = (documents: SchemaDocument[]) =>
      documents.flatMap((one) => one.definitions.get(name) ?? [])
    const named = search(this.paths.filter(isSchemaFile).flatMap((path) => this.tryToRead(path)))
    const near = search(
      user.path === undefined ? [] : this.readFolder(dirname(user.path), false, extname(user.path)),
    )
    const namedTopLevel = named.filter((one) => one.isTopLevel)

    return (
      choose(namedTopLevel.filter((one) => near.includes(one))) ??
      choose(namedTopLevel) ??
      choose(near.filter((one) => one.isTopLevel)) ??
      choose(near) ??
      choose([
        ...named,
        ...search(
          this.paths.filter(isVisibleFolder).flatMap((path) => this.readFolder(path, true)),
        ),
      ])
    )
  }

  private readFolder(folder: string, isRecursive: boolean, extension = '.avsc'): SchemaDocument[] {
    const key = JSON.stringify([folder, isRecursive, extension])
    const isWanted = (path: string) =>
      ['.avsc', extension.toLowerCase()].includes(extname(path).toLowerCase())
    const documents =
      this.listings.get(key) ??
      listFiles(folder, isRecursive)
        .filter(isWanted)
        .flatMap((path) => this.tryToRead(path))
    this.listings.set(key, documents)
    return documents
  }

  private tryToRead(path: string): SchemaDocument[] {
    try {
      return [this.read(path)]
    } catch (error) {
      this.problem ??= `a file was skipped: ${(error as Error).message.replace(/^--schema: /, '')}`
      return []
    }
  }
}

/**
 * Any of the definitions of a name.
 *
 * @throws UsageError if they differ
 */
function choose([first, ...others]: Definition[]): Definition | undefined {
  const other = first && others.find(({schema}) => !isSameDefinition(first.schema, schema))
  if (!first || !other) return first

  const files = [first, other].map(({document}) => quote(document.path ?? '')).join(' and ')
  throw new UsageError(
    `--schema: ${files} define ${first.name} differently`,
    'name the right file with --schema',
  )
}

const listNames = (definitions: Definition[]) => [...new Set(definitions.map(({name}) => name))]

/**
 * Java allows comments in schemas. The first alternative keeps what only looks like one, in a text.
 */
const TEXT_OR_COMMENT = /("[^"\\]*(?:\\.[^"\\]*)*")|\/\/.*|\/\*[\s\S]*?\*\//g

function readDocument(path: string): SchemaDocument {
  // Spaces keep the positions in errors.
  const text = readNamedFile(path).replace(
    TEXT_OR_COMMENT,
    (found, kept) => kept ?? found.replace(/./g, ' '),
  )
  return new SchemaDocument(
    parseDocument(`--schema: ${quote(path)}`, text, undefined, ExitCode.Usage),
    path,
  )
}

const isSchemaFile = (path: string) => /\.(avsc|avro|json)$/i.test(path) && !isVisibleFolder(path)

/** Leaves out hidden folders, packages of npm, and folders that cannot be read. */
function listFiles(folder: string, isRecursive: boolean): string[] {
  try {
    const entries = readdirSync(folder, {withFileTypes: true})
    const paths = entries.flatMap((entry) => {
      const path = join(folder, entry.name)
      if (!entry.isDirectory()) return [path]
      return isRecursive && !/^(\.|node_modules$)/.test(entry.name) ? listFiles(path, true) : []
    })
    return paths.sort()
  } catch {
    return []
  }
}
