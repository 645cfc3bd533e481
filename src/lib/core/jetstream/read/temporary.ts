// Commands read a stream through temporary consumers, which need no acknowledgements. This file
// creates and removes them. The server itself deletes one that stays inactive.

import {type NatsConnection, nuid} from '@nats-io/nats-core'
import {isDenied} from '#core/base/errors.ts'
import {type Integer, integerOrZero} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ApiError, hasErrorCode} from '../api/api-error.ts'
import {Announcement} from '../api/destructive/announcement.ts'
import {deleteConsumer, sendConsumer} from '../api/destructive/requests.ts'
import {ErrorCode} from '../api/error-codes.ts'
import {nameForSubjects} from '../api/mapped-stream.ts'
import {formatStartTime, type Start} from './position.ts'

/** How long to wait for the removal of a consumer. */
export const REMOVE_MS = 500
/** Heartbeat of idle consumers. */
export const HEARTBEAT_MS = 1000

/** After a refusal on a connection, its consumers for all subjects first try without a filter. */
const connectionsOmittingFilter = new WeakSet<NatsConnection>()

/** What to read with a temporary consumer. */
export type ReadOptions = {
  stream: string
  subjects: string[]
  /**
   * Send even one subject in `filter_subjects`, and not in the subject of the request. The request
   * then needs the same permission as one with several filters.
   */
  usesFilterList?: boolean
  start: Start
  headersOnly?: boolean
  /** Maximum messages of a pull request. */
  batch: number
  /** Milliseconds without a request after which the server deletes the consumer. */
  inactiveThreshold?: number
  /** The retention policy of the stream, which only benchmarks give. */
  retention?: string
}

/**
 * `deliver` is the deliver subject of a push consumer with flow control (ADR-9); it is absent for a
 * pull consumer.
 */
type ConsumerOptions = Omit<ReadOptions, 'batch'> & {name?: string; deliver?: string}

export type CreatedConsumer = {
  name: string
  /** The name of its stream in requests, which differs from the given one if that is mapped. */
  stream: string
  pending: number
  /** The consumer starts after this sequence. */
  startsAfter: Integer
  /**
   * Whether it has delivered no message yet. It may have if the request was repeated, and then
   * `pending` and `startsAfter` no longer describe its start.
   */
  isUnused: boolean
  /** Whether its server has a subscription to the deliver subject. */
  isPushBound: boolean
  /** Maximum number of messages of one pull request. */
  maxBatch: number
  /** The name of its server in a cluster. */
  leader?: string
}

/**
 * Creates a temporary consumer without acknowledgements. Unless the retention policy is `limits`,
 * that can delete messages. So call `chooseGetter` first, which decides whether to avoid consumers.
 */
export async function createConsumer(
  api: JetStreamApi,
  options: ConsumerOptions,
): Promise<CreatedConsumer> {
  if (options.subjects.length > 0) return requestConsumer(api, options)

  const filtered = {...options, subjects: ['>']}
  // The server requires subjects for last_per_subject.
  if ('lastPerSubject' in options.start) return requestConsumer(api, filtered)
  // With `>` in a list of filters, server 2.10 needs milliseconds for each message.
  if (options.usesFilterList) return requestConsumer(api, options)

  // All messages are selected with the filter `>`, or without a filter. The filter is a part of the
  // request's subject, and a user may be permitted only one form. The first one is that of the Go
  // client, which sends `>` except in benchmarks.
  const isBenchmark = options.retention !== undefined
  const omitsFilter = isBenchmark || connectionsOmittingFilter.has(api.connection)
  const [firstForm, secondForm] = omitsFilter ? [options, filtered] : [filtered, options]
  try {
    return await requestConsumer(api, firstForm)
  } catch (error) {
    // Server 2.9 allows no filter on a mirror whose origin is missing.
    const isFormRefused =
      api.isDeniedOrNotImported(error) || hasErrorCode(error, ErrorCode.ConsumerFilterNotSubset)
    if (!isFormRefused) throw error
    connectionsOmittingFilter.add(api.connection)
    return requestConsumer(api, secondForm)
  }
}

