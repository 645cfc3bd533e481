// Without --tlsca, connections trust the file of the system (or SSL_CERT_FILE), SSL_CERT_DIR and
// NODE_EXTRA_CA_CERTS. Each system also has a "store" with more authorities. That of Windows
// (`store`) is read at once. The `keychain` of macOS and the `folders` of other systems are slow to
// read, so they are only added after a server has shown a certificate of an unknown authority.
import {existsSync, readdirSync, statSync} from 'node:fs'
import {delimiter, join} from 'node:path'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {readWhole} from '#core/os/files.ts'
import {AUTHORITY_FOLDERS, authorityFiles, findCertificateStore} from '#core/os/platform.ts'
import {isUnknownAuthority} from './invalid-certificate.ts'

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

type TrustOptions = {ca?: string[]; allowPartialTrustChain?: boolean}
/** Certificates from the store of Windows or the keychain, and from the folders of the system. */
type SystemCertificates = {fromStore?: string[]; fromFolders?: string[]}

/** As in Go, each certificate of these files is trusted, also that of an intermediate authority. */
const trustEach = (ca: string[]): TrustOptions => ({ca, allowPartialTrustChain: true})

/** The certificate authorities that connections trust. */
export class Authorities {
  /** Undefined if a variable replaces the authorities of the system. */
  private readonly store: ReturnType<typeof findCertificateStore> | undefined
  private readonly readStore: () => string[]
  /** The certificates of the keychain or the folders, once they were read. */
  private lateCertificates?: string[]

  constructor(store = findCertificateStore(), readStore = readCertificateStore) {
    const {SSL_CERT_FILE, SSL_CERT_DIR} = process.env
    // Either variable replaces the folders. Only the file replaces a store or keychain.
    const isReplaced = SSL_CERT_FILE || (store === 'folders' && SSL_CERT_DIR)
    this.store = isReplaced ? undefined : store
    this.readStore = readStore
  }

  /**
   * @param tlsca the content of --tlsca, which replaces all others
   * @throws CliError (5) if SSL_CERT_FILE cannot be read
   */
  read(tlsca?: string): TrustOptions {
    const {store, lateCertificates = []} = this
    if (tlsca) return trustEach([tlsca])
    if (store === 'folders') return readSystemAuthorities({fromFolders: lateCertificates})
    return readSystemAuthorities({
      fromStore: store === 'store' ? this.readStore() : lateCertificates,
    })
  }

  /**
   * Reads the keychain of macOS or the folders of the system if an error shows that they are
   * needed. The folders would delay every start. On a managed Mac, the keychain can take longer
   * than a server waits for the handshake.
   *
   * @param tlsca the content of --tlsca; undefined without that setting. With an empty file, the
   *   usual authorities apply, but not the folders.
   * @returns whether there are more authorities now
   */
  addMoreAfter(error: Error, tlsca?: string): boolean {
    const {store} = this
    if (tlsca || (tlsca === '' && store === 'folders')) return false
    const hasUnreadStore = (store === 'keychain' || store === 'folders') && !this.lateCertificates
    if (!hasUnreadStore || !isUnknownAuthority(error)) return false

    this.lateCertificates =
      store === 'keychain' ? this.readStore() : readFolders(AUTHORITY_FOLDERS, this.read().ca ?? [])
    return this.lateCertificates.length > 0
  }
}

/**
 * Reads SSL_CERT_FILE or the authorities of the system, the folders of SSL_CERT_DIR, and
 * NODE_EXTRA_CA_CERTS. Without any authorities, the result is empty, so that those of the runtime
 * apply.
 */
function readSystemAuthorities({
  fromStore = [],
  fromFolders = [],
}: SystemCertificates): TrustOptions {
  const {SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS} = process.env
  const systemPath = SSL_CERT_FILE || authorityFiles().find((path) => existsSync(path))
  const authorities = systemPath ? [readSystemFile(systemPath)] : []
  // Like the runtimes, go on without a file that cannot be read.
  const extra = NODE_EXTRA_CA_CERTS && readText(NODE_EXTRA_CA_CERTS)
  if (extra) authorities.push(extra)
  if (SSL_CERT_DIR) authorities.push(...readFolders(SSL_CERT_DIR.split(delimiter), authorities))
  authorities.push(...fromFolders)

  if (authorities.length === 0 && fromStore.length === 0) return {}

  // Passing any authorities turns off those of the runtime. So add these if the system has no file
  // of public ones. The store of Windows is not enough: it downloads most authorities only when
  // they are first needed.
  if (!systemPath) authorities.push(...process.getBuiltinModule('node:tls').rootCertificates)
  // A store also has intermediate authorities that are only trusted through their roots.
  return fromStore.length > 0 ? {ca: [...authorities, ...fromStore]} : trustEach(authorities)
}

/** Going on without this file would trust the authorities of the runtime in its place. */
function readSystemFile(path: string): string {
  try {
    return readWhole(path).toString()
  } catch (error) {
    throw new CliError(`cannot read the authorities in ${path}: ${(error as Error).message}`, {
      exitCode: ExitCode.Unreachable,
      hint: 'set SSL_CERT_FILE to a readable file; SSL_CERT_DIR takes a folder',
    })
  }
}

/** The certificate store of Windows or the keychain of macOS. */
function readCertificateStore(): string[] {
  return process.getBuiltinModule('node:tls').getCACertificates('system')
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

function readText(path: string): string {
  try {
    return statSync(path).isFile() ? readWhole(path).toString() : ''
  } catch {
    return ''
  }
}

const readCertificates = (path: string): string[] => readText(path).match(CERTIFICATE) ?? []

function isCertificate(text: string): boolean {
  const {X509Certificate} = process.getBuiltinModule('node:crypto')
  try {
    new X509Certificate(text)
    return true
  } catch {
    return false
  }
}
