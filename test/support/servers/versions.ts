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
