import {setTimeout as delay} from 'node:timers/promises'
import {createInbox, nuid} from '@nats-io/nats-core'
import {CliError, isDenied} from '../../base/errors.ts'
import {type Integer, readInteger} from '../../base/integers.ts'
import {watchLife} from '../../connection/watch.ts'
import {inboxPrefix} from '../../wire/internals.ts'
import type {Receiver} from '../../wire/receiver.ts'
import type {Frame} from '../../wire/scanner.ts'
import {tapSubscription} from '../../wire/tap.ts'
import {ApiError, type JetStreamApi, type Json} from '../api.ts'
import {Delivery} from '../consume/delivery.ts'
import {type PullBody, PullRequests} from '../consume/request.ts'
import {readStatus} from '../consume/status.ts'
import {Announcement} from '../loss/announcement.ts'
import {deleteConsumer, sendConsumer} from '../loss/requests.ts'
import type {Start} from './position.ts'

/** Heartbeat of idle consumers. */
export const HEARTBEAT_MS = 1000

/**
 * How messages are delivered: without requests, with requests for many, or with requests for one
 * message each.
 */
export type Mode = 'push' | 'pull' | 'single'

/**
 * Messages of a pull request. The next one is sent after half of them, so that the consumer always
 * has a request.
 */
const BATCH = 4000
/** Maximum bytes of a pull request, because its messages may wait in memory for a slow reader. */
const BYTES = 8 * 1024 * 1024
const EXPIRES_MS = 30_000
/** Maximum number of concurrent requests for one message. */
const SINGLES = 100
/**
 * An idle consumer gets a request after this many heartbeats, because servers delete it after 5
 * seconds without one.
 */
const KEEP_BEATS = 2
/** How long to wait for the creation of a consumer before removing it. */
const RELEASE_MS = 300

/** Receives messages in the order of the stream. */
export interface OrderedReader extends Receiver<Delivery> {
  /** The consumer has no more messages for now. */
  idle(): void
  /** Messages are missing: another consumer has to continue. */
  lost(reason: string): void
  error(thrown: unknown): void
}

/**
 * A consumer whose sequence shows gaps (ADR-17). Flow control (ADR-9) or the size of requests
 * adapts it to a slow reader, without pausing the connection.
 */
export type OrderedConsumer = {
  /** Creates the consumer, which starts delivery. */
  open(): Promise<CreatedConsumer>
  /** Returns false if the consumer may still exist. */
  close(): Promise<boolean>
  /**
   * To be called once per heartbeat interval. Returns the number of intervals without the expected
   * response.
   */
  beat(): number
  /** Number of messages after the newest one. */
  pending(): number
  /** Whether only one response arrives for each request. */
  isCutShort(): boolean
}

export function orderedConsumer(
  api: JetStreamApi,
  options: ReadOptions,
  mode: Mode,
  reader: OrderedReader,
): OrderedConsumer {
  const {connection} = api
  const {stream} = options
  const name = nuid.next()
  const inbox = createInbox(inboxPrefix(connection))
  const delivery = new Delivery()
  let created: Promise<CreatedConsumer> | undefined
  let requests: PullRequests | undefined

  /** Messages of a pull request. */
  let batch = BATCH
  /** Messages after the newest one. */
  let pending = 0
  let delivered = 0

  /** Messages and statuses. */
  let responses = 0
  let hasNews = false

  /** Number of heartbeat intervals since the last response. */
  let silent = 0
  /** Number of heartbeats since the last message, while the consumer has more. */
  let stalled = 0

  /** Flow control to answer when the reader has caught up. */
  const unanswered: string[] = []
  let isPaused = false
  let isClosed = false

  // Each request has its own reply subject.
  const subscription = tapSubscription(connection, mode === 'push' ? inbox : `${inbox}.*`, {
    message,
    chunk,
    error: reader.error,
  })

  const stopWatching = watchLife(connection, {
    refused: (error) => error.subject === requests?.subject && reader.error(error),
  })

  async function open() {
    created = createConsumer(api, {...options, name, deliver: mode === 'push' ? inbox : undefined})
    const consumer = await created
    if (delivered === 0) pending = consumer.pending
    batch = Math.min(options.batch ?? BATCH, consumer.maxBatch)
    if (mode !== 'push') requests = new PullRequests(api, stream, consumer.name, inbox)
    refill()
    return consumer
  }

  async function close() {
    if (!isClosed) stopWatching()
    if (connection.isClosed()) return true

    if (!isClosed) subscription.unsubscribe()
    isClosed = true

    // The last message can arrive before the response to the creation, which may also be lost.
    const late = delay(RELEASE_MS, true, {ref: false})
    const mayExist =
      created?.then(
        () => true,
        (error) => !isAnswer(error),
      ) ?? false
    return (await Promise.race([mayExist, late])) ? removeConsumer(api, stream, name) : true
  }

  function beat() {
    silent++
    if (requests?.expected !== 0) return Math.max(silent, stalled)
    // No messages are wanted, but without requests the server deletes the consumer.
    if (silent % KEEP_BEATS === 0) request({batch: 1})
    return 0
  }

  function message(frame: Frame) {
    if (isClosed) return

    responses++
    hasNews = true
    silent = 0
    if (!delivery.read(frame)) return readStatusOf(frame)
    if (delivery.consumerSequence !== delivered + 1) {
      return reader.lost('messages were lost on the way')
    }

    delivered++
    stalled = 0
    pending = delivery.pending
    requests?.took()
    reader.message(frame, delivery)
  }

  function readStatusOf(frame: Frame): void {
    const status = readStatus(frame)
    if (!status) return

    const {meaning, code, description, answerTo, delivered: newest = 0} = status
    if (answerTo) unanswered.push(answerTo)
    if (newest > delivered) {
      reader.lost('messages were lost on the way')
    } else if (meaning === 'expired' || meaning === 'complete') {
      requests?.ended(status)
    } else if (meaning === 'refused') {
      reader.error(new CliError(`stream ${stream} cannot be read: ${description} (${code})`))
    } else if (meaning !== 'alive') {
      reader.lost(description.toLowerCase() || 'the consumer is out of reach')
    } else if (!answerTo) {
      if (pending > 0 && !isPaused) stalled++
      reader.idle()
    }
  }

  function chunk(): void {
    if (!hasNews || isClosed) return

    hasNews = false
    reader.chunk?.()

    const {busy} = reader
    if (busy && !isPaused) {
      isPaused = true
      busy.then(() => {
        isPaused = false
        refill()
      }, reader.error)
    }

    refill()
  }

  /** Requests more messages, unless the reader is behind. */
  function refill(): void {
    if (isPaused || isClosed) return

    for (const subject of unanswered.splice(0)) connection.publish(subject)
    if (!requests) return

    const singles = Math.max(1, Math.min(SINGLES, pending)) - requests.expected
    if (mode === 'single') {
      request({batch: 1, expires: HEARTBEAT_MS * 1e6}, singles)
    } else if (requests.expected <= batch / 2) {
      request({batch: batch - requests.expected, idle_heartbeat: HEARTBEAT_MS * 1e6})
    }
  }

  function request(body: PullBody, times = 1): void {
    const {max_payload} = connection.info!
    requests?.send({expires: EXPIRES_MS * 1e6, max_bytes: BYTES + 2 * max_payload, ...body}, times)
  }

  return {
    open,
    close,
    beat,
    pending: () => pending,
    isCutShort: () => mode === 'pull' && responses === 1,
  }
}

