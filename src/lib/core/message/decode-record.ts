// A record is a JSON object that describes a message. Its fields show which of four formats it has:
//
//     subscribe --json, other programs  {subject, headers, data, encoding}
//     stream get --json ("stored")      {subject, seq, time, hdrs, data}, the last two in base64
//     a response to STREAM.MSG.GET      {type, message}, with a stored message
//     kv get --json ("entry")           {key, value, encoding, operation}
//
// `headers` has the values by name, and `hdrs` is the exact header block. With --decode, commands
// add the field `decoded`, which has the body as a JSON value.

import {CliError} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'
import {jsonProblem} from '#core/documents/json-file.ts'
import {decodeHeaders, type HeaderList, headerProblem, type Message} from './headers.ts'
import {valuesByName} from './record.ts'

export type RecordedMessage = Message & {
  /** The time in the record, if it has one. */
  time?: unknown
  /** Whether the record has the field `decoded`. */
  hasDecoded?: boolean
}

type Fields = Record<string, unknown>

/** The type of a response to `$JS.API.STREAM.MSG.GET`. */
const GET_RESPONSE = 'io.nats.jetstream.api.v1.stream_msg_get_response'

export const NOT_A_RECORD_HINT =
  'to send each line as a body, give a subject, and --send-on newline instead of --ndjson'

/**
 * Decodes a record in any of the four formats.
 *
 * @param defaultSubject for a record without a subject
 * @param encodesDecoded whether the caller makes the body from `decoded`, if the record has that
 * @throws CliError, also if the record has no body
 */
export function decodeRecord(
  json: string,
  defaultSubject?: string,
  encodesDecoded = false,
): RecordedMessage {
  const record = parseObject(json, NOT_A_RECORD_HINT) as Fields
  if (record.decoded === undefined) return readRecord(record, defaultSubject)
  // A record whose `decoded` is encoded needs no body, so it gets an empty one by default.
  const emptyBody = record.key === undefined ? {data: ''} : {value: ''}
  return {
    ...readRecord(encodesDecoded ? {...emptyBody, ...record} : record, defaultSubject),
    hasDecoded: true,
  }
}

function readRecord(record: Fields, defaultSubject?: string): RecordedMessage {
  if (record.type === GET_RESPONSE) return readResponse(record, defaultSubject)
  if (detectStoredFormat(record)) return readStored(record, defaultSubject)
  if (isEntry(record)) return readEntry(record, defaultSubject)

  const {subject = defaultSubject, reply, headers, hdrs, data, encoding, sequence, time} = record
  if (reply !== undefined && typeof reply !== 'string') {
    throw new CliError('"reply" is not a string')
  }

  const list = readHeaders(headers, hdrs)
  const isFromStream = sequence !== undefined
  return {
    subject: requireSubject(subject),
    reply: reply || undefined,
    headers: isFromStream ? withoutFirstWriteHeaders(list) : list,
    data: decodeRecordBody('data', data, encoding),
    time,
  }
}

function readResponse({error, message}: Fields, defaultSubject?: string): RecordedMessage {
  const {description} = (error ?? {}) as Fields
  if (description !== undefined) {
    throw new CliError(`it is an error response from the server: ${description}`)
  }
  if (typeof message !== 'object' || message === null) throw new CliError('"message" is missing')
  return readStored(message as Fields, defaultSubject)
}

/** All fields that the stored format can have. */
const STORED_FIELDS = ['subject', 'seq', 'hdrs', 'data', 'time', 'decoded']

/**
 * Whether a record has the stored format, in which the body is always base64.
 *
 * @throws CliError if it could be that format or an event of an application, with a body in text
 */
function detectStoredFormat(record: Fields): boolean {
  const {subject, seq, time, data, headers, encoding} = record
  if (seq === undefined || time === undefined) return false
  // The events of an application often have `seq` and `time` too.
  const hasOnlyStoredFields = Object.keys(record).every((key) => STORED_FIELDS.includes(key))
  // A stored message with an empty body has no `data`.
  if (data === undefined) return hasOnlyStoredFields
  // The stored format never has `headers` or `encoding`.
  if (typeof data !== 'string' || headers !== undefined || encoding !== undefined) return false
  if (hasOnlyStoredFields || subject !== undefined) return true
  throw new CliError('cannot tell whether "data" is text or base64', {
    hint: `${NOT_A_RECORD_HINT}; to use "data" as the body, add an "encoding" field with "utf8" or "base64"`,
  })
}

/** The server omits `data` if the body is empty. */
function readStored(
  {subject, hdrs, data = '', time}: Fields,
  defaultSubject?: string,
): RecordedMessage {
  return {
    subject: requireSubject(subject ?? defaultSubject),
    headers:
      hdrs === undefined
        ? undefined
        : withoutFirstWriteHeaders(decodeHeaders(decodeBase64(hdrs, 'hdrs'))),
    data: decodeBase64(data, 'data'),
    time,
  }
}

const isEntry = ({key, subject, data}: Fields): boolean =>
  key !== undefined && subject === undefined && data === undefined

/** The header KV-Operation, by the operation of an entry. */
const KV_OPERATION_HEADERS = new Map<unknown, string>([
  ['DELETE', 'DEL'],
  ['PURGE', 'PURGE'],
])

