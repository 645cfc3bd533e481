import {checkName} from '#core/jetstream/api/name.ts'
import {checkBucket} from '#core/jetstream/bucket/kind.ts'
import {checkSubject} from '#core/message/subject.ts'
import type {BenchOptions} from '../plan/flags.ts'
import {
  type BucketPlan,
  type ConsumerPlan,
  DEFAULT_BUCKET,
  DEFAULT_OBJECT_STORE,
  DEFAULT_STREAM,
  GIB,
  OWN_CONSUMER,
  type StreamPlan,
} from '../plan/plan.ts'

// Settings that several kinds have in common.

/** The number of messages. With --duration there is no default. */
export const getMessageCount = (
  {msgs, duration}: BenchOptions,
  byDefault: number,
): number | undefined => msgs ?? (duration ? undefined : byDefault)

export const getBatchSize = ({batch = 500}: BenchOptions): number => batch

/** The storage of a new stream or bucket. */
export const planStorage = ({storage, replicas, maxbytes}: BenchOptions) => ({
  storage: (storage ?? 'file') as 'file' | 'memory',
  replicas: replicas ?? 1,
  maxBytes: maxbytes ?? GIB,
})

/**
 * The stream of `js` kinds.
 *
 * @throws UsageError for an invalid name
 */
export function planStream(options: BenchOptions): StreamPlan {
  const {
    stream: name = DEFAULT_STREAM,
    create,
    purge,
    dedup,
    dedupwindow: window,
    persistasync,
  } = options
  checkName('stream', name)
  if (!create) return {name, purge, dedup}

  const dedupWindow = window === undefined ? undefined : Number(window)
  return {
    name,
    purge,
    dedup,
    create,
    ...planStorage(options),
    dedupWindow,
    persistAsync: persistasync,
  }
}

/**
 * The subjects to read.
 *
 * @throws UsageError if one is invalid
 */
export function planFilter({filter}: BenchOptions): string[] | undefined {
  const filters = filter === undefined ? undefined : [filter].flat()
  for (const subject of filters ?? []) checkSubject(subject, '--filter', {wildcards: true})
  return filters
}

/**
 * The durable consumer that all clients share.
 *
 * @throws UsageError for an invalid name or filter
 */
export function planConsumer(options: BenchOptions): ConsumerPlan {
  const {consumer: name = OWN_CONSUMER, acks, doubleack} = options
  const filter = planFilter(options)
  checkName('consumer', name)
  return {name, acks: (acks ?? 'explicit') as ConsumerPlan['acks'], doubleAck: doubleack, filter}
}

/**
 * The bucket of `kv` kinds.
 *
 * @throws UsageError for an invalid name
 */
export const planKvBucket = ({bucket = DEFAULT_BUCKET, randomize}: BenchOptions): BucketPlan => ({
  name: checkBucket(bucket),
  randomize: randomize || undefined,
})

/**
 * The bucket of `object` kinds.
 *
 * @throws UsageError for an invalid name
 */
export const planObjectStore = ({bucket = DEFAULT_OBJECT_STORE}: BenchOptions): BucketPlan => ({
  name: checkBucket(bucket),
})
