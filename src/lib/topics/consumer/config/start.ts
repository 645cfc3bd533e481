import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound} from '#core/jetstream/api/api-error.ts'
import {type ConsumerConfig, consumerInfo, listFilters} from '#core/jetstream/api/consumers.ts'
import {describeRefusal} from '#core/jetstream/api/permissions.ts'
import {jetstreamHas} from '#core/jetstream/api/requirements.ts'
import {hasNoGaps, type StreamSummary} from '#core/jetstream/api/stream-state.ts'
import {streamSettings} from '#core/jetstream/api/streams.ts'
import {checkPosition} from '#core/jetstream/read/check-sequence.ts'
import {findSequence} from '#core/jetstream/read/find-sequence.ts'
import {canSearchByTime} from '#core/jetstream/read/find-time.ts'
import {stateIfPermitted} from '#core/jetstream/read/method.ts'
import {parseExactTime} from '#core/jetstream/read/position.ts'
import type {Reporter} from '#core/output/reporter.ts'

/**
 * Checks a start sequence from --deliver against the end of the stream.
 *
 * @throws as checkPosition
 */
export async function checkStartSequence(
  api: JetStreamApi,
  stream: string,
  {opt_start_seq: sequence}: ConsumerConfig,
  reporter: Reporter,
): Promise<void> {
  if (sequence === undefined) return
  const state = await ifFound(stateIfPermitted(api, stream))
  checkPosition({sequence, flag: '--deliver'}, {stream, last: state?.lastSequence}, reporter)
}

/** Server 2.9 crashes when it searches a memory stream with gaps for a time. */
async function mayCrashServer(
  api: JetStreamApi,
  stream: string,
  state: StreamSummary,
): Promise<boolean> {
  if (hasNoGaps(state) || (await jetstreamHas(api, 'searchesByTime'))) return false
  return (await streamSettings(api, stream)).config.storage === 'memory'
}

/**
 * Replaces the start time of a new consumer with a sequence, where the server would not find it.
 * With several filters, servers skip messages. In a stream with deleted messages, 2.9 and 2.10
 * start too early or too late.
 */
export async function replaceUnreliableStartTime(
  api: JetStreamApi,
  stream: string,
  config: ConsumerConfig,
  reporter: Reporter,
): Promise<ConsumerConfig> {
  const {opt_start_time: start = '', ...rest} = config
  const time = parseExactTime(start)
  const filters = listFilters(config)
  if (time === undefined || (await canSearchByTime(api, filters))) return config

  const state = await ifFound(stateIfPermitted(api, stream))
  if (!state || state.messages === 0) return config
  // Without gaps and with at most one filter, the server finds the time itself. The exception is a
  // single message, which a memory stream of 2.10 finds for any time.
  if (hasNoGaps(state) && state.messages > 1 && filters.length <= 1) return config

  const name = config.name || config.durable_name
  const existing = name
    ? await api.ifPermitted((api) => ifFound(consumerInfo(api, stream, name)))
    : undefined
  // The deliver policy cannot be changed, so the server would refuse a sequence for this consumer.
  if (existing?.config.deliver_policy === 'by_start_time') return config

  // `safetyCheck` skips the search without the permission, or with --minimal-requests. If sending
  // the time may crash the server, the search must succeed instead.
  const find = (api: JetStreamApi) => findSequence(api, stream, {time}, reporter)
  const isSearchRequired = await mayCrashServer(api, stream, state)
  const sequence = await (isSearchRequired ? find(api) : api.safetyCheck(find))
  if (sequence === undefined) {
    reporter.warn(
      `this server may not start at the first message since ${start}; to be sure, give --deliver a sequence (${describeRefusal(api, 'read the stream')})`,
    )
    return config
  }

  reporter.inform(
    `The consumer starts at sequence ${sequence}, the first message since ${start}, because this server may resolve a start time incorrectly`,
  )
  return {...rest, deliver_policy: 'by_start_sequence', opt_start_seq: sequence}
}
