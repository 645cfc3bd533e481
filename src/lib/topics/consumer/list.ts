import {describeError, UsageError} from '#core/base/errors.ts'
import {plus} from '#core/base/integers.ts'
import {countFlag, Flags, type FlagValues} from '#core/flags/flags.ts'
import {rank, sortFlag} from '#core/flags/rank.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {
  describeMissingConsumers,
  isLastDeliveryUnknown,
  type ListedConsumer,
  listConsumers,
  listConsumersOfStreams,
  listReachableConsumers,
} from '#core/jetstream/api/consumers.ts'
import {isSystemStream} from '#core/jetstream/api/name.ts'
import {isOnline} from '#core/jetstream/api/offline.ts'
import {describeMissing} from '#core/jetstream/api/pages.ts'
import {listReachableStreams, type StreamInfo} from '#core/jetstream/api/streams.ts'
import type {HealthProblem} from '#core/jetstream/health/health.ts'
import {isTime, serverClock} from '#core/output/human.ts'
import type {Notice} from '#core/output/reporter.ts'

const SORTS = {
  name: 'name',
  lag: 'lag',
  pending: 'pending',
  'ack-pending': 'unacknowledged',
  idle: 'idle',
} as const

/** Flags of the commands that list consumers. */
export const listFlags = {
  'all-streams': Flags.boolean({char: 'A', summary: 'List the consumers of all streams'}),
  unhealthy: Flags.boolean({summary: 'Show only consumers with a problem, and describe it'}),
  sort: {
    ...sortFlag(SORTS, 'name'),
    summary:
      'Order of the rows; lag is the sum of pending and ack-pending, idle the time since the last delivery',
  },
  reverse: Flags.boolean({char: 'R', summary: 'Reverse the order of the rows'}),
  top: countFlag({summary: 'Show only this many rows: the largest numbers, or the first names'}),
}

type ListOptions = FlagValues<typeof listFlags>

/** Whether selecting and sorting the consumers needs more than their names. */
export const needsState = ({unhealthy, sort, reverse, top}: ListOptions): boolean =>
  Boolean(unhealthy || reverse) || sort !== 'name' || top !== undefined

/** @throws UsageError for a stream together with --all-streams */
export function refuseStreamWithAllStreams({stream}: {stream?: string}, flags: ListOptions): void {
  if (flags['all-streams'] && stream !== undefined) {
    throw new UsageError(`--all-streams lists the consumers of all streams: leave out ${stream}`)
  }
}

type Found = {
  consumers: ConsumerRow[]
  /** What is missing, and why: `ORDERS > DISPATCH cannot be reached: …`. */
  missing: string[]
  /** Empty unless all streams were requested. */
  streams: StreamInfo[]
  /** With --unhealthy: lines about problems of no single consumer, and about what to do. */
  notices?: Notice[]
}

/**
 * The consumers of a stream, or of all streams. With `all`, these include the streams of buckets
 * and object stores.
 *
 * @throws ApiError (3) if the stream does not exist
 */
export async function findConsumers(
  api: JetStreamApi,
  stream: string | undefined,
  {all, unhealthy}: {all?: boolean; unhealthy?: boolean},
): Promise<Found> {
  const found = await fetchConsumers(api, stream, all)
  if (!unhealthy) return found

  const {addProblems} = await import('./problems.ts')
  return {...found, ...(await addProblems(api, stream, found))}
}

async function fetchConsumers(
  api: JetStreamApi,
  stream: string | undefined,
  all: boolean | undefined,
): Promise<Found> {
  if (stream !== undefined) {
    const listing = await listReachableConsumers(api, stream)
    return {
      consumers: listing.items,
      missing: describeMissingConsumers(stream, listing),
      streams: [],
    }
  }

  const listing = await listReachableStreams(api)
  const isShown = (name: string) => all || !isSystemStream(name)
  const streams = listing.items
    .filter(isOnline)
    .filter(({config}) => isShown(config.name))
    .sort((a, b) => (a.config.name < b.config.name ? -1 : 1))
  const {listings, denied, failure} = await listConsumersOfStreams(api, streams)

  // If listing is not permitted for any stream, throw the error for the first one.
  if (denied[0] !== undefined && listings.length === 0) await listConsumers(api, denied[0])
  return {
    consumers: listings.flatMap(({items}) => items),
    missing: [
      ...(failure ? [`cannot list all consumers: ${describeError(failure).message}`] : []),
      ...describeMissing(listing, (name) => (isShown(name) ? name : undefined)),
      ...listings.flatMap((inner) => describeMissingConsumers(inner.stream, inner)),
      ...denied.map((name) => `you are not permitted to list the consumers of ${name}`),
    ],
    streams,
  }
}

export type ConsumerRow<Info = ListedConsumer> = Info & {
  /** Only with --unhealthy. */
  problems?: Omit<HealthProblem, 'consumer'>[]
}

/** The consumers that the flags select, in their order. */
export function filterConsumers(consumers: ConsumerRow[], options: ListOptions): ConsumerRow[] {
  const {unhealthy, sort = 'name', reverse, top} = options
  const selected = unhealthy
    ? consumers.filter(({problems = []}) => problems.length > 0)
    : consumers

  const selectsByState = top !== undefined && sort !== 'name'
  const rows = (selectsByState ? selected.filter(isOnline) : selected).map((info) => {
    const {num_pending: pending = 0, num_ack_pending: unacknowledged = 0} = isOnline(info)
      ? info
      : {}
    const name = `${info.stream_name} ${info.name}`
    return {
      info,
      name,
      pending,
      unacknowledged,
      lag: plus(pending, unacknowledged),
      idle: idleTime(info),
    }
  })
  return rank(rows, {by: SORTS[sort], ties: ['name'], reverse, top}).map(({info}) => info)
}

function idleTime(info: ListedConsumer): number {
  // People delete the consumers that rank highest.
  if (!isOnline(info) || isLastDeliveryUnknown(info)) return -Infinity
  const last = info.delivered?.last_active
  return isTime(last) ? serverClock(info) - Date.parse(last) : Infinity
}
