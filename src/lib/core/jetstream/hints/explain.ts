// This file adds a hint to the error of a command that has failed. `withRequest` has attached the
// failed request to the error, so that further requests can look for the cause.
// An `ApiError` is a refusal by the server. It keeps a hint that it has, or gets the first one from
// BENCH_HINTS, HINT_FINDERS (with a request) or PUBLISH_HINTS (without one). The errors for no
// response and no leader (ClusterNotAvail) have a general hint, which a cause that is found
// replaces.

import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {SEE_LIMITS} from '../api/account-limits.ts'
import {type FailedRequest, findFailedRequest} from '../api/api.ts'
import {ApiError} from '../api/api-error.ts'
import {withDomain} from '../api/domains.ts'
import {ErrorCode} from '../api/error-codes.ts'
import {AckTimeoutError} from '../publish/outcome.ts'
import {explainNoResponders, findOutage, findPublishOutage, START_SERVERS} from './availability.ts'
import {explainInvalidStream, explainWorkQueue} from './configuration.ts'
import {
  inTime,
  isBenchmark,
  type RequestFailure,
  type RunningCommand,
  USE_OWN_STREAM,
} from './failure.ts'
import {explainConsumerLimit, explainFull, explainTier, suggestLimit} from './limits.ts'
import {explainOverlap, findOverlap, suggestConsumer, suggestStream} from './names.ts'
import {
  explainPlacement,
  explainResources,
  explainSingleServer,
  SERVER_IS_FULL,
} from './placement.ts'
import {explainSize} from './size.ts'
import {explainMissingAck} from './subjects.ts'

type FindHint = (failure: RequestFailure) => string | undefined | Promise<string | undefined>

/** The hints that depend on the request, the command or the servers, by the error code. */
const HINT_FINDERS: Record<number, FindHint> = {
  [ErrorCode.ClusterNoPeers]: explainPlacement,
  [ErrorCode.ClusterNotAvail]: findOutage,
  [ErrorCode.ConsumerNotFound]: suggestConsumer,
  [ErrorCode.ConsumerWQMultipleUnfiltered]: explainWorkQueue,
  [ErrorCode.ConsumerWQConsumerNotUnique]: explainWorkQueue,
  [ErrorCode.InsufficientResources]: explainResources,
  [ErrorCode.MaximumConsumersLimit]: explainConsumerLimit,
  [ErrorCode.MaximumStreamsLimit]: () =>
    `delete a stream or bucket, or raise the limit; ${SEE_LIMITS}`,
  [ErrorCode.MemoryResourcesExceeded]: explainSize,
  [ErrorCode.StorageResourcesExceeded]: explainSize,
  [ErrorCode.StreamInvalidConfig]: explainInvalidStream,
  [ErrorCode.StreamMoveAndScale]: () =>
    'change the placement in one step, and the replicas or the retention in another',
  [ErrorCode.StreamNotFound]: suggestStream,
  [ErrorCode.StreamReplicasNotSupported]: explainSingleServer,
  [ErrorCode.StreamMaxBytesRequired]: explainSize,
  [ErrorCode.StreamStoreFailed]: explainFull,
  [ErrorCode.StreamOffline]: () => START_SERVERS,
  [ErrorCode.ConsumerOffline]: () => START_SERVERS,
  [ErrorCode.NoLimits]: explainTier,
  [ErrorCode.ConsumerMaxPendingAckExcess]: suggestLimit('max_ack_pending'),
  [ErrorCode.StreamMaxStreamBytesExceeded]: explainSize,
  [ErrorCode.ConsumerMaxRequestBatchExceeded]: suggestLimit('max_batch'),
  [ErrorCode.ConsumerInactiveThresholdExcess]: suggestLimit('inactive_threshold'),
}

/** The search for a similar name can take several requests. */
const SEARCH_TIMEOUT_MS = 3000

/** The hints for refused messages. */
const PUBLISH_HINTS: Record<number, string> = {
  [ErrorCode.AccountResourcesExceeded]: `the storage of the account is full: remove messages, or raise its limit; ${SEE_LIMITS}`,
  [ErrorCode.InsufficientResources]: SERVER_IS_FULL,
  [ErrorCode.MessageSchedulesDisabled]:
    '`nats stream edit STREAM --allow-schedules` allows schedules, and with them rollups and purges; this cannot be undone',
  [ErrorCode.MessageTTLDisabled]:
    '`nats stream edit STREAM --allow-msg-ttl` allows TTLs; this cannot be undone',
  [ErrorCode.AtomicPublishDisabled]:
    '`nats stream edit STREAM --allow-batch` allows atomic batches',
}

/** These replace the hints that advise a change to an existing stream. */
const BENCH_HINTS: Record<number, string> = {
  [ErrorCode.StreamSubjectOverlap]: 'use a subject or bucket that no other stream stores',
  [ErrorCode.ConsumerWQMultipleUnfiltered]: USE_OWN_STREAM,
  [ErrorCode.ConsumerWQConsumerNotUnique]: USE_OWN_STREAM,
  [ErrorCode.AtomicPublishDisabled]: USE_OWN_STREAM,
  [ErrorCode.MaximumConsumersLimit]: `use fewer clients, or ${USE_OWN_STREAM}`,
  [ErrorCode.MaximumStreamsLimit]: `raise the limit of the account; ${SEE_LIMITS}`,
  [ErrorCode.AccountResourcesExceeded]: `send fewer or smaller messages; ${SEE_LIMITS}`,
  [ErrorCode.StreamStoreFailed]: 'send fewer or smaller messages, or use a new stream or bucket',
}

