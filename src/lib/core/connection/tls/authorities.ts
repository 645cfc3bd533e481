import {existsSync, readdirSync, readFileSync, statSync} from 'node:fs'
import {delimiter, join} from 'node:path'
import {authorityFiles, findCertificateStore} from '#core/os/platform.ts'
import {isUnknownAuthority} from './invalid-certificate.ts'

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

type Trust = {ca?: string[]; allowPartialTrustChain?: boolean}

/** As in Go, each certificate of these files is trusted, also that of an intermediate authority. */
const trustFiles = (ca: string[]): Trust => ({ca, allowPartialTrustChain: true})

/** The certificate authorities that connections trust. */
export class Authorities {
  private readonly store: ReturnType<typeof findCertificateStore>
  private readonly readStore: () => string[]
  /** The certificates of the keychain, once it was read. */
  private keychain?: string[]

  constructor(store = findCertificateStore(), readStore = readCertificateStore) {
    const {SSL_CERT_FILE} = process.env
    this.store = SSL_CERT_FILE && existsSync(SSL_CERT_FILE) ? undefined : store
    this.readStore = readStore
  }

  /** @param given the content of --tlsca, which replaces all others */
  read(given?: string): Trust {
    if (given) return trustFiles([given])
    return readSystemAuthorities(this.store === 'store' ? this.readStore() : (this.keychain ?? []))
  }

  /**
   * Reads the keychain of macOS if an error shows that it is needed. On a managed Mac, that can take
   * longer than a server waits for the handshake.
   *
   * @returns whether there are more authorities now
   */
  addKeychainAfter(error: Error): boolean {
    if (this.store !== 'keychain' || this.keychain || !isUnknownAuthority(error)) return false
    this.keychain = this.readStore()
    return this.keychain.length > 0
  }
}

/**
 * Reads SSL_CERT_FILE or the authorities of the system, the folders of SSL_CERT_DIR, and
 * NODE_EXTRA_CA_CERTS. Without any, those of the runtime apply.
 */
function readSystemAuthorities(stored: string[]): Trust {
  const {SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS} = process.env
  const system = SSL_CERT_FILE || authorityFiles().find((path) => existsSync(path))
  const files = [system, NODE_EXTRA_CA_CERTS].filter(
    (path): path is string => !!path && existsSync(path),
  )
  const authorities = files.map((path) => readFileSync(path, 'utf8'))
  if (SSL_CERT_DIR) authorities.push(...readFolders(SSL_CERT_DIR.split(delimiter), authorities))

  if (authorities.length === 0 && stored.length === 0) return {}

  // Passing any authorities turns off those of the runtime. So add these if the system has no file
  // of public ones. The store of Windows is not enough: it downloads most authorities only when
  // they are first needed.
  if (!system) authorities.push(...process.getBuiltinModule('node:tls').rootCertificates)
  // A store also has intermediate authorities that are only trusted through their roots.
  return stored.length > 0 ? {ca: [...authorities, ...stored]} : trustFiles(authorities)
}

/** The certificate store of Windows or the keychain of macOS. Node reads them from 22.15 on. */
function readCertificateStore(): string[] {
  const tls: object = process.getBuiltinModule('node:tls')
  return (tls as {getCACertificates?(type: string): string[]}).getCACertificates?.('system') ?? []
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
