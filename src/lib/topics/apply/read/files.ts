import {readdirSync, realpathSync} from 'node:fs'
import {basename, dirname, join} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {inputName} from '#core/message/stdin.ts'
import {isFolder} from '#core/os/file-types.ts'
import {LOST_AND_FOUND} from '#core/os/files.ts'
import {compileWildcards} from '#core/os/platform.ts'

/**
 * The files of a folder and its subfolders, those that match wildcards on Windows, or the path itself.
 *
 * @throws UsageError for a folder without files
 */
export function expandPath(path: string): string[] {
  const pattern = compileWildcards(basename(path))
  const folder = dirname(path)
  if (pattern && isFolder(folder)) {
    const matches = readdirSync(folder).filter((name) => pattern.test(name) && name[0] !== '.')
    if (matches.length > 0) return matches.sort().flatMap((name) => expandPath(join(folder, name)))
  }

  if (path === '-' || !isFolder(path)) return [path]
  const files = filesIn(path, [])
  if (files.length === 0) {
    throw new UsageError(`${inputName(path)} has no files that end in .yaml, .yml or .json`)
  }
  return files
}

/** @param parents real paths of its parent folders. Links to them are skipped */
function filesIn(folder: string, parents: string[]): string[] {
  const real = realpathSync(folder)
  if (parents.includes(real)) return []

  // Names that begin with a dot are of tools, such as .git and .github.
  const names = readdirSync(folder).filter(
    (name) => !name.startsWith('.') && name !== 'node_modules' && name !== LOST_AND_FOUND,
  )
  return names.sort().flatMap((name) => {
    const path = join(folder, name)
    if (isFolder(path)) return filesIn(path, [...parents, real])
    return /\.(ya?ml|json)$/i.test(name) ? [path] : []
  })
}