/** The server's descriptions of these errors do not say which stream or consumer they mean. */
const CODES_WITHOUT_STREAM_NAME: number[] = [ErrorCode.StreamNotFound, ErrorCode.StreamOffline]
const CODES_WITHOUT_CONSUMER_NAME: number[] = [
  ErrorCode.ConsumerNotFound,
  ErrorCode.ConsumerOffline,
]

/**
 * Matches the kind, verb, stream and consumer of a request: `STREAM.INFO.ORDERS`,
 * `CONSUMER.LEADER.STEPDOWN.ORDERS.C1`.
 */
const REQUEST_SUBJECT =
  /^(STREAM|CONSUMER|DIRECT)(?:\.(?:MSG|LEADER|PEER|DURABLE))?\.([A-Z_]+)\.([^.]+)(?:\.([^.]+))?/

/**
 * Looks for the cause of a failed JetStream request, and adds a hint and the names that the error
 * lacks. The server's description and error code stay unchanged, because scripts search for them.
 *
 * @param command the failed command. A hint names no flag that this command lacks.
 * @param usesMinimalRequests whether --minimal-requests is set. It only skips the `findHint` of an
 *   error. All other requests here are optional, so the API omits them itself.
 */
export async function explainApiError(
  error: unknown,
  command: RunningCommand = {},
  usesMinimalRequests = false,
): Promise<void> {
  if (!(error instanceof CliError)) return

  if (error instanceof NotFoundError && error.findHint) {
    if (usesMinimalRequests) return
    error.hint = (await ifSuccessful(waitAtMost(SEARCH_TIMEOUT_MS, error.findHint()))) ?? error.hint
    return
  }

  if (error instanceof ApiError && isBenchmark(command)) error.hint ??= BENCH_HINTS[error.causeCode]
  const request = findFailedRequest(error)
  if (request) return explainRequest(error, request, command)
  if (error instanceof ApiError) {
    error.hint ??= PUBLISH_HINTS[error.causeCode]
    return
  }

  // An error that repeats the hint of its cause gets the better one as well.
  const {cause} = error
  if (cause instanceof CliError && cause.hint === error.hint) {
    await explainApiError(cause, command, usesMinimalRequests)
    error.hint = cause.hint
  }
}

/** Replaces the hint with one for `apply`, which has no flags for settings, and returns it. */
export async function replaceHintForApply(error: unknown): Promise<string | undefined> {
  if (!(error instanceof ApiError)) return undefined
  error.hint = undefined
  await explainApiError(error, {id: 'apply'})
  return error.hint
}

async function explainRequest(error: CliError, request: FailedRequest, command: RunningCommand) {
  const {subject = '', change, payload = {}} = request
  // The API of a stream reader has been aborted by now, and would send nothing.
  const api = request.api.unaborted.asOptional
  const [, kind, verb = '', stream = change?.stream ?? '', consumer = ''] =
    REQUEST_SUBJECT.exec(subject) ?? []
  const action = change?.action ?? (kind === 'CONSUMER' ? 'consumer' : verb.toLowerCase())
  const description = error instanceof ApiError ? error.description : ''
  const failure = {api, command, subject, action, payload, stream, consumer, description}
  if (error instanceof ApiError) {
    return explainRefusal(error, {...failure, dryRunHint: request.dryRunHint})
  }

  if (error instanceof AckTimeoutError) {
    error.hint = (await explainMissingAck(api, subject)) ?? error.hint
    return
  }

  // A hint that has changed since the request failed comes from a caller that knows the cause.
  if (error.hint !== request.hint) return

  let findCause: FindHint = explainNoResponders
  if (request.isMessage) findCause = findPublishOutage
  else if (error.exitCode === ExitCode.Timeout) findCause = findOutage
  error.hint = (await findCause(failure)) ?? error.hint
}

async function explainRefusal(error: ApiError, failure: RequestFailure): Promise<void> {
  const {causeCode: code} = error
  const {api, stream, consumer} = failure
  if (CODES_WITHOUT_STREAM_NAME.includes(code) && stream) {
    appendDetailOnce(error, withDomain(stream, api.prefix))
  }
  if (CODES_WITHOUT_CONSUMER_NAME.includes(code) && consumer) {
    appendDetailOnce(error, withDomain(`${stream} > ${consumer}`, api.prefix))
  }

  if (code === ErrorCode.StreamSubjectOverlap) {
    const overlap = await inTime(findOverlap(failure))
    appendDetailOnce(
      error,
      overlap && `${overlap.subject} is already stored by stream ${overlap.owner}`,
    )
    error.hint ??= explainOverlap(failure, overlap)
  } else if (error.hint === undefined || code === ErrorCode.ClusterNotAvail) {
    // ClusterNotAvail always has a general hint, which the actual outage replaces.
    error.hint = (await HINT_FINDERS[code]?.(failure)) ?? error.hint
  }
}

/** A message without a detail ends with its code. That of a dry run can have a detail already. */
function appendDetailOnce(error: ApiError, detail?: string): void {
  if (detail && error.message.endsWith(`(${error.errCode})`)) error.message += `: ${detail}`
}
