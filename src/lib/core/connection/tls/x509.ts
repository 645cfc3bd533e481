// Reads the parts of a certificate (RFC 5280) that X509Certificate of Node does not show. pkijs
// could do that, but every connection with TLS would have to wait for it to load.
//
// Each value has a tag and a content, which can be a list of further values:
//   certificate  [body, signature algorithm, signature]
//   body         [version?, serial number, signature algorithm, issuer, …, extensions?]
//   extensions   [[extension, …]]
//   extension    [OID, critical?, bytes that encode its list of values]
//   algorithm    [OID, parameters?]

export type CertificateFields = {
  /** The name of the issuer, as DER. */
  issuer: Buffer
  /** The OID of the signature algorithm in hexadecimal; for RSA-PSS, that of its hash. */
  signatureAlgorithm: string
  /** Undefined without the extension. It may have only other kinds of names, such as URIs. */
  alternativeNames?: {hosts: string[]; addresses: Buffer[]}
  nameConstraints?: {excludedHosts: string[]}
}

/** A value of DER (X.690). */
type Value = {tag: number; content: Buffer}

/**
 * A tag is unique only within its parent: `version` and `extensions` in the body, `hash` in the
 * parameters of RSA-PSS, `excluded` in the name constraints, and `host` and `ip` among names.
 */
const TAGS = {version: 0xa0, extensions: 0xa3, hash: 0xa0, excluded: 0xa1, host: 0x82, ip: 0x87}
const OIDS = {alternativeNames: '551d11', nameConstraints: '551d1e', pss: '2a864886f70d01010a'}

/** @throws Error if it is not DER */
export function readFields(der: Buffer): CertificateFields {
  const [body, algorithm] = readChildren(readValues(der)[0])
  const fields = readChildren(body).filter(({tag}) => tag !== TAGS.version)
  const [, , issuer] = fields
  const [extensionList] = readChildren(findTag(fields, TAGS.extensions))
  const extensions = readChildren(extensionList).map(readChildren)

  const readExtension = (oid: string) => {
    const extension = extensions.find(([id]) => toHex(id) === oid)
    if (!extension) return undefined
    const [valueList] = readChildren(extension.at(-1))
    return readChildren(valueList)
  }
  const names = readExtension(OIDS.alternativeNames)
  const constraints = readExtension(OIDS.nameConstraints)

  return {
    issuer: issuer!.content,
    signatureAlgorithm: readSignatureAlgorithm(algorithm),
    alternativeNames: names && {
      hosts: listHosts(names),
      addresses: names.filter(({tag}) => tag === TAGS.ip).map(({content}) => content),
    },
    nameConstraints: constraints && {
      excludedHosts: listHosts(
        readChildren(findTag(constraints, TAGS.excluded)).flatMap(readChildren),
      ),
    },
  }
}

function readSignatureAlgorithm(algorithm: Value | undefined): string {
  const [id, parameters] = readChildren(algorithm)
  if (toHex(id) !== OIDS.pss) return toHex(id)
  const [hash] = readChildren(findTag(readChildren(parameters), TAGS.hash))
  return toHex(readChildren(hash)[0])
}

const listHosts = (names: Value[]): string[] =>
  names.filter(({tag}) => tag === TAGS.host).map(({content}) => content.toString('latin1'))

const findTag = (values: Value[], wanted: number) => values.find(({tag}) => tag === wanted)
const toHex = (value: Value | undefined): string => value?.content.toString('hex') ?? ''
const readChildren = (value: Value | undefined): Value[] => (value ? readValues(value.content) : [])

function readValues(der: Buffer): Value[] {
  const values: Value[] = []
  for (let at = 0; at < der.length;) {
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
