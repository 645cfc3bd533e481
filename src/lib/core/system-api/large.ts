import type {Msg, NatsConnection} from '@nats-io/nats-core'
import type {Json} from '#core/base/json.ts'
import {decompressResponse} from '#core/connection/compressed.ts'
import {encodedHeaders} from '#core/wire/internals.ts'
import {
  type AnswerFault,
  MAY_BE_TOO_LARGE,
  NO_ANSWER,
  readAnswer,
  type ServerInfo,
  type ServerResponse,
} from './answer.ts'
import type {ServerQuestion} from './servers.ts'

/*
 * A server closes a leaf node connection that carries a message above `max_payload`, even if that
 * is the response of another server.
 */

/** Servers also offer snappy, whose responses are larger. */
const ACCEPT_GZIP = encodedHeaders(Buffer.from('NATS/1.0\r\nAccept-Encoding: gzip\r\n\r\n'))

/** Whether the response has a list that grows with the use of a server. */
function mayBeLarge({kind, options = {}}: ServerQuestion): boolean {
  const {account, accounts, streams, consumer} = options as Json
  if (kind === 'JSZ') return Boolean(account || accounts || streams || consumer)
  return !['VARZ', 'STATSZ', 'EXPVARZ'].includes(kind)
}

/** The headers of a request. Compressing costs a server more than sending a small response. */
export const chooseHeaders = (nc: NatsConnection, question: ServerQuestion) =>
  nc.info?.headers && mayBeLarge(question) ? ACCEPT_GZIP : undefined

/** As `readAnswer`, for a message that may be compressed. */
export function readResponse(message: Msg, rtt?: number): ServerResponse | AnswerFault {
  if (message.headers?.get('Content-Encoding') !== 'gzip') return readAnswer(message.string(), rtt)

  const body = decompressResponse(message.data)
  if (typeof body === 'string') return {problem: `its answer is ${body}`}
  return readAnswer(body.toString(), rtt)
}

/** The problem of a server that has answered an earlier request, but not this one. */
export function explainSilence(
  nc: NatsConnection,
  server: ServerInfo,
  question: ServerQuestion,
): string {
  const {server_id, cluster} = nc.info ?? {}
  const isInOwnCluster = server.id === server_id || (cluster && server.cluster === cluster)
  return !isInOwnCluster && mayBeLarge(question) ? MAY_BE_TOO_LARGE : NO_ANSWER
}
