import type {Msg, MsgHdrs} from '@nats-io/nats-core'
import {CliError, ExitCode, isDenied, toCliError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {retry} from '#core/base/retry.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {delay} from '#core/base/timer.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {createHeaderBlock, type Outgoing} from '#core/message/outgoing.ts'
import type {Connection} from '#core/wire/connection.ts'
import {encodedHeaders, headerBlock} from '#core/wire/internals.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import type {JetStreamApi} from '../api/api.ts'
import {isWrongSequence} from '../api/api-error.ts'
import {resolveSubject} from '../api/domains.ts'
import {getIntendedStream, type IntendedStream} from './intended.ts'
import {
  AckTimeoutError,
  createSilentStreamError,
  type PubAck,
  type PublishOutcome,
  readOutcome,
  UnknownOutcomeError,
} from './outcome.ts'
import {findStreamBySubject} from './stream-lookup.ts'

const MIN_PAUSE_MS = 50
const MAX_PAUSE_MS = 500

type Options = {
  /** For the hint of an UnknownOutcomeError: shows whether the message is stored. */
  statusCommand?: string
  /** Whether the stream was found through this API, so that other domains do not count. */
  isInDomain?: boolean
}

/**
 * Stores one message. The request is repeated while the stream is unavailable, but not if there was
 * no response, which could store the message twice.
 *
 * @throws ApiError if the stream refuses it; UnknownOutcomeError without an acknowledgement;
 *   CliError if it was not stored
 */
export async function publishOne(
  api: JetStreamApi,
  message: Outgoing,
  {statusCommand, isInDomain}: Options = {},
): Promise<PubAck> {
  const headers = encodedHeaders(createHeaderBlock(message, api.connection.info!.max_payload))
  const hint = statusCommand && `check what is stored: ${statusCommand}`
  const intended = getIntendedStream(api, isInDomain)
  const deadline = performance.now() + api.timeout

  for (let pause = MIN_PAUSE_MS; ; pause = Math.min(2 * pause, MAX_PAUSE_MS)) {
    const outcome = await requestAck(api, message, intended, headers, hint)
    if (outcome.kind === 'stored') return outcome.ack
    if (outcome.kind === 'refused') throw outcome.error
    if (outcome.kind === 'accepted') {
      throw new UnknownOutcomeError('the response is empty', ExitCode.Timeout, hint)
    }
    if (outcome.kind === 'pending') {
      throw new UnknownOutcomeError(
        'another message with the same ID is still being processed',
        ExitCode.Timeout,
        hint,
      )
    }

    // Another attempt cannot help if no stream stores the subject.
    const stream = await findStreamBySubject(api, message.subject, {probablyExists: false})
    if (stream instanceof CliError) throw stream
    if (performance.now() + pause > deadline) {
      throw outcome.error ?? createSilentStreamError(api, message.subject)
    }

    await delay(pause)
  }
}

/**
 * Sends a message once, and waits for the answer.
 *
 * @param intended chooses among the responses of several domains; without it, the first one counts
 */
async function requestAck(
  api: JetStreamApi,
  message: Outgoing,
  intended: IntendedStream | undefined,
  headers?: MsgHdrs,
  hint?: string,
): Promise<PublishOutcome> {
  const {connection, timeout} = api
  const started = performance.now()

  // nats.js keeps waiting for the response after the connection is lost.
  const {promise: lost, reject} = Promise.withResolvers<never>()
  const problem = 'the connection broke before the acknowledgement'
  const fail = () => reject(new UnknownOutcomeError(problem, ExitCode.Unreachable, hint))
  const stopWatching = watchConnection(connection, {lost: fail, closed: fail})

  const {subject, data} = message
  const responses: PublishOutcome[] = []
  const onResponse = (reply: Msg, settle: (outcome: PublishOutcome) => void) => {
    const frame = {body: Buffer.from(reply.data), headers: Buffer.from(headerBlock(reply) ?? '')}
    const outcome = readOutcome(frame, api)
    responses.push(outcome)
    if (intended) void intended.choose(subject, responses, settle)
    else settle(outcome)
  }

  try {
    const request = (connection as Connection).requestAmong(
      subject,
      data,
      {headers, timeout},
      onResponse,
    )
    return await Promise.race([request, lost])
  } catch (error) {
    const cause = ((error as Error).cause ?? error) as Error
    if (isDenied(cause)) throw toCliError(cause)
    if (cause.name === 'NoResponders') return {kind: 'unavailable'}
    if (cause.name !== 'TimeoutError') throw error

    checkLiveness(connection)
    // The subject of a key can name another domain, which the error then mentions.
    throw new AckTimeoutError(resolveSubject(api, message.subject).api, started, hint)
  } finally {
    stopWatching()
  }
}

/**
 * Whether a write may expect a revision that the user has not asked for. On old servers, that can
 * stop mirrors for good, so the caller compares the revision just before the write instead. The
 * server of a mirror is unknown, and the connected one stands for it.
 */
export const mayAddCondition = ({connection}: JetStreamApi): boolean =>
  serverHas(getServerInfo(connection).version, 'mirrorsConditionalWrites')

/** How long to wait for another write, and how often to check (ms). */
const CONFLICT_WAIT_MS = 1000
const CONFLICT_INTERVAL_MS = 10

/**
 * Writes a value that expects a revision. A replicated stream also refuses it while another write
 * to the subject is being replicated. So a refused write is repeated as long as the stream still
 * has the expected revision.
 *
 * @param readRevision returns 0 for none
 */
export function compareAndSet<T>(
  expected: Integer | undefined,
  write: () => Promise<T>,
  readRevision: () => Promise<Integer>,
): Promise<T> {
  return retry(write, {
    timeout: CONFLICT_WAIT_MS,
    interval: CONFLICT_INTERVAL_MS,
    shouldRetry: async (error) => isWrongSequence(error) && (await readRevision()) === expected,
  })
}
