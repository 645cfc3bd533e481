import type {Integer} from '#core/base/integers.ts'
import {parseJson} from '#core/base/json.ts'
import {decodeHeaders, type Message} from '#core/message/headers.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ApiError} from '../api/api-error.ts'
import {ErrorCode} from '../api/error-codes.ts'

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

export function describeQuery(query: MessageQuery): string {
  if ('last_by_subj' in query) return `the last message on ${query.last_by_subj}`
  return `the ${query.next_by_subj ? 'first message from' : 'message with'} sequence ${query.seq}`
}

export const BASE64_GROWTH = 4 / 3

/** Sends STREAM.MSG.GET; undefined if there is no such message. Commands use `getMessage`. */
export async function requestMessage(
  api: JetStreamApi,
  stream: string,
  query: MessageQuery,
  {canRepeat = true} = {},
): Promise<StoredMessage | undefined> {
  type Response = {message: StoredMessage}
  const subject = `STREAM.MSG.GET.${stream}`
  try {
    const {message} = await api.request<Response>(subject, query, api.timeout, canRepeat)
    return message
  } catch (error) {
    if (error instanceof ApiError && error.errCode === ErrorCode.NoMessageFound) return undefined
    throw error
  }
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
