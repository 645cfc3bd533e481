import {createHash} from 'node:crypto'
import {readdirSync, readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'

export const hashFile = (path) => createHash('sha256').update(readFileSync(path)).digest('hex')

/** Writes SHA256SUMS for the files of a folder, in the format of `sha256sum`. */
export function writeChecksums(folder) {
  const entries = readdirSync(folder, {withFileTypes: true})
  const names = entries.filter((entry) => entry.isFile()).map(({name}) => name)
  const lines = names.sort().map((name) => `${hashFile(join(folder, name))}  ${name}\n`)
  writeFileSync(join(folder, 'SHA256SUMS'), lines.join(''))
}
