// `LeafGetter` gets messages through a leaf node, whose connection is closed by a response above
// `max_payload`. There are three methods, with ever smaller responses: the leader sends a message
// in base64, a direct get adds a few headers, and a temporary consumer adds nothing. Only the
// leader's response is certain to be current. So a message that may be large is first read without
// base64, which shows its size. The leader is then asked for it if it is small, or else to confirm
// it.
// Methods whose names end in `Once` do not repeat their request, as it may close the connection.

import {createLimiter, type Limiter} from '#core/base/concurrent.ts'
import {describeError, ExitCode} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import type {JetStreamApi} from '../api/api.ts'
import {isTemporary} from '../api/api-error.ts'
import type {Permissions} from '../api/permissions.ts'
import {
  fitsResponse,
  LargeResponseError,
  mayCrossLeaf,
  toLargeResponseError,
} from '../api/response-size.ts'
import {
  isBucket,
  type StreamSummary,
  stateFromLeader,
  toStreamSummary,
} from '../api/stream-state.ts'
import {infoFromAnyReplica, streamInfo} from '../api/streams.ts'
import {countMessagesOfFilter} from '../api/subject-list.ts'
import {consumeOne} from './consume-one.ts'
import {type DirectMessage, getDirect, toStoredMessage} from './direct-message.ts'
import {refuseOversized} from './oversized.ts'
import {
  BASE64_GROWTH,
  describeQuery,
  type MessageQuery,
  requestMessage,
  type StoredMessage,
} from './stored-message.ts'

/**
 * After this many consumers have found only small messages, no more are created: one for each of
 * thousands of gets would overload the cluster.
 */
const MAX_NEEDLESS_CONSUMERS = 20
/** Up to this size, getting a message again from the leader costs less than confirming it. */
const SMALL_BYTES = 8 * 1024
/** If this many average messages exceed `max_payload`, some are likely to be close to it. */
const FEW_MESSAGES = 4
/** Unlike base64, a direct get does not enlarge the body. */
const DIRECT_GROWTH = 1

/** What all getters of a command share for one stream. */
type SharedByGetters = {
  stateRequest?: Promise<StreamSummary | undefined>
  /** Consumers whose message was small enough for the leader's response, or that found none. */
  needlessConsumers: number
  hasConsumerFailed: boolean
  oneAtATime: Limiter
}
/** Each command has its own `Permissions`. The inner key is the API prefix and the stream. */
const sharedByCommand = new WeakMap<Permissions, Map<string, SharedByGetters>>()

/**
 * The result of a method that has worked: `message` is undefined if there is none. The `try…`
 * functions return undefined instead of this if their method is not possible.
 */
type Found = {message?: DirectMessage}

export class LeafGetter {
  private readonly api: JetStreamApi
  private readonly stream: string
  private readonly shared: SharedByGetters
  /** The one that the caller gave, or else `fromLeader` requests it. Undefined while unknown. */
  private state: StreamSummary | undefined
  /** False if the state comes from the caller or another getter, and so can lack new messages. */
  private hasRequestedState = false

  constructor(api: JetStreamApi, stream: string, state?: StreamSummary) {
    this.api = api
    this.stream = stream
    this.state = state

    const streams = sharedByCommand.getOrInsert(api.permissions, new Map())
    this.shared = streams.getOrInsertComputed(`${api.prefix}.${stream}`, () => ({
      needlessConsumers: 0,
      hasConsumerFailed: false,
      oneAtATime: createLimiter(1),
    }))
  }

  /** Like `getDirect`. */
  async fromReplica(query: MessageQuery): Promise<DirectMessage | undefined> {
    if (!this.mayExceedPayload(query, DIRECT_GROWTH)) return getDirect(this.api, this.stream, query)
    const found = this.hasLargeAverageSize ? await this.tryConsumer(query) : undefined
    return (found ?? (await this.getDirectOnce(this.api, query))).message
  }

