// Servers start a new source at the time of the stream's last message if the stream's first
// sequence is above 1, or if the source has a start time. They skip its older messages.
import type {Integer} from '#core/base/integers.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {shortList} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ifFound} from '../api/api-error.ts'
import {formatOrigin} from '../api/domains.ts'
import {isAnsweredByConnected} from '../api/requirements.ts'
import {type StreamConfig, type StreamInfo, type StreamSource, streamInfo} from '../api/streams.ts'
import {toOriginApi} from '../loss/origins.ts'
import {listTransforms} from '../loss/routes.ts'

/** With other filters, a source is a new one for the server. */
const toSourceKey = (source: StreamSource) =>
  [formatOrigin(source), ...listTransforms(source).map(({src, dest}) => [src, dest])].join()

/**
 * Returns a warning if the server may skip the existing messages of new sources.
 *
 * @param existing undefined for a stream that is created
 */
export async function findSkippedSources(
  api: JetStreamApi,
  title: string,
  config: StreamConfig,
  existing?: StreamInfo,
): Promise<string[]> {
  const known = existing?.config.sources?.map(toSourceKey) ?? []
  const added = (config.sources ?? []).filter((source) => !known.includes(toSourceKey(source)))
  // A start sequence, or a consumer of its own, fixes where a source starts.
  const atRisk = added.filter((source) => !source.opt_start_seq && !source.consumer)
  // A new stream has no last message, unless a second source writes one.
  if (atRisk.length === 0 || (!existing && added.length === 1)) return []
  const version = isAnsweredByConnected(api) && api.connection.info?.version
  if (version && !serverHas(version, 'startsSourcesByTime')) return []

  const origins = await Promise.all(added.map((source) => readOrigin(api, source)))
  const infos = [existing, ...origins].filter((info) => typeof info === 'object')
  const firstSequence = existing?.state.first_seq ?? config.first_seq ?? 0
  const mayStartAboveOne = firstSequence > 1 || reachesLimit(config, infos)
  // Of several new sources, the quickest writes the last message, at any time. Otherwise it is the
  // stream's own last message. A new stream has none, which gives NaN, so nothing counts as
  // skipped.
  const nonEmptyOrigins = origins.filter((origin) => origin === 'unknown' || origin?.state.messages)
  const lastMessageTime =
    nonEmptyOrigins.length > 1 ? Infinity : Date.parse(existing?.state.last_ts ?? '')

  const skipped = atRisk.filter((source) => {
    const origin = origins[added.indexOf(source)]
    if (!origin || !(mayStartAboveOne || source.opt_start_time)) return false
    return origin === 'unknown'
      ? lastMessageTime > 0
      : hasMessagesBefore(lastMessageTime, source, origin)
  })
  if (skipped.length === 0) return []
  const names = shortList([...new Set(skipped.map(formatOrigin))]).join(', ')
  return [
    `${title}: the server may skip the existing messages of ${names}; to copy them, see "Add a source" in \`nats help cookbook\``,
  ]
}

/** Resolves to undefined if the origin does not exist, and to `unknown` if it cannot be read. */
const readOrigin = (api: JetStreamApi, source: StreamSource) =>
  ifFound(streamInfo(toOriginApi(api.asOptional, source), source.name)).catch(
    () => 'unknown' as const,
  )

/** Whether the source selects messages of its origin that were stored at `time` (ms) or earlier. */
function hasMessagesBefore(time: number, source: StreamSource, {state}: StreamInfo): boolean {
  const start = Date.parse(source.opt_start_time ?? state.first_ts ?? '')
  const first = Math.max(start, Date.parse(state.first_ts ?? ''))
  return state.messages > 0 && first <= Math.min(time, Date.parse(state.last_ts ?? ''))
}

/** Whether the messages of these streams can make a limit delete the first one. */
function reachesLimit(config: StreamConfig, infos: StreamInfo[]): boolean {
  const exceeds = (value: number, limit: Integer = 0) => limit > 0 && value > limit
  const sum = (field: 'messages' | 'bytes') =>
    infos.reduce((total, {state}) => total + Number(state[field]), 0)
  return (
    exceeds(sum('messages'), config.max_msgs) ||
    exceeds(sum('bytes'), config.max_bytes) ||
    infos.some((info) => exceeds(estimateHistory(info), config.max_msgs_per_subject))
  )
}

/** An upper bound for the messages of one subject. */
function estimateHistory({config, state}: StreamInfo): number {
  const limit = Number(config.max_msgs_per_subject)
  const bound = Number(state.messages) - Number(state.num_subjects ?? 0) + 1
  return limit > 0 ? Math.min(limit, bound) : bound
}
