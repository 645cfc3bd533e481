// The runtime verifies the chain of a server's certificate before it calls `checkServerIdentity`.
// But Node and Bun accept names, signatures and keys that Go refuses. So this file checks the host
// name in their place, and adds the rules of Go. To do so, it has to find the verified chain again.
import {isIP} from 'node:net'
import type {DetailedPeerCertificate, PeerCertificate} from 'node:tls'
import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {
  type Certificate,
  decodeCertificates,
  findChains,
  listCertificateChain,
  parseCertificate,
} from './chain.ts'

/**
 * The server's certificate comes first. If `reachesTrusted` is true, the last certificate is a
 * trusted one. If not, the runtime has verified a chain, but only the presented part is known.
 */
type Chain = {certificates: Certificate[]; reachesTrusted: boolean}

/** The values of `CertificateFields.signatureAlgorithm` that Go accepts. */
const STRONG_SIGNATURES = [
  /^2a864886f70d01010[bcd]$/, // RSA with SHA-256, SHA-384 or SHA-512
  /^60864801650304020[123]$/, // RSA-PSS with these
  /^2a8648ce3d04030[234]$/, // ECDSA with these
  /^2b6570$/, // Ed25519
]
const STRONG_CURVES = ['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1']
const MIN_RSA_BITS = 1024

/** Each host gets one warning, because a command may connect to it many times. */
const warnedHosts = new Set<string>()

/**
 * Creates the `checkServerIdentity` of all TLS connections.
 *
 * @param authorities the trusted certificates as PEM, unless they are those of the runtime
 */
export function createCertificateCheck(authorities: string[] | undefined, reporter: Reporter) {
  // An `import` of `rootCertificates` would read them even if they are not used, which is slow.
  const trusted = decodeCertificates(
    authorities ?? process.getBuiltinModule('node:tls').rootCertificates,
  )

  return (host: string, peer: PeerCertificate): Error | undefined => {
    try {
      checkHost(host, chooseChain(peer as DetailedPeerCertificate, trusted), reporter)
      return undefined
    } catch (error) {
      if (error instanceof CliError) return error
      return certificateError(
        `cannot be read: ${(error as Error).message}`,
        'replace it on the server',
      )
    }
  }
}

const certificateError = (problem: string, hint: string): CliError =>
  new CliError(`the server certificate ${problem}`, {exitCode: ExitCode.Unreachable, hint})

/** @throws CliError if every chain is weak */
function chooseChain(peer: DetailedPeerCertificate, trusted: Buffer[]): Chain {
  const presented = listCertificateChain(peer).map(parseCertificate)
  const chains = findChains(presented, trusted).map((certificates) => ({
    certificates,
    reachesTrusted: true,
  }))
  // Node leaves out issuers that a server sends in the wrong order, and a runtime may have more
  // authorities than it lists.
  const presentedOnly = {certificates: presented, reachesTrusted: false}

  const strongChain = chains.find((one) => !findWeakness(one))
  const chain = strongChain ?? chains[0] ?? presentedOnly
  const weakness = findWeakness(chain)
  if (weakness) throw certificateError(weakness, 'replace it on the server')
  return chain
}

function findWeakness({certificates, reachesTrusted}: Chain): string | undefined {
  for (const [index, certificate] of certificates.entries()) {
    const {signatureAlgorithm} = certificate
    const messageStart = index === 0 ? 'has' : 'has an authority with'
    if (!hasStrongKey(certificate)) return `${messageStart} a weak or unsupported key`

    // Nothing depends on the signature of the root, and old roots have SHA-1.
    const isLast = index === certificates.length - 1
    const isRoot = isLast && (reachesTrusted || isSelfIssued(certificate))
    const isStrong = STRONG_SIGNATURES.some((pattern) => pattern.test(signatureAlgorithm))
    if (!isStrong && !isRoot) return `${messageStart} a weak or unsupported signature`
  }
}

const isSelfIssued = ({x509}: Certificate): boolean => x509.subject === x509.issuer

function hasStrongKey({x509}: Certificate): boolean {
  const {asymmetricKeyType: type, asymmetricKeyDetails: details} = x509.publicKey
  if (type === 'rsa') return (details?.modulusLength ?? 0) >= MIN_RSA_BITS
  if (type === 'ec') return STRONG_CURVES.includes(details?.namedCurve ?? '')
  return type === 'ed25519'
}

