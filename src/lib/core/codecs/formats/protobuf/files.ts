import {existsSync, readdirSync} from 'node:fs'
import {basename, dirname, isAbsolute, join, normalize, relative, resolve, sep} from 'node:path'
import {CliError, UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {isVisibleFolder} from '#core/os/file-types.ts'
import {readNamedBytes, readNamedText} from '#core/os/files.ts'
import {isBuiltIn} from './built-in.ts'
import {createFile, type ProtoFile} from './declarations.ts'
import {parseProtoFile} from './source.ts'

/**
 * Reads a .proto file, a folder with such files, or a descriptor set, and all imports that can be
 * found.
 *
 * @throws CliError if the file that the user named cannot be read
 */
export async function readFiles(given: string, importPaths: string[]): Promise<ProtoFile[]> {
  const wrong = importPaths.find((folder) => !isVisibleFolder(folder))
  if (wrong !== undefined) throw new UsageError(`--import-path: ${quote(wrong)} is not a folder`)

  // As for protoc, the file may be named as an import would name it.
  const path =
    [given, ...importPaths.map((folder) => join(folder, given))].find(existsSync) ?? given
  try {
    if (isVisibleFolder(path)) return readSources(listSources(path), importPaths)
    if (isSource(path)) return readSource(path, importPaths)
    const {readDescriptorSet} = await import('./descriptor-set.ts')
    return readDescriptorSet(readNamedBytes(path))
  } catch (error) {
    throw explainProblem(path, error as Error)
  }
}

function readSource(path: string, importPaths: string[]): ProtoFile[] {
  const files = readSources([path], importPaths)
  const problem = files[0]?.problem
  if (problem) throw problem
  return files
}

function listSources(folder: string): string[] {
  const names = readdirSync(folder, {recursive: true, encoding: 'utf8'}).filter(isSource)
  if (names.length === 0) {
    throw new UsageError(`--schema: the folder ${quote(folder)} has no .proto file`)
  }
  return names.sort().map((name) => join(folder, name))
}

function readSources(paths: string[], importPaths: string[]): ProtoFile[] {
  const files = new Map(
    paths.map((path) => [resolve(path), {...createFile(path), isNamedByUser: true}]),
  )
  const findImport = createImportFinder([...files.keys()], importPaths)

  // The loop also visits the imports that it adds.
  for (const [path, file] of files) {
    for (const target of parseFile(file)) {
      const found = findImport(path, target)
      if (found === undefined) {
        if (!isBuiltIn(target)) file.missingImports.push(target)
        continue
      }

      const imported = files.getOrInsertComputed(found, () => createFile(shortenPath(found)))
      file.imports.push(imported)
    }
  }

  return [...files.values()]
}

/** Sets the content or the problem of a file, and returns its imports. */
function parseFile(file: ProtoFile): string[] {
  try {
    const {content, imports} = parseProtoFile(readNamedText(file.name), file.name)
    file.content = content
    return imports
  } catch (error) {
    file.problem = explainProblem(file.name, error as Error)
    return []
  }
}

/**
 * Returns a function that finds an import: in the import paths, in the folder of the importing file
 * and those above it, anywhere in the folder of --schema, or in the current folder. All paths of
 * files are absolute.
 */
function createImportFinder(named: string[], importPaths: string[]) {
  const byBaseName = new Map<string, string[]>()
  for (const path of named) {
    byBaseName.getOrInsert(basename(path), []).push(path)
  }

  return (origin: string, target: string): string | undefined => {
    const above = listFoldersAbove(origin)
    const matching = (byBaseName.get(basename(target)) ?? []).filter((path) =>
      path.endsWith(sep + normalize(target)),
    )

    const candidates = [
      ...[...importPaths, ...above].map((folder) => resolve(folder, target)),
      // Of several roots with this file, the nearest is meant.
      ...above.flatMap((folder) => matching.filter((path) => path.startsWith(join(folder, sep)))),
      resolve(target),
    ]
    return candidates.find((path) => path !== origin && existsSync(path))
  }
}

/** The nearest is the first. */
function listFoldersAbove(path: string): string[] {
  const folder = dirname(path)
  return folder === path ? [] : [folder, ...listFoldersAbove(folder)]
}

function shortenPath(path: string): string {
  const short = relative('.', path)
  return isAbsolute(short) || short.length > path.length ? path : short
}

function explainProblem(path: string, error: Error): CliError {
  return error instanceof CliError
    ? error
    : new UsageError(`--schema: ${quote(path)} cannot be read: ${error.message}`)
}

const isSource = (path: string): boolean => /\.proto$/i.test(path)
