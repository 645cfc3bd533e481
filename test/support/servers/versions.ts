import {basename, dirname} from 'node:path'
import {compareVersions} from '../../../src/lib/core/base/versions.ts'
import {findCached} from '../../../src/lib/topics/server-run/find.ts'

/**
 * The server versions for tests: the series, the Debian suite that contains it, and a release for
 * machines without Debian packages. The newest is the default.
 */
export const SERVERS = {
  '2.9': {series: '2.9', suite: 'bookworm', release: '2.9.25'},
  '2.10': {series: '2.10', suite: 'trixie', release: '2.10.27'},
  newest: {series: undefined, suite: 'sid', release: undefined},
} as const

export type ServerVersion = keyof typeof SERVERS

/** The path of an installed server, or undefined before the global set-up has installed it. */
export async function installedServer(version: ServerVersion): Promise<string | undefined> {
  const path = await findCached(SERVERS[version].series)
  const oldest = version === 'newest' ? '2.11' : version
  return path && compareVersions(basename(dirname(path)), oldest) >= 0 ? path : undefined
}
