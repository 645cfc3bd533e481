// Reads the contents of --tlsca, --tlscert and --tlskey.
import type {SecureContextOptions} from 'node:tls'
import {UsageError} from '#core/base/errors.ts'
import {shownLocation} from '../login/location.ts'
import {describeSource, type Setting, type Settings} from '../settings/settings.ts'

export type File = 'tlsca' | 'tlscert' | 'tlskey'
export type Contents = {ca?: string; cert?: string; key?: string}

type ClientCertificate = {
  /** The subject and the alternative names, as text. */
  names: string
  validFrom: Date
  validTo: Date
}

export function readClientCertificate(pem: string): ClientCertificate {
  const {X509Certificate} = process.getBuiltinModule('node:crypto')
  const {subject, subjectAltName, validFrom, validTo} = new X509Certificate(pem)
  const names = [subject?.split('\n').reverse().join(','), subjectAltName]
  return {
    names: names.filter(Boolean).join('; '),
    validFrom: new Date(validFrom),
    validTo: new Date(validTo),
  }
}

/** @throws UsageError that names the file with the wrong content */
export function checkContents(given: Contents, {tlsca, tlscert, tlskey}: Settings) {
  const {createSecureContext} = process.getBuiltinModule('node:tls')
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
      // Only Node checks this.
      if (tlscert && String(error).includes('key too small')) {
        fail(tlscert, 'tlscert', 'has a key that is too short; RSA needs at least 2,048 bits')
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
    fail(tlskey, 'tlskey', 'does not contain an unencrypted private key')
  }

  if (tlskey && given.cert && !isValid({cert: given.cert, key: given.key})) {
    fail(tlskey, 'tlskey', 'is not the key of the certificate')
  }
}
