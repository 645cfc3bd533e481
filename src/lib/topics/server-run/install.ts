import {createHash} from 'node:crypto'
import {createWriteStream} from 'node:fs'
import {mkdir, mkdtemp, rm} from 'node:fs/promises'
import {join} from 'node:path'
import {text} from 'node:stream/consumers'
import {pipeline} from 'node:stream/promises'
import {CliError, ExitCode, NotFoundError} from '../../core/base/errors.ts'
import {setDeadline} from '../../core/base/timer.ts'
import {followUrl, sendHttpRequest} from '../../core/connection/download.ts'
import {resolveSettings} from '../../core/connection/settings/settings.ts'
import {isUnknownAuthority} from '../../core/connection/tls/invalid-certificate.ts'
import {type OpenTls, openTls} from '../../core/connection/tls/tls.ts'
import {archiver, renameFile, SYSTEM} from '../../core/os/platform.ts'
import type {Reporter} from '../../core/output/reporter.ts'
import {fetchPackage, type Suite} from './apt.ts'
import {BINARY, cacheFolder, findCached, matchesVersion, serverVersion} from './find.ts'
import {guard, runTool} from './processes.ts'

type InstallOptions = {
  /** A version (`2.10.27`) or a series (`2.10`); the newest by default. */
  version?: string
  suite?: Suite
  /** Maximum time without data, in milliseconds. */
  timeout: number
  /** The authority to trust in place of those of the system. */
  tlsca?: string
  /** The HTTP proxy in place of that of the environment. */
  proxy?: string
  reporter: Reporter
}

/** `timeout` is the maximum time without data, in milliseconds. */
type Network = {tls: OpenTls; proxy?: string; timeout: number}

export type Installed = {path: string; version: string; source: 'release' | 'package' | 'cache'}

/**
 * Installs nats-server in the cache folder: the upstream release, or Debian's package if that is
 * unavailable. The server is downloaded and tested in a temporary folder, then moved: a failed or
 * killed installation leaves no files, and concurrent ones succeed.
 *
 * @throws CliError with the errors of all sources; at once for a wrong checksum
 */
export async function installServer(options: InstallOptions): Promise<Installed> {
  const {version, suite, reporter} = options
  if (version && !suite) {
    const path = await findCached(version)
    if (path) return {path, version: (await serverVersion(path)) ?? version, source: 'cache'}
  }

  const cache = cacheFolder()
  await mkdir(cache, {recursive: true})

  const folder = await mkdtemp(join(cache, '.install-'))
  const watch = guard({folder})
  try {
    const failures: CliError[] = []
    for (const source of sources(options)) {
      try {
        reporter.notice(`downloading ${source.title}`)
        const work = join(folder, source.name)
        await mkdir(work)
        return {...(await place(await source.fetch(work), folder, version)), source: source.name}
      } catch (error) {
        if (!(error instanceof CliError) || !UNAVAILABLE.has(error.exitCode)) throw error
        failures.push(error)
      }
    }

    throw new CliError(
      ['no nats-server could be installed', ...failures.map(({message}) => message)].join('\n  '),
      {
        exitCode: failures[0]!.exitCode,
        hint: 'install nats-server manually, and give its path with --binary or NATS_SERVER_BIN',
      },
    )
  } finally {
    await rm(folder, {recursive: true, force: true, maxRetries: 3})
    watch.release()
  }
}

/** After these errors, the next source is used. */
const UNAVAILABLE = new Set<number>([ExitCode.Unreachable, ExitCode.NotFound])

function sources({version, suite, timeout, tlsca, proxy, reporter}: InstallOptions) {
  const base = releasesUrl()
  const release = {
    name: 'release' as const,
    title: `the release from ${base}`,
    async fetch(folder: string) {
      const network = {
        tls: await openTls(resolveSettings({tlsca}, {}), reporter),
        proxy,
        timeout,
      }
      return fetchRelease(folder, base, await releaseVersion(base, version, network), network)
    },
  }

  const debian = {
    name: 'package' as const,
    title: "Debian's package with apt",
    fetch: (folder: string) => fetchPackage(folder, {version, suite, timeout}),
  }
  return suite ? [debian] : [release, debian]
}

/** Tests the server and moves it to the cache, unless the same version exists there. */
async function place(
  binary: string,
  folder: string,
  wanted?: string,
): Promise<{path: string; version: string}> {
  const version = await serverVersion(binary)
  if (!version) throw new CliError('the downloaded nats-server does not run on this machine')
  if (wanted !== undefined && !matchesVersion(wanted, version)) {
    throw new CliError(`the downloaded nats-server has version ${version}, not ${wanted}`)
  }

  const staged = join(folder, version)
  await mkdir(staged)
  renameFile(binary, join(staged, BINARY))

  const home = join(cacheFolder(), version)
  const path = join(home, BINARY)
  try {
    renameFile(staged, home)
  } catch (error) {
    // Another installation was faster: use its server if it works.
    if (!['ENOTEMPTY', 'EEXIST', 'EPERM'].includes((error as {code?: string}).code ?? '')) {
      throw error
    }
    if ((await serverVersion(path)) !== version) renameFile(join(staged, BINARY), path)
  }

  return {path, version}
}

