import {UsageError} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Tls, TlsOptions} from '#core/wire/server.ts'
import {shownLocation} from '../login/location.ts'
import {openSecret} from '../login/secrets.ts'
import {describeSource, type Setting, type Settings} from '../settings/settings.ts'
import type {Authorities} from './authorities.ts'
import type {Contents, File} from './files.ts'

export type OpenTls = Tls & {
  /** The name that the certificates of all servers must have: --tlsname. */
  name?: string
  /** The client certificate of the last `options`, as PEM. */
  getClientCertificate(): string | undefined
  /** After an error: whether the next `options` has more authorities, so that a retry may help. */
  trustMore(error: Error): boolean
}

/** The settings whose empty file was reported. A benchmark opens them for each client. */
const reportedEmpty = new WeakSet<Setting>()

/**
 * Checks the TLS files, which each connection reads again.
 *
 * @param reporter gets a line about a file or certificate that is accepted, but should be replaced
 * @throws UsageError if a file cannot be read, or has the wrong content
 */
export async function openTls(settings: Settings, reporter: Reporter): Promise<OpenTls> {
  const {tlsca, tlscert, tlskey, tlsname, tlsfirst, server} = settings
  const required =
    Boolean(tlsca || tlscert || tlsname || tlsfirst.value) ||
    server.value.some(({scheme}) => scheme === 'tls')
  checkPair(settings)

  const readCa = await openFile(tlsca, 'tlsca', reporter)
  const readCert = await openFile(tlscert, 'tlscert', reporter)
  const readKey = await openFile(tlskey, 'tlskey', reporter)
  let authorities: Authorities | undefined
  let loaded: {contents: Contents; options: TlsOptions} | undefined

  const options = async () => {
    const contents = {ca: readCa(), cert: readCert(), key: readKey()}
    const isSame = JSON.stringify(contents) === JSON.stringify(loaded?.contents)
    if (loaded && isSame) return loaded.options

    const {checkContents} = await import('./files.ts')
    if (contents.ca || contents.cert) checkContents(contents, settings)
    const {Authorities} = await import('./authorities.ts')
    const {createCertificateCheck} = await import('./verify.ts')
    authorities ??= new Authorities()
    const trust = authorities.read(contents.ca)
    const checkServerIdentity = createCertificateCheck(trust.ca, reporter)
    loaded = {
      contents,
      options: {...contents, ...trust, rejectUnauthorized: true, checkServerIdentity},
    }
    return loaded.options
  }
  // Once connected, a server waits only two seconds for the handshake.
  if (required) await options()

  return {
    required,
    first: tlsfirst.value,
    name: tlsname?.value,
    options,
    getClientCertificate: () => loaded?.contents.cert || undefined,
    trustMore(error) {
      if (!authorities?.addMoreAfter(error, loaded?.contents.ca)) return false
      loaded = undefined
      return true
    },
  }
}

/** Opens a connection, and once more if it failed for lack of authorities that can be added. */
export async function withTlsOptions<T>(
  tls: OpenTls,
  connect: (options: TlsOptions) => Promise<T>,
): Promise<T> {
  const options = await tls.options()
  try {
    return await connect(options)
  } catch (error) {
    // Another connection may have added them meanwhile.
    tls.trustMore(error as Error)
    const more = await tls.options()
    if (more === options) throw error
    return connect(more)
  }
}

function checkPair({tlscert, tlskey}: Settings): void {
  if (tlscert && !tlskey) {
    throw new UsageError(
      `${describeSource(tlscert, 'tlscert')} needs its key`,
      'give --tlskey as well',
    )
  }
  if (tlskey && !tlscert) {
    throw new UsageError(
      `${describeSource(tlskey, 'tlskey')} needs its certificate`,
      'give --tlscert as well',
    )
  }
}

async function openFile(
  setting: Setting | undefined,
  flag: File,
  reporter: Reporter,
): Promise<() => string | undefined> {
  if (!setting) return () => undefined

  const read = await openSecret(setting, flag)
  if (read() === '' && !reportedEmpty.has(setting)) {
    reportedEmpty.add(setting)
    const file = `${describeSource(setting, flag)}: ${shownLocation(setting.value)}`
    const effect =
      flag === 'tlsca' ? "the system's authorities are trusted" : 'no client certificate is used'
    reporter.warn(`${file} is empty, so ${effect}`)
  }
  return read
}
