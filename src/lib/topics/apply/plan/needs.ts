// A change needs another one if that has to be applied first. Servers enforce some orders: a
// stream, or a consumer of a work queue, must release a subject before another one takes it, and
// consumers must fit the limits of their stream. Otherwise the usual order applies: a stream is
// created or updated before what depends on it, and deleted after its mirrors and the streams that
// source from it.

import {type ConsumerConfig, listFilters} from '#core/jetstream/api/consumers.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {exceeds} from '#core/jetstream/change/refusal.ts'
import {LIMITED_FIELDS} from '#core/jetstream/change/refusals/consumer-rules.ts'
import {
  type Change,
  type ConsumerChange,
  isScaled,
  isStreamChange,
  type StreamChange,
} from './change.ts'
import {createReleaseFinder, listOriginStreams} from './relations.ts'

/** For each change, the changes that must be applied before it. */
export type Needs = Map<Change, Change[]>

export function findNeeds(changes: Change[]): Needs {
  const needs: Needs = new Map(changes.map((change) => [change, []]))
  const streams = new Map(changes.filter(isStreamChange).map((change) => [change.stream, change]))
  const findReleasingChanges = createReleaseFinder([...streams.values()])
  for (const change of streams.values()) needs.set(change, findReleasingChanges(change))

  for (const [name, consumers] of groupConsumers(changes)) {
    const stream = streams.get(name)
    // A stream is created again together with its consumers.
    if (stream?.action === 'recreate' && !stream.forbidden) continue
    addQueueNeeds(needs, consumers)
    if (stream) needs.get(stream)!.push(...consumers.filter((one) => mustPrecede(one, stream)))
  }

  // Servers insist on the order above, so the usual order only applies where it agrees with that.
  for (const change of changes) {
    for (const other of listUsuallyEarlier(change, streams)) {
      if (!dependsOn(needs, other, change)) needs.get(change)!.push(other)
    }
  }
  return needs
}

/** Whether a change gives back storage that the account has reserved, or leaves a tier. */
export function releasesStorage(change: Change): boolean {
  if (change.kind !== 'stream' || !change.before) return false
  const size = Math.max(0, Number(change.after?.max_bytes ?? 0))
  return !change.after || isScaled(change) || size < Number(change.before.max_bytes)
}

function groupConsumers(changes: Change[]): Map<string, ConsumerChange[]> {
  const groups = new Map<string, ConsumerChange[]>()
  for (const change of changes) {
    if (change.kind !== 'consumer') continue
    if (!groups.has(change.stream)) groups.set(change.stream, [])
    groups.get(change.stream)!.push(change)
  }
  return groups
}

/** In a work queue, a subject belongs to one consumer at a time. */
function addQueueNeeds(needs: Needs, consumers: ConsumerChange[]): void {
  const toSubjects = (config?: ConsumerConfig) => config && {subjects: listFilters(config)}
  const filters = consumers.map((change) => ({
    change,
    before: toSubjects(change.before),
    after: toSubjects(change.after),
  }))
  const findReleasingChanges = createReleaseFinder(filters)
  for (const one of filters.filter(({change}) => change.isInWorkQueue)) {
    needs.set(
      one.change,
      findReleasingChanges(one).map(({change}) => change),
    )
  }
}

/** Whether the update of a stream has to wait for the change of one of its consumers. */
function mustPrecede({action, before, after}: ConsumerChange, stream: StreamChange): boolean {
  if (!before || stream.action !== 'update') return false
  // The stream accepts the new configuration of the consumer only after its own update.
  if (after && !fits(after, stream.before)) return false
  // A deleted consumer could not be created again until the new replicas have joined.
  if (action === 'recreate' && isScaled(stream)) return true
  // Until its change, the consumer does not fit the updated stream.
  if (!fitsReplicas(before, stream.after)) return true
  if (!stream.differences.some(({field}) => field.startsWith('consumer_limits'))) return false

  // The stream waits if the change brings the consumer within one of its limits. A limit that is
  // not set counts as 0, because server 2.10 also compares consumers with it.
  return LIMITED_FIELDS.some((field) => {
    const limit = stream.after.consumer_limits?.[field] ?? 0
    return (before[field] ?? 0) > limit && (after?.[field] ?? 0) <= limit
  })
}

/**
 * Whether a stream accepts a consumer as it is. A consumer without a value for a field that the
 * stream limits does not fit, because it would get the limit as its value.
 */
const fits = (consumer: ConsumerConfig, stream: StreamConfig): boolean =>
  fitsReplicas(consumer, stream) &&
  !LIMITED_FIELDS.some((field) =>
    exceeds(consumer[field] || Infinity, stream.consumer_limits?.[field]),
  )

/** Only a stream with limits retention can have more replicas than its consumer. */
export function fitsReplicas({num_replicas: own}: ConsumerConfig, stream: StreamConfig): boolean {
  const replicas = stream.num_replicas || 1
  return !own || own === replicas || (own < replicas && stream.retention === 'limits')
}

/** Streams come before their consumers, keys, mirrors and sources, and are deleted after them. */
function listUsuallyEarlier(change: Change, streams: Map<string, StreamChange>): Change[] {
  if (change.kind !== 'stream') return [streams.get(change.stream) ?? []].flat()
  if (change.action === 'delete') {
    return [...streams.values()].filter(
      ({action, before}) =>
        action === 'delete' && listOriginStreams(before).includes(change.stream),
    )
  }

  // An origin may need the storage that this update releases, and a stream can be updated before
  // its origin exists. So such an update waits only for origins that are created again.
  const isReleasingUpdate = change.action === 'update' && releasesStorage(change)
  return listOriginStreams(change.after)
    .flatMap((name) => streams.get(name) ?? [])
    .filter(({action}) => (isReleasingUpdate ? action === 'recreate' : action !== 'delete'))
}

/** Whether `change` is `other` or needs it, directly or through further changes. */
function dependsOn(needs: Needs, change: Change, other: Change): boolean {
  const reached = new Set([change])
  // The loop also visits what it adds to the set.
  for (const one of reached) {
    for (const needed of needs.get(one)!) reached.add(needed)
  }
  return reached.has(other)
}
