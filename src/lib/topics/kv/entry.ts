// A bucket stores each revision of a key as a message on the subject of that key. An entry is such
// a revision: a value, or a marker that says that the key was deleted or purged, or has expired.
// A `Frame` is a received message within the buffer `chunk`. Its headers are from `headersStart` to
// `start`, and its body is from `start` to `end`.
import {chooseEncoding, toTextOrBase64} from '#core/base/decode-text.ts'
import {UsageError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {parseJson, parsePlainJson, toJson} from '#core/base/json.ts'
import {quote} from '#core/base/text.ts'
import {formatIsoTime} from '#core/base/units.ts'
import {type Bucket, type KeyOperation, readOperation} from '#core/jetstream/bucket/keys.ts'
import {decodeHeaders, type HeaderList, omittedSize} from '#core/message/headers.ts'
import {encodeHeaderMembers} from '#core/message/record.ts'
import {checkSubject, refusePartialWildcards} from '#core/message/subject.ts'
import {dateTime} from '#core/output/human.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import {type Frame, hasBytes} from '#core/wire/scanner.ts'

/** Whether all clients accept a key (ADR-8). */
export const isStandardKey = (key: string): boolean => /^[-/=\w]+(\.[-/=\w]+)*$/.test(key)

/**
 * Checks a key to be created, which must be a standard key.
 *
 * @throws UsageError
 */
export function checkNewKey(key: string): string {
  if (isStandardKey(key)) return key
  throw new UsageError(
    `${quote(key)} is not a valid key`,
    'keys may contain letters, digits and -/_=, with single dots as separators',
  )
}

/**
 * Checks a key to be read or deleted. Other clients may have stored keys that `checkNewKey` refuses
 * (`a~b`).
 *
 * @param patternHint the hint for a key with a wildcard
 * @throws UsageError
 */
export const checkKey = (key: string, patternHint = 'give one key'): string =>
  checkSubject(refusePartialWildcards(key, 'key'), 'key', {patternHint})

/** Like `checkKey`, but allows wildcards: `orders.*`. */
export const checkPattern = (key: string) =>
  checkSubject(refusePartialWildcards(key, 'key'), 'key', {wildcards: true})

export type Entry = {
  bucket: string
  key: string
  revision: Integer
  operation: KeyOperation
  /** Why the server wrote a marker: `MaxAge` for an expired value, `Purge`, `Remove` (ADR-43). */
  marker?: string
  /** In milliseconds since the epoch, with fractions. */
  created: number
  value: Buffer
  headers?: HeaderList
  /** The JSON of the value, if it was decoded for `--json`. */
  decoded?: string
}

/**
 * Reads an entry from a received message; undefined if its subject is not that of a key. The value
 * is only valid as long as the frame.
 */
export function entryFromFrame(
  bucket: Bucket,
  frame: Frame,
  {sequence, time}: Delivered,
): Entry | undefined {
  const key = bucket.keyOf(frame.subject)
  if (key === undefined) return undefined

  const hasHeaders = frame.headersStart !== frame.start
  const headers = hasHeaders ? decodeHeaders(frame.headers) : undefined
  const value = frame.body
  return {
    bucket: bucket.name,
    key,
    revision: sequence,
    ...readOperation(headers),
    created: time,
    value,
    headers,
  }
}

/** Whether a message is a value, and not the marker of a deleted or expired key. */
export function isValue(frame: Frame): boolean {
  const {chunk, headersStart, start} = frame
  // Decoding the headers is slow, so that is done only if a line begins with the name of a header
  // that markers have.
  for (let i = headersStart; i < start; i++) {
    if (
      chunk[i] === LF &&
      (hasBytes(chunk, i + 1, OPERATION_HEADER) || hasBytes(chunk, i + 1, REASON_HEADER))
    ) {
      return readOperation(decodeHeaders(frame.headers)).operation === 'PUT'
    }
  }
  return true
}

const LF = 10
const DIGIT_ZERO = 48
const OPERATION_HEADER = Buffer.from('KV-Operation')
const REASON_HEADER = Buffer.from('Nats-Marker-Reason')
const SIZE_BLOCK_START = Buffer.from('NATS/1.0\r\nNats-Msg-Size: ')
const HEADERS_END_BYTES = Buffer.from('\r\n\r\n').length

/**
 * The size of an omitted body, if `Nats-Msg-Size` is the only header. This is faster than decoding
 * all headers.
 */
function readSoleSizeHeader({chunk, headersStart, start}: Frame): number | undefined {
  const digitsStart = headersStart + SIZE_BLOCK_START.length
  if (start <= digitsStart || !hasBytes(chunk, headersStart, SIZE_BLOCK_START)) return undefined

  let size = 0
  for (let i = digitsStart; i < start - HEADERS_END_BYTES; i++) {
    const digit = chunk[i]! - DIGIT_ZERO
    if (digit < 0 || digit > 9) return undefined
    size = 10 * size + digit
  }

  return size
}

/** The size of a value in bytes, also if the consumer omits bodies (`headers_only`). */
export function valueSize(frame: Frame): number {
  // The server replaces an omitted body by a header with its size.
  const bodyBytes = frame.end - frame.start
  const hasHeaders = frame.headersStart !== frame.start
  if (bodyBytes > 0 || !hasHeaders) return bodyBytes
  return readSoleSizeHeader(frame) ?? omittedSize(decodeHeaders(frame.headers)) ?? 0
}

/** The JSON of an entry (docs/reference/output.md). */
export type EntryRecord = {
  bucket: string
  key: string
  revision: Integer
  operation: KeyOperation
  marker?: string
  created: string
  /** The value: as text if it is valid UTF-8, otherwise as base64. */
  value: string
  encoding: string
  /** With `--decode`: the value as JSON. */
  decoded?: unknown
  size: number
  /** The TTL and custom headers of the value. */
  headers?: {[name: string]: string[]}
  /** The header block in base64, only if `headers` cannot represent it exactly. */
  hdrs?: string
}

/** Creates the JSON of an entry, without headers that only applied to its message. */
export function toRecord(entry: Entry): EntryRecord {
  const {bucket, key, revision, operation, marker, created, value, headers, decoded} = entry
  const encoding = chooseEncoding(value)
  const entryHeaders = headers?.filter(isEntryHeader)
  return {
    bucket,
    key,
    revision,
    operation,
    marker,
    created: formatIsoTime(Math.floor(created)),
    value: value.toString(encoding),
    encoding,
    ...(decoded !== undefined && {decoded: parseJson(decoded)}),
    size: value.length,
    // Adds `headers` and perhaps `hdrs`. Their encoder returns JSON text, not an object.
    ...(entryHeaders?.length
      ? (parsePlainJson(`{${encodeHeaderMembers(entryHeaders)}}`) as object)
      : {}),
  }
}

/**
 * Whether a header describes the value, such as Content-Type, so that a copy of the value keeps it.
 * Other headers only apply to the message that was stored, such as an expected revision or its ID.
 */
export const describesValue = ([name]: HeaderList[number]) =>
  !/^(Nats-|Nmqtt-|KV-Operation$)/.test(name)

/** Whether a header belongs to an entry: those that describe the value, and its TTL (ADR-48). */
export const isEntryHeader = (header: HeaderList[number]) =>
  header[0] === 'Nats-TTL' || describesValue(header)

/** An entry as a line of JSON (docs/reference/output.md). */
export const toJsonLine = (entry: Entry): string => `${toJson(toRecord(entry))}\n`

export function renderEntry({bucket, key, revision, created, value}: Entry): string {
  const head = `${bucket} > ${key} revision: ${revision} created @ ${dateTime(new Date(created))}\n`
  return value.length > 0 ? `${head}\n${toTextOrBase64(value)}\n` : head
}
