import {existsSync, mkdtempSync, rmSync, statfsSync} from 'node:fs'
import {tmpdir} from 'node:os'
import {join} from 'node:path'
import type {TestProject} from 'vitest/node'
import {debianSource} from '../../src/lib/topics/server-run/apt.ts'
import {installServer} from '../../src/lib/topics/server-run/install.ts'
import {guard} from '../../src/lib/topics/server-run/processes.ts'
import {installedServer, SERVERS, type ServerVersion} from './servers/versions.ts'

declare module 'vitest' {
  export interface ProvidedContext {
    /** The folder for temporary files, removed at the end of the run. */
    folder: string
    /** Whether to write actual output into the sessions instead of comparing it (--update). */
    update: boolean
  }
}

/** A folder in memory. On a disk, the tests would spend a twentieth of their time syncing files. */
const MEMORY = '/dev/shm'
const MEMORY_NEEDED = 4 * 2 ** 30

function temporaryBase(): string {
  if (!existsSync(MEMORY)) return tmpdir()
  const {bavail, bsize} = statfsSync(MEMORY)
  return bavail * bsize >= MEMORY_NEEDED ? MEMORY : tmpdir()
}

/** Installs the servers that the tests need. */
export default async function setup({provide, config}: TestProject): Promise<() => void> {
  const folder = mkdtempSync(join(temporaryBase(), 'nats-test-'))
  const watch = guard({folder})
  provide('folder', folder)
  provide('update', config.snapshotOptions.updateSnapshot === 'all')
  await Promise.all(Object.keys(SERVERS).map((version) => install(version as ServerVersion)))
  return () => {
    rmSync(folder, {recursive: true, force: true, maxRetries: 3})
    watch.release()
  }
}

async function install(version: ServerVersion): Promise<void> {
  if (await installedServer(version)) return
  const {suite, release} = SERVERS[version]
  const wanted = (await debianSource()) ? {suite} : {version: release}
  const {version: installed} = await installServer({...wanted, timeout: 100_000})
  console.error(`Installed nats-server ${installed} for the tests`)
}
