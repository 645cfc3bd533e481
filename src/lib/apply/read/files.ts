import {readdirSync, realpathSync} from 'node:fs'
import {join} from 'node:path'
import {UsageError} from '../../base/errors.ts'
import {inputName} from '../../message/stdin.ts'
import {statIfExists} from '../../os/files.ts'

const isFolder = (path: string) => statIfExists(path)?.isDirectory() === true

/**
 * The files of a folder and its subfolders, or the path itself.
 *
 * @throws UsageError for a folder without files
 */
export function listFiles(path: string): string[] {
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
    (name) => !name.startsWith('.') && name !== 'node_modules',
  )
  return names.sort().flatMap((name) => {
    const path = join(folder, name)
    if (isFolder(path)) return filesIn(path, [...parents, real])
    return /\.(ya?ml|json)$/i.test(name) ? [path] : []
  })
}
