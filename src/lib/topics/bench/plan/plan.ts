// The plan of a benchmark says what to run. It has the kind of benchmark, and the settings that
// this file declares: the values of the flags, or of a job in a plan file, with their defaults.
// Plans are printed as JSON. Agents, which run clients on other machines, can have another version
// and get a `Share` for each client. So the names of the fields of both must not change.

import {MASK} from '#core/base/secrets.ts'
import {bytes, duration, goDuration} from '#core/output/human.ts'

/**
 * The settings of a benchmark of any kind. Times are in milliseconds, sizes in bytes, rates in
 * messages per second over all clients.
 */
export type BenchmarkSettings = {
  /** Without the token of --multisubject. */
  subject?: string
  /** For `pubsub`, the publishers. */
  clients: number
  /** For `pubsub`; each expects all messages. */
  subscribers?: number
  /** In total; each client of `sub` and `js ordered` expects all of them. */
  messages?: number
  /** Maximum duration of a run; this and other times in milliseconds. */
  duration?: number
  warmup?: number
  /** Number of runs. */
  repeat: number
  /** Stops a run when nothing happens for this long. */
  idleTimeout: number
  /** Bytes of a body. */
  size: number
  /** The file with the body. */
  payload?: string
  /** Each body has other random bytes, instead of zeros. */
  randomPayload?: boolean
  /** `NAME:VALUE` */
  headers?: string[]
  /** Messages per second of all clients together. */
  rate?: number
  sleep?: number
  /** The number of subjects: `SUBJECT.000` and so on. */
  subjects?: number
  randomSubjects?: boolean
  /** For `latency`: requests, messages to the same client, or messages through another server. */
  way?: 'request' | 'publish' | 'deliver'
  stream?: StreamPlan
  consumer?: ConsumerPlan
  bucket?: BucketPlan
  /**
   * Messages in flight, per batch or per pull request. Without it, `js ordered` uses a push
   * consumer.
   */
  batch?: number
  /** For `js pub fast`. */
  outstandingAcks?: number
  /** Searches the highest rate up to `rate`, in steps of `duration`. */
  findRate?: boolean
  assertions?: string[]
}

/** A header without its value, which can be a secret. */
export const maskHeader = (header: string): string => header.replace(/:.*/s, `:${MASK}`)

/** A plan as results record it. */
export const maskHeaders = <Plan extends BenchmarkSettings>(plan: Plan): Plan => ({
  ...plan,
  headers: plan.headers?.map(maskHeader),
})

export type SettingName = keyof BenchmarkSettings

/** The settings of a kind that always has the optional settings `Has`. */
export type SettingsWith<Has extends SettingName> = BenchmarkSettings &
  Required<Pick<BenchmarkSettings, Has>>

export type StreamPlan = {
  name: string
  /** Creates the stream if it does not exist. */
  create?: boolean
  purge?: boolean
  storage?: 'file' | 'memory'
  replicas?: number
  maxBytes?: number
  /** Messages have unique IDs. */
  dedup?: boolean
  /** In nanoseconds. */
  dedupWindow?: number
  persistAsync?: boolean
}

export const DEFAULT_STREAM = 'benchstream'
export const DEFAULT_BUCKET = 'benchbucket'
export const DEFAULT_OBJECT_STORE = 'benchobjects'

/** The consumer that a benchmark creates and deletes. */
export const OWN_CONSUMER = 'nats-bench'

/**
 * The consumer of a subscriber of `js pubsub`: the template, with a number from 1 after its name.
 * The client numbers of subscribers follow those of the publishers. They are consecutive, so
 * `client % subscribers` differs for each subscriber.
 */
export const getSubscriberConsumer = <Config extends {name?: string}>(
  {subscribers = 1}: BenchmarkSettings,
  template: Config,
  client: number,
) => ({...template, name: `${template.name}-${(client % subscribers) + 1}`})

