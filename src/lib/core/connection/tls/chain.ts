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
 */
export function findChains([first, ...rest]: Certificate[], trusted: Buffer[]): Certificate[][] {
  if (!first) return []
  if (trusted.some((der) => der.includes(first.x509.raw))) return [[first]]

  const hasSigned = ({x509}: Certificate) =>
    first.x509.checkIssued(x509) && first.x509.verify(x509.publicKey)
  const authorities = trusted.filter((der) => der.includes(first.issuer)).flatMap(parseIfValid)
  const direct = authorities.filter(hasSigned).map((authority) => [first, authority])

  const [next] = rest
  if (!next || direct.some(([, authority]) => authority!.x509.raw.equals(next.x509.raw))) {
    return direct
  }
  const longer = hasSigned(next) ? findChains(rest, trusted) : []
  const valid = longer.filter((chain) => chain.length === 1 || next.x509.ca)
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
