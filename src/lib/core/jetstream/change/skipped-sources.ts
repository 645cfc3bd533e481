// Servers start a new source at the time of the stream's last message if the stream's first
// sequence is above 1, or if the source has a start time. They skip its older messages.
// source-starts.ts prevents that where it can, and elsewhere the user gets a warning.

import {followsGoClient} from '#core/base/compat.ts'
import {UsageError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {overlap} from '#core/message/subject.ts'
import {shortList} from '#core/output/human.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ifFound} from '../api/api-error.ts'
import {formatOrigin} from '../api/domains.ts'
import {isAnsweredByConnected} from '../api/requirements.ts'
import {type StreamConfig, type StreamInfo, type StreamSource, streamInfo} from '../api/streams.ts'
import {Bucket} from '../bucket/keys.ts'
import {findBucketKind, KV, toBucketName} from '../bucket/kind.ts'
import {toOriginApi} from '../loss/origins.ts'
import {listTransforms} from '../loss/routes.ts'

/** With other filters, a source is a new one for the server. */
export const toSourceKey = (source: StreamSource) =>
  [formatOrigin(source), ...listTransforms(source).map(({src, dest}) => [src, dest])].join()

/** The sources that only `config` has. */
export function listAddedSources(config?: StreamConfig, other?: StreamConfig): StreamSource[] {
  const known = other?.sources?.map(toSourceKey) ?? []
  return (config?.sources ?? []).filter((source) => !known.includes(toSourceKey(source)))
}

type Risks = {
  /** These can be skipped, and a temporary start prevents that. */
  startable: StreamSource[]
  /** These will probably be skipped, and cannot get a start. */
  skipped: StreamSource[]
}

/**
 * Finds the new sources whose existing messages the server can skip.
 *
 * @param existing undefined for a stream that is created
 * @throws UsageError for a source of a bucket that cannot have any keys
 */
export async function assessSources(
  api: JetStreamApi,
  config: StreamConfig,
  existing?: StreamInfo,
): Promise<Risks> {
  const added = listAddedSources(config, existing?.config)
  // A start sequence, or a consumer of its own, fixes where a source starts.
  const unfixed = added.filter((source) => !source.opt_start_seq && !source.consumer)
  // A new stream has no last message, unless a second source writes one.
  const hasLastMessage = Boolean(existing?.state.last_seq) || added.length > 1
  const version = isAnsweredByConnected(api) && api.connection.info?.version
  const startsByTime = !version || serverHas(version, 'startsSourcesByTime')
  const atRisk = hasLastMessage && startsByTime ? unfixed : []
  const isBucket = findBucketKind(config.name) === KV
  if (atRisk.length === 0 && !isBucket) return {startable: [], skipped: []}

  const origins = await Promise.all(added.map((source) => readOrigin(api, source)))
  const originOf = (source: StreamSource) => origins[added.indexOf(source)]
  if (isBucket) for (const source of added) refuseMirrorOfBucket(api, source, originOf(source))

  const firstSequence = existing?.state.first_seq ?? config.first_seq ?? 0
  const needsStart = firstSequence > 1 || canLoseFirstMessage(config)
  const allowsStart =
    !api.hasMinimalRequests && !(existing && mayCopyTwice(config, existing.config))
  const startable = (needsStart && allowsStart ? atRisk : []).filter(
    (source) => !source.opt_start_time && typeof originOf(source) === 'object',
  )

  const infos = [existing, ...origins].filter((info) => typeof info === 'object')
  const mayStartAboveOne = firstSequence > 1 || reachesLimit(config, infos)
  // Of several new sources, the quickest writes the last message, at any time. Otherwise it is the
  // stream's own last message. A new stream has none, which gives NaN, so nothing counts as
  // skipped.
  const nonEmptyOrigins = origins.filter((origin) => origin === 'unknown' || origin?.state.messages)
  const lastMessageTime =
    nonEmptyOrigins.length > 1 ? Infinity : Date.parse(existing?.state.last_ts ?? '')

  const skipped = atRisk.filter((source) => {
    const origin = originOf(source)
    if (startable.includes(source)) return false
    if (!origin || !(mayStartAboveOne || source.opt_start_time)) return false
    return origin === 'unknown'
      ? lastMessageTime > 0
      : hasMessagesBefore(lastMessageTime, source, origin)
  })
  return {startable, skipped}
}

/** Returns a warning if the server may skip the existing messages of new sources. */
export async function findSkippedSources(
  api: JetStreamApi,
  title: string,
  config: StreamConfig,
  existing?: StreamInfo,
): Promise<string[]> {
  const {skipped} = await assessSources(api, config, existing)
  return skipped.length > 0 ? [describeSkipped(title, skipped)] : []
}

export function describeSkipped(title: string, sources: StreamSource[]): string {
  const names = shortList([...new Set(sources.map(formatOrigin))]).join(', ')
  return `${title}: the server may skip the existing messages of ${names}; to copy them, see "Add a source" in \`nats help cookbook\``
}

const canLoseFirstMessage = (config: StreamConfig): boolean =>
  [config.max_msgs, config.max_bytes, config.max_age, config.max_msgs_per_subject].some(
    (limit = 0) => limit > 0,
  ) ||
  Boolean(config.allow_rollup_hdrs || config.allow_msg_ttl) ||
  !keepsByLimits(config)

const keepsByLimits = ({retention = 'limits'}: StreamConfig) => retention === 'limits'

/**
 * Whether the stream may already have had the messages of a new source: its consumers have removed
 * them, or they came from a source with another filter. Scripts for the Go client expect its start.
 */
const mayCopyTwice = (config: StreamConfig, before: StreamConfig): boolean =>
  !keepsByLimits(before) || listAddedSources(before, config).length > 0 || followsGoClient()

/** A mirror stores keys under the name of its origin, so a filter for its own name finds none. */
function refuseMirrorOfBucket(
  api: JetStreamApi,
  source: StreamSource,
  origin: StreamInfo | 'unknown' | undefined,
): void {
  const mirrored = typeof origin === 'object' && origin.config.mirror?.name
  if (!mirrored || findBucketKind(source.name) !== KV) return

  const {name, subject} = Bucket.of(api, origin)
  if (listTransforms(source).some(({src}) => !src || overlap(src, subject('>')))) return
  throw new UsageError(
    `bucket ${name} is a mirror, so no keys would be copied from it`,
    `use its origin as the source: ${toBucketName(KV, mirrored) ?? mirrored}`,
  )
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
