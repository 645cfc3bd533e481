import {X509Certificate} from 'node:crypto'
import type {DetailedPeerCertificate} from 'node:tls'
import {type CertificateFields, readFields} from './x509.ts'

export type Certificate = CertificateFields & {x509: X509Certificate}

const PEM = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----([^-]+)-----END/g

/** The certificates in PEM texts as DER. They are not parsed, which is slow for a whole system. */
export const decodeCertificates = (texts: readonly string[]): Buffer[] =>
  [...texts.join('\n').matchAll(PEM)].map(([, base64]) => Buffer.from(base64!, 'base64'))

/**
 * The certificate of a server and those of its issuers, as DER. The runtime links them by their
 * names alone.
 */
export function listCertificateChain(peer: DetailedPeerCertificate): Buffer[] {
  const chain: Buffer[] = []
  // A root certificate is its own issuer.
  for (
    let at = peer;
    at?.raw && !chain.some((raw) => raw.equals(at.raw));
    at = at.issuerCertificate
  ) {
    chain.push(at.raw)
  }
  return chain
}

/**
 * The chains of signatures from the server's certificate to a trusted one. The runtime does not
 * tell which chain it has verified, and a server may send certificates that are no part of it.
 *
 * The first argument is a certificate and its issuers, in that order. A chain either goes directly
 * to a trusted authority, or through the next of those issuers.
 *
 * @param trusted as DER. Parsing all authorities of a system is slow, so their bytes are searched.
 */
export function findChains([first, ...rest]: Certificate[], trusted: Buffer[]): Certificate[][] {
  if (!first) return []
  // The certificate itself is trusted. This is `includes` and not `equals`, because a TRUSTED
  // CERTIFICATE of OpenSSL has its trust settings after the certificate.
  if (trusted.some((der) => der.includes(first.x509.raw))) return [[first]]

  const hasSignedFirst = ({x509}: Certificate) =>
    first.x509.checkIssued(x509) && first.x509.verify(x509.publicKey)
  // An authority contains the encoded name of the issuer as its subject. This search only selects
  // what to parse: the signature decides.
  const candidates = trusted.filter((der) => der.includes(first.issuer)).flatMap(parseIfValid)
  const direct = candidates.filter(hasSignedFirst).map((authority) => [first, authority])

  const [next] = rest
  // If the next issuer is a trusted authority itself, its chain is among the direct ones.
  if (!next || direct.some(([, authority]) => authority!.x509.raw.equals(next.x509.raw))) {
    return direct
  }
  const chainsOfNext = hasSignedFirst(next) ? findChains(rest, trusted) : []
  // An issuer must be a CA, unless it is trusted itself.
  const valid = chainsOfNext.filter((chain) => chain.length === 1 || next.x509.ca)
  return [...direct, ...valid.map((chain) => [first, ...chain])]
}

export function parseCertificate(der: Buffer): Certificate {
  const x509 = new X509Certificate(der)
  return {x509, ...readFields(x509.raw)}
}

function parseIfValid(der: Buffer): Certificate[] {
  try {
    return [parseCertificate(der)]
  } catch {
    return []
  }
}