/**
 * A deleted or purged key becomes a message with the header KV-Operation. It gets no Nats-Rollup
 * header, so it does not remove older messages, as the original purge did.
 */
function readEntry(
  {operation, headers, hdrs, value, encoding, created}: Fields,
  subject?: string,
): RecordedMessage {
  if (subject === undefined) {
    throw new CliError('a key-value entry has no subject', {
      hint: 'give a subject, or see how to store entries in a bucket: nats kv import --help',
    })
  }

  const entryHeaders = readHeaders(headers, hdrs) ?? []
  const kvOperation = KV_OPERATION_HEADERS.get(operation)
  const list: HeaderList = kvOperation
    ? [['KV-Operation', kvOperation], ...entryHeaders]
    : entryHeaders
  return {
    subject,
    headers: list.length > 0 ? list : undefined,
    data: decodeRecordBody('value', value, encoding),
    time: created,
  }
}

function requireSubject(subject: unknown): string {
  if (subject === undefined) throw new CliError('"subject" is missing', {hint: NOT_A_RECORD_HINT})
  if (typeof subject !== 'string') throw new CliError('"subject" is not a string')
  return subject
}

/**
 * Reads a body, which is text or base64.
 *
 * @param field `data` for a message, or `value` for an entry of a bucket
 * @throws CliError
 */
export function decodeRecordBody(field: string, body: unknown, encoding: unknown = 'utf8'): Buffer {
  const isOfMessage = field === 'data'
  const hint = isOfMessage ? NOT_A_RECORD_HINT : undefined
  if (body === undefined) {
    const emptyBodyHint = `for an empty body, write "${field}": ""`
    throw new CliError(`it has no body: "${field}" is missing`, {
      hint: hint ? `${hint}; ${emptyBodyHint}` : emptyBodyHint,
    })
  }
  if (typeof body !== 'string') throw new CliError(`"${field}" is not a string`, {hint})
  if (encoding === 'base64') return decodeBase64(body, field)
  if (encoding !== 'utf8') throw new CliError('"encoding" must be "utf8" or "base64"')
  return Buffer.from(body)
}

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/

/** `Buffer.from` would drop a single last character. */
function endsWithinByte(base64: string): boolean {
  const padding = base64.endsWith('==') ? 2 : Number(base64.endsWith('='))
  return (base64.length - padding) % 4 === 1
}

function decodeBase64(text: unknown, name: string): Buffer {
  if (typeof text !== 'string' || !BASE64.test(text) || endsWithinByte(text)) {
    throw new CliError(`"${name}" is not base64`)
  }
  return Buffer.from(text, 'base64')
}

/**
 * Headers that servers and consumers add, or that only apply to the first write. With them, a
 * server would reject or drop the message, or delete a schedule. docs/reference/output.md lists
 * them.
 */
const FIRST_WRITE_HEADER =
  /^Nmqtt-(Pub|Subject|Mapped)$|^Nats-(Stream-Source|Scheduler|Schedule-Next|Counter-Sources|Pin-Id|(Expected|Batch|Trace)-.*)$/i

/** Keeps only the headers with which a stored message can be published again. */
export const withoutFirstWriteHeaders = (list: HeaderList | undefined) =>
  list?.filter(([name]) => !FIRST_WRITE_HEADER.test(name))

/** @throws CliError with `hint` unless the text is a JSON object */
export function parseObject(json: string, hint: string): object {
  let value: unknown
  try {
    value = parsePlainJson(json)
  } catch {
    throw new CliError(`it is not a complete JSON object: ${jsonProblem(json)}`, {hint})
  }

  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new CliError('it is not a JSON object', {hint})
  }

  return value
}

/**
 * Reads the headers of a record. Without the field `headers` there are none, even if the record has
 * a header block. So a user can remove them by deleting that field.
 *
 * @param headers values by name: each a string or a list
 * @param block the header block in base64. It is used only if it agrees with `headers`, which may
 *   have been edited.
 * @throws CliError
 */
export function readHeaders(headers: unknown, block: unknown): HeaderList | undefined {
  if (headers === undefined || headers === null) return undefined
  if (typeof headers !== 'object' || Array.isArray(headers)) {
    throw new CliError('"headers" is not an object')
  }
  if (block === undefined || block === null) return readHeaderValues(headers)

  const blockHeaders = decodeHeaders(decodeBase64(block, 'hdrs'))
  const blockValuesByName = valuesByName(blockHeaders)
  const given = Object.entries(headers)
  const isSameInBlock = ([name, values]: [string, unknown]) =>
    JSON.stringify(values) === JSON.stringify(blockValuesByName.get(name))
  return given.length === blockValuesByName.size && given.every(isSameInBlock)
    ? blockHeaders
    : readHeaderValues(headers)
}

function readHeaderValues(headers: object): HeaderList {
  const list: HeaderList = []
  for (const [name, values] of Object.entries(headers)) {
    for (const value of Array.isArray(values) ? values : [values]) {
      if (typeof value !== 'string') {
        throw new CliError(`header ${JSON.stringify(name)} is not a string or a list of strings`)
      }
      const problem = headerProblem(name, value)
      if (problem) throw new CliError(problem)
      list.push([name, value])
    }
  }
  return list
}
