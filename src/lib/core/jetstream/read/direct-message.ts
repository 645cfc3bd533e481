import {CliError} from '#core/base/errors.ts'
import {type Integer, parseInteger} from '#core/base/integers.ts'
import {headerBlock} from '#core/wire/internals.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import {Frame} from '#core/wire/scanner.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {MessageQuery, StoredMessage} from './stored-message.ts'

/** The server appends its headers to those of the stored message, beginning with this one. */
const FIRST_ADDED_HEADER = '\r\nNats-Stream: '
const END_OF_HEADERS = Buffer.from('\r\n\r\n')
const NOTHING = Buffer.alloc(0)
const BUCKET_SUBJECT = /^\$(KV|O)\./

/** A response to a direct get (ADR-31). */
export type DirectMessage = {
  frame: Frame
  delivered: Delivered
  /** RFC 3339. */
  time: string
  /** The stream that has responded, which can be a mirror. */
  stream: string
  /** The sequence of the message before it in the same batch; 0 for the first or only one. */
  previous: Integer
}

/**
 * Reads a response, in which the server adds headers to those of the message. Undefined if it is
 * not a message.
 */
export function readDirectMessage(
  answer: Pick<Frame, 'headers' | 'body'>,
): DirectMessage | undefined {
  const {headers} = answer
  const addedStart = headers.lastIndexOf(FIRST_ADDED_HEADER)
  if (addedStart < 0) return undefined

  const fields = new Map<string, string>()
  for (const line of headers.toString('utf8', addedStart + 2).split('\r\n')) {
    const colon = line.indexOf(': ')
    if (colon > 0) fields.set(line.slice(0, colon), line.slice(colon + 2))
  }

  const field = (name: string) => fields.get(`Nats-${name}`) ?? ''
  // If only the status line comes before the added headers, the stored message has none.
  const storedHeaders =
    addedStart > 'NATS/1.0'.length
      ? Buffer.concat([headers.subarray(0, addedStart), END_OF_HEADERS])
      : NOTHING
  return {
    frame: createFrame(field('Subject'), storedHeaders, answer.body),
    delivered: {
      sequence: parseInteger(field('Sequence')) ?? 0,
      // Only batches have this header. Without it, the number is 0.
      pending: Number(field('Num-Pending')),
      ...parseStoredTime(field('Time-Stamp')),
    },
    time: field('Time-Stamp'),
    stream: field('Stream'),
    previous: parseInteger(field('Last-Sequence')) ?? 0,
  }
}

/**
 * Gets a message from any replica of a stream (ADR-31), which may be behind the leader. Undefined
 * if there is none.
 *
 * @throws CliError (7) if there is no such stream, or it does not allow direct gets
 */
export async function getDirect(
  api: JetStreamApi,
  stream: string,
  query: MessageQuery,
  {canRepeat = true} = {},
) {
  const answer = await askDirect(api, stream, query, canRepeat)
  const headers = Buffer.from(headerBlock(answer) ?? [])
  const message = readDirectMessage({headers, body: Buffer.from(answer.data)})
  if (message) return message

  const {code = 0, description = 'invalid response'} = answer.headers ?? {}
  if (code === 404) return undefined
  throw new CliError(`stream ${stream} refuses a direct get: ${description} (${code})`)
}

function askDirect(api: JetStreamApi, stream: string, query: MessageQuery, canRepeat: boolean) {
  const subject = `DIRECT.GET.${stream}`
  // Permissions for keys and objects expect their subject in that of the request.
  return 'last_by_subj' in query && BUCKET_SUBJECT.test(query.last_by_subj)
    ? api.requestRaw(`${subject}.${query.last_by_subj}`, undefined, api.timeout, canRepeat)
    : api.requestRaw(subject, query, api.timeout, canRepeat)
}

/** Creates a frame, as if a subscription had received the message. The body begins at `start`. */
export function createFrame(subject: string, headers: Buffer, body: Buffer): Frame {
  const frame = new Frame()
  frame.chunk = Buffer.concat([Buffer.from(subject), headers, body])
  frame.subjectEnd = frame.headersStart = Buffer.byteLength(subject)
  frame.start = frame.headersStart + headers.length
  frame.end = frame.chunk.length
  return frame
}

/** Converts a stored message to the format of a received one. */
export const storedToFrame = ({
  subject,
  hdrs = '',
  data = '',
  seq,
  time,
}: StoredMessage): [Frame, Delivered] => [
  createFrame(subject, Buffer.from(hdrs, 'base64'), Buffer.from(data, 'base64')),
  {sequence: seq, pending: 0, ...parseStoredTime(time)},
]

export function toStoredMessage({frame, delivered, time}: DirectMessage): StoredMessage {
  return {
    subject: frame.subject,
    seq: delivered.sequence,
    hdrs: frame.headers.toString('base64') || undefined,
    data: frame.body.toString('base64') || undefined,
    time,
  }
}

/**
 * Parses RFC 3339 without losing digits, unlike Date.parse. `time` is in milliseconds, with the
 * microseconds as its fraction, and `nanoseconds` is the rest: 0 to 999.
 */
export function parseStoredTime(text: string): Pick<Delivered, 'time' | 'nanoseconds'> {
  const [fraction = '', digits = ''] = /\.(\d+)/.exec(text) ?? []
  const padded = digits.padEnd(9, '0')
  const time = Date.parse(text.replace(fraction, '')) + Number(padded.slice(0, 6)) / 1000
  return {time, nanoseconds: Number(padded.slice(6, 9))}
}
