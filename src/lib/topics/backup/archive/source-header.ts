// A server continues a source after the last message that has its header:
//
//     Nats-Stream-Source: STREAM SEQUENCE FILTERS DESTINATIONS SUBJECT IDENTITY
//
// Since 2.15, IDENTITY is a hash of the origin's time of creation. A restored origin has a new one,
// and is then copied from its start (`trySetupSourceConsumer` in the server's stream.go).
import {type Integer, minInteger, parseInteger} from '#core/base/integers.ts'
import type {StreamInfo, StreamSource} from '#core/jetstream/api/streams.ts'
import {toServerHash} from '#core/jetstream/cluster/hash.ts'
import {listTransforms} from '#core/jetstream/loss/routes.ts'

/**
 * The groups are STREAM, SEQUENCE, FILTERS together with DESTINATIONS, SUBJECT with the space
 * before it, and IDENTITY. The last two are optional. Headers are read as Latin-1, which keeps
 * every byte.
 */
const HEADER =
  /\nNats-Stream-Source: ([^ \r]+) (\d+) ([^ \r]+ [^ \r]+)( [^ \r]+)?(?: ([^ \r]+))?(?=\r)/

/** `key` is that of `toSourceKey`. Servers before 2.15 write no identity. */
export type SourceHeader = {key: string; sequence: Integer; identity?: string}

/** Makes a source continue with a restored origin. */
export type HeaderChange = {
  /** The identity in the header of the last copy. Headers with another one are not changed. */
  savedIdentity?: string
  newIdentity: string
  /** Higher sequences in the headers are lowered to this one. */
  originEnd: Integer
}

export const getIdentity = ({created = ''}: StreamInfo): string => toServerHash(created)

/** How the headers name a source in the same account (`composeIName` in stream.go). */
export function toSourceKey(source: StreamSource): string {
  const consumer = source.consumer ? `:C=${toServerHash(source.consumer.name ?? '')}` : ''
  const transforms = listTransforms(source)
  const filters = transforms.map(({src}) => src || '>').join('\f')
  const destinations = transforms.map(({dest}) => dest || '>').join('\f')
  return Buffer.from(`${source.name}${consumer} ${filters} ${destinations}`).toString('latin1')
}

function parseMatch([, name, sequence = '', transforms, , identity]: string[]): SourceHeader {
  return {key: `${name} ${transforms}`, sequence: parseInteger(sequence) ?? 0, identity}
}

export function readSourceHeader(headers: Buffer): SourceHeader | undefined {
  const match = HEADER.exec(headers.toString('latin1'))
  return match ? parseMatch(match) : undefined
}

/** Finds the headers in a part of an older archive, which has the files of the server. */
export const findSourceHeaders = (data: Buffer): SourceHeader[] =>
  Array.from(data.toString('latin1').matchAll(new RegExp(HEADER, 'g')), parseMatch)

/** @param changes by the key of the source */
export function changeSourceHeader(headers: Buffer, changes: Map<string, HeaderChange>): Buffer {
  const text = headers.toString('latin1').replace(HEADER, (...match) => {
    const [line, name, , transforms, spaceAndSubject = ''] = match
    const {key, sequence, identity} = parseMatch(match)
    const change = changes.get(key)
    if (!change || (identity && identity !== change.savedIdentity)) return line

    const start = `\nNats-Stream-Source: ${name} ${minInteger(sequence, change.originEnd)} ${transforms}${spaceAndSubject}`
    return identity ? `${start} ${change.newIdentity}` : start
  })
  return Buffer.from(text, 'latin1')
}
