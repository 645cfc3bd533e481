// Requests the state of a stream for code that reads its messages. Here, "info" is the whole
// response to STREAM.INFO, and "state" is the `StreamSummary` that is made from it.
//
// Readers wait for a leader for up to a minute, which is longer than `streamInfo` does. A dry run
// waits only until the timeout.

import {type Integer, minus, plus} from '#core/base/integers.ts'
import {type Behaviour, inferOldVersion, serverHas} from '#core/base/server-versions.ts'
import {delay} from '#core/base/timer.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from './api.ts'
import {NoLeaderError} from './api-error.ts'
import {isOutage, Outage} from './outage.ts'
import {
  infoFromAnyReplica,
  isFromLeader,
  isOnOneServer,
  type LeaderInfo,
  type StreamInfo,
} from './streams.ts'

const RETRY_MS = 250

/**
 * The state of a stream, and the settings that affect reading. Times are in milliseconds since the
 * epoch.
 */
export type StreamSummary = {
  messages: Integer
  bytes: Integer
  firstSequence: Integer
  firstTime: number
  lastSequence: Integer
  lastTime: number
  /** As the server writes it. */
  created: string
  /** The time of this state by the clock of the server, or a lower bound of it. */
  time: number
  /** `time` as the server writes it, for `serverClock`. Server 2.9 does not send it. */
  ts?: string
  retention: string
  replicas: number
  /** Whether only one server has the stream, also while it is moved or scaled. */
  isSingle: boolean
  /** Otherwise it is from a replica without a leader, and may be old. */
  isFromLeader: boolean
  isClustered: boolean
  cluster?: string
  /** The name of its server, if that is known. */
  leader?: string
  /** For `streamServerHas`. Before 2.11, only the series is known. */
  version: string
  allowsDirect: boolean
  /** Whether it limits the inactive threshold of its consumers. */
  limitsInactivity: boolean
}

export const isBucket = (stream: string): boolean => /^(KV|OBJ)_/.test(stream)

/** Whether no message between the first and the last sequence is deleted. */
export const hasNoGaps = ({messages, firstSequence, lastSequence}: StreamSummary): boolean =>
  messages === minus(plus(lastSequence, 1), firstSequence)

/**
 * Whether the server of a stream certainly has a behaviour. The version in the metadata can be too
 * new, because server 2.10 keeps it in a configuration that was copied from a newer server. So the
 * connected server must have the behaviour too.
 */
export const streamServerHas = (
  api: JetStreamApi,
  state: StreamSummary,
  behaviour: Behaviour,
): boolean =>
  [state, getServerInfo(api.connection)].every((server) => serverHas(server.version, behaviour))

/** Whether a time is certainly after the last message, whose `lastTime` is rounded down to 1 ms. */
export const isAfterLast = (time: number, {lastTime}: StreamSummary): boolean =>
  time >= lastTime + 1

/** @throws NoLeaderError (6) */
export function requireLeader(info: StreamInfo): LeaderInfo {
  if (!isFromLeader(info)) throw new NoLeaderError()
  return info
}

/**
 * Like `streamInfo`, but waits for a leader for up to a minute.
 *
 * @throws as Outage.report; as streamInfo
 */
export async function waitForInfo(api: JetStreamApi, stream: string): Promise<LeaderInfo> {
  const first = await infoFromAnyReplica(api, stream)
  if (api.isOptional) return requireLeader(first)
  return retryInOutage(api, stream, async (isRetry) =>
    requireLeader(isRetry ? await infoFromAnyReplica(api, stream) : first),
  )
}

/**
 * Repeats a read of a stream for up to a minute, by default while a leader or the connection is
 * missing.
 */
export async function retryInOutage<T>(
  api: JetStreamApi,
  stream: string,
  read: (isRetry: boolean) => Promise<T>,
  isRetried: (error: unknown) => boolean = isOutage,
): Promise<T> {
  const outage = new Outage({
    source: `stream ${stream}`,
    limit: api.outageLimit,
    reporter: api.reporter,
  })
  for (;;) {
    const isRetry = outage.cause !== undefined
    try {
      return await read(isRetry)
    } catch (error) {
      if (!isRetried(error) || api.connection.isClosed()) throw error
      outage.report(error)
      await delay(RETRY_MS)
    }
  }
}

/**
 * For callers that try again themselves, or must not wait.
 *
 * @throws ApiError when there is no such stream; CliError (6) if it has no leader
 */
export const stateFromLeader = async (api: JetStreamApi, stream: string): Promise<StreamSummary> =>
  toStreamSummary(requireLeader(await infoFromAnyReplica(api, stream)))

/** Like `stateFromLeader`, but waits for a leader for up to a minute. */
export const waitForState = async (api: JetStreamApi, stream: string): Promise<StreamSummary> =>
  toStreamSummary(await waitForInfo(api, stream))

export function toStreamSummary(info: StreamInfo): StreamSummary {
  const {config, state, cluster, created, ts} = info
  const readTime = (text: unknown) => Date.parse(String(text)) || 0
  return {
    messages: state.messages,
    bytes: state.bytes,
    firstSequence: state.first_seq,
    firstTime: readTime(state.first_ts),
    lastSequence: state.last_seq,
    lastTime: readTime(state.last_ts),
    created: String(created),
    // Server 2.9 does not report its time.
    time: readTime(ts) || Math.max(readTime(state.last_ts), readTime(created)),
    ts: ts || undefined,
    retention: config.retention ?? 'limits',
    replicas: config.num_replicas ?? 1,
    isSingle: isOnOneServer(info),
    isFromLeader: isFromLeader(info),
    leader: cluster?.leader || undefined,
    // Servers before 2.11 put no version into the metadata. Of these, only 2.10 sends `ts`.
    version: String(config.metadata?.['_nats.ver'] ?? inferOldVersion(Boolean(ts))),
    isClustered: Boolean(cluster?.name),
    cluster: cluster?.name || undefined,
    allowsDirect: config.allow_direct === true,
    limitsInactivity: Boolean(config.consumer_limits?.inactive_threshold),
  }
}

/**
 * Returns the state of a stream, and its last sequence as the `end` of a read. If this user may not
 * request the state, it prints a note and returns the end `pending`. The read then ends when its
 * consumer has no more pending messages.
 */
export async function currentEnd(api: JetStreamApi, stream: string, reporter: Reporter) {
  try {
    const state = await waitForState(api, stream)
    return {state, end: state.lastSequence}
  } catch (error) {
    if (!api.isDeniedOrNotImported(error)) throw error
    reporter.inform(
      `${(error as Error).message}: reading until the consumer has no pending messages`,
    )
    return {end: 'pending' as const}
  }
}
