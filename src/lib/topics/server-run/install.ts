import {mkdir, mkdtemp, rm} from 'node:fs/promises'
import {join} from 'node:path'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {shownUrl} from '#core/connection/settings/shown-urls.ts'
import {isUnknownAuthority} from '#core/connection/tls/invalid-certificate.ts'
import {openTls} from '#core/connection/tls/tls.ts'
import {renameFile} from '#core/os/platform.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {fetchPackage, type Suite} from './apt.ts'
import {BINARY, cacheFolder, findCached, matchesVersion, serverVersion} from './find.ts'
import {cleanUpAtExit} from './processes.ts'
import {fetchRelease, releasesUrl} from './release.ts'

type InstallOptions = {
  /** A version (`2.10.27`) or a series (`2.10`); the newest by default. */
  version?: string
  /** Take the package of this Debian suite, instead of the release or a cached server. */
  suite?: Suite
  /** Maximum time without data, in milliseconds. */
  timeout: number
  /** The authority to trust in place of those of the system. */
  tlsca?: string
  /** The authority to trust if those of the system do not know the certificate. */
  fallbackTlsca?: string
  /** The HTTP proxy in place of that of the environment. */
  proxy?: string
  reporter: Reporter
}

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
  const cleanup = cleanUpAtExit({folder})
  try {
    const failures: CliError[] = []
    for (const source of sources(options)) {
      try {
        reporter.notice(`downloading ${source.title}`)
        const downloadFolder = join(folder, source.name)
        await mkdir(downloadFolder)
        return {
          ...(await moveToCache(await source.fetch(downloadFolder), folder, version)),
          source: source.name,
        }
      } catch (error) {
        if (!(error instanceof CliError) || !UNAVAILABLE.has(error.exitCode)) throw error
        failures.push(error)
      }
    }

    throw new CliError(
      ['no nats-server could be installed', ...failures.map(({message}) => message)].join('\n  '),
      {
        exitCode: failures[0]!.exitCode,
        hint: 'install nats-server manually, and put it in PATH or set NATS_SERVER_BIN to its path',
      },
    )
  } finally {
    await rm(folder, {recursive: true, force: true, maxRetries: 3})
    cleanup.release()
  }
}

/** After these errors, the next source is used. */
const UNAVAILABLE = new Set<number>([ExitCode.Unreachable, ExitCode.NotFound])

function sources(options: InstallOptions) {
  const {version, suite, timeout, fallbackTlsca, proxy, reporter} = options
  const fetchTrusting = async (folder: string, tlsca?: string) => {
    const tls = await openTls(resolveSettings({tlsca}, {}), reporter)
    return fetchRelease(folder, version, {tls, proxy, timeout, reporter})
  }

  const release = {
    name: 'release' as const,
    title: `the release from ${shownUrl(releasesUrl())}`,
    fetch: (folder: string) =>
      fetchTrusting(folder, options.tlsca).catch((error) => {
        if (!fallbackTlsca || !isUnknownAuthority(error.cause ?? error)) throw error
        return fetchTrusting(folder, fallbackTlsca)
      }),
  }

  const debian = {
    name: 'package' as const,
    title: "Debian's package with apt",
    fetch: (folder: string) => fetchPackage(folder, {version, suite, timeout}),
  }
  return suite ? [debian] : [release, debian]
}

/** Tests the server and moves it to the cache, unless the same version exists there. */
async function moveToCache(
  binary: string,
  tempFolder: string,
  wanted?: string,
): Promise<{path: string; version: string}> {
  const version = await serverVersion(binary)
  if (!version) throw new CliError('the downloaded nats-server does not run on this machine')
  if (wanted !== undefined && !matchesVersion(wanted, version)) {
    throw new CliError(`the downloaded nats-server has version ${version}, not ${wanted}`)
  }

  const staged = join(tempFolder, version)
  await mkdir(staged)
  renameFile(binary, join(staged, BINARY))

  const versionFolder = join(cacheFolder(), version)
  const path = join(versionFolder, BINARY)
  try {
    renameFile(staged, versionFolder)
  } catch (error) {
    // Another installation was faster: use its server if it works.
    if (!['ENOTEMPTY', 'EEXIST', 'EPERM'].includes((error as {code?: string}).code ?? '')) {
      throw error
    }
    if ((await serverVersion(path)) !== version) renameFile(join(staged, BINARY), path)
  }

  return {path, version}
}
