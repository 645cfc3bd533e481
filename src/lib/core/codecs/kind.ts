import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import type {HeaderList} from '#core/message/headers.ts'

export type FormatName = 'json' | 'msgpack' | 'cbor' | 'protobuf' | 'avro'
export type CompressionName = 'gzip' | 'zstd' | 's2'

/** How a body is written: in a format, compressed, or both. */
export type BodyKind = {format?: FormatName; compression?: CompressionName}

/** What --decode asks for. `isHex` shows the bytes instead of a value. */
export type Decoding = BodyKind & {isHex?: boolean}

/** The media types of the formats. The first one is sent. */
const FORMATS: {[name in FormatName]: [string, ...string[]]} = {
  json: ['application/json', 'text/json'],
  msgpack: ['application/msgpack', 'application/x-msgpack', 'application/vnd.msgpack'],
  cbor: ['application/cbor'],
  protobuf: ['application/protobuf', 'application/x-protobuf', 'application/vnd.google.protobuf'],
  avro: ['application/avro', 'avro/binary', 'application/vnd.apache.avro+binary'],
}

/** The content codings of the compressions. The first one is sent. */
const COMPRESSIONS: {[name in CompressionName]: [string, ...string[]]} = {
  gzip: ['gzip', 'x-gzip'],
  zstd: ['zstd'],
  s2: ['s2', 'snappy', 'x-snappy-framed'],
}

const formats = Object.keys(FORMATS) as FormatName[]
const compressions = Object.keys(COMPRESSIONS) as CompressionName[]

/**
 * Checks the value of --decode, or of its default in a context; undefined for `auto` and `none`.
 *
 * @throws UsageError
 */
export function parseDecode(text: string, where = '--decode'): Decoding | undefined {
  if (['auto', 'none', ''].includes(text.trim())) return undefined

  const names = text.split(',').map((name) => name.trim())
  const others = names.filter((name) => name !== 'hex')
  const kind =
    others.length > 0
      ? parseKind(
          others.join(),
          where,
          '; hex shows bytes; auto and none cannot be combined with others',
        )
      : {}
  if (others.length === names.length) return kind
  if (kind.format) {
    throw new UsageError(`${where}: ${quote(text)} has two formats`, 'give one of them')
  }

  return {...kind, isHex: true}
}

/**
 * Reads `msgpack`, `gzip` or `json,gzip`; the order does not matter.
 *
 * @throws UsageError that names the flag
 */
export function parseKind(text: string, where: string, more = ''): BodyKind {
  const kind: BodyKind = {}
  for (const name of text.split(',').map((part) => part.trim())) {
    const format = formats.find((known) => known === name)
    const compression = compressions.find((known) => known === name)
    if (!format && !compression) {
      throw new UsageError(
        `${where}: ${quote(name)} is not a valid format`,
        `formats: ${formats.join(', ')}; compressions: ${compressions.join(', ')}; combine them as json,gzip${more}`,
      )
    }
    if ((format && kind.format) || (compression && kind.compression)) {
      throw new UsageError(
        `${where}: ${quote(text)} has two ${format ? 'formats' : 'compressions'}`,
        'give one of them',
      )
    }

    Object.assign(kind, format ? {format} : {compression})
  }
  return kind
}

/**
 * The kind of a body according to its headers. Parts that they do not name are absent. Undefined
 * for an unknown compression.
 */
export function readBodyKind(headers: HeaderList = []): BodyKind | undefined {
  const readHeader = (wanted: string) =>
    headers.find(([name]) => name.toLowerCase() === wanted)?.[1].toLowerCase()
  const coding = readHeader('content-encoding')?.trim() || 'identity'
  const compression = compressions.find((name) => COMPRESSIONS[name].includes(coding))
  if (!compression && coding !== 'identity') return undefined

  // CloudEvents in binary mode have the type in an attribute.
  const type = (readHeader('content-type') ?? readHeader('ce-datacontenttype') ?? '')
    .split(';', 1)[0]!
    .trim()

  // The types of many services end with their format: application/problem+json.
  const format = formats.find((name) => FORMATS[name].includes(type) || type.endsWith(`+${name}`))
  return {format, compression}
}

const MAGIC_BYTES: [CompressionName, Buffer][] = [
  ['gzip', Buffer.from('1f8b08', 'hex')],
  ['zstd', Buffer.from('28b52ffd', 'hex')],
]

/** Recognizes a compression by the first bytes of a body. */
export function detectCompression(body: Buffer): CompressionName | undefined {
  return MAGIC_BYTES.find(
    ([, magic]) => body[0] === magic[0] && body.subarray(0, magic.length).equals(magic),
  )?.[0]
}

/** The headers from which `readBodyKind` reads this kind. */
export function createKindHeaders({format, compression}: BodyKind): HeaderList {
  const headers: HeaderList = []
  if (format) headers.push(['Content-Type', FORMATS[format][0]])
  if (compression) headers.push(['Content-Encoding', COMPRESSIONS[compression][0]])
  return headers
}
