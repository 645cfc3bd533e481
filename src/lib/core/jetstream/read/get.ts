import type {Integer} from '../../base/integers.ts'
import {parseJson} from '../../base/json.ts'
import {decodeHeaders, type Message} from '../../message/headers.ts'
import {ApiError, type JetStreamApi} from '../api.ts'
import {ErrorCode} from '../error-codes.ts'

/** The response to STREAM.MSG.GET. `hdrs` and `data` are base64, and absent if they are empty. */
export type StoredMessage = {
  subject: string
  seq: Integer
  hdrs?: string
  data?: string
  time: string
}

/**
 * A message by its sequence, the next one on a subject from a sequence on, or the last one on a
 * subject.
 */
export type MessageQuery = {seq: Integer; next_by_subj?: string} | {last_by_subj: string}

/** Gets a message from the leader of a stream; undefined if there is none. */
export async function getMessage(api: JetStreamApi, stream: string, query: MessageQuery) {
  try {
    const {message} = await api.request<{message: StoredMessage}>(`STREAM.MSG.GET.${stream}`, query)
    return message
  } catch (error) {
    if (error instanceof ApiError && error.errCode === ErrorCode.NoMessageFound) return undefined
    throw error
  }
}

/** The first message on one of the subjects from a sequence on; without subjects, on any. */
export async function getNextMessage(
  api: JetStreamApi,
  stream: string,
  subjects: string[],
  seq: Integer,
) {
  const wanted = subjects.length > 0 ? subjects : ['>']
  const found = await Promise.all(
    wanted.map((subject) => getMessage(api, stream, {seq, next_by_subj: subject})),
  )
  return found.reduce(
    (first, one) => (!first || (one && one.seq < first.seq) ? one : first),
    undefined,
  )
}

export function toMessage({subject, hdrs, data}: StoredMessage): Message {
  const message: Message = {subject, data: Buffer.from(data ?? '', 'base64')}
  if (hdrs) message.headers = decodeHeaders(Buffer.from(hdrs, 'base64'))
  return message
}

/** Replaces the body, and adds the decoded one if there is one. */
export function withMessage(
  stored: StoredMessage,
  {data, decoded}: Message,
): StoredMessage & {decoded?: unknown} {
  const body = Buffer.from(data).toString('base64')
  return {...stored, data: body, ...(decoded !== undefined && {decoded: parseJson(decoded)})}
}
