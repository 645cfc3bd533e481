// Chooses how a stream is read. A temporary consumer is the fastest method. Gets are used for work
// queues, for interest streams, if the retention policy is unknown, and if a consumer is refused. A
// dead message is one that a consumer gave up on after its maximum number of deliveries. The output
// calls it a failed message.

import {CliError, ExitCode, PERMISSION_HINT} from '#core/base/errors.ts'
import {getSeries, serverHas} from '#core/base/server-versions.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import {jetstreamVersion} from '../api/requirements.ts'
import {isBucket, type StreamSummary, streamServerHas, waitForState} from '../api/stream-state.ts'
import type {GetTarget} from './get-source.ts'
import {type Getter, openGetter} from './getter.ts'
import type {Slice} from './slice.ts'
import {isConsumerNotAllowed} from './temporary.ts'

/** The state of a stream; undefined if this user may not ask for it. */
export const stateIfPermitted = (
  api: JetStreamApi,
  stream: string,
): Promise<StreamSummary | undefined> => api.ifPermitted((api) => waitForState(api, stream))

type Method = {
  /** Undefined if a consumer is used. */
  getter?: Getter
  /** A consumer takes over once the stream has deleted all messages that it had at the start. */
  untilOldMessagesGone?: boolean
}

export async function chooseMethod(
  source: GetTarget,
  {end, retention: given}: Slice,
  reporter: Reporter,
): Promise<Method> {
  const {api, stream, state} = source
  // The streams of buckets have the retention policy `limits` (ADR-8, ADR-20).
  const retention = given ?? state?.retention ?? (isBucket(stream) ? 'limits' : 'unknown')
  const getter = await chooseGetter(source, retention, reporter)

  // Only a consumer sees new messages that others acknowledge at once. It is harmless when the old
  // messages are gone, because a new one is only stored for consumers that wait for it. But on
  // older servers, it would still delete those that become dead messages later.
  const followsInterestStream =
    getter !== undefined && retention === 'interest' && end === undefined
  return {
    getter,
    untilOldMessagesGone:
      followsInterestStream && !api.hasMinimalRequests && (await keepsDeadMessages(api, state)),
  }
}

/**
 * Decides whether a stream is read with gets or with a temporary consumer. Ask this before creating
 * such a consumer.
 *
 * An interest stream can have messages that no consumer waits for: those stored before it got this
 * retention policy and, on older servers, dead messages and those outside a changed filter. It
 * deletes them when any consumer receives them, is removed or expires, whatever the start and the
 * filter of that consumer are. Work queues allow no consumer for reading.
 *
 * @returns undefined for a consumer
 * @throws CliError (4) if the user may not get messages, and a consumer would delete dead ones
 */
export async function chooseGetter(
  source: GetTarget,
  retention: string,
  reporter: Reporter,
): Promise<Getter | undefined> {
  if (retention === 'limits') return undefined

  const getter = await openGetter(source)
  if (getter) return getter

  const {api, stream, state} = source
  const denial = `not permitted to publish to "${api.prefix}.STREAM.MSG.GET.${stream}"`
  const sparesDeadMessages = retention !== 'workqueue' && (await keepsDeadMessages(api, state))
  if (retention === 'unknown') {
    if (!sparesDeadMessages) {
      reporter.warn(
        `${denial}: if ${stream} is an interest stream, reading deletes its failed messages`,
      )
    }
    return undefined
  }

  if (sparesDeadMessages) {
    reporter.warn(
      `${denial}: ${stream} has interest retention, so reading deletes messages that no consumer needs`,
    )
    return undefined
  }

  const reason =
    retention === 'workqueue'
      ? 'a work queue does not allow a'
      : 'this server would delete failed messages when it creates a'
  throw new CliError(denial, {
    exitCode: ExitCode.Auth,
    hint: `${reason} temporary consumer: ${PERMISSION_HINT}`,
  })
}

/**
 * Continues with gets if the stream allows no consumer, or this user may not use one.
 *
 * @param error why the consumer failed
 * @throws that error, if it has another cause or the user may not get messages either
 */
export async function fallBackToGetter(source: GetTarget, error: unknown): Promise<Getter> {
  const isRefused = isConsumerNotAllowed(error) || source.api.isDeniedOrNotImported(error)
  const getter = isRefused ? await openGetter(source) : undefined
  if (!getter) throw error
  return getter
}

/**
 * Whether interest streams keep the messages that a consumer gave up on when other consumers come
 * and go. With several replicas they lose them anyway, whether or not they are read.
 *
 * @param state can save the request for the version
 */
export async function keepsDeadMessages(
  api: JetStreamApi,
  state?: StreamSummary,
): Promise<boolean> {
  if (state && streamServerHas(api, state, 'keepsDeadMessages')) return true

  const version = await jetstreamVersion(api, 'ifPermitted')
  // Only the series of the servers in another domain or account is known.
  return serverHas(api.isForeign ? getSeries(version) : version, 'keepsDeadMessages')
}
