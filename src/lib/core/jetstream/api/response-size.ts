// Since 2.11.16 and 2.12.7, a server closes a leaf node connection that carries a message above
// `max_payload`, even a response of JetStream. All clients of that leaf node then lose messages.
// So list subjects only with `subject-list.ts` and `read/subjects.ts`, and get messages with
// `read/get.ts`: they choose a request whose response fits. If a message does not arrive,
// `read/oversized.ts` decides from its headers whether another attempt can help.

import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {bytes} from '#core/output/human.ts'
import {type JetStreamApi, readDomain} from './api.ts'
import {getOwnDomain} from './domains.ts'
import type {StreamSummary} from './stream-state.ts'

const DEFAULT_MAX_PAYLOAD = 1024 * 1024
/** For the other parts of a response, such as the configuration of a stream, or headers. */
const RESERVED_SHARE = 1 / 16

export const getMaxPayload = ({connection}: JetStreamApi): number =>
  connection.info?.max_payload ?? DEFAULT_MAX_PAYLOAD

/** The bytes of the largest list or body with which a response stays below `max_payload`. */
export const getResponseLimit = (api: JetStreamApi): number =>
  getMaxPayload(api) * (1 - RESERVED_SHARE)

export const fitsResponse = (api: JetStreamApi, size: Integer): boolean =>
  size <= getResponseLimit(api)

/** Whether `deleted_details` can list this many sequences. */
export const canListDeleted = (api: JetStreamApi, count: Integer, last: Integer): boolean =>
  fitsResponse(api, Number(count) * `${last},`.length)

/**
 * Whether responses may pass a leaf node connection.
 *
 * @param state shows where the stream is; without it, only the connected server is considered
 */
export function mayCrossLeaf(api: JetStreamApi, state?: StreamSummary): boolean {
  const {server_name: server, cluster, jetstream} = api.connection.info ?? {}
  const domain = readDomain(api.prefix)
  if (domain && domain !== getOwnDomain(api)) return true
  if (state?.cluster) return state.cluster !== cluster
  if (state?.leader) return state.leader !== server

  // A leaf node without a cluster uses its own name as that of its cluster.
  return (api.isForeign && !domain) || !jetstream || cluster === server
}

/** There was no response, and it may have been too large. */
export class LargeResponseError extends CliError {}

/**
 * Sends a request whose response may be too large. It is not repeated, because each response could
 * disconnect a leaf node.
 *
 * @param remedy what the user can do besides connecting to another server
 * @throws LargeResponseError (6); as JetStreamApi.request
 */
export async function requestLarge<T extends object = Json>(
  api: JetStreamApi,
  subject: string,
  payload: object,
  remedy: string,
): Promise<T> {
  try {
    return await api.request<T>(subject, payload, api.timeout, false)
  } catch (error) {
    if (!(error instanceof CliError) || error.exitCode !== ExitCode.Timeout) throw error
    throw toLargeResponseError(api, error, 'the response', remedy)
  }
}

/** @param cause the timeout of the request */
export function toLargeResponseError(
  api: JetStreamApi,
  cause: unknown,
  what: string,
  remedy: string,
): LargeResponseError {
  const limit = bytes(getMaxPayload(api))
  return new LargeResponseError(describeError(cause).message, {
    exitCode: ExitCode.Timeout,
    hint: `${what} may have exceeded max_payload (${limit}) and disconnected a leaf node: ${remedy}, or connect to a server that hosts the stream`,
    cause,
  })
}
