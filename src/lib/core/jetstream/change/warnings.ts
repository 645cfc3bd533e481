// Changes that servers accept, but that can hardly be meant.
import {isInteger, smallest} from '#core/base/integers.ts'
import {covers} from '#core/message/subject.ts'
import {bytes, shortList, span} from '#core/output/human.ts'
import {isNotFound, type JetStreamApi} from '../api/api.ts'
import {
  type ConsumerConfig,
  listFilters,
  listReachableConsumers,
  listUnreachableDurables,
} from '../api/consumers.ts'
import {formatOrigin} from '../api/domains.ts'
import {jetstreamHas} from '../api/requirements.ts'
import {
  checkExists,
  listStoredSubjects,
  type StreamConfig,
  type StreamInfo,
} from '../api/streams.ts'
import {findBucketKind} from '../bucket/kind.ts'
import {defaultWindow, getsFirstSubjects, getsFirstWindow} from '../config/stream-fields.ts'
import {ifSuccessful} from '../hints/failure.ts'
import {listAddedOrigins} from '../loss/origins.ts'
import {findUnlikelyInConsumer, findUnlikelyInStream, isOutside} from './plausibility.ts'

/** Omits the warnings that applied before the change. */
function toWarnings<T>(title: string, find: (config: T) => string[], after: T, before?: T) {
  const known = before ? find(before) : []
  return find(after)
    .filter((text) => !known.includes(text))
    .map((text) => `${title}: ${text}`)
}

export function findStreamWarnings(title: string, after: StreamConfig, before?: StreamConfig) {
  const find = (config: StreamConfig) => [
    ...findUnlikelyInStream(config).map(({text}) => text),
    ...checkSize(config),
    ...checkWindow(config, before),
    ...checkNewSources(config, before),
  ]
  return toWarnings(title, find, after, before)
}

/** @param stream undefined if it is not known */
export function findConsumerWarnings(
  title: string,
  after: ConsumerConfig,
  before?: ConsumerConfig,
  stream?: StreamConfig,
) {
  const find = (config: ConsumerConfig) => [
    ...findUnlikelyInConsumer(config, stream).map(({text}) => text),
    ...checkRedelivery(config),
  ]
  return toWarnings(title, find, after, before)
}

/** The bytes that servers count for a message, besides its subject, headers and body. */
const OVERHEAD = {file: 30, memory: 16}

function checkSize(config: StreamConfig): string[] {
  const {max_bytes: size = -1, storage, subject_transform: transform} = config
  const lengths = transform ? [] : listStoredSubjects(config).map(({length}) => length)
  const subject = lengths.length > 0 ? smallest(lengths) : 1
  if (size <= 0 || size > OVERHEAD[storage === 'memory' ? 'memory' : 'file'] + subject) return []
  return [`no message fits into the size limit of ${bytes(size)}; did you mean ${size}MB?`]
}

function checkWindow(config: StreamConfig, before?: StreamConfig): string[] {
  if (!before || config.duplicate_window || !getsFirstSubjects(config, before)) return []
  return [
    'message IDs (Nats-Msg-Id) are not checked; --dupe-window would check them, but also drop messages of its sources that have the same ID',
  ]
}

/** All sources share the duplicate window. A user who chooses a window may want that. */
function checkNewSources(config: StreamConfig, before?: StreamConfig): string[] {
  const origins = new Set(config.sources?.map(formatOrigin))
  // Client libraries store the entries of buckets without IDs.
  if (origins.size < 2 || findBucketKind(config.name)) return []

  const window = config.duplicate_window
  const getsWindowAnyway = before ? Boolean(before.duplicate_window) : getsFirstWindow(config)
  const isUsual = window === defaultWindow(config) || window === before?.duplicate_window
  if (!window || !getsWindowAnyway || !isUsual) return []
  return [
    'its duplicate window drops a message if another source has used the same ID (Nats-Msg-Id); since server 2.14, a window of 0 prevents that (--dupe-window, or duplicate_window in a file)',
  ]
}

function checkRedelivery(config: ConsumerConfig): string[] {
  const {ack_policy: policy = 'none', ack_wait: wait, max_deliver: deliveries = 1} = config
  const fields = [
    ...(config.backoff?.length ? ['--backoff'] : []),
    ...(wait ? ['--wait'] : []),
    ...(deliveries > 1 ? ['--max-deliver'] : []),
  ]
  if (policy !== 'none' || fields.length === 0) return []
  return [
    `${fields.join(' and ')} cannot cause a redelivery with the ack policy none; create the consumer with --ack explicit`,
  ]
}

export function describeReplacedWait({ack_wait: wait, backoff}: ConsumerConfig) {
  const first = backoff?.[0]
  // The values of a file are checked later.
  if (!isInteger(first) || !isInteger(wait) || wait <= first) return undefined
  return `the first delay of the backoff (${span(first)}) replaces the ack_wait of ${span(wait)}, so longer jobs are redelivered; raise that delay, or remove the backoff`
}

/** @param planned the streams that the same command creates */
export async function findMissingOrigins(
  api: JetStreamApi,
  title: string,
  after: StreamConfig,
  before?: StreamConfig,
  planned = [after.name],
): Promise<string[]> {
  const added = listAddedOrigins(after, before).filter(({external}) => !external?.api)
  const names = [...new Set(added.map(({name}) => name))].filter((name) => !planned.includes(name))
  const isMissing = await Promise.all(names.map((name) => checkExists(api, name).catch(isNotFound)))
  return names
    .filter((_, i) => isMissing[i])
    .map(
      (name) => `${title}: its origin, stream ${name}, does not exist; check the name and domain`,
    )
}

export const hasSubjects = (consumer: ConsumerConfig, stream: StreamConfig): boolean =>
  listFilters(consumer).some((filter) => !isOutside(filter, stream))

const NO_SUBJECTS =
  'these consumers get no new messages, because no remaining subject matches their filter'
const NO_POSITION =
  'with fewer replicas, these offline consumers can lose their position, so start their servers first'

/**
 * Warns of the consumers whose filters match only subjects that an update removes, and of offline
 * ones that fewer replicas can move to another server.
 *
 * @param skipped the consumers that get other filters at the same time
 */
export async function findHarmedConsumers(
  api: JetStreamApi,
  title: string,
  {config: before, state}: StreamInfo,
  after: StreamConfig,
  skipped: string[] = [],
): Promise<string[]> {
  if (state.consumer_count === 0) return []
  const isKept = (old: string) => listStoredSubjects(after).some((one) => covers(one, old))
  const losesSubjects = !listStoredSubjects(before).every(isKept)
  const losesReplicas = (after.num_replicas || 1) < (before.num_replicas || 1)
  const mayMove = losesReplicas && !(await jetstreamHas(api, 'keepsOfflineConsumers'))
  if (!losesSubjects && !mayMove) return []

  const listing = await ifSuccessful(listReachableConsumers(api.asOptional, before.name))
  if (!listing) return []
  const orphans = listing.items
    .filter(({config}) => hasSubjects(config, before) && !hasSubjects(config, after))
    .map(({name}) => name)
    .filter((name) => !skipped.includes(name))
  const offline = mayMove ? listUnreachableDurables(listing).map(([name]) => name) : []
  const describe = (problem: string, names: string[]) =>
    names.length > 0 ? [`${title}: ${problem}: ${shortList(names).join(', ')}`] : []
  return [...describe(NO_SUBJECTS, orphans), ...describe(NO_POSITION, offline)]
}
