// A pull request (ADR-37) asks a consumer for a batch of messages. `planRequest` works out its
// body. `PullRequests` sends the bodies, and counts the messages that may still arrive.
//
// The window is the most bytes that a request should ask for: what the connection can carry in
// time, or more if a message did not fit. A request that cannot be limited in bytes asks for about
// as many messages as fit into the window.

import type {Integer} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {NS_PER_MS} from '#core/base/units.ts'
import {getLink} from '#core/wire/link.ts'
import type {Frame} from '#core/wire/scanner.ts'
import type {JetStreamApi} from '../../api/api.ts'
import type {ConsumerConfig} from '../../api/consumers.ts'
import {OTHER_PINNED, type PullStatus} from './status.ts'

/**
 * The most messages of a request. They are enough to hide round trips, and few enough to be
 * processed before they are redelivered.
 */
const MAX_BATCH = 5000
/** With the option `single`, this many requests can be open at the same time. */
const MAX_SINGLE_REQUESTS = 100
/** Maximum bytes of a request, because its messages may wait in memory. */
const MAX_BYTES = 16 * 1024 * 1024
/** The window stops growing here, above the `max_bytes` of any request. */
const MAX_WINDOW = 2 ** 30
/** The size of messages until the first one has arrived. */
const ASSUMED_BYTES = 16 * 1024
/** The weight of the newest message in the moving average of the sizes. */
const NEWEST_SIZE_WEIGHT = 1 / 16
const HEARTBEAT_MS = 500
/** A heartbeat or the end of a request counts as lost when it is this late. */
const MAX_LATE_MS = 2 * HEARTBEAT_MS
const MAX_REQUEST_MS = 30_000
/** A `single` request is shorter: without heartbeats, its loss shows only when it is due to end. */
const MAX_SINGLE_REQUEST_MS = 5000
/** Maximum time for the response to a request with `no_wait`. */
const NO_WAIT_RESPONSE_MS = 5000
/** The server refuses a heartbeat interval of more than half of the request's duration. */
const MIN_HEARTBEATS_PER_REQUEST = 2

/** A pull request (ADR-37), with durations in nanoseconds. */
export type PullBody = {
  batch: number
  max_bytes?: number
  expires?: number
  idle_heartbeat?: number
  no_wait?: boolean
  group?: string
  /** Identifies the client that the priority group is pinned to. */
  id?: string
}

type PullOptions = {
  /** Maximum number of messages. */
  wanted: number
  /** Maximum time in milliseconds, or Infinity. */
  timeLeft: number
  /** The server's maximum message size, in bytes. */
  maxPayload: number
  /** In bytes. Undefined if the caller limits `wanted` instead. */
  window?: number
  /** Return only messages that are available now. */
  noWait?: boolean
  /**
   * Ask for one message in each request, without a heartbeat. An import with the default response
   * type, `singleton`, passes on only one response for each request.
   */
  single?: boolean
}

/**
 * Plans the next requests within the limits of the consumer: their `body`, how many `times` to send
 * it, and after how many milliseconds without a response they count as lost (`maxSilence`).
 *
 * @param maxBatch maximum messages of a request
 */
export function planRequest(config: ConsumerConfig, options: PullOptions, maxBatch = MAX_BATCH) {
  const {wanted, maxPayload, window, noWait, single} = options
  const expiresMs = chooseExpiry(config, options)
  const hasHeartbeat = !single && !noWait && expiresMs >= HEARTBEAT_MS * MIN_HEARTBEATS_PER_REQUEST
  const batch = single ? 1 : atMost(Math.min(wanted, maxBatch), config.max_batch)
  // The margin ensures that even the largest message fits, with its subjects.
  const maxBytes = atMost(MAX_BYTES + 2 * maxPayload, window)
  const [group] = config.priority_groups ?? []

  const body: PullBody = {batch}
  if (batch > 1 && allowsByteLimit(config)) body.max_bytes = atMost(maxBytes, config.max_bytes)
  if (noWait) body.no_wait = true
  else body.expires = expiresMs * NS_PER_MS
  if (hasHeartbeat) body.idle_heartbeat = HEARTBEAT_MS * NS_PER_MS
  if (group) body.group = group

  const endsAfterMs = noWait ? NO_WAIT_RESPONSE_MS : expiresMs
  return {
    body,
    times: single ? atMost(Math.min(wanted, MAX_SINGLE_REQUESTS), config.max_waiting) : 1,
    maxSilence: (hasHeartbeat ? HEARTBEAT_MS : endsAfterMs) + MAX_LATE_MS,
  }
}

