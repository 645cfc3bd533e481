import {hash, randomUUID} from 'node:crypto'
import {readdirSync, readFileSync, readlinkSync, rmSync} from 'node:fs'
import {hostname} from 'node:os'
import {basename, dirname, join} from 'node:path'
import {readTextIfExists, statIfExists} from './files.ts'
import {SYSTEM} from './platform.ts'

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
  return join(dirname(path), `${getPartialPrefix(path)}.${describeOwner()}.${randomUUID()}`)
}

/** Names this process in the name of a file. */
export const describeOwner = (): string => `${processSpace() ?? ''}-${process.pid}`

/** Whether the process of `describeOwner` is known to have ended. */
function hasOwnerEnded(owner: string): boolean {
  const [space, pid] = owner.split('-')
  return space === processSpace() && (!isAlive(Number(pid)) || isZombie(Number(pid)))
}

function isZombie(pid: number): boolean {
  return /\) Z /.test(readTextIfExists(`/proc/${pid}/stat`) ?? '')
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

/** Whether a partial file belongs to a process that was killed. */
export function isAbandoned(file: string): boolean {
  const [, owner] = /\.partial\.(\w+-\d+)\./.exec(basename(file)) ?? []
  if (owner && hasOwnerEnded(owner)) return true
  const touched = statIfExists(file)?.mtimeMs ?? 0
  return Date.now() - touched > ABANDONED_MS
}

/**
 * Identifies the boot and the container, in which process IDs are unique: several machines and
 * containers can share a folder. Other systems than Linux have only the host name.
 */
function processSpace(): string | undefined {
  const digest = (text: string) => hash('sha256', text).slice(0, 12)
  if (SYSTEM !== 'linux') return digest(hostname())
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')
    return digest(boot + readlinkSync('/proc/self/ns/pid'))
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
