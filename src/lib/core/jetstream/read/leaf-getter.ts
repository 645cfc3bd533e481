import {createLimiter, type Limiter} from '#core/base/concurrent.ts'
import {describeError, ExitCode} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import {isTemporary, type JetStreamApi} from '../api/api.ts'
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
import {streamInfo} from '../api/streams.ts'
import {countSubjects} from '../api/subject-list.ts'
import {consumeOne} from './consume-one.ts'
import {type DirectMessage, getDirect, toStored} from './direct-message.ts'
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

/** What a command knows about a stream. */
type Known = {
  state?: Promise<StreamSummary | undefined>
  needlessConsumers: number
  oneAtATime: Limiter
}
const knownStreams = new WeakMap<Permissions, Map<string, Known>>()

/** `message` is undefined if there is none. */
type Found = {message?: DirectMessage}

/**
 * Gets messages through a leaf node, whose connection is closed by a response above `max_payload`.
 * The leader's response is base64, a direct get adds a few headers, and a consumer adds nothing.
 */
export class LeafGetter {
  private readonly api: JetStreamApi
  private readonly stream: string
  private readonly known: Known
  private state: StreamSummary | undefined
  /** Otherwise, messages may have been stored since. */
  private isStateNew = false

  constructor(api: JetStreamApi, stream: string, state?: StreamSummary) {
    this.api = api
    this.stream = stream
    this.state = state

    const streams = knownStreams.get(api.permissions) ?? new Map<string, Known>()
    const key = `${api.prefix}.${stream}`
    this.known = streams.get(key) ?? {needlessConsumers: 0, oneAtATime: createLimiter(1)}
    knownStreams.set(api.permissions, streams.set(key, this.known))
  }

  /** Like `getDirect`. */
  async fromReplica(query: MessageQuery): Promise<DirectMessage | undefined> {
    if (!this.mayBeLarge(query, 1)) return getDirect(this.api, this.stream, query)
    const found = this.hasLargeMessages ? await this.consume(query) : undefined
    return (found ?? (await this.getOnce(this.api, query))).message
  }

  /** Like `requestMessage`. */
  async fromLeader(query: MessageQuery): Promise<StoredMessage | undefined> {
    const {api, stream} = this
    this.state ??= await this.readState()
    if (!this.mayBeLarge(query, BASE64_GROWTH)) return requestMessage(api, stream, query)

    // The leader may have a message that the replica lacks.
    const message = (await this.readUnencoded(query))?.message
    if (!message) return this.requestOnce(query)

    const size = message.frame.chunk.length
    const isFromMirror = message.stream !== stream
    if (!isFromMirror && this.state?.isSingle) return toStored(message)
    if (this.fitsBase64(size) && (size <= SMALL_BYTES || isFromMirror)) {
      return requestMessage(api, stream, query)
    }

    const own = isFromMirror ? (await this.consume(query))?.message : message
    return own ? this.confirm(query, own) : this.requestOnce(query)
  }

  /** Undefined if the user may not ask for it, or it is not imported. */
  private async readState(): Promise<StreamSummary | undefined> {
    const {api, stream, known} = this
    this.isStateNew = known.state === undefined
    known.state ??= api.unaborted.safetyCheck((api) =>
      streamInfo(api, stream).then(toStreamSummary),
    )
    try {
      return await known.state
    } catch (error) {
      if (describeError(error).exitCode === ExitCode.NoResponders) return undefined
      known.state = undefined
      throw error
    }
  }

  private mayBeLarge(query: MessageQuery, growth: number): boolean {
    const {api, state} = this
    if (!state) return true
    if (!mayCrossLeaf(api, state)) return false

    const isNewer = !this.isStateNew && 'seq' in query && query.seq > state.lastSequence
    // `max_msg_size` proves nothing, because it may have been lowered.
    return isNewer || !fitsResponse(api, Number(state.bytes) * growth)
  }

  /**
   * Whether messages may be so close to `max_payload` that the headers of a direct get exceed it.
   * If not, a direct get is the cheapest way to read one.
   */
  private get hasLargeMessages(): boolean {
    const {bytes = 0, messages = 0} = this.state ?? {}
    return !fitsResponse(this.api, (FEW_MESSAGES * Number(bytes)) / Math.max(1, Number(messages)))
  }