/** For how many milliseconds a request waits at the server. */
function chooseExpiry(config: ConsumerConfig, {timeLeft, single}: PullOptions): number {
  let ms = Math.min(timeLeft, single ? MAX_SINGLE_REQUEST_MS : MAX_REQUEST_MS)
  if (config.priority_policy === 'pinned_client') {
    // Request twice before the pin expires: requests show that the pinned client is alive.
    const pinMs = Number(config.priority_timeout ?? 0) / NS_PER_MS
    ms = atMost(ms, pinMs / 2)
  }
  ms = atMost(ms, Number(config.max_expires ?? 0) / NS_PER_MS)
  return Math.max(1, Math.floor(ms))
}

/**
 * Reads the id that the server gives the client to which it has pinned a priority group (ADR-42).
 * The greedy `.*` finds the last such header, because the stored message may have one too.
 */
export const readPin = ({headers}: Frame) =>
  /.*^Nats-Pin-Id: *(\S+)/ms.exec(headers.toString('latin1'))?.[1]

/**
 * A consumer for the last message of each subject skips a message for good if it does not fit into
 * the `max_bytes` of a request (servers 2.9 to 2.15).
 */
export const allowsByteLimit = ({deliver_policy: policy}: {deliver_policy?: unknown}): boolean =>
  policy !== 'last_per_subject'

/** The smaller of the two. A `limit` of 0 means no limit. */
const atMost = (value: number, limit: Integer = 0) =>
  limit > 0 ? Math.min(value, Number(limit)) : value

/** The open pull requests of a consumer. */
export class PullRequests {
  /** Number of messages that may still arrive. `send` raises it; messages and statuses lower it. */
  expected = 0
  /** The subject of the requests. */
  readonly subject: string
  private readonly api: JetStreamApi
  private readonly inbox: string
  private sentCount = 0
  /** A lower limit for `window`. `noteEnd` raises it when a message did not fit. */
  minWindow = 0
  /** Whether a message has arrived since the last request or status. */
  private hasReceivedMessage = false
  /** Average bytes of the recent messages. */
  private averageBytes: number | undefined
  /** The `batch` of the last request that was sent. */
  batch = 0
  /** The id from `readPin`, which requests must contain until another client is pinned. */
  pin: string | undefined

  /** @param inbox prefix of the reply subjects */
  constructor(api: JetStreamApi, stream: string, consumer: string, inbox: string, pin?: string) {
    this.api = api
    this.inbox = inbox
    this.pin = pin
    this.subject = `${api.prefix}.CONSUMER.MSG.NEXT.${stream}.${consumer}`
  }

  /** The most bytes that a request should ask for. */
  get window(): number {
    return Math.max(this.minWindow, getLink(this.api.connection).receiveWindow)
  }

  /** About how many messages fit into the window, for requests without a limit in bytes. */
  get maxBatchForLink(): number {
    return Math.ceil(Math.min(this.window, MAX_BYTES) / (this.averageBytes ?? ASSUMED_BYTES))
  }

  send(body: PullBody, times = 1): void {
    this.hasReceivedMessage = false
    this.batch = body.batch
    this.expected += body.batch * times
    const payload = toJson({...body, id: this.pin})
    for (let i = 0; i < times; i++) {
      this.api.connection.publish(this.subject, payload, {
        reply: `${this.inbox}.${++this.sentCount}`,
      })
    }
  }

  /** To be called for each message. */
  noteMessage({subjectStart, end}: Frame): void {
    const size = end - subjectStart
    this.averageBytes =
      this.averageBytes === undefined
        ? size
        : this.averageBytes + NEWEST_SIZE_WEIGHT * (size - this.averageBytes)
    this.expected--
    this.hasReceivedMessage = true
  }

  /** To be called when a request ends with a status. */
  noteEnd({code, missing, isTooLarge}: PullStatus): void {
    // If not even the first message of a request fits, the window is too small.
    if (isTooLarge && !this.hasReceivedMessage) {
      this.minWindow = Math.min(2 * this.window, MAX_WINDOW)
    }
    this.hasReceivedMessage = false
    // Without a number of undelivered messages, the whole request has ended unused.
    this.expected = Math.max(0, this.expected - (missing ?? this.batch))
    if (code === OTHER_PINNED) this.pin = undefined
  }
}
