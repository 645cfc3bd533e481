import {isUtf8} from 'node:buffer'
import type {Msg} from '@nats-io/nats-core'
import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {headerBlock} from '#core/wire/internals.ts'

/**
 * Names and values in their original order; a name can occur more than once. A byte that is not
 * UTF-8 is half a surrogate pair, U+DC00 plus the byte (as in Python's PEP 383), so that no byte is
 * lost.
 */
export type HeaderList = [name: string, value: string][]

/** A header name: printable ASCII without the colon (ADR-4). */
const NAME = /^[!-9;-~]+$/

/**
 * Parses `-H NAME:VALUE` flags.
 *
 * @throws UsageError
 */
export function parseHeaders(flags: string[] = []): HeaderList {
  return flags.map((flag, index) => {
    const colon = flag.indexOf(':')
    const hint = 'write it as NAME:VALUE'
    if (colon < 0) throw new UsageError(`header ${index + 1} has no colon`, hint)

    const name = flag.slice(0, colon)
    const value = flag.slice(colon + 1).trim()
    const problem = headerProblem(name, value)
    if (problem) throw new UsageError(problem, hint)
    return [name, value]
  })
}

/** Why a header cannot be sent. The text does not contain its value, which may be a secret. */
export function headerProblem(name: string, value: string): string | undefined {
  if (name === '') return 'a header has no name'
  if (!NAME.test(name)) {
    return `the header name ${quote(name)} has characters other than printable ASCII`
  }
  if (/[\r\n]/.test(value)) return `the header "${name}" has a line break in its value`
  return undefined
}

/** Encodes the header block of a message (ADR-4); undefined without headers. */
export function encodeHeaders(list: HeaderList | undefined): Buffer | undefined {
  if (!list?.length) return undefined
  let text = 'NATS/1.0\r\n'
  for (const [name, value] of list) text += `${name}: ${value}\r\n`
  return toBytes(`${text}\r\n`)
}

const ODD_BYTES = /([\udc80-\udcff]+)/u

/** The bytes of a text from `decodeLosslessly`. */
export function toBytes(text: string): Buffer {
  if (text.isWellFormed()) return Buffer.from(text)
  return Buffer.concat(
    text.split(ODD_BYTES).map((part, i) => Buffer.from(part, i % 2 === 0 ? 'utf8' : 'latin1')),
  )
}

/**
 * The headers of a nats.js message, with their original order and case; undefined if it has none.
 */
export function readMsgHeaders(msg: Msg): HeaderList | undefined {
  const block = headerBlock(msg)
  return block && decodeHeaders(block)
}

/**
 * Decodes a header block (ADR-4). A status such as `503 No Responders` becomes the headers Status
 * and Description, as in the Go client. It accepts malformed lines, so that such messages can be
 * shown.
 */
export function decodeHeaders(block: Uint8Array): HeaderList {
  const lines = decodeLosslessly(
    Buffer.from(block.buffer, block.byteOffset, block.byteLength),
  ).split('\r\n')
  const list: HeaderList = []

  // Most messages have no status.
  const status =
    lines[0] === 'NATS/1.0' ? undefined : /^NATS\/1\.0\s*(\d+)?\s*(.*)$/.exec(lines[0]!)
  if (status?.[1]) list.push(['Status', status[1]])
  if (status?.[1] && status[2]) list.push(['Description', status[2].trim()])

  for (let i = 1; i < lines.length; i++) {
    const line = lines[i]!
    const colon = line.indexOf(':')
    if (colon >= 0) list.push([line.slice(0, colon), trimmed(line, colon + 1)])
  }

  return list
}

/** Removes spaces and tabs, but keeps other white space such as no-break spaces. */
function trimmed(line: string, from: number): string {
  let to = line.length
  while (from < to && isBlank(line.charCodeAt(from))) from++
  while (to > from && isBlank(line.charCodeAt(to - 1))) to--
  return line.slice(from, to)
}

const isBlank = (code: number) => code === 0x20 || code === 0x09

/**
 * A sequence of UTF-8 (RFC 3629), or else a single byte, one character of `latin1` for each byte.
 */
const SEQUENCE =
  /[\0-\x7f]+|[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}|[\x80-\xff]/g

/**
 * Decodes UTF-8. Every other byte becomes half a surrogate pair (see HeaderList), so that `toBytes`
 * restores it.
 */
export function decodeLosslessly(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString()
  return bytes.toString('latin1').replace(SEQUENCE, (sequence) => {
    const isOdd = sequence.length === 1 && sequence > '\x7f'
    return isOdd
      ? String.fromCharCode(0xdc00 + sequence.charCodeAt(0))
      : Buffer.from(sequence, 'latin1').toString()
  })
}

/** The size of a body that the consumer omitted (`headers_only`, ADR-6). */
export function omittedSize(headers: HeaderList): number | undefined {
  const size = headers.find(([name]) => name === 'Nats-Msg-Size')?.[1]
  return size === undefined ? undefined : Number(size)
}

/** A received message. */
export type Message = {
  subject: string
  reply?: string
  headers?: HeaderList
  data: Uint8Array
  /** The JSON of the body, if it was decoded for `--json`. */
  decoded?: string
  /**
   * Returns the value of the decoded body for `{{Field}}`, if its schema has more fields than are
   * printed.
   */
  inspect?: () => unknown
}

export function fromMsg(msg: Msg): Message {
  return {
    subject: msg.subject,
    reply: msg.reply || undefined,
    headers: readMsgHeaders(msg),
    data: msg.data,
  }
}
