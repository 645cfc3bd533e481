import type {Integer} from '#core/base/integers.ts'
import {isObject, type Json, tryJson} from '#core/base/json.ts'
import {fitToModel} from './conform.ts'

/** The sender of a response, as it describes itself. Tags are in lower case. */
export type ServerInfo = {
  name: string
  id: string
  host: string
  /** '' for a server outside a cluster. */
  cluster: string
  ver: string
  jetstream: boolean
  /** The JetStream domain, or ''. */
  domain: string
  tags: string[]
  metadata?: {[key: string]: string}
  feature_flags?: {[name: string]: boolean}
  flags?: Integer
  /** Sequence of the response. */
  seq?: Integer
  /** Time of the response by the server's clock, RFC 3339. */
  time: string
}

export type ServerResponse = {
  server: ServerInfo
  data: Json
  /** The response as it was sent: `{"server": …, "data": …}`. */
  text: string
  /** Round trip time in milliseconds; 0 in an archive. */
  rtt: number
}

/** One server did not answer, or answered with an error. Others may have responded. */
export type AnswerFault = {
  /** Name of the server, if known. */
  server?: string
  problem: string
  /** Error code of the server. */
  code?: number
}

const SERVER: ServerInfo = {
  name: '',
  id: '',
  host: '',
  cluster: '',
  ver: '',
  jetstream: false,
  domain: '',
  tags: [''],
  time: '',
}

/** Parses a response of `$SYS.REQ.SERVER…`. Its data is not validated: see `fitToModel`. */
export function readAnswer(text: string, rtt = 0): ServerResponse | AnswerFault {
  const answer = tryJson(text)
  if (answer === undefined) return {problem: 'its answer is not JSON'}
  if (!isObject(answer)) return {problem: 'its answer is not a JSON object'}

  const server = fitToModel(answer.server, SERVER)
  const name = server.name || server.id || undefined
  if (answer.error) {
    const {code, description} = fitToModel(answer.error, {code: 0, description: ''})
    return {
      server: name,
      problem: description || 'it answered with an error',
      ...(code ? {code} : {}),
    }
  }

  // The response to a plain PING has its data in `statsz`.
  const data = answer.data ?? answer.statsz
  if (!isObject(data)) return {server: name, problem: 'its answer has no data'}
  return {server, data, text, rtt}
}

export const isFault = (read: ServerResponse | AnswerFault): read is AnswerFault =>
  'problem' in read

/** The problems of a server that hangs, and of a server that has stopped. */
export const NO_ANSWER = 'it did not answer'
export const STOPPED = 'it is gone'
/** Asking this server again may disconnect a leaf node again. */
export const MAY_BE_TOO_LARGE =
  'its answer did not arrive, and may be too large for a leaf node connection (max_payload)'

export const mayBeTooLarge = ({problem}: AnswerFault): boolean => problem === MAY_BE_TOO_LARGE

/** Archives have this in place of the name of a server that is not known. */
export const UNNAMED = 'a server'