  /** Like `requestMessage`. */
  async fromLeader(query: MessageQuery): Promise<StoredMessage | undefined> {
    const {api, stream} = this
    this.state ??= await this.readState()
    if (!this.mayExceedPayload(query, BASE64_GROWTH)) return requestMessage(api, stream, query)

    // If no other method finds a message, the leader may still have one that a replica lacks.
    const message = (await this.tryWithoutBase64(query))?.message
    if (!message) return this.askLeaderOnce(query)

    const size = message.frame.chunk.length
    const isFromMirror = message.stream !== stream
    // The only server of a stream is its leader.
    if (!isFromMirror && this.state?.isSingle) return toStoredMessage(message)
    if (this.fitsInBase64(size) && (size <= SMALL_BYTES || isFromMirror)) {
      return requestMessage(api, stream, query)
    }

    // A mirror's message cannot be confirmed, so a consumer has to read that of the stream itself.
    const fromStream = isFromMirror ? (await this.tryConsumer(query))?.message : message
    return fromStream ? this.confirmWithLeader(query, fromStream) : this.askLeaderOnce(query)
  }

  /** Undefined if the user may not ask for it, or it is not imported. */
  private async readState(): Promise<StreamSummary | undefined> {
    const {api, stream, shared} = this
    this.hasRequestedState = shared.stateRequest === undefined
    // Other getters wait for the same request, so the signal of this one must not abort it.
    shared.stateRequest ??= api.unaborted.safetyCheck((api) =>
      infoFromAnyReplica(api, stream).then(toStreamSummary),
    )
    try {
      return await shared.stateRequest
    } catch (error) {
      if (describeError(error).exitCode === ExitCode.NoResponders) return undefined
      shared.stateRequest = undefined
      throw error
    }
  }

  /** @param growth by how much the method enlarges a message */
  private mayExceedPayload(query: MessageQuery, growth: number): boolean {
    const {api, state} = this
    if (!state) return true
    if (!mayCrossLeaf(api, state)) return false

    const isAfterState = !this.hasRequestedState && 'seq' in query && query.seq > state.lastSequence
    // `max_msg_size` proves nothing, because it may have been lowered.
    return isAfterState || !fitsResponse(api, Number(state.bytes) * growth)
  }

  /**
   * Whether messages may be so close to `max_payload` that the headers of a direct get exceed it.
   * If not, a direct get is the cheapest way to read one.
   */
  private get hasLargeAverageSize(): boolean {
    const {bytes = 0, messages = 0} = this.state ?? {}
    return !fitsResponse(this.api, (FEW_MESSAGES * Number(bytes)) / Math.max(1, Number(messages)))
  }

  private fitsInBase64(size: number): boolean {
    return fitsResponse(this.api, size * BASE64_GROWTH)
  }

  /** With other retention policies, a consumer can delete messages. */
  private get allowsConsumer(): boolean {
    return this.state ? this.state.retention === 'limits' : isBucket(this.stream)
  }

  /** Tries a direct get and a consumer. The consumer comes first if messages are large. */
  private async tryWithoutBase64(query: MessageQuery): Promise<Found | undefined> {
    const consumed = this.hasLargeAverageSize ? await this.tryConsumer(query) : undefined
    if (consumed) return consumed

    const allowsDirect = this.state?.allowsDirect !== false
    const found = allowsDirect
      ? await this.tryMethod((api) => this.getDirectOnce(api, query))
      : undefined
    return found ?? this.tryConsumer(query)
  }

  /**
   * A direct get that is not repeated. If the response is lost, perhaps because its added headers
   * exceeded `max_payload`, a consumer gets the message.
   */
  private async getDirectOnce(api: JetStreamApi, query: MessageQuery): Promise<Found> {
    try {
      return {message: await getDirect(api, this.stream, query, {canRepeat: false})}
    } catch (error) {
      const explainedError = await this.explainTimeout(query, error)
      const found = explainedError instanceof LargeResponseError && (await this.tryConsumer(query))
      if (!found) throw explainedError
      return found
    }
  }

