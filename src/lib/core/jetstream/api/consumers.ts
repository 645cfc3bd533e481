// Requests for information about consumers, and the types of the responses.
//
// A listing has the names of the consumers that cannot be reached in `missing`. Some of these are
// also among its items, with only their configuration. Such an item is called offline.

import {createLimiter, forEachConcurrently, type Limiter} from '#core/base/concurrent.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Integer} from '#core/base/integers.ts'
import {isObject, type Json} from '#core/base/json.ts'
import {CONCURRENCY, MAX_LISTED_CONSUMERS} from '#core/base/limits.ts'
import {isTime} from '#core/output/human.ts'
import type {JetStreamApi} from './api.ts'
import {isNotFound} from './api-error.ts'
import type {ClusterInfo} from './cluster.ts'
import {probeCluster, seemsClustered} from './clustered.ts'
import {checkName} from './name.ts'
import {isOnline, markOffline, type Offline} from './offline.ts'
import {
  checkComplete,
  describeMissing,
  type Listing,
  listUnreachable,
  withoutDeleted,
} from './pages.ts'
import {findConsumer, type PickOptions, pickConsumer, pickStream} from './pick.ts'
import {checkExists, type StreamInfo} from './streams.ts'

/** Returns the given stream and consumer, or those selected from lists. */
export async function pickStreamAndConsumer(
  api: JetStreamApi,
  args: {stream?: string; consumer?: string},
  options: PickOptions,
) {
  const stream = await pickStream(api, args.stream, options)
  return {stream, consumer: await pickConsumer(api, stream, args.consumer, options)}
}

/**
 * Like `pickStreamAndConsumer`, with information about the consumer.
 *
 * @param requestInfo is called unless the check of the name has already returned the information
 */
export async function pickConsumerInfo(
  api: JetStreamApi,
  args: {stream?: string; consumer?: string},
  options: PickOptions,
  requestInfo: typeof consumerInfo = consumerInfo,
) {
  const stream = await pickStream(api, args.stream, options)
  const {name: consumer, infoResponse} = await findConsumer(api, stream, args.consumer, options)
  const knownInfo = infoResponse && readConsumer(infoResponse)
  const info =
    knownInfo && !isPlaceholder(api, knownInfo)
      ? knownInfo
      : await requestInfo(api, stream, consumer)
  return {stream, consumer, info}
}

/** @throws ApiError (3) if the consumer does not exist */
export async function consumerInfo(
  api: JetStreamApi,
  stream: string,
  name: string,
  timeout = api.timeout,
): Promise<ConsumerInfo> {
  const read = async () =>
    readConsumer(await api.request(`CONSUMER.INFO.${stream}.${name}`, undefined, timeout))
  const first = await read()
  if (!isPlaceholder(api, first)) return first
  // A single server has the same response for a consumer without messages.
  if (!first.cluster && !(await probeCluster(api))) return first

  const {poll} = await import('#core/base/retry.ts')
  return poll(read, {timeout, interval: 100, until: (info) => !isPlaceholder(api, info)})
}

/**
 * In most versions, not only the leader responds, but also a server that is adding or removing its
 * replica. Its response is a placeholder: no leader, counts of 0, and maybe an old configuration.
 */
function isPlaceholder(api: JetStreamApi, info: ConsumerInfo): boolean {
  const isEmpty = !info.num_pending && !info.delivered?.stream_seq
  return seemsClustered(api) && !info.cluster?.leader && isEmpty
}

/** Like `consumerInfo`, but returns only the names if the user may not request the information. */
export async function consumerInfoIfPermitted(
  api: JetStreamApi,
  stream: string,
  name: string,
): Promise<ConsumerInfo> {
  checkName('consumer', name)
  const info = await api.ifPermitted((api) => consumerInfo(api, stream, name))
  return info ?? readConsumer({stream_name: stream, name})
}

/**
 * All consumers of a stream, sorted by name.
 *
 * @throws ApiError (3) if the stream does not exist; CliError (9) if a consumer cannot be reached
 */
export async function listConsumers(
  api: JetStreamApi,
  stream: string,
): Promise<Listing<ConsumerInfo>> {
  const listing = await listReachableConsumers(api, stream)
  checkComplete(describeMissingConsumers(stream, listing))
  return {...listing, items: listing.items.filter(isOnline)}
}

