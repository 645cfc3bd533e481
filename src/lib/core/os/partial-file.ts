import {createHash, randomUUID} from 'node:crypto'
import {readdirSync, readFileSync, readlinkSync, rmSync} from 'node:fs'
import {basename, dirname, join} from 'node:path'
import {statIfExists} from './files.ts'

/** A file that was not written or touched for this long (ms) is abandoned. */
const ABANDONED_MS = 3600_000
/** Characters of the original name. The limit for the whole name is 255 bytes. */
const MAX_PREFIX = 40

const getPartialPrefix = (path: string) => `.${basename(path).slice(0, MAX_PREFIX)}.partial`

/**
 * Returns the path of a new hidden file next to `path`, for data that replaces it when complete. If
 * the program is killed, the file remains until `removeAbandoned`.
 */
export function partialPath(path: string): string {
  const owner = `${processSpace() ?? ''}-${process.pid}`
  return join(dirname(path), `${getPartialPrefix(path)}.${owner}.${randomUUID()}`)
}

/** Whether a name is that of a partial file. */
export const isPartial = (name: string): boolean =>
  /^\..*\.partial\.\w*-\d+\.[\da-f-]{36}$/.test(name)

/** Removes partial files of killed processes. It reads the whole folder. */
export function removeAbandoned(path: string): void {
  const folder = dirname(path)
  const prefix = getPartialPrefix(path)
  for (const name of filesIn(folder)) {
    const file = join(folder, name)
    if (name.startsWith(prefix) && isAbandoned(file)) rmSync(file, {force: true})
  }
}

/**
 * Empty if the folder cannot be read. Then writing may still be possible, or fails with a better
 * error.
 */
function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
  } catch {
    return []
  }
}

function isAbandoned(file: string): boolean {
  const [, space, pid] = /\.partial\.(\w+)-(\d+)\./.exec(basename(file)) ?? []
  if (space && space === processSpace() && !isAlive(Number(pid))) return true
  const touched = statIfExists(file)?.mtimeMs ?? 0
  return Date.now() - touched > ABANDONED_MS
}

/**
 * Identifies the boot and the container, in which process IDs are unique: several machines and
 * containers can share a folder. Undefined on systems other than Linux.
 */
function processSpace(): string | undefined {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')
    return createHash('sha256')
      .update(boot)
      .update(readlinkSync('/proc/self/ns/pid'))
      .digest('hex')
      .slice(0, 12)
  } catch {
    return undefined
  }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH'
  }
}
