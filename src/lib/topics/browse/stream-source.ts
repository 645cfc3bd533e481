import {forEachConcurrently, type Limiter} from '#core/base/concurrent.ts'
import {CliError, describeError} from '#core/base/errors.ts'
import {plus} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ifFound, isUnreachable} from '#core/jetstream/api/api-error.ts'
import {
  type ConsumerInfo,
  createListingLimiter,
  listReachableConsumers,
} from '#core/jetstream/api/consumers.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {listUnreachable} from '#core/jetstream/api/pages.ts'
import {describeRefusal} from '#core/jetstream/api/permissions.ts'
import {
  infoFromAnyReplica,
  readOrigin,
  type StreamInfo,
  streamNames,
} from '#core/jetstream/api/streams.ts'
import {createObserver} from '#core/jetstream/health/progress/observe.ts'
import {createSample, type StreamObservation} from '#core/jetstream/health/progress/sample.ts'
import {type Problem, worstFirst} from '#core/output/layout/findings.ts'
import {findProblems, URGENT} from '#topics/diagnosis/lint/catalog.ts'
import {createStreamFacts} from '#topics/diagnosis/lint/setup.ts'
import {type Item, type ListSource, matchesFilter, type SortOrders, sortBy} from './list.ts'
import {trackRates} from './rows.ts'

/**
 * How long (ms) information about a stream is reused, so that scrolling only reads the streams that
 * become visible.
 */
const RECENT_MS = 1000
/** How long (ms) to wait for a stream, which may have no leader. */
const MAX_WAIT_MS = 2000
/**
 * Sorted names are reused for this many times the time that sorting took, so that long lists are
 * rarely read completely.
 */
const RANKING_FACTOR = 20
/** Longer lists are first shown by name, because any other order needs all streams. */
const MAX_RANKED = 1000

/** A stream with its consumers. */
export type StreamSnapshot = {
  name: string
  info?: StreamInfo
  consumers: ConsumerInfo[]
  /** What is needed to tell whether the consumers make progress. */
  observation?: StreamObservation
  /** The stream that this one mirrors. */
  origin?: StreamInfo
  /** Messages per second. */
  rates?: {stored: number | undefined; delivered: number | undefined}
  /** Why there is no information, or none about the consumers. */
  problem?: string
  isOffline?: boolean
}

export type StreamListOptions = Pick<ListSource, 'head' | 'layout' | 'empty' | 'actions'> & {
  /** The first one is the default for short lists, `name` for long ones. */
  orders: SortOrders<StreamSnapshot>
  isShown: (stream: string) => boolean
  /** The name to show. */
  label?: (stream: string) => string
  item: (stream: StreamSnapshot) => Omit<Item, 'name'>
  onRead?: (name: string, stream: StreamSnapshot | undefined) => void
}

/**
 * A list of streams, or of the buckets in them. It only reads what is visible, except to order the
 * streams by anything but their name.
 */
export function streamSource(api: JetStreamApi, options: StreamListOptions): ListSource {
  const {orders, isShown, label = String, item, onRead, ...source} = options
  const storeRate = trackRates()
  const deliveryRate = trackRates()
  const observe = createObserver(api)
  const limitListing = createListingLimiter()
  const read = cacheBriefly(async (name: string) => {
    const stream = await readStream(api, name, limitListing)
    onRead?.(name, stream)
    if (!stream?.info) return stream

    const deliveries = stream.consumers
      .map((consumer) => consumer.delivered?.consumer_seq ?? 0)
      .reduce(plus, 0)
    return {
      ...stream,
      rates: {
        stored: storeRate(name, stream.info.state.last_seq),
        delivered: deliveryRate(name, deliveries),
      },
      observation: await observe(createSample(stream.info, stream.consumers)),
    }
  })

  /** The sorted names. `key` is the order and filter that they are for. */
  let ranking = {key: '', names: [] as string[], validUntil: 0}

  const readAll = async (names: string[]) => {
    const found = new Map<string, StreamSnapshot>()
    await forEachConcurrently(names, CONCURRENCY.requests, async (name) => {
      const stream = await read(name)
      if (stream) found.set(name, stream)
    })
    return names.flatMap((name) => found.get(name) ?? [])
  }

  const rank = async (names: string[], order: string, key: string) => {
    const started = performance.now()
    if (ranking.key !== key || ranking.validUntil < started) {
      const ranked = sortBy(await readAll(names), orders[order], ({name}) => name).map(
        ({name}) => name,
      )
      const now = performance.now()
      ranking = {key, names: ranked, validUntil: now + RANKING_FACTOR * (now - started)}
    }
    return ranking.names
  }

  return {
    ...source,
    orders: Object.keys(orders),
    async read({first, count, filter, order: wanted}) {
      const names = (await streamNames(api)).filter(
        (name) => isShown(name) && matchesFilter(label(name), filter),
      )
      const order = wanted ?? (names.length > MAX_RANKED ? 'name' : Object.keys(orders)[0]!)
      // The order `name` has no function, and keeps the names as they were listed.
      const ordered = orders[order] ? await rank(names, order, `${order} ${filter}`) : names
      const shown = await readAll(ordered.slice(first, first + count))

      return {
        items: shown.map((stream) => ({name: stream.name, ...item(stream)})),
        total: ordered.length,
        order,
      }
    },
  }
}