/** `ORDERS > DISPATCH cannot be reached: …` */
export const describeMissingConsumers = (stream: string, listing: Listing<unknown>): string[] =>
  describeMissing(listing, (name) => `${stream} > ${name}`)

/**
 * Like `listConsumers`, but does not fail if the listing is incomplete: the caller reports that.
 * The items include offline consumers, whose state is not known (`isOnline`).
 */
export async function listReachableConsumers(
  api: JetStreamApi,
  stream: string,
): Promise<Listing<ListedConsumer>> {
  const listed = await api.list<Json>(`CONSUMER.LIST.${stream}`, 'consumers')
  const mayLackSome = listed.missing.length > 0 || listed.isPaged
  const listing = mayLackSome ? await completeListing(api, stream, listed) : listed
  // Clusters return an empty list for a stream that does not exist.
  if (listing.items.length + listing.missing.length === 0) await checkExists(api, stream)

  const infos = listing.items.filter(isObject).map(readConsumer)
  const inferredNames = inferOfflineNames(infos, listing.missing)
  const items = infos.map((info) => {
    const name = findListedName(info) || inferredNames.get(info) || '(unnamed)'
    const item = {...info, stream_name: stream, name}
    const isListedAsOffline = !info.name
    return isListedAsOffline ? markOffline(item) : item
  })
  return {...listing, items: items.sort((a, b) => (a.name < b.name ? -1 : 1))}
}

/** A consumer that has not answered a listing gets this long to answer by itself. */
const SECOND_REQUEST_MS = 1000

/**
 * Asks singly for the consumers that a listing lacks. A cluster does not sort those that were
 * created without a name, so its pages omit some. And it reports one as missing if it is created or
 * deleted meanwhile.
 */
async function completeListing(api: JetStreamApi, stream: string, listed: Listing<Json>) {
  const lookupApi = api.asIfPermitted
  const names = await ifSuccessful(consumerNames(lookupApi, stream))
  const listing = withoutDeleted(listed, names)
  const known = new Set(listing.items.filter(isObject).map(readConsumer).map(findListedName))
  const lacking = (names ?? listing.missing).filter(
    (name) => !known.has(name) && !Object.hasOwn(listing.offline, name),
  )

  const items = [...listing.items]
  const missing = new Set([...listing.missing, ...lacking])
  let isOutage = false
  await forEachConcurrently(lacking, CONCURRENCY.requests, async (name) => {
    const wasSilent = listing.missing.includes(name)
    if (wasSilent && isOutage) return
    try {
      const info = await consumerInfo(
        lookupApi,
        stream,
        name,
        wasSilent ? SECOND_REQUEST_MS : undefined,
      )
      if (info.cluster && !info.cluster.leader) return
      items.push(info)
      missing.delete(name)
    } catch (error) {
      if (isNotFound(error)) missing.delete(name)
      else isOutage = true
    }
  })
  return {...listing, items, missing: [...missing]}
}

/** An offline consumer is listed with an empty `name`, which its configuration may lack too. */
const findListedName = ({name, config}: ConsumerInfo) => name || config.name || config.durable_name

/**
 * Finds names for the offline consumers that are listed without any. `missingNames` has them, but
 * also those of consumers whose server has crashed. So the names are assigned, in order, only if
 * there are as many of them as nameless consumers.
 */
function inferOfflineNames(
  listed: ConsumerInfo[],
  missingNames: string[],
): Map<ConsumerInfo, string> {
  const listedNames = new Set(listed.map(findListedName))
  const otherNames = missingNames.filter((name) => !listedNames.has(name))
  const nameless = listed.filter((info) => !findListedName(info))
  if (otherNames.length !== nameless.length) return new Map()
  return new Map(nameless.map((info, i) => [info, otherNames[i]!]))
}

/** Like `listUnreachable`, without the consumers that are known to be ephemeral. */
export function listUnreachableDurables(listing: Listing<ListedConsumer>) {
  const ephemeral = listing.items.filter(({config}) => !config.durable_name).map(({name}) => name)
  return listUnreachable(listing).filter(([name]) => !ephemeral.includes(name))
}

/**
 * Limits the concurrent listings for many streams. Pass the stream's number of consumers as the
 * size of each listing, because their sum is limited too.
 */
export const createListingLimiter = (): Limiter =>
  createLimiter(CONCURRENCY.requests, MAX_LISTED_CONSUMERS)

