import {createLimiter, type Limiter} from '../../base/concurrent.ts'
import {describeError, ExitCode} from '../../base/errors.ts'
import {type Integer, plus} from '../../base/integers.ts'
import {isTemporary, type JetStreamApi} from '../api/api.ts'
import type {Permissions} from '../api/permissions.ts'
import {fitsResponse, LargeResponseError, mayCrossLeaf} from '../api/response-size.ts'
import {isBucket, type SequenceRange, streamState} from '../api/stream-state.ts'
import {countSubjects} from '../api/subject-list.ts'
import {consumeOne} from './consume-one.ts'
import {type DirectMessage, getDirect, getDirectSize} from './direct-message.ts'
import {
  BASE64_GROWTH,
  type MessageQuery,
  requestMessage,
  type StoredMessage,
} from './stored-message.ts'

/**
 * After this many consumers have found only small messages, no more are created: one for each of
 * thousands of gets would overload the cluster.
 */
const MAX_NEEDLESS_CONSUMERS = 20

/** What a command knows about a stream. */
type Known = {
  state?: Promise<SequenceRange | undefined>
  needlessConsumers: number
  oneAtATime: Limiter
}
const knownStreams = new WeakMap<Permissions, Map<string, Known>>()

/** `message` is undefined if there is none. */
type Found = {message?: DirectMessage}

/**
 * Gets messages through a leaf node, whose connection is closed by a response above `max_payload`.
 * The leader's response is base64, and a direct get adds headers, so the size of a message is found
 * out first, and decides how it is read.
 */
export class LeafGetter {
  private readonly api: JetStreamApi
  private readonly stream: string
  private readonly known: Known
  private state: SequenceRange | undefined
  /** Otherwise, messages may have been stored since. */
  private isStateNew = false

  constructor(api: JetStreamApi, stream: string, state?: SequenceRange) {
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
    const {api, stream} = this
    if (this.mayBeLarge(query, 1) && this.allowsConsumer) {
      const size = await getDirectSize(api, stream, query)
      const found = size && !fitsResponse(api, size) ? await this.consume(query) : undefined
      if (found) return found.message
    }
    return getDirect(api, stream, query)
  }

  /** Like `requestMessage`. */
  async fromLeader(query: MessageQuery): Promise<StoredMessage | undefined> {
    const {api, stream} = this
    this.state ??= await this.readState()
    if (!this.mayBeLarge(query, BASE64_GROWTH)) return requestMessage(api, stream, query)

    const size = await this.ifDirect((api) => getDirectSize(api, stream, query))
    // The leader may have a message that the replica lacks.
    if (size === 0) return this.requestOnce(query)
    if (size !== undefined && this.fitsBase64(size)) return requestMessage(api, stream, query)

    const message = (await this.readUnencoded(query, size))?.message
    if (!message) return this.requestOnce(query)
    if (this.fitsBase64(message.frame.chunk.length)) return requestMessage(api, stream, query)
    return this.confirm(query, message)
  }

  /** Undefined if the user may not ask for it, or it is not imported. */
  private async readState(): Promise<SequenceRange | undefined> {
    const {api, stream, known} = this
    this.isStateNew = known.state === undefined
    known.state ??= api.unaborted.safetyCheck((api) => streamState(api, stream))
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

  private fitsBase64(size: number): boolean {
    return fitsResponse(this.api, size * BASE64_GROWTH)
  }

  /** With other retention policies, a consumer can delete messages. */
  private get allowsConsumer(): boolean {
    return this.state ? this.state.retention === 'limits' : isBucket(this.stream)
  }

  /** Undefined if neither a direct get nor a consumer is possible. */
  private async readUnencoded(query: MessageQuery, size = 0): Promise<Found | undefined> {
    const {stream} = this
    const get = () => this.ifDirect(async (api) => ({message: await getDirect(api, stream, query)}))
    if (!fitsResponse(this.api, size)) return (await this.consume(query)) ?? get()

    const found = await get()
    const isFromMirror = found?.message && found.message.stream !== stream
    return found && !isFromMirror ? found : this.consume(query)
  }

  private consume(query: MessageQuery): Promise<Found | undefined> {
    const {stream, known} = this
    return known.oneAtATime(async () => {
      if (!this.allowsConsumer || known.needlessConsumers >= MAX_NEEDLESS_CONSUMERS) {
        return undefined
      }

      const found = await this.attempt(async (api) => ({
        message: await consumeOne(api, stream, query),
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
      return await requestMessage(api, stream, query, {mayBeLarge: true})
    } catch (error) {
      throw error instanceof LargeResponseError && (await this.isLeaderless()) ? error.cause : error
    }
  }

  private async isLeaderless(): Promise<boolean> {
    try {
      const {isClustered, leader} = await streamState(this.api.asOptional, this.stream)
      return isClustered && !leader
    } catch (error) {
      return isTemporary(error) || describeError(error).exitCode === ExitCode.Timeout
    }
  }

  private async ifDirect<T>(work: (api: JetStreamApi) => Promise<T>): Promise<T | undefined> {
    return this.state?.allowsDirect === false ? undefined : this.attempt(work)
  }

  /** If a precaution fails, the get itself still has to be tried. */
  private async attempt<T>(work: (api: JetStreamApi) => Promise<T>): Promise<T | undefined> {
    try {
      return await this.api.safetyCheck(work)
    } catch (error) {
      if (describeError(error).stack !== undefined) throw error
      return undefined
    }
  }
}

function toStored({frame, delivered, time}: DirectMessage): StoredMessage {
  return {
    subject: frame.subject,
    seq: delivered.sequence,
    hdrs: frame.headers.toString('base64') || undefined,
    data: frame.body.toString('base64') || undefined,
    time,
  }
}
