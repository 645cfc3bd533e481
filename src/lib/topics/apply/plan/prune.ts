import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError, UsageError} from '#core/base/errors.ts'
import type {Json} from '#core/base/json.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {joinWithAnd} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {
  createListingLimiter,
  listReachableConsumers,
  listUnreachableDurables,
} from '#core/jetstream/api/consumers.ts'
import type {ConsumerOperation, StreamOperation} from '#core/jetstream/api/destructive/operation.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {listUnreachable} from '#core/jetstream/api/pages.ts'
import {
  confirmByLeader,
  listReachableStreams,
  type StreamInfo,
} from '#core/jetstream/api/streams.ts'
import {APPLY_SET_KEY, getMetadata} from '#core/jetstream/config/set-marks.ts'
import {estimateLoss} from '#core/jetstream/loss/estimate.ts'
import {formatAssetTitle} from '../config/defaults.ts'
import {isTemporaryStream} from '../config/temporary.ts'
import type {Wanted} from '../read/read.ts'
import type {Protection} from '../read/values.ts'
import type {Change} from './change.ts'
import {forbiddenBy, isMarked} from './protection.ts'

/**
 * Finds streams and consumers that an earlier run with this set created and that are no longer in
 * the files.
 *
 * @param set the name from `--set`, which its members have in their metadata
 * @param changes the other changes
 * @param leaderless streams of the files, which are left as they are
 * @throws CliError if a listing is incomplete; UsageError if the files define only resources of
 *   others, or have consumers of a stream that would be deleted
 */
export async function findObsolete(
  api: JetStreamApi,
  wanted: Wanted,
  set: string,
  changes: Change[],
  leaderless: ReadonlyMap<string, unknown>,
): Promise<Change[]> {
  const isInSet = (config: Json) => getMetadata(config)[APPLY_SET_KEY] === set
  const all = await listReachableStreams(api)
  const unreachable = listUnreachable(all).filter(([name]) => !leaderless.has(name))
  checkReached(unreachable, 'streams')
  const streams = all.items
    .filter(isOnline)
    .filter(({config}) => !isTemporaryStream(config) && !leaderless.has(config.name))
  const removals: Change[] = []
  let remainingInSet = changes.filter(({action}) => action === 'create').length

  const planRemoval = async (
    removal: StreamOperation | ConsumerOperation,
    info: StreamInfo,
    protection: Protection,
  ) => {
    const change = {
      ...removal,
      ...(await estimateLoss(api, removal, await confirmByLeader(api, info))),
      differences: [],
      fixed: [],
    }
    removals.push({...change, forbidden: forbiddenBy(change, protection)})
  }

  const limit = createListingLimiter()
  await forEachConcurrently(streams, CONCURRENCY.requests, async (info) => {
    const {name: stream} = info.config
    const isObsolete = isInSet(info.config) && !wanted.get(stream)?.config
    if (isInSet(info.config) && !isObsolete) remainingInSet++
    const count = info.state.consumer_count
    const listing =
      count > 0 ? await limit(() => listReachableConsumers(api, stream), count) : undefined

    if (listing) checkReached(listUnreachableDurables(listing), `consumers of ${stream}`)
    const consumers = listing?.items ?? []
    if (isObsolete) {
      // Its consumers are deleted with it.
      const preventDelete = consumers.some(({config}) => isMarked(config)) || undefined
      await planRemoval({kind: 'stream', stream, action: 'delete', before: info.config}, info, {
        preventDelete,
      })
      return
    }

    for (const {name: consumer, config} of consumers.filter((one) => isInSet(one.config))) {
      const {consumers: wantedConsumers, preventDelete} = wanted.get(stream) ?? {}
      const removal = {
        kind: 'consumer',
        stream,
        consumer,
        action: 'delete',
        before: config,
      } as const

      if (wantedConsumers?.has(consumer)) remainingInSet++
      else await planRemoval(removal, info, {preventDelete: preventDelete || undefined})
    }
  })

  const stillNeededStreams = removals.filter(
    ({stream, consumer, forbidden}) => consumer === undefined && !forbidden && wanted.has(stream),
  )
  if (stillNeededStreams.length > 0) {
    throw new UsageError(
      `--prune would delete ${joinWithAnd(stillNeededStreams.map(formatAssetTitle).sort())}, for which the files still define consumers`,
      'add the stream definition, or remove the consumer definitions',
    )
  }
  if (removals.length > 0 && remainingInSet === 0 && wanted.size + leaderless.size > 0) {
    throw new UsageError(
      `--prune would delete all of set ${set}, because the files define none of its resources`,
      'check -f and --set; to delete the whole set, apply a file with only `streams: []`',
    )
  }

  return removals
}

/** @throws CliError that names the missing streams or consumers */
function checkReached([first, ...others]: [name: string, reason: string][], what: string): void {
  if (!first) return
  const more = others.length > 0 ? `, and ${others.length} more` : ''
  throw new CliError(
    `cannot prune, because the list of ${what} is incomplete: ${first.join(' ')}${more}`,
  )
}
