import {rmSync} from 'node:fs'
import {dirname} from 'node:path'
import {CliError} from '#core/base/errors.ts'
import {quoteForShell} from '#core/base/text.ts'
import {makeFolder, readTextIfExists, writeWhole} from './files.ts'
import {retryWhileLocked} from './platform.ts'

/**
 * A process that holds the lock longer than this (ms) is considered dead. The work takes
 * milliseconds.
 */
const LOCK_TIMEOUT_MS = 5000

/**
 * Runs `work` while holding a lock file, whose folder is created if missing (0700). A lock is
 * broken if its holder does not change for five seconds. Clocks, process IDs and host names are not
 * compared, because machines and containers may share a home folder. `work` is synchronous, so that
 * a signal handler cannot interrupt it.
 */
export async function withLock<T>(
  path: string,
  work: () => T,
  timeout = LOCK_TIMEOUT_MS,
): Promise<T> {
  makeFolder(dirname(path), 0o700)
  const holder = crypto.randomUUID()
  await acquire(path, holder, timeout)

  try {
    return work()
  } finally {
    if (readTextIfExists(path) === holder) rmSync(path, {force: true})
  }
}

async function acquire(path: string, holder: string, timeout: number): Promise<void> {
  let seen: string | undefined
  let since = 0
  while (!createFile(path, holder)) {
    const other = readTextIfExists(path)
    const now = performance.now()
    if (other !== seen || other === undefined) {
      seen = other
      since = now
    } else if (now - since > 2 * timeout) {
      const hint = `remove it: \`rm ${quoteForShell(path)}*\``
      throw new CliError(`the lock is stuck: ${path}`, {hint})
    } else if (now - since > timeout) {
      breakLock(path, other)
    }

    await new Promise((resolve) => setTimeout(resolve, 2 + Math.random() * 10))
  }
}

/**
 * Removes the lock of a dead process. Only the process that creates the marker may do so, after
 * checking again. Otherwise a slow process could remove a new lock.
 */
function breakLock(path: string, dead: string): void {
  const marker = `${path}.${dead}`
  if (!createFile(marker, '')) return
  if (readTextIfExists(path) === dead) rmSync(path, {force: true})
  rmSync(marker, {force: true})
}

/** @returns false if the file exists */
function createFile(path: string, text: string): boolean {
  try {
    retryWhileLocked(() => writeWhole(path, text, {flags: 'wx', mode: 0o600}))
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}