/** The subject, or a wildcard for all subjects of `--multisubject`. */
export const getSubjectFilter = ({subject, subjects}: SettingsWith<'subject'>): string =>
  subjects === undefined ? subject : `${subject}.*`

export type ConsumerPlan = {
  name?: string
  acks?: 'explicit' | 'none' | 'all'
  doubleAck?: boolean
  filter?: string[]
}

export type BucketPlan = {
  name: string
  storage?: 'file' | 'memory'
  replicas?: number
  maxBytes?: number
  history?: number
  purge?: boolean
  /** The settings that the user has given. They also apply to the bucket of an earlier benchmark. */
  given?: ('storage' | 'replicas' | 'maxbytes' | 'history')[]
  /** Bytes of a chunk of an object. */
  chunkSize?: number
  /** Chooses random keys from this many. */
  randomize?: number
}

export type ClientRole =
  'publisher' | 'subscriber' | 'requester' | 'responder' | 'consumer' | 'getter' | 'putter'

/** Identifies a client. Its number counts from 0, over all threads and agents. */
export type GroupMember = {client: number; role: ClientRole}

/**
 * The messages of one client in a run: `count` of them, from number `first` of the benchmark.
 * `count` is Infinity if it is not known in advance. `rate` is that of this client.
 */
export type Share = {
  first: number
  count: number
  rate?: number
  /** The wait before the first message, as a fraction of the time between two messages. */
  phase?: number
}

/** The start as a time of `clock()` (clock.ts), and the duration in milliseconds. */
export type RunTime = {start: number; duration?: number}

/**
 * Bytes of the stamp at the start of each body of `pubsub` and `js pubsub`: run, publisher, number
 * and time of the message.
 */
export const STAMP_BYTES = 28

/**
 * Bytes of the mark in each body of `latency`: run and number of the message. It needs no time,
 * because clients know when their messages were due.
 */
export const MARK_BYTES = 8

/**
 * The settings of a plan as reports show and compare them, with the names of the Go client. Those
 * that are not set are undefined.
 */
export function describeSettings(plan: BenchmarkSettings): {[name: string]: unknown} {
  const {stream, consumer, bucket} = plan
  return {
    clients: plan.clients,
    subscribers: plan.subscribers,
    msgs: plan.messages,
    'msg-size': plan.size ? bytes(plan.size) : undefined,
    subject: plan.subject && (plan.subjects === undefined ? plan.subject : `${plan.subject}.*`),
    'multi-subject-max': plan.subjects,
    'multi-subject-randomize': plan.randomSubjects,
    payload: plan.payload,
    'random-payload': plan.randomPayload,
    headers: plan.headers?.length,
    throughput: plan.rate,
    sleep: plan.sleep && goDuration(plan.sleep),
    duration: plan.duration && duration(plan.duration),
    warmup: plan.warmup && duration(plan.warmup),
    repeat: plan.repeat > 1 ? plan.repeat : undefined,
    batch: plan.batch,
    'max-outstanding-acks': plan.outstandingAcks,
    way: plan.way,
    'find-rate': plan.findRate,
    // Other benchmarks do not depend on their assertions.
    assert: plan.findRate && plan.assertions?.join(' and '),
    stream: stream?.name,
    purge: stream?.purge ?? bucket?.purge,
    deduplication: stream?.dedup,
    storage: stream?.storage ?? bucket?.storage,
    replicas: stream?.replicas ?? bucket?.replicas,
    'max-bytes': stream?.maxBytes ?? bucket?.maxBytes,
    'dedup-window': stream?.dedupWindow && goDuration(stream.dedupWindow / 1e6),
    consumer: consumer?.name,
    acks: consumer?.acks,
    'double-acked': consumer?.doubleAck,
    filter: consumer?.filter?.join(' '),
    bucket: bucket?.name,
    history: bucket?.history,
    'chunk-size': bucket?.chunkSize && bytes(bucket.chunkSize),
    randomize: bucket?.randomize,
  }
}

/** The default size of the streams and buckets of benchmarks. */
export const GIB = 1024 ** 3
