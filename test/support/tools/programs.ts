import {existsSync, mkdtempSync, readdirSync, symlinkSync} from 'node:fs'
import {delimiter, join, resolve} from 'node:path'

const listPath = () => (process.env.PATH ?? '').split(delimiter)

/** Finds a program in PATH by one of its names. */
export const findProgram = (...names: string[]): string | undefined =>
  listPath()
    .flatMap((folder) => names.map((name) => join(folder, name)))
    .find((path) => existsSync(path))

/**
 * Removes the user's programs `nats-*` from PATH, because they would be plugins. A folder that has
 * one is replaced by links to its other programs.
 *
 * @param temporary the folder for the links
 */
export function hidePlugins(temporary: string): void {
  const folders = listPath().map((folder) => {
    const names = listFiles(folder)
    const others = names.filter((name) => !name.startsWith('nats-'))
    if (others.length === names.length) return folder

    const links = mkdtempSync(join(temporary, 'path-'))
    for (const name of others) symlinkSync(resolve(folder, name), join(links, name))
    return links
  })
  process.env.PATH = folders.join(delimiter)
}

function listFiles(folder: string): string[] {
  try {
    return readdirSync(folder)
  } catch {
    return []
  }
}