/**
 * The consumers of several streams, in their order. Streams that are deleted meanwhile are omitted.
 *
 * @returns also the names of the streams whose consumers the user may not list (`denied`), and the
 *   first other error (`failure`), after which the remaining streams are omitted
 */
export async function listConsumersOfStreams(api: JetStreamApi, streams: StreamInfo[]) {
  const denied: string[] = []
  let failure: Error | undefined
  const withConsumers = streams.filter(({state}) => state.consumer_count > 0)
  const list = async (stream: string) => {
    if (failure) return undefined
    try {
      return {stream, ...(await listReachableConsumers(api, stream))}
    } catch (error) {
      if (api.isDeniedOrNotImported(error)) denied.push(stream)
      else if (!isNotFound(error)) failure ??= error as Error
      return undefined
    }
  }

  const limit = createListingLimiter()
  const found = await Promise.all(
    withConsumers.map(({config, state}) => limit(() => list(config.name), state.consumer_count)),
  )
  return {listings: found.filter((listing) => listing !== undefined), denied, failure}
}

type Sequences = {consumer_seq?: Integer; stream_seq?: Integer; last_active?: string}

export const consumerNames = async (api: JetStreamApi, stream: string): Promise<string[]> =>
  (await api.list<string>(`CONSUMER.NAMES.${stream}`, 'consumers')).items

/** The response to `CONSUMER.INFO`: durations in nanoseconds, times in RFC 3339. */
export type ConsumerInfo = {
  stream_name: string
  name: string
  config: ConsumerConfig
  created: string
  delivered?: Sequences
  ack_floor?: Sequences
  num_ack_pending?: Integer
  num_redelivered?: Integer
  num_waiting?: number
  num_pending?: Integer
  push_bound?: boolean
  paused?: boolean
  pause_remaining?: Integer
  priority_groups?: {group: string; pinned_client_id?: string; pinned_ts?: string}[] | null
  cluster?: ClusterInfo | null
  ts?: string
}

// All counts of `ConsumerInfo` are optional, so an offline consumer would match that type too.
// `delivered?: unknown` prevents this, so that code has to call `isOnline` before it reads a count.
export type ListedConsumer = ConsumerInfo | (Offline<ConsumerInfo> & {delivered?: unknown})

/** Converts a response of the server, without its field `type`. */
export const readConsumer = ({type: _, ...info}: Json): ConsumerInfo =>
  ({...info, config: isObject(info.config) ? info.config : {}}) as ConsumerInfo

/** Durations are in nanoseconds, times in RFC 3339. Fields of newer servers are kept. */
export type ConsumerConfig = {
  name?: string
  durable_name?: string
  description?: string
  deliver_subject?: string
  deliver_group?: string
  deliver_policy?: string
  opt_start_seq?: Integer
  opt_start_time?: string
  ack_policy?: string
  ack_wait?: Integer
  max_deliver?: Integer
  backoff?: Integer[]
  filter_subject?: string
  filter_subjects?: string[]
  replay_policy?: string
  sample_freq?: string
  rate_limit_bps?: Integer
  max_ack_pending?: Integer
  flow_control?: boolean
  idle_heartbeat?: Integer
  headers_only?: boolean
  max_waiting?: Integer
  max_batch?: Integer
  max_expires?: Integer
  max_bytes?: Integer
  inactive_threshold?: Integer
  num_replicas?: number
  mem_storage?: boolean
  metadata?: Record<string, string>
  pause_until?: string
  priority_groups?: string[]
  priority_policy?: string
  priority_timeout?: Integer
  direct?: boolean
  sourcing?: boolean
  [field: string]: unknown
}

export const isPush = ({deliver_subject}: ConsumerConfig): boolean => Boolean(deliver_subject)

/** The subjects that a consumer selects; `>` without a filter. */
export function listFilters({filter_subject: one, filter_subjects: several}: ConsumerConfig) {
  if (one) return [one]
  return several?.length ? several : ['>']
}

/** Whether a consumer delivers no new message until another one is acknowledged. */
export function isAtMaxAckPending({config, num_ack_pending: count = 0}: ConsumerInfo): boolean {
  const limit = config.max_ack_pending ?? 0
  return limit > 0 && count >= limit
}

/** Servers forget the time of the last delivery when they restart. */
export const isLastDeliveryUnknown = ({delivered}: ConsumerInfo): boolean =>
  Boolean(delivered?.consumer_seq) && !isTime(delivered?.last_active)