/** Keeps what `read` returns for a short time. */
function cacheBriefly<T>(read: (name: string) => Promise<T>): (name: string) => Promise<T> {
  const cache = new Map<string, {result: Promise<T>; at: number}>()
  return (name) => {
    const last = cache.get(name)
    if (last && performance.now() - last.at < RECENT_MS) return last.result
    const result = read(name)
    cache.set(name, {result, at: performance.now()})
    return result
  }
}

/** Undefined if the stream was deleted. A CliError becomes the `problem` of the result. */
async function readStream(
  api: JetStreamApi,
  name: string,
  limitListing: Limiter,
): Promise<StreamSnapshot | undefined> {
  try {
    const info = await ifFound(infoFromAnyReplica(api, name, Math.min(api.timeout, MAX_WAIT_MS)))
    if (!info) return undefined
    const count = info.state.consumer_count
    const list = async (api: JetStreamApi) =>
      (await ifFound(limitListing(() => readConsumers(api, name), count))) ?? []
    const consumers = count > 0 ? await api.optional(list) : []
    const problem = consumers ? undefined : describeRefusal(api, 'list its consumers')
    const {origin} = await readOrigin(api, info.config.mirror)
    return {name, info, consumers: consumers ?? [], problem, origin}
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return {
      name,
      consumers: [],
      problem: describeError(error).message,
      isOffline: isUnreachable(error),
    }
  }
}

/** The consumers of a stream. Those that cannot be reached have an empty `created`. */
export async function readConsumers(api: JetStreamApi, stream: string): Promise<ConsumerInfo[]> {
  const listing = await listReachableConsumers(api, stream)
  const silent = listUnreachable(listing).map(([name]) => ({
    stream_name: stream,
    name,
    config: {},
    created: '',
  }))
  return [...listing.items.filter(isOnline), ...silent]
}

/** The worst problem of a stream and its consumers: `NEW has 5 unacknowledged messages …`. */
export function findWorstProblem(stream: StreamSnapshot): Problem | undefined {
  const {info, consumers, observation, origin, problem} = stream
  if (!info) return {severity: 'critical', evidence: problem ?? ''}
  if (problem) return {severity: 'warning', evidence: problem}
  // `readConsumers` leaves `created` empty for a consumer that cannot be reached.
  const silent = consumers.find(({created}) => !created)
  if (silent) return {severity: 'critical', evidence: `${silent.name} cannot be reached`}
  const facts = createStreamFacts(info, consumers, {observation, origin})
  const [worst] = worstFirst(findProblems(facts, URGENT))
  if (!worst) return undefined
  const {severity, consumer, evidence} = worst
  return {severity, evidence: consumer ? `${consumer} ${evidence}` : evidence}
}

/** Undefined if it fails: consumers can be listed without a leader of their stream. */
export async function readInfo(api: JetStreamApi, name: string): Promise<StreamInfo | undefined> {
  try {
    return await infoFromAnyReplica(api, name, Math.min(api.timeout, MAX_WAIT_MS))
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    return undefined
  }
}
