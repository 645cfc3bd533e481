import {isUtf8} from 'node:buffer'
import {parsePlainJson} from '#core/base/json.ts'
import {formatIsoTime} from '#core/base/units.ts'
import {encodeHeaders, type HeaderList, headerProblem, type Message} from './headers.ts'

/** A line of `subscribe --json` and `publish --ndjson`. */
export type MessageRecord = {
  subject: string
  reply?: string
  /** Values by name, in their original order. */
  headers?: Record<string, string[]>
  /** The header block in base64, only if `headers` cannot represent it exactly. */
  hdrs?: string
  /** The body: as text if it is valid UTF-8, otherwise as base64. */
  data: string
  encoding: 'utf8' | 'base64'
  /** With `--decode`: the body as JSON. */
  decoded?: unknown
  /** Bytes of the body. */
  size: number
  /** When it was received (UTC, RFC 3339). */
  time: string
}

export const toRecord = (message: Message, time: Date): MessageRecord =>
  parsePlainJson(encodeRecord(message, time.getTime())) as MessageRecord

/**
 * Encodes a record as JSON, faster than JSON.stringify.
 *
 * @param time when the message was received, in milliseconds since the epoch
 * @param extra more members, as `,"name":value`
 */
export function encodeRecord(
  {subject, reply, headers, data, decoded}: Message,
  time: number,
  extra = '',
): string {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength)
  const utf8 = isUtf8(bytes)
  let json = `{"subject":${JSON.stringify(subject)}`
  if (reply) json += `,"reply":${JSON.stringify(reply)}`
  if (headers?.length) json += `,${encodeHeaderMembers(headers)}`
  json += utf8
    ? `,"data":${JSON.stringify(bytes.toString())},"encoding":"utf8"`
    : `,"data":"${bytes.toString('base64')}","encoding":"base64"`
  if (decoded !== undefined) json += `,"decoded":${decoded}`
  return `${json},"size":${bytes.length},"time":"${formatIsoTime(Math.floor(time))}"${extra}}`
}

/** Whether `publish` accepts a header as text. */
const isPlain = ([name, value]: HeaderList[number]) =>
  !headerProblem(name, value) && value.isWellFormed()

/** Groups the values by name. U+FFFD replaces bytes that are not UTF-8. */
export function valuesByName(headers: HeaderList): Map<string, string[]> {
  const byName = new Map<string, string[]>()
  for (const [name, value] of headers) {
    const key = name.toWellFormed()
    const values = byName.get(key)
    if (values) values.push(value.toWellFormed())
    else byName.set(key, [value.toWellFormed()])
  }
  return byName
}

/**
 * Encodes the members `headers` and, if necessary, `hdrs`. It avoids an object, because a header
 * may have the name __proto__.
 */
export function encodeHeaderMembers(headers: HeaderList): string {
  const values = [...valuesByName(headers)].map(
    ([name, values]) => `${JSON.stringify(name)}:${JSON.stringify(values)}`,
  )
  const members = `"headers":{${values.join(',')}}`
  if (headers.every(isPlain)) return members
  return `${members},"hdrs":"${encodeHeaders(headers)!.toString('base64')}"`
}

/** The format of a message: text, only the body, or a record. */
export type MessageForm = 'text' | 'raw' | 'json'

/** Which parts of a message are printed after the headline; by default all. */
export type PrintedParts = {headersOnly?: boolean; subjectsOnly?: boolean}

const NEWLINE = Buffer.from('\n')

/** Formats a message as text: the headline, the headers, the body and a blank line. */
export function renderMessage(
  headline: string,
  {headers, data}: Message,
  parts: PrintedParts = {},
): Uint8Array {
  const {headersOnly, subjectsOnly} = parts
  let head = `${headline}\n`
  if (!subjectsOnly && headers?.length) head += `${headerLines(headers).join('\n')}\n\n`
  const top = Buffer.from(head)
  return headersOnly || subjectsOnly ? top : Buffer.concat([top, renderBody(data), NEWLINE])
}

/**
 * Adds a newline to a body without one. An empty body is an empty line if `raw`, and `nil body`
 * otherwise.
 */
export function renderBody(data: Uint8Array, {raw}: {raw?: boolean} = {}): Uint8Array {
  if (data.length === 0) return Buffer.from(raw ? '\n' : 'nil body\n')
  return data.at(-1) === 0x0a ? data : Buffer.concat([data, NEWLINE])
}

/** `Name: value` lines without newlines. */
export const headerLines = (headers: HeaderList): string[] =>
  headers.map(([name, value]) => `${name}: ${value}`)
