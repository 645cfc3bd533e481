import {X509Certificate} from 'node:crypto'
import {BasicOCSPResponse, Certificate, OCSPResponse} from 'pkijs'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {parsePlainJson} from '#core/base/json.ts'
import type {ShownCertificate} from '#core/wire/transport.ts'

/**
 * The status of the server's certificate, as the CA reports it through the server (OCSP stapling).
 */
export type OcspInfo = {status: 'good' | 'revoked' | 'unknown' | 'not signed by the authority'}

const SIGNATURES: {[oid: string]: string} = {
  '1.2.840.113549.1.1.5': 'SHA1-RSA',
  '1.2.840.113549.1.1.10': 'RSA-PSS',
  '1.2.840.113549.1.1.11': 'SHA256-RSA',
  '1.2.840.113549.1.1.12': 'SHA384-RSA',
  '1.2.840.113549.1.1.13': 'SHA512-RSA',
  '1.2.840.10045.4.3.2': 'ECDSA-SHA256',
  '1.2.840.10045.4.3.3': 'ECDSA-SHA384',
  '1.2.840.10045.4.3.4': 'ECDSA-SHA512',
  '1.3.101.112': 'Ed25519',
}

export type CertificateInfo = {
  /** In the order of RFC 4514. Empty if the certificate has only alternative names. */
  subject: string
  is_ca: boolean
  expires: string
  dns_names: string[]
  ip_addresses: string[]
  emails: string[]
  uris: string[]
  /** Decimal. */
  serial: string
  /** Such as `ECDSA-SHA256`, or an object identifier. */
  signed_with: string
  pem: string
}

export function describeCertificate(raw: Buffer): CertificateInfo {
  const certificate = new X509Certificate(raw)
  // The text is like `DNS:a.example, IP Address:10.0.0.1`. Names with a comma or a quote are
  // written as JSON strings.
  const names = [
    ...(certificate.subjectAltName ?? '').matchAll(/([\w ]+):("(?:[^"\\]|\\.)*"|[^,]*)(?:, |$)/g),
  ]
  const namesOfKind = (kind: string): string[] =>
    names.flatMap(([, kindOfName, name = '']) =>
      kindOfName === kind ? [name.startsWith('"') ? (parsePlainJson(name) as string) : name] : [],
    )
  const algorithm = Certificate.fromBER(raw).signatureAlgorithm.algorithmId

  return {
    subject: (certificate.subject ?? '').split('\n').reverse().join(','),
    is_ca: certificate.ca,
    expires: new Date(certificate.validTo).toISOString(),
    dns_names: namesOfKind('DNS'),
    ip_addresses: namesOfKind('IP Address'),
    emails: namesOfKind('email'),
    uris: namesOfKind('URI'),
    serial: String(BigInt(`0x${certificate.serialNumber}`)),
    signed_with: SIGNATURES[algorithm] ?? algorithm,
    pem: certificate.toString(),
  }
}

/** Undefined if the server sends no status. `chain` begins with the server's own certificate. */
export async function readStaple(
  {staple}: Pick<ShownCertificate, 'staple'>,
  chain: Buffer[],
): Promise<OcspInfo | undefined> {
  if (!staple) return undefined

  const [own, issuer, ...roots] = chain.map((raw) => Certificate.fromBER(raw))
  const content = OCSPResponse.fromBER(staple).responseBytes?.response.valueBlock.valueHexView
  if (!own || !issuer || !content) return {status: 'unknown'}

  const response = BasicOCSPResponse.fromBER(content)
  // The response is signed by the issuer, or by a certificate in the response.
  response.certs = [...(response.certs ?? []), issuer]
  const isSigned = await ifSuccessful(response.verify({trustedCerts: [issuer, ...roots]}), false)
  if (!isSigned) return {status: 'not signed by the authority'}

  const {isForCertificate, status} = await response.getCertificateStatus(own, issuer)
  // `status` is 0 for good, 1 for revoked and 2 for unknown.
  return {status: (isForCertificate && (['good', 'revoked'] as const)[status]) || 'unknown'}
}