  private tryConsumer(query: MessageQuery): Promise<Found | undefined> {
    const {stream, shared} = this
    return shared.oneAtATime(async () => {
      const hasGivenUp =
        shared.hasConsumerFailed || shared.needlessConsumers >= MAX_NEEDLESS_CONSUMERS
      if (!this.allowsConsumer || hasGivenUp) return undefined

      const found = await this.tryMethod(async (api) => ({
        message: await consumeOne(api, stream, query).catch(async (error) => {
          throw await this.explainTimeout(query, error)
        }),
      }))
      if (!found) shared.hasConsumerFailed = true
      else if (this.fitsInBase64(found.message?.frame.chunk.length ?? 0)) shared.needlessConsumers++
      return found
    })
  }

  /**
   * Checks the message of a replica, which can be behind, against the state of the leader. It
   * counts as deleted if its subject has no messages, or the stream starts after it. A query by
   * sequence then goes to the leader. For the last message of a subject, it looks for newer ones.
   */
  private async confirmWithLeader(query: MessageQuery, message: DirectMessage) {
    let newest = toStoredMessage(message)
    const info = await this.api.ifPermitted((api) =>
      streamInfo(api, this.stream, {subjects_filter: newest.subject}),
    )
    const isDeleted =
      info && (countMessagesOfFilter(info) === 0 || newest.seq < info.state.first_seq)
    if (!('last_by_subj' in query)) return isDeleted ? this.askLeaderOnce(query) : newest

    // The recursion ends, because each step is a query by sequence, which returns above. If the
    // user may not ask for the last sequence, there is only one step.
    const searchEnd: Integer = info?.state.last_seq ?? plus(newest.seq, 1)
    while (newest.seq < searchEnd) {
      const next = await this.fromLeader({
        seq: plus(newest.seq, 1),
        next_by_subj: query.last_by_subj,
      })
      if (!next) break
      newest = next
    }
    return isDeleted && newest.seq === message.delivered.sequence ? undefined : newest
  }

  private async askLeaderOnce(query: MessageQuery): Promise<StoredMessage | undefined> {
    const {api, stream} = this
    try {
      return await requestMessage(api, stream, query, {canRepeat: false})
    } catch (error) {
      throw await this.explainTimeout(
        query,
        error,
        'enable --allow-direct on the stream, and give the user permission for direct gets',
      )
    }
  }

  /**
   * Finds out whether a response is missing because of its size.
   *
   * @param remedy for the hint, after it has named `max_payload` and the leaf node
   * @returns a LargeResponseError if that is possible, otherwise the error itself
   * @throws OversizedMessageError if the message is too large for every method
   */
  private async explainTimeout(query: MessageQuery, error: unknown, remedy = 'raise it there') {
    const {api, stream} = this
    if (describeError(error).exitCode !== ExitCode.Timeout || (await this.isLeaderless())) {
      return error
    }

    const readHeaders = (api: JetStreamApi) => consumeOne(api, stream, query, {headersOnly: true})
    const headers = this.allowsConsumer ? await this.tryMethod(readHeaders) : undefined
    if (headers) refuseOversized(api, stream, headers.frame, headers.delivered.sequence)
    return toLargeResponseError(api, error, describeQuery(query), remedy)
  }

  private async isLeaderless(): Promise<boolean> {
    try {
      await stateFromLeader(this.api.asOptional, this.stream)
      return false
    } catch (error) {
      return isTemporary(error) || describeError(error).exitCode === ExitCode.Timeout
    }
  }

  /**
   * Returns undefined if a method fails, so that the next one is tried. It throws for a bug, and if
   * another method would close the connection again.
   */
  private async tryMethod<T>(work: (api: JetStreamApi) => Promise<T>): Promise<T | undefined> {
    try {
      return await this.api.safetyCheck(work)
    } catch (error) {
      const isBug = Boolean(describeError(error).stack)
      if (error instanceof LargeResponseError || isBug) throw error
      return undefined
    }
  }
}