/** NATS_SERVER_RELEASES is a mirror with the same layout. */
const RELEASES = 'https://github.com/nats-io/nats-server/releases'

const releasesUrl = () => (process.env.NATS_SERVER_RELEASES || RELEASES).replace(/\/+$/, '')

/** Returns the given version, or the newest, to which `latest` redirects. */
async function releaseVersion(
  base: string,
  wanted: string | undefined,
  {timeout, ...network}: Network,
): Promise<string> {
  if (wanted !== undefined) {
    if (/^\d+\.\d+\.\d+/.test(wanted)) return wanted
    throw new NotFoundError(
      `${base} needs a full version, such as 2.10.27, not the series ${wanted}`,
    )
  }

  const url = `${base}/latest`
  const late = new AbortController()
  const cancel = setDeadline(timeout, () => late.abort())
  const response = await sendHttpRequest(url, {...network, signal: late.signal})
    .finally(cancel)
    .catch((error) => {
      throw unreachable(url, error, late.signal, timeout)
    })
  response.destroy()

  const tag = /\/v(\d[^/]*)$/.exec(response.headers.location ?? '')?.[1]
  if (tag) return tag
  throw new CliError(`${url} does not redirect to a release`, {exitCode: ExitCode.Unreachable})
}

/**
 * Downloads a release to an empty folder, verifies its SHA-256 checksum, and returns the path of
 * the server.
 */
async function fetchRelease(
  folder: string,
  base: string,
  version: string,
  network: Network,
): Promise<string> {
  const name = `nats-server-v${version}-${system()}`
  const release = `${base}/download/v${version}`
  const sums = await text(body(`${release}/SHA256SUMS`, network))
  const published = parseChecksums(sums)

  // Some releases for Windows only have a zip file.
  const file = [`${name}.tar.gz`, `${name}.zip`].find((file) => published.has(file))
  if (!file) throw new NotFoundError(`${release} has no ${name}.tar.gz`)

  const archive = join(folder, file)
  const sum = await download(`${release}/${file}`, archive, network)
  if (sum !== published.get(file)) {
    throw new CliError(
      `${file} has a wrong checksum: its SHA-256 is ${sum}, not ${published.get(file)}`,
      {
        hint: 'the download is damaged or was changed; try again',
      },
    )
  }

  await runTool(archiver(), ['-xf', archive, '-C', folder, `${name}/${BINARY}`])
  return join(folder, name, BINARY)
}

/** Parses the output of sha256sum: the digest of each file in lower-case hex. */
export function parseChecksums(listing: string): Map<string, string> {
  const sums = new Map<string, string>()
  for (const [, digest, name] of listing.matchAll(/^([0-9a-f]{64}) [ *](.+?)\r?$/gim)) {
    if (name && digest) sums.set(name, digest.toLowerCase())
  }
  return sums
}

/** This system, as in the names of release archives. */
export function system(platform: string = SYSTEM, arch: string = process.arch): string {
  const systems: Record<string, string> = {win32: 'windows'}
  const machines: Record<string, string> = {
    x64: 'amd64',
    ia32: '386',
    arm: 'arm7',
    ppc64: 'ppc64le',
  }
  return `${systems[platform] ?? platform}-${machines[arch] ?? arch}`
}

async function download(url: string, file: string, network: Network): Promise<string> {
  const hash = createHash('sha256')
  const digest = async function* (chunks: AsyncIterable<Uint8Array>) {
    for await (const chunk of chunks) {
      hash.update(chunk)
      yield chunk
    }
  }
  await pipeline(body(url, network), digest, createWriteStream(file))
  return hash.digest('hex')
}

/** Downloads a URL in chunks. */
async function* body(url: string, {timeout, ...network}: Network): AsyncGenerator<Uint8Array> {
  const stall = new AbortController()
  const watch = () => setDeadline(timeout, () => stall.abort())
  let cancel = watch()
  try {
    const response = await followUrl(url, {...network, signal: stall.signal})
    if (response.statusCode === 404) throw new NotFoundError(`${url} does not exist`)
    if (response.statusCode !== 200) {
      throw new CliError(`${url} answers ${response.statusCode}`, {exitCode: ExitCode.Unreachable})
    }

    for await (const chunk of response) {
      cancel()
      cancel = watch()
      yield chunk
    }
  } catch (error) {
    throw unreachable(url, error, stall.signal, timeout)
  } finally {
    cancel()
    stall.abort()
  }
}

function unreachable(url: string, error: unknown, late: AbortSignal, timeout: number): CliError {
  if (error instanceof CliError) return error
  const {message, code} = error as NodeJS.ErrnoException
  const why = late.aborted ? `no data for ${timeout / 1000} s` : message || code
  const advice = isUnknownAuthority(error as Error) ? '; give its authority with --tlsca FILE' : ''
  return new CliError(`${url}: ${why}${advice}`, {exitCode: ExitCode.Unreachable, cause: error})
}
