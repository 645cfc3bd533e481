// Servers can start a new source at the time of the stream's last message, and skip its older
// messages. source-starts.ts prevents that with the start 1. This file says which sources get that
// start, and checks those for which it would be wrong.

import {followsGoClient} from '#core/base/compat.ts'
import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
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

export const SEE_COOKBOOK = 'see "Add a source" in `nats help cookbook`'

export const formatOrigins = (sources: StreamSource[]): string =>
  shortList([...new Set(sources.map(formatOrigin))]).join(', ')

/** With other filters, a source is a new one for the server. */
export const toSourceKey = (source: StreamSource) =>
  [formatOrigin(source), ...listTransforms(source).map(({src, dest}) => [src, dest])].join()

/** The sources that `others` do not have. */
export function subtractSources(sources?: StreamSource[] | null, others?: StreamSource[] | null) {
  const known = others?.map(toSourceKey) ?? []
  return (sources ?? []).filter((source) => !known.includes(toSourceKey(source)))
}

/** Only here are sources sent as they are given, although the server can skip their messages. */
export const omitsStarts = (api: JetStreamApi, before?: StreamConfig): boolean =>
  api.hasMinimalRequests || (before !== undefined && followsGoClient())

/**
 * The new sources whose start depends on the last message of the stream.
 *
 * @param before undefined for a stream that is created
 */
export function listSkippable(api: JetStreamApi, config: StreamConfig, before?: StreamConfig) {
  const added = subtractSources(config.sources, before?.sources)
  const isOnlyWriter = !before && added.length === 1 && !config.subjects?.length
  const version = isAnsweredByConnected(api) && api.connection.info?.version
  if (isOnlyWriter || (version && !serverHas(version, 'startsSourcesByTime'))) return []
  return added.filter((source) => !source.opt_start_seq && !source.consumer)
}

/**
 * Returns a warning about the new sources that can be skipped, and get no start.
 *
 * @param existing undefined for a stream that is created
 * @throws UsageError for a source of a bucket that cannot have any keys; CliError (8) if only the
 *   user can say where a new source of a used stream starts
 */
export async function checkAddedSources(
  api: JetStreamApi,
  title: string,
  config: StreamConfig,
  existing?: StreamInfo,
): Promise<string[]> {
  const before = existing?.config
  if (findBucketKind(config.name) === KV) {
    const added = subtractSources(config.sources, before?.sources)
    await Promise.all(added.map((source) => refuseMirrorOfBucket(api, source)))
  }

  const skippable = listSkippable(api, config, before).filter(
    ({opt_start_time: time = ''}) => !(Date.parse(time) > Date.now()),
  )
  const getsStarts = !omitsStarts(api, before)
  const isUsed = getsStarts && existing?.state.last_seq
  const left: StreamSource[] = []
  await forEachConcurrently(skippable, CONCURRENCY.requests, async (source) => {
    const reason = isUsed && findUnclearStart(source, config, existing)
    if (!reason && getsStarts && !source.opt_start_time) return
    // An origin without messages has none to skip, or to copy again.
    const origin = await readOrigin(api, source)
    if (!origin || (origin !== 'unknown' && !origin.state.messages)) return
    if (reason) throw askForStart(title, source, reason, origin, before)
    left.push(source)
  })

  if (left.length === 0) return []
  return [
    `${title}: the server may skip the existing messages of ${formatOrigins(skippable.filter((one) => left.includes(one)))}; to copy them, ${SEE_COOKBOOK}`,
  ]
}

function askForStart(
  title: string,
  source: StreamSource,
  reason: string,
  origin: StreamInfo | 'unknown',
  before?: StreamConfig,
) {
  // The flags of a bucket cannot give a start.
  const endsMirrorOfBucket = before?.mirror && findBucketKind(before.name) === KV
  const next = origin === 'unknown' ? 'the next sequence' : plus(origin.state.last_seq, 1)
  return new CliError(`the source ${formatOrigin(source)} of ${title} needs a start: ${reason}`, {
    exitCode: ExitCode.Conflict,
    hint: endsMirrorOfBucket
      ? 'end the mirror first. Then add the source, which copies all keys again'
      : `set its opt_start_seq to 1 for all its messages, or to ${next} for only new ones. Remove that start when it has copied a message; ${SEE_COOKBOOK}`,
  })
}

function findUnclearStart(source: StreamSource, config: StreamConfig, existing: StreamInfo) {
  const {config: before, state} = existing
  if (source.opt_start_time) {
    const isIgnored = Date.parse(source.opt_start_time) < Date.parse(state.last_ts ?? '')
    return isIgnored && "the server ignores a start time before the stream's last message"
  }

  // The name suffices, because the same stream may have been reached through another prefix.
  const listFilters = (one: StreamSource) => listTransforms(one).map(({src}) => src || '>')
  const sharesMessages = (old: StreamSource) =>
    old.name === source.name &&
    listFilters(old).some((one) => listFilters(source).some((other) => overlap(one, other)))
  const replaced = before.mirror ? [before.mirror] : subtractSources(before.sources, config.sources)
  if (replaced.some(sharesMessages)) return 'the stream has copied some of its messages already'
  return before.retention !== 'limits' && 'consumers may have handled its messages already'
}

/** A mirror stores keys under the name of its origin, so a filter for its own name finds none. */
async function refuseMirrorOfBucket(api: JetStreamApi, source: StreamSource): Promise<void> {
  const origin = findBucketKind(source.name) === KV && (await readOrigin(api, source))
  const mirrored = typeof origin === 'object' && origin.config.mirror?.name
  if (!mirrored) return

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