/** What to read with a temporary consumer. */
type ReadOptions = {
  stream: string
  subjects: string[]
  start: Start
  headersOnly?: boolean
  batch?: number
}

/**
 * `deliver` is the deliver subject of a push consumer with flow control (ADR-9); it is absent for a
 * pull consumer.
 */
type ConsumerOptions = Omit<ReadOptions, 'batch'> & {name?: string; deliver?: string}

type CreatedConsumer = {
  name: string
  pending: number
  /** The consumer starts after this sequence. */
  after: Integer
  /** Whether its server has a subscription to the deliver subject. */
  bound: boolean
  /** Maximum number of messages of one pull request. */
  maxBatch: number
}

/**
 * Creates a temporary consumer without acknowledgements. That can delete messages: ask
 * `chooseGetter` first.
 */
export async function createConsumer(
  api: JetStreamApi,
  options: ConsumerOptions,
): Promise<CreatedConsumer> {
  const {stream, start, headersOnly, deliver, name = nuid.next()} = options
  // The server requires subjects for last_per_subject.
  const subjects =
    options.subjects.length === 0 && 'lastPerSubject' in start ? ['>'] : options.subjects

  // With the filter in the subject of the request, the server can check permissions.
  const single = subjects.length === 1 ? subjects[0] : undefined
  const config = {
    name,
    ...deliverPolicy(start),
    ...(single ? {filter_subject: single} : {}),
    ...(subjects.length > 1 ? {filter_subjects: subjects} : {}),
    ...(headersOnly ? {headers_only: true} : {}),
    ...(deliver
      ? {deliver_subject: deliver, flow_control: true, idle_heartbeat: HEARTBEAT_MS * 1e6}
      : {}),
    ack_policy: 'none',
    mem_storage: true,
    // Without this, a stream with a limit for pending acknowledgements would apply it to the
    // consumer, and then reject the consumer because of its ack policy. Replicas and inactive
    // threshold are omitted because the stream can prescribe or limit them.
    max_ack_pending: -1,
  }

  const info = await sendConsumer(api, stream, config, Announcement.forOwnData(stream))
  return {
    name,
    pending: Number(readInteger(info.num_pending)),
    after: readInteger(info.delivered?.stream_seq),
    bound: info.push_bound === true,
    maxBatch: Number(info.config.max_batch || Infinity),
  }
}

/**
 * Errors that mean that the stream allows no consumer for reading: a work queue requires
 * acknowledgements (10084 for pull consumers, 10098 for push consumers), or the stream or account
 * has its maximum number of consumers (10026).
 */
const NO_CONSUMER = [10026, 10084, 10098]

/** Whether the server would reject every consumer for reading. */
export const allowsNoConsumer = (error: unknown) =>
  error instanceof ApiError && NO_CONSUMER.includes(error.errCode)

/**
 * Removes a consumer. Returns false without a response; the consumer may still exist, and is then
 * deleted when inactive.
 */
export async function removeConsumer(
  api: JetStreamApi,
  stream: string,
  name: string,
): Promise<boolean> {
  const request = deleteConsumer(
    api,
    stream,
    name,
    Announcement.forOwnData(stream),
    Math.min(api.timeout, 500),
  )
  return request.then(() => true, isAnswer)
}

/** Whether an error is a response of the server. */
const isAnswer = (error: unknown): boolean => error instanceof ApiError || isDenied(error)

/** The fields of a consumer configuration for a start. */
export function deliverPolicy(start: Start): Json {
  if ('lastPerSubject' in start) return {deliver_policy: 'last_per_subject'}
  if ('last' in start) return {deliver_policy: 'last'}
  if ('new' in start) return {deliver_policy: 'new'}
  if ('time' in start) {
    return {deliver_policy: 'by_start_time', opt_start_time: new Date(start.time).toISOString()}
  }
  if (start.sequence <= 1) return {deliver_policy: 'all'}
  return {deliver_policy: 'by_start_sequence', opt_start_seq: start.sequence}
}
