import {CliError, ExitCode} from '#core/base/errors.ts'
import {type Integer, isInteger} from '#core/base/integers.ts'
import {isObject, tryJson} from '#core/base/json.ts'
import {formatWaitedTime} from '#core/output/human.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {type JetStreamApi, readDomain, withRequest} from '../api/api.ts'
import {ApiError, isTemporary} from '../api/api-error.ts'
import {getOwnDomain, resolveSubject} from '../api/domains.ts'
import {ErrorCode} from '../api/error-codes.ts'

/** The acknowledgement of a stream (ADR-1, ADR-22; batches: ADR-50), as received. */
export type PubAck = {
  stream: string
  seq: Integer
  /** The stream already had a message with this id, at `seq`. */
  duplicate?: boolean
  domain?: string
  /** New value of a counter (ADR-49). */
  val?: string
  /** Id and number of messages of an atomic batch, in the answer to its last message. */
  batch?: string
  count?: number
}

/**
 * The answer to a message. `unavailable`: not stored, but may be stored later, because there were
 * no responders, or the stream has no leader or is overloaded. `pending`: another message with the
 * same id is being stored. `refused`: another attempt would not help; the message is not stored,
 * except perhaps with an UnclearAnswerError. `accepted`: an empty response, as for a message that
 * waits for the rest of its atomic batch.
 */
export type PublishOutcome =
  | {kind: 'stored'; ack: PubAck}
  | {kind: 'accepted'}
  | {kind: 'pending'}
  | {kind: 'unavailable'; error?: CliError}
  | {kind: 'refused'; error: CliError}

/** "duplicate message id is in process"; older servers answer with a duplicate at sequence 0. */
const IN_PROCESS = ErrorCode.StreamDuplicateMessageConflict

/** @param api with which a hint can look up the limits of a full stream */
export function readOutcome(
  {body, headers}: Pick<Frame, 'body' | 'headers'>,
  api?: JetStreamApi,
): PublishOutcome {
  if (body.length === 0) {
    const status = /^NATS\/1\.0 (\d+)/.exec(headers.toString('latin1', 0, 32))?.[1]
    if (status === '503') return {kind: 'unavailable'}
    return status ? toUnclearOutcome(`the response has the status ${status}`) : {kind: 'accepted'}
  }

  const answer = tryJson(body.toString())
  if (!isObject(answer)) return toUnclearOutcome(NOT_FROM_STREAM)

  if (isObject(answer.error)) {
    const error = new ApiError(answer.error)
    if (error.errCode === IN_PROCESS) return {kind: 'pending'}
    if (typeof answer.stream === 'string') error.stream = answer.stream
    if (api && error.errCode === ErrorCode.StreamStoreFailed && error.stream !== undefined) {
      withRequest(error, {api, change: {action: 'store', stream: error.stream}})
    }
    return {kind: isTemporary(error) ? 'unavailable' : 'refused', error}
  }

  if (typeof answer.stream !== 'string' || !isInteger(answer.seq)) {
    return toUnclearOutcome(NOT_FROM_STREAM)
  }
  if (answer.duplicate === true && answer.seq === 0) return {kind: 'pending'}
  return {kind: 'stored', ack: answer as PubAck}
}

const NOT_FROM_STREAM = 'the answer does not come from a stream'

function toUnclearOutcome(why: string): PublishOutcome {
  return {kind: 'refused', error: new UnclearAnswerError(`the message may not be stored: ${why}`)}
}

/** Somebody else has answered, and a stream may have stored the message too. */
export class UnclearAnswerError extends CliError {}

/** There was no acknowledgement: the message may or may not be stored. */
export class UnknownOutcomeError extends CliError {
  readonly why: string

  constructor(why: string, exitCode: number, hint?: string) {
    super(`${why}; it may or may not be stored`, {exitCode, hint})
    this.why = why
  }
}

/** No acknowledgement has arrived since the `performance.now()` of `start`. */
export class AckTimeoutError extends UnknownOutcomeError {
  constructor(api: JetStreamApi, start: number, hint?: string) {
    super(describeTimeout(api, start), ExitCode.Timeout, hint)
  }
}

function describeTimeout(api: JetStreamApi, start: number): string {
  const domain = readDomain(api.prefix)
  const from =
    domain && domain !== getOwnDomain(api)
      ? ` from the domain ${domain}, which may be unreachable`
      : ''
  return `no acknowledgement within ${formatWaitedTime(api.timeout, start)}${from}`
}

const KEEP_GOING = '`nats publish --keep-going` retries the failed messages, but out of order'
const OVERLOADED_HINT = `the stream was overloaded, so publish more slowly; ${KEEP_GOING}`
export const SUPERSEDED_HINT = `the stream leader changed; ${KEEP_GOING}`

/** The message was not stored, but later ones were: sending it again would change the order. */
export class SupersededError extends CliError {
  constructor(error: CliError | undefined) {
    super(`${error?.message ?? 'no responders'}, and later messages are stored already`, {
      exitCode: ExitCode.NoResponders,
      hint: error instanceof ApiError && error.code === 429 ? OVERLOADED_HINT : SUPERSEDED_HINT,
    })
  }
}

/** There were no responders, although a stream may store the subject. */
export function createSilentStreamError(api: JetStreamApi, subject: string): CliError {
  const error = new CliError(`the stream that stores "${subject}" does not answer`, {
    exitCode: ExitCode.NoResponders,
    hint: 'it may be electing a leader; raise --timeout to wait longer, and check `nats stream info`',
  })
  return withSubject(error, api, subject)
}

/** Remembers the subject of the message that caused an error, for the search for a hint. */
export const withSubject = (error: CliError, api: JetStreamApi, subject: string): CliError =>
  withRequest(error, {...resolveSubject(api, subject), isMessage: true})