  private fitsBase64(size: number): boolean {
    return fitsResponse(this.api, size * BASE64_GROWTH)
  }

  /** With other retention policies, a consumer can delete messages. */
  private get allowsConsumer(): boolean {
    return this.state ? this.state.retention === 'limits' : isBucket(this.stream)
  }

  /** Undefined if neither a direct get nor a consumer is possible. */
  private async readUnencoded(query: MessageQuery): Promise<Found | undefined> {
    const consumed = this.hasLargeMessages ? await this.consume(query) : undefined
    if (consumed) return consumed

    const allowsDirect = this.state?.allowsDirect !== false
    const found = allowsDirect ? await this.attempt((api) => this.getOnce(api, query)) : undefined
    return found ?? this.consume(query)
  }

  /**
   * A direct get that is not repeated. If the response is lost, perhaps because its added headers
   * exceeded `max_payload`, a consumer gets the message.
   */
  private async getOnce(api: JetStreamApi, query: MessageQuery): Promise<Found> {
    try {
      return {message: await getDirect(api, this.stream, query, {canRepeat: false})}
    } catch (error) {
      const explained = await this.explainLoss(query, error)
      const found = explained instanceof LargeResponseError && (await this.consume(query))
      if (!found) throw explained
      return found
    }
  }

  private consume(query: MessageQuery): Promise<Found | undefined> {
    const {stream, known} = this
    return known.oneAtATime(async () => {
      if (!this.allowsConsumer || known.needlessConsumers >= MAX_NEEDLESS_CONSUMERS) {
        return undefined
      }

      const found = await this.attempt(async (api) => ({
        message: await consumeOne(api, stream, query).catch(async (error) => {
          throw await this.explainLoss(query, error)
        }),
      }))
      if (!found) known.needlessConsumers = MAX_NEEDLESS_CONSUMERS
      else if (this.fitsBase64(found.message?.frame.chunk.length ?? 0)) known.needlessConsumers++
      return found
    })
  }

  /** A replica can be behind: the leader may have deleted its message, or have a newer one. */
  private async confirm(query: MessageQuery, message: DirectMessage) {
    let newest = toStored(message)
    const now = await this.api.ifPermitted((api) => countSubjects(api, this.stream, newest.subject))
    const isDeleted = now && (now.total === 0 || newest.seq < now.info.state.first_seq)
    if (!('last_by_subj' in query)) return isDeleted ? this.requestOnce(query) : newest

    const last: Integer = now?.info.state.last_seq ?? plus(newest.seq, 1)
    while (newest.seq < last) {
      const next = await this.fromLeader({
        seq: plus(newest.seq, 1),
        next_by_subj: query.last_by_subj,
      })
      if (!next) break
      newest = next
    }
    return isDeleted && newest.seq === message.delivered.sequence ? undefined : newest
  }

  private async requestOnce(query: MessageQuery): Promise<StoredMessage | undefined> {
    const {api, stream} = this
    try {
      return await requestMessage(api, stream, query, {canRepeat: false})
    } catch (error) {
      throw await this.explainLoss(
        query,
        error,
        'enable --allow-direct on the stream, and give the user permission for direct gets',
      )
    }
  }

  /**
   * Finds out whether a response is missing because of its size.
   *
   * @returns a LargeResponseError if that is possible, otherwise the error itself
   * @throws OversizedMessageError if the message is too large for any way to get it
   */
  private async explainLoss(query: MessageQuery, error: unknown, remedy = 'raise it there') {
    const {api, stream} = this
    if (describeError(error).exitCode !== ExitCode.Timeout || (await this.isLeaderless())) {
      return error
    }

    const readHeaders = (api: JetStreamApi) => consumeOne(api, stream, query, {headersOnly: true})
    const headers = this.allowsConsumer ? await this.attempt(readHeaders) : undefined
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

  /** If one way fails, the next one is tried, unless it would close the connection again. */
  private async attempt<T>(work: (api: JetStreamApi) => Promise<T>): Promise<T | undefined> {
    try {
      return await this.api.safetyCheck(work)
    } catch (error) {
      if (error instanceof LargeResponseError || describeError(error).stack) throw error
      return undefined
    }
  }
}