/** @throws CliError unless the first certificate of the chain is for the host */
function checkHost(host: string, chain: Chain, reporter: Reporter): void {
  const {x509, alternativeNames} = chain.certificates[0]!
  if (!alternativeNames) {
    checkCommonName(host, chain, reporter)
    return
  }

  const {hosts, addresses} = alternativeNames
  const isForHost = isIP(host)
    ? addresses.some((address) => formatIp(address) === normalizeIp(host))
    : hosts.some((pattern) => matchesHost(pattern, host))
  if (!isForHost) {
    throw wrongHostError(host, x509.subjectAltName?.replace(/(DNS|IP Address):/g, '') ?? '')
  }

  // The runtimes check the constraints, but compare a wildcard as it is written. So they let
  // `*.a.test` pass for `n.a.test`, even if that host is excluded.
  const constraints = listConstraints(chain)
  if (constraints.some(({excludedHosts}) => excludedHosts.some((one) => coversHost(one, host)))) {
    throw certificateError(
      `has an authority that is not allowed to sign for ${host}`,
      'use another certificate authority',
    )
  }
}

/** Unlike Go, this accepts a certificate without alternative names, but warns about it. */
function checkCommonName(host: string, chain: Chain, reporter: Reporter): void {
  const {x509} = chain.certificates[0]!
  const commonNames = [...(x509.subject ?? '').matchAll(/^CN=(.*)$/gm)].map(([, name]) => name!)
  // A wildcard for a whole top-level domain, such as `*.com`, matches nothing.
  const isForHost = (name: string) => !/^\*\.[^.]*$/.test(name) && matchesHost(name, host)
  if (isIP(host) || !commonNames.some(isForHost)) throw wrongHostError(host, commonNames.join(', '))

  const remedy = `reissue it with the subject alternative name DNS:${host}`
  // Constraints apply to alternative names, so a common name would get around them.
  if (listConstraints(chain).length > 0) {
    throw certificateError(
      'has no alternative name, and its authority has name constraints',
      remedy,
    )
  }
  if (!chain.reachesTrusted) {
    throw certificateError(
      'has no alternative name, and its chain cannot be checked for name constraints',
      remedy,
    )
  }
  if (warnedHosts.has(host)) return
  warnedHosts.add(host)
  reporter.warn(
    `the certificate of ${host} has only a common name, which the Go client rejects; ${remedy}`,
  )
}

const listConstraints = ({certificates}: Chain) =>
  certificates.flatMap(({nameConstraints}) => nameConstraints ?? [])

const wrongHostError = (host: string, names: string): CliError =>
  certificateError(
    `is not valid for ${host}, only for ${names || 'another name'}`,
    'use one of its names in the URL; behind a port-forward or an IP address, pass that name as --tlsname HOST',
  )

/** Only ASCII, because some other letters become ASCII in lower case. */
const toAsciiLowerCase = (name: string) => name.replace(/[A-Z]/g, (letter) => letter.toLowerCase())
const normalizeHost = (host: string) => toAsciiLowerCase(host).replace(/\.$/, '')

/** The pattern may be the host with or without its final dot, or with `*` as its first label. */
function matchesHost(pattern: string, host: string): boolean {
  const [wanted, name] = [toAsciiLowerCase(pattern), normalizeHost(host)]
  return [toAsciiLowerCase(host), name, name.replace(/^\w[\w-]*\./, '*.')].includes(wanted)
}

/** A constraint covers its domain and the names below it; with a leading dot, only the latter. */
function coversHost(constraint: string, host: string): boolean {
  const domain = toAsciiLowerCase(constraint)
  const name = normalizeHost(host)
  return name === domain || name.endsWith(domain.startsWith('.') ? domain : `.${domain}`)
}

function formatIp(address: Buffer): string {
  if (address.length === 4) return normalizeIp(address.join('.'))
  return address.length === 16 ? normalizeIp(address.toString('hex').match(/.{4}/g)!.join(':')) : ''
}

/** As in Go, an IPv4 address equals its form in IPv6. */
const normalizeIp = (address: string): string =>
  new URL(`http://[${address.includes(':') ? '' : '::ffff:'}${address}]`).hostname
