import {execFile} from 'node:child_process'
import {readdir} from 'node:fs/promises'
import {delimiter, join} from 'node:path'
import {UsageError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {compareVersions, parseVersion} from '#core/base/versions.ts'
import {isExecutable} from '#core/os/file-types.ts'
import {ownCache, programFile, unixPaths} from '#core/os/platform.ts'

type Environment = Record<string, string | undefined>

export const BINARY = programFile('nats-server')

/**
 * The folder of installed servers (`<version>/nats-server`): NATS_SERVER_CACHE, or a folder in the
 * cache of this program.
 */
export const cacheFolder = (env: Environment = process.env): string =>
  env.NATS_SERVER_CACHE || ownCache('server', env)

/**
 * Finds a server: the given file, NATS_SERVER_BIN, in PATH and the usual folders, or the newest in
 * the cache.
 */
export async function findServer(
  binary?: string,
  env: Environment = process.env,
): Promise<string | undefined> {
  if (binary !== undefined) return requireExecutable(binary, '--binary')
  if (env.NATS_SERVER_BIN) return requireExecutable(env.NATS_SERVER_BIN, 'NATS_SERVER_BIN')

  const folders = [
    ...(env.PATH ?? '').split(delimiter).filter(Boolean),
    ...unixPaths(['/usr/sbin', '/usr/local/sbin']),
  ]
  return (
    folders.map((folder) => join(folder, BINARY)).find(isExecutable) ?? findCached(undefined, env)
  )
}

/** The newest server in the cache, optionally of a version or series (`2.10`). */
export async function findCached(
  wanted?: string,
  env: Environment = process.env,
): Promise<string | undefined> {
  const folder = cacheFolder(env)
  const entries = await ifSuccessful(readdir(folder), [])
  const installed = entries.filter(
    (version) => /^\d/.test(version) && isExecutable(join(folder, version, BINARY)),
  )
  const version = newestVersion(installed, wanted)
  return version && join(folder, version, BINARY)
}

/** The version of a nats-server, without the `v`; undefined for other files. */
export const serverVersion = async (path: string): Promise<string | undefined> =>
  new Promise((resolve) => {
    execFile(path, ['--version'], {timeout: 10_000}, (error, stdout) => {
      resolve(error ? undefined : /^nats-server: v?(\S+)/.exec(stdout)?.[1])
    })
  })

function requireExecutable(path: string, source: string): string {
  if (isExecutable(path)) return path
  throw new UsageError(
    `${source}: ${path} is not an executable program`,
    'give the path of a nats-server',
  )
}

/** `rc.1` of `2.14.3-RC.1`, or '' for a release. Debian's `2.10.27-1` counts as a release. */
const readPrerelease = (version: string): string =>
  /^[v\d.]+[-~]([a-z][a-z\d.]*)/.exec(version.toLowerCase())?.[1] ?? ''

/**
 * Whether a version matches a version or series: 2.10.27 matches `2.10`, 2.1.0 and 2.100.0 do not.
 * A release candidate matches its series, but not its release.
 */
export function matchesVersion(wanted: string, version: string): boolean {
  const numbers = parseVersion(wanted)
  const given = parseVersion(version)
  const isSeries = numbers.length < 3
  if (!isSeries && readPrerelease(wanted) !== readPrerelease(version)) return false
  return numbers.every((number, i) => number === given[i])
}

/** A release comes after its release candidates. */
function comparePrereleases(a: string, b: string): number {
  const left = readPrerelease(a)
  const right = readPrerelease(b)
  // A release has the empty text, so the shorter text sorts last.
  if (!left || !right) return right.length - left.length
  return left.localeCompare(right, 'en', {numeric: true})
}

export const newestVersion = (versions: string[], wanted?: string): string | undefined =>
  versions
    .filter((version) => wanted === undefined || matchesVersion(wanted, version))
    .sort((a, b) => compareVersions(a, b) || comparePrereleases(a, b))
    .at(-1)
