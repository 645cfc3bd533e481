// Reads the parts of a certificate (RFC 5280) that X509Certificate of Node does not show. pkijs
// could do that, but every connection with TLS would have to wait for it to load.

export type CertificateFields = {
  /** The name of the issuer, as DER. */
  issuer: Buffer
  /** The OID of the signature algorithm in hexadecimal; for RSA-PSS, that of its hash. */
  signature: string
  /** Undefined without the extension. It may have only other kinds of names, such as URIs. */
  alternativeNames?: {hosts: string[]; addresses: Buffer[]}
  nameConstraints?: {excludedHosts: string[]}
}

/** A value of DER (X.690). */
type Value = {tag: number; content: Buffer}

const TAGS = {version: 0xa0, extensions: 0xa3, hash: 0xa0, excluded: 0xa1, host: 0x82, ip: 0x87}
const OIDS = {alternativeNames: '551d11', nameConstraints: '551d1e', pss: '2a864886f70d01010a'}

/** @throws Error if it is not DER */
export function readFields(der: Buffer): CertificateFields {
  const [body, algorithm] = readInside(readValues(der)[0])
  const fields = readInside(body).filter(({tag}) => tag !== TAGS.version)
  const [, , issuer] = fields
  const extensions = readInside(readInside(findTag(fields, TAGS.extensions))[0]).map(readInside)

  const readExtension = (oid: string) => {
    const extension = extensions.find(([id]) => toHex(id) === oid)
    return extension && readInside(readInside(extension.at(-1))[0])
  }
  const names = readExtension(OIDS.alternativeNames)
  const constraints = readExtension(OIDS.nameConstraints)

  return {
    issuer: issuer!.content,
    signature: readSignature(algorithm),
    alternativeNames: names && {
      hosts: listHosts(names),
      addresses: names.filter(({tag}) => tag === TAGS.ip).map(({content}) => content),
    },
    nameConstraints: constraints && {
      excludedHosts: listHosts(readInside(findTag(constraints, TAGS.excluded)).flatMap(readInside)),
    },
  }
}

function readSignature(algorithm: Value | undefined): string {
  const [id, parameters] = readInside(algorithm)
  if (toHex(id) !== OIDS.pss) return toHex(id)
  const [hash] = readInside(findTag(readInside(parameters), TAGS.hash))
  return toHex(readInside(hash)[0])
}

const listHosts = (names: Value[]): string[] =>
  names.filter(({tag}) => tag === TAGS.host).map(({content}) => content.toString('latin1'))

const findTag = (values: Value[], wanted: number) => values.find(({tag}) => tag === wanted)
const toHex = (value: Value | undefined): string => value?.content.toString('hex') ?? ''
const readInside = (value: Value | undefined): Value[] => (value ? readValues(value.content) : [])

function readValues(der: Buffer): Value[] {
  const values: Value[] = []
  for (let at = 0; at < der.length; ) {
    const first = der.readUInt8(at + 1)
    // From 128 on, the first byte of a length says how many bytes follow.
    const isLong = first >= 0x80
    const start = at + 2 + (isLong ? first - 0x80 : 0)
    const end = start + (isLong ? der.readUIntBE(at + 2, first - 0x80) : first)
    if (end > der.length) throw new RangeError('a value is truncated')

    values.push({tag: der.readUInt8(at), content: der.subarray(start, end)})
    at = end
  }
  return values
}