async function requestConsumer(
  api: JetStreamApi,
  options: ConsumerOptions,
): Promise<CreatedConsumer> {
  const {
    stream,
    subjects,
    start,
    headersOnly,
    deliver,
    inactiveThreshold,
    name = nuid.next(),
  } = options

  // With the filter in the subject of the request, the server can check permissions.
  const singleFilter = subjects.length === 1 && !options.usesFilterList ? subjects[0] : undefined
  const config = {
    name,
    ...deliverPolicy(start),
    ...(singleFilter ? {filter_subject: singleFilter} : {}),
    ...(subjects.length > 0 && !singleFilter ? {filter_subjects: subjects} : {}),
    ...(headersOnly ? {headers_only: true} : {}),
    // There is no flow control if the stream may be in another account or domain: when the Go
    // client shares a bucket, it creates no import for the replies to flow control.
    ...(deliver
      ? {
          deliver_subject: deliver,
          flow_control: !api.isForeign,
          idle_heartbeat: HEARTBEAT_MS * NS_PER_MS,
        }
      : {}),
    ...(inactiveThreshold ? {inactive_threshold: inactiveThreshold * NS_PER_MS} : {}),
    ack_policy: 'none',
    mem_storage: true,
    // Without this, a stream with a limit for pending acknowledgements would apply it to the
    // consumer, and then reject the consumer because of its ack policy. Replicas are omitted
    // because the stream can prescribe them.
    max_ack_pending: -1,
  }

  const internalApi = api.with({hasOnlyInternalChanges: true})
  const info = await sendConsumer(internalApi, stream, config, Announcement.forOwnData(stream))
  return {
    name,
    // An account can map the name of a stream to another one.
    stream: nameForSubjects(api, stream, info.stream_name),
    pending: Number(integerOrZero(info.num_pending)),
    startsAfter: integerOrZero(info.delivered?.stream_seq),
    isUnused: !info.delivered?.consumer_seq,
    isPushBound: info.push_bound === true,
    maxBatch: Number(info.config.max_batch || Infinity),
    leader: info.cluster?.leader,
  }
}

/**
 * Errors that mean that the stream allows no consumer for reading: a work queue requires
 * acknowledgements (10084 for pull consumers, 10098 for push consumers), or the stream or account
 * has its maximum number of consumers (10026).
 */
const CONSUMER_NOT_ALLOWED_CODES: number[] = [
  ErrorCode.MaximumConsumersLimit,
  ErrorCode.ConsumerPullRequiresAck,
  ErrorCode.ConsumerWQRequiresExplicitAck,
]

/** Whether an error shows that the server would reject every consumer for reading. */
export const isConsumerNotAllowed = (error: unknown) =>
  error instanceof ApiError && CONSUMER_NOT_ALLOWED_CODES.includes(error.errCode)

/** Like `api.ifPermitted`, and also undefined if the stream allows no consumer. */
export async function ifConsumerAllowed<T>(
  api: JetStreamApi,
  work: (api: JetStreamApi) => Promise<T>,
): Promise<T | undefined> {
  try {
    return await api.ifPermitted(work)
  } catch (error) {
    if (!isConsumerNotAllowed(error)) throw error
    return undefined
  }
}

/** Counts the messages from `start` on, with a consumer that is removed at once. */
export async function countPending(
  api: JetStreamApi,
  source: Pick<ReadOptions, 'stream' | 'subjects' | 'usesFilterList'>,
  start: Start,
): Promise<number> {
  const {name, stream, pending} = await createConsumer(api, {...source, start})
  await removeConsumer(api, stream, name)
  return pending
}

/**
 * Removes a consumer. Returns false if the request got no response, so that another one may help.
 * A refused or omitted request counts as done: the server deletes the consumer when it is inactive.
 */
export async function removeConsumer(
  api: JetStreamApi,
  stream: string,
  name: string,
): Promise<boolean> {
  const timeout = Math.min(api.timeout, REMOVE_MS)
  const remove = (api: JetStreamApi) =>
    deleteConsumer(api, stream, name, Announcement.forOwnData(stream), timeout)
  // With --minimal-requests, `optional` would omit this, but a stream can limit its consumers.
  const request = api.hasMinimalRequests ? remove(api.unaborted) : api.unaborted.optional(remove)
  return request.then(() => true, isServerResponse)
}

/** Whether the server has rejected a request, as opposed to not answering it. */
export const isServerResponse = (error: unknown): boolean =>
  error instanceof ApiError || isDenied(error)

/** The fields of a consumer configuration for a start. */
export function deliverPolicy(start: Start): Json {
  if ('lastPerSubject' in start) return {deliver_policy: 'last_per_subject'}
  if ('last' in start) return {deliver_policy: 'last'}
  if ('new' in start) return {deliver_policy: 'new'}
  if ('time' in start) {
    return {deliver_policy: 'by_start_time', opt_start_time: formatStartTime(start.time)}
  }
  if (start.sequence <= 1) return {deliver_policy: 'all'}
  return {deliver_policy: 'by_start_sequence', opt_start_seq: start.sequence}
}
