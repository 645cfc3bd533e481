import type {SecureContextOptions} from 'node:tls'
import {UsageError} from '../../base/errors.ts'
import type {Tls, TlsOptions} from '../../wire/server.ts'
import {embedded, readLocation, shownLocation} from '../login/location.ts'
import {describeSource, type Setting, type Settings} from '../settings/settings.ts'

type File = 'tlsca' | 'tlscert' | 'tlskey'

/** @param warn gets a line about a certificate that is accepted, but should be replaced */
export async function loadTls(settings: Settings, warn: (text: string) => void): Promise<Tls> {
  const {tlsca, tlscert, tlskey, tlsfirst, server} = settings
  const required =
    Boolean(tlsca || tlscert || tlsfirst.value) || server.value.some(({scheme}) => scheme === 'tls')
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

  const given = {
    ca: read(tlsca, 'tlsca'),
    cert: read(tlscert, 'tlscert'),
    key: read(tlskey, 'tlskey'),
  }
  if (given.ca || given.cert) await check(given, settings)

  const loadOptions = async (): Promise<TlsOptions> => {
    const {readSystemAuthorities, trustFiles} = await import('./authorities.ts')
    const {createCertificateCheck} = await import('./verify.ts')
    const trust = given.ca ? trustFiles([given.ca]) : readSystemAuthorities()
    const checkServerIdentity = createCertificateCheck(trust.ca, warn)
    return {...given, ...trust, rejectUnauthorized: true, checkServerIdentity}
  }
  // Once connected, a server waits only two seconds for the handshake.
  let options = required ? Promise.resolve(await loadOptions()) : undefined

  return {
    required,
    first: tlsfirst.value,
    options: () => {
      options ??= loadOptions()
      return options
    },
  }
}

async function check(
  given: {ca?: string; cert?: string; key?: string},
  {tlsca, tlscert, tlskey}: Settings,
) {
  const {createSecureContext} = await import('node:tls')
  const isValid = (options: SecureContextOptions) => {
    try {
      createSecureContext(options)
      return true
    } catch (error) {
      // Only the runtime of the executable checks this.
      if (tlscert && String(error).includes('KEY_USAGE_BIT_INCORRECT')) {
        fail(
          tlscert,
          'tlscert',
          'lacks the key usage digitalSignature; issue it again with that usage',
        )
      }
      return false
    }
  }

  const fail = (setting: Setting, flag: File, problem: string) => {
    throw new UsageError(
      `${describeSource(setting, flag)}: ${shownLocation(setting.value)} ${problem}`,
    )
  }

  if (tlsca && given.ca && !(given.ca.includes('-----BEGIN') && isValid({ca: given.ca}))) {
    fail(tlsca, 'tlsca', 'contains no certificate')
  }

  if (tlscert && given.cert && !isValid({cert: given.cert})) {
    fail(tlscert, 'tlscert', 'contains no certificate')
  }

  if (tlskey && given.key && !isValid({key: given.key})) {
    fail(tlskey, 'tlskey', 'contains no private key without a passphrase')
  }

  if (tlskey && given.cert && !isValid({cert: given.cert, key: given.key})) {
    fail(tlskey, 'tlskey', 'is not the key of the certificate')
  }
}

function read(setting: Setting | undefined, flag: File): string | undefined {
  if (!setting) return undefined
  if (setting.value.startsWith('data:')) return embedded(setting.value)
  return readLocation(setting.value, describeSource(setting, flag))
}
