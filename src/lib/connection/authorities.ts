import {existsSync, readdirSync, readFileSync, statSync} from 'node:fs'
import {delimiter, join} from 'node:path'

/** The certificate authorities of the system, in the places where Go searches for them. */
const SYSTEM_ROOTS = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
]

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/**
 * Reads SSL_CERT_FILE or the authorities of the system, the folders of SSL_CERT_DIR, and
 * NODE_EXTRA_CA_CERTS.
 *
 * @returns undefined if there are none, to use those of the runtime
 */
export function readSystemAuthorities(): string[] | undefined {
  const {SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS} = process.env
  const system = SSL_CERT_FILE || SYSTEM_ROOTS.find((path) => existsSync(path))
  const files = [system, NODE_EXTRA_CA_CERTS].filter(
    (path): path is string => !!path && existsSync(path),
  )
  const authorities = files.map((path) => readFileSync(path, 'utf8'))
  if (SSL_CERT_DIR) authorities.push(...readFolders(SSL_CERT_DIR.split(delimiter), authorities))

  if (authorities.length === 0) return undefined
  if (system) return authorities
  // A list replaces the authorities of the runtime, which are the only public ones on a system
  // without such a file.
  return [...process.getBuiltinModule('node:tls').rootCertificates, ...authorities]
}

/**
 * Returns the certificates that are not in `known`: /etc/ssl/certs has each three times, and
 * parsing is slow.
 */
function readFolders(folders: string[], known: string[]): string[] {
  const certificates = new Set(folders.flatMap(listFiles).flatMap(readCertificates))
  for (const certificate of known.join('\n').match(CERTIFICATE) ?? []) {
    certificates.delete(certificate)
  }
  return [...certificates].filter(isCertificate)
}

// Like Go, the functions below skip what they cannot read: these folders also hold keys, subfolders
// and dead links.

function listFiles(folder: string): string[] {
  try {
    return readdirSync(folder).map((name) => join(folder, name))
  } catch {
    return []
  }
}

function readCertificates(path: string): string[] {
  try {
    if (!statSync(path).isFile()) return []
    return readFileSync(path, 'utf8').match(CERTIFICATE) ?? []
  } catch {
    return []
  }
}

function isCertificate(text: string): boolean {
  const {X509Certificate} = process.getBuiltinModule('node:crypto')
  try {
    new X509Certificate(text)
    return true
  } catch {
    return false
  }
}
