import {existsSync, mkdtempSync, realpathSync, rmSync, statfsSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import type {TestProject} from 'vitest/node'
import {cleanUpAtExit} from '#topics/server-run/processes.ts'
import {isolateEnvironment, readDownloadSettings, type Variables} from './environment.ts'

declare module 'vitest' {
  export interface ProvidedContext {
    /** The folder for temporary files, removed at the end of the run. */
    folder: string
    /** Whether to write actual output into the sessions instead of comparing it (--update). */
    update: boolean
    /** The user's variables that a download of a server or package needs. */
    downloads: Variables
  }
}

/** A folder in memory. On a disk, the tests would spend a twentieth of their time syncing files. */
const MEMORY = '/dev/shm'
const MEMORY_NEEDED = 4 * 2 ** 30

function temporaryBase(): string {
  // The paths in TMPDIR of macOS are so long that help wraps them, and errors shorten them.
  if (process.platform === 'darwin') return '/tmp'
  if (!existsSync(MEMORY)) return tmpdir()
  const {bavail, bsize} = statfsSync(MEMORY)
  return bavail * bsize >= MEMORY_NEEDED ? MEMORY : tmpdir()
}

export default function setup({provide, config}: TestProject): () => void {
  // On macOS, the path leads through a link, which a command does not see in its current folder.
  const folder = mkdtempSync(join(realpathSync(temporaryBase()), 'nats-'))
  const cleanup = cleanUpAtExit({folder})
  provide('folder', folder)
  provide('update', config.snapshotOptions.updateSnapshot === 'all')
  provide('downloads', readDownloadSettings())
  const restoreEnvironment = isolateEnvironment(folder)

  return () => {
    restoreEnvironment()
    rmSync(folder, {recursive: true, force: true, maxRetries: 3})
    cleanup.release()
  }
}
