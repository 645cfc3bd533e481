import {createHash} from 'node:crypto'
import {createWriteStream} from 'node:fs'
import type {IncomingMessage} from 'node:http'
import {join} from 'node:path'
import {text} from 'node:stream/consumers'
import {pipeline} from 'node:stream/promises'
import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {retry} from '#core/base/retry.ts'
import {setDeadline} from '#core/base/timer.ts'
import {followUrl, sendHttpRequest} from '#core/connection/download.ts'
import {shownUrl} from '#core/connection/settings/shown-urls.ts'
import {isUnknownAuthority} from '#core/connection/tls/invalid-certificate.ts'
import type {OpenTls} from '#core/connection/tls/tls.ts'
import {SYSTEM, tarProgram} from '#core/os/platform.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {BINARY} from './find.ts'
import {runTool} from './processes.ts'

/** `timeout` is the maximum time without data, in milliseconds. */
type Network = {tls: OpenTls; proxy?: string; timeout: number; reporter: Reporter}

/** A 5xx status or a broken transfer, after which another attempt may succeed. */
class TemporaryFailure extends CliError {}

const MAX_ATTEMPTS = 3
const RETRY_DELAY_MS = 500

/** The variable NATS_SERVER_RELEASES can name a mirror with the same layout instead. */
const RELEASES = 'https://github.com/nats-io/nats-server/releases'

export function releasesUrl(): string {
  const url = process.env.NATS_SERVER_RELEASES || RELEASES
  // In a password, a comma or a space would look like the end of the URL, and escape the masking.
  return url
    .replace(/.*@/s, (login) => login.replace(/[\s,]/g, encodeURIComponent))
    .replace(/\/+$/, '')
}

/** Returns the given version, or the newest, to which `latest` redirects. */
async function releaseVersion(
  base: string,
  wanted: string | undefined,
  network: Network,
): Promise<string> {
  if (wanted !== undefined) {
    if (/^\d+\.\d+\.\d+/.test(wanted)) return wanted
    throw new NotFoundError(
      `${base} needs a full version, such as 2.10.27, not the series ${wanted}`,
    )
  }

  return withRetries(() => findLatest(`${base}/latest`, network), network)
}

async function findLatest(url: string, {timeout, ...network}: Network): Promise<string> {
  const timedOut = new AbortController()
  const cancel = setDeadline(timeout, () => timedOut.abort())
  const response = await sendHttpRequest(url, {...network, signal: timedOut.signal})
    .finally(cancel)
    .catch((error) => {
      throw toDownloadError(url, error, timedOut.signal, timeout)
    })
  response.destroy()
  if ((response.statusCode ?? 0) >= 400) throw statusError(url, response)

  const tag = /\/v(\d[^/]*)$/.exec(response.headers.location ?? '')?.[1]
  if (tag) return tag
  throw new CliError(`${url} does not redirect to a release`, {exitCode: ExitCode.Unreachable})
}

/**
 * Downloads a release to an empty folder, verifies its SHA-256 checksum, and returns the path of
 * the server.
 */
export async function fetchRelease(
  folder: string,
  wanted: string | undefined,
  network: Network,
): Promise<string> {
  const base = releasesUrl()
  const version = await releaseVersion(base, wanted, network)
  const name = `nats-server-v${version}-${system()}`
  const release = `${base}/download/v${version}`
  const sums = await withRetries(() => text(fetchChunks(`${release}/SHA256SUMS`, network)), network)
  const published = parseChecksums(sums)

  // Some releases for Windows only have a zip file.
  const file = [`${name}.tar.gz`, `${name}.zip`].find((file) => published.has(file))
  if (!file) throw new NotFoundError(`${release} has no ${name}.tar.gz`)

  const archive = join(folder, file)
  const sum = await withRetries(() => download(`${release}/${file}`, archive, network), network)
  if (sum !== published.get(file)) {
    throw new CliError(
      `checksum mismatch for ${file}: its SHA-256 is ${sum}, not ${published.get(file)}`,
      {
        hint: 'the download is damaged or was changed; try again',
      },
    )
  }

  await runTool(tarProgram(), ['-xf', archive, '-C', folder, `${name}/${BINARY}`])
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

/** This system, as in the names of release archives: `linux-amd64`. */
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

/** Saves a URL in a file, and returns its SHA-256 checksum. */
async function download(url: string, file: string, network: Network): Promise<string> {
  const hash = createHash('sha256')
  const digest = async function* (chunks: AsyncIterable<Uint8Array>) {
    for await (const chunk of chunks) {
      hash.update(chunk)
      yield chunk
    }
  }
  await pipeline(fetchChunks(url, network), digest, createWriteStream(file))
  return hash.digest('hex')
}

/** The timeout starts again with each chunk. */
async function* fetchChunks(
  url: string,
  {timeout, ...network}: Network,
): AsyncGenerator<Uint8Array> {
  const stall = new AbortController()
  const startDeadline = () => setDeadline(timeout, () => stall.abort())
  let cancel = startDeadline()
  try {
    const response = await followUrl(url, {...network, signal: stall.signal})
    if (response.statusCode === 404) throw new NotFoundError(`${url} does not exist`)
    if (response.statusCode !== 200) throw statusError(url, response)

    for await (const chunk of response) {
      cancel()
      cancel = startDeadline()
      yield chunk
    }
  } catch (error) {
    throw toDownloadError(url, error, stall.signal, timeout)
  } finally {
    cancel()
    stall.abort()
  }
}

/** Repeats a request after a `TemporaryFailure`, up to `MAX_ATTEMPTS` attempts in all. */
function withRetries<T>(request: () => Promise<T>, {reporter}: Network): Promise<T> {
  let failures = 0
  const shouldRetry = (error: unknown) => {
    if (!(error instanceof TemporaryFailure) || ++failures === MAX_ATTEMPTS) return false
    reporter.notice(`${error.message}; trying again`)
    return true
  }
  return retry(request, {timeout: Infinity, interval: RETRY_DELAY_MS, shouldRetry})
}

function statusError(url: string, {statusCode = 0, statusMessage = ''}: IncomingMessage): CliError {
  const Failure = statusCode >= 500 ? TemporaryFailure : CliError
  const status = `${statusCode} ${statusMessage}`.trim()
  return new Failure(`${shownUrl(url)} answers ${status}`, {exitCode: ExitCode.Unreachable})
}

function toDownloadError(
  url: string,
  error: unknown,
  timedOut: AbortSignal,
  timeout: number,
): CliError {
  if (error instanceof CliError) return error
  const {message, code} = error as NodeJS.ErrnoException
  const options = {exitCode: ExitCode.Unreachable, cause: error}
  const shown = shownUrl(url)
  if (timedOut.aborted) return new CliError(`${shown}: no data for ${timeout / 1000} s`, options)
  if (code === 'ECONNRESET') {
    return new TemporaryFailure(`${shown}: the connection was lost`, options)
  }

  const advice = isUnknownAuthority(error as Error) ? '; give its authority with --tlsca FILE' : ''
  return new CliError(`${shown}: ${message || code}${advice}`, options)
}
