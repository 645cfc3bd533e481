import {resolve} from 'node:path'
import {maskSecrets} from '#core/base/secrets.ts'
import {compareVersions} from '#core/base/versions.ts'
import {SILENT} from '#core/output/reporter.ts'
import {debianSource} from '#topics/server-run/apt.ts'
import {findCached, findServer, matchesVersion, serverVersion} from '#topics/server-run/find.ts'
import {installServer} from '#topics/server-run/install.ts'
import {findProgram} from '../tools/programs.ts'

/**
 * The server versions for tests: the series, the Debian suite that contains it, and a release for
 * machines without Debian packages. The newest is the default. Its release is fixed, so that a new
 * one cannot make the tests of an unchanged clone fail.
 */
export const SERVERS = {
  '2.9': {series: '2.9', suite: 'bookworm', release: '2.9.25'},
  '2.10': {series: '2.10', suite: 'trixie', release: '2.10.27'},
  newest: {series: undefined, suite: 'sid', release: '2.15.4'},
} as const

/** Tests expect the features of this version from the newest server. */
const NEWEST = '2.15'

/** Begins the reason of a skipped test. */
export const NO_SERVER = 'no nats-server'

export type ServerVersion = keyof typeof SERVERS
export type ServerPaths = {[version in ServerVersion]?: string} & {newest: string}
type Server = {path: string; version: string}

/**
 * Finds the servers on this machine, and downloads the missing ones.
 *
 * @param chosen the value of NATS_SERVER_BIN, which replaces the server of its version
 * @throws if there is no server at all, or if one is missing in CI
 */
export async function obtainServers(
  chosen?: string,
): Promise<{paths: ServerPaths; warning?: string}> {
  const own = await inspect(chosen)
  if (chosen && !own) {
    throw new Error(`NATS_SERVER_BIN: ${chosen} is missing, or is not a nats-server`)
  }

  const failures: string[] = []
  const obtain = async (wanted: ServerVersion) => {
    if (own && classify(own) === wanted) return own
    try {
      return (await findInstalled(wanted)) ?? (await download(wanted))
    } catch (error) {
      const reason = (error as Error).message.split('\n')[1]?.trim() ?? String(error)
      failures.push(`${wanted}: ${maskSecrets(reason)}`)
      return undefined
    }
  }

  const [oldest, older, newest] = await Promise.all([
    obtain('2.9'),
    obtain('2.10'),
    obtain('newest'),
  ])
  const main = newest ?? own ?? (await inspect(await findServer())) ?? older ?? oldest
  if (!main) {
    throw new Error(
      `The tests need nats-server ${NEWEST} or newer, and could not download it.\n${failures.sort().at(-1)}\n` +
        'Put it in PATH, or set NATS_SERVER_BIN to its path.',
    )
  }
  if (process.env.CI && failures.length > 0) {
    throw new Error(
      `CI is set, so every server is needed, such as nats-server-2.9 in PATH:\n${failures.join('\n')}`,
    )
  }

  const warning = `The tests expect nats-server ${NEWEST}: those of newer features fail with ${main.version}.`
  return {
    paths: {'2.9': oldest?.path, '2.10': older?.path, newest: main.path},
    warning: isRecent(main) ? undefined : warning,
  }
}

const isRecent = ({version}: Server) => compareVersions(version, NEWEST) >= 0

const classify = ({version}: Server): ServerVersion =>
  (['2.9', '2.10'] as const).find((series) => matchesVersion(series, version)) ?? 'newest'

async function inspect(path?: string): Promise<Server | undefined> {
  if (!path) return undefined
  const version = await serverVersion(resolve(path))
  return version ? {path: resolve(path), version} : undefined
}

async function findInstalled(wanted: ServerVersion): Promise<Server | undefined> {
  const {series, release} = SERVERS[wanted]
  const paths = [
    await findCached(release),
    await findCached(series),
    await findServer(),
    findProgram(`nats-server-${wanted}`),
  ]
  // The demo installs the latest release, which may be later than the fixed one. So may Debian's.
  const acceptsLater = (await debianSource()) !== undefined
  const fits = (server: Server) => {
    if (wanted !== 'newest') return classify(server) === wanted
    return isRecent(server) && (acceptsLater || compareVersions(server.version, release) <= 0)
  }
  return (await Promise.all(paths.map(inspect))).find((server) => server && fits(server))
}

async function download(wanted: ServerVersion): Promise<Server> {
  const {suite, release} = SERVERS[wanted]
  const options = {timeout: 100_000, reporter: SILENT}
  const server = await installServer({...options, suite}).catch(() =>
    installServer({...options, version: release}),
  )
  console.error(`Downloaded nats-server ${server.version} for the tests: ${server.path}`)
  return server
}
