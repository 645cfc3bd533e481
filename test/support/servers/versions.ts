import {execFileSync} from 'node:child_process'
import {inject} from 'vitest'
import {skipCurrent} from '../runner.ts'
import {NO_SERVER, type ServerVersion} from './obtain.ts'

export {SERVERS, type ServerVersion} from './obtain.ts'

/**
 * The path of a server. If an older version is missing, the test is skipped. A hook or the top of a
 * file then gets the newest server, and its tests are skipped.
 */
export function installedServer(version: ServerVersion): string {
  const paths = inject('servers')
  if (!paths[version]) skipCurrent(`${NO_SERVER} ${version}`)
  return paths[version] ?? paths.newest
}

/** Skips the running test if the newest server is older. In `.ci/release`, it fails instead. */
export function needServerSince(wanted: string): void {
  const version = /\d+\.\d+\.\d+/.exec(
    execFileSync(installedServer('newest'), ['--version']).toString(),
  )![0]
  if (version.localeCompare(wanted, 'en', {numeric: true}) >= 0) return
  if (process.env.IS_RELEASE) {
    throw new Error(`set NATS_SERVER_BIN to nats-server ${wanted} or later`)
  }
  skipCurrent(`${NO_SERVER} ${wanted} or later`)
}
