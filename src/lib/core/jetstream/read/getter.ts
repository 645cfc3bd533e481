import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import {type Integer, least, minus, plus, readInteger} from '#core/base/integers.ts'
import {getLink} from '#core/wire/link.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import type {JetStreamApi} from '../api/api.ts'
import {canListDeleted} from '../api/response-size.ts'
import {type SequenceRange, toSequenceRange} from '../api/stream-state.ts'
import {readStreamInfo, type StreamInfo} from '../api/streams.ts'
import {countSubjects} from '../api/subject-list.ts'
import {type DirectMessage, storedToFrame} from './direct-message.ts'
import {getAvailableMessage, getFromReplica, getMessage, mayCloseLeaf} from './get.ts'
import type {MessageQuery, StoredMessage} from './stored-message.ts'

/** How often a direct get is sent until it is certain that the stream itself has responded. */
const DIRECT_ATTEMPTS = 8

/** A message that was read with a get, in the form of a received one. `time` is RFC 3339. */
export type Fetched = {frame: Frame; delivered: Delivered; time: string}

/** `state` is undefined if the user may not ask for it. */
export type StreamSource = {api: JetStreamApi; stream: string; state?: SequenceRange}

type DirectAnswer = {message?: DirectMessage; isCurrent: boolean}
type SentGet = Promise<DirectMessage | undefined>
type SentGets = {direct?: SentGet; leader?: Promise<StoredMessage | undefined>}

/**
 * Gets single messages of a stream for keys, objects and readers.
 *
 * Most users may only send direct gets (ADR-31), to which any replica or mirror can respond. So a
 * direct get comes first if the stream has one replica, and the leader is asked otherwise, or if a
 * mirror has responded. A response that may be old is only used if the user may not ask the leader,
 * with --minimal-requests, or while the cluster has no meta leader.
 */
export class Getter {
  /** Whether a response came from a replica or mirror, which can lack the newest messages. */
  mayBeBehind = false
  private readonly source: StreamSource
  private readonly needsCurrent: boolean
  /** Direct gets have failed, or a mirror responds to them. */
  private prefersLeader = false
  private hasDirectAnswer = false
  private findingNewest: Promise<Integer> | undefined
  private first: Promise<unknown> | undefined

  /** @param options.needsCurrent fail if only a response that may be old is permitted */
  constructor(source: StreamSource, {needsCurrent = false} = {}) {
    this.needsCurrent = needsCurrent
    this.source = source
  }

  /** How many bytes of responses suit the link now. */
  window(): number {
    return getLink(this.source.api.connection).receiveWindow
  }

  /**
   * @param sent the gets for this query that were sent before the state was known
   * @returns undefined if there is no such message
   * @throws the refusal of the leader if direct gets are not possible either; as getMessage
   */
  get(query: MessageQuery, sent?: SentGets): Promise<Fetched | undefined> {
    // Concurrent requests would all be sent before the first one is refused.
    if (this.first) return this.first.then(() => this.fetch(query))

    const message = this.fetch(query, sent)
    this.first = Promise.allSettled([message])
    return message
  }

  private async fetch(query: MessageQuery, sent?: SentGets): Promise<Fetched | undefined> {
    const {api, state} = this.source
    const allowsDirect = state?.allowsDirect !== false
    if (allowsDirect && !this.prefersLeader && (api.isMinimal || state?.isSingle)) {
      const answer = await this.askDirect(query, sent?.direct).catch(ignoreUnavailable)
      if (answer && (answer.isCurrent || api.isMinimal)) return this.accept(answer)
      this.prefersLeader = true
    }

    try {
      const stored = await (sent?.leader ?? this.askLeader(query))
      if (!stored) return undefined
      const [frame, delivered] = storedToFrame(stored)
      return {frame, delivered, time: stored.time}
    } catch (error) {
      if (!isDeniedOrAbsent(api, error) || !allowsDirect || this.needsCurrent) throw error

      const asked = this.askDirect(query, sent?.direct)
      // If direct gets have worked before, their error is an outage and not a missing permission.
      const answer = await (this.hasDirectAnswer ? asked : asked.catch(ignoreUnavailable))
      if (!answer) throw error
      return this.accept(answer)
    }
  }

  private askLeader(query: MessageQuery) {
    const {api, stream, state} = this.source
    if (this.needsCurrent) return unlessRefused(api, (api) => getMessage(api, stream, query, state))
    return askAvailable(this.source, query, () => {
      this.mayBeBehind = true
    })
  }

  private accept({message, isCurrent}: DirectAnswer): Fetched | undefined {
    this.mayBeBehind ||= !isCurrent
    return message
  }

  /** The server passes each direct get to the stream or to one of its mirrors, at random. */
  private async askDirect(query: MessageQuery, sent?: SentGet): Promise<DirectAnswer> {
    const {api, stream, state} = this.source
    let message = await (sent ?? sendDirect(this.source, query))
    this.hasDirectAnswer = true
    if (!state?.isSingle || this.mayBeBehind) return {message, isCurrent: false}

    const asksLeaderNext = !this.prefersLeader && !api.isMinimal
    for (let attempt = 1; ; attempt++) {
      const isCurrent = message ? message.stream === stream : await this.isMissing(query, state)
      if (isCurrent || (message && asksLeaderNext) || attempt === DIRECT_ATTEMPTS) {
        return {message, isCurrent}
      }
      message = await sendDirect(this.source, query)
    }
  }

  /**
   * Confirms a "not found", which may have come from a mirror that is behind. That response does
   * not name its sender. So get the message after or before the missing one, which does, or the
   * state, which only the stream itself reports.
   */
  private async isMissing(query: MessageQuery, state: SequenceRange): Promise<boolean> {
    const {api, stream} = this.source
    if ('last_by_subj' in query) {
      const counted = await api.ifPermitted((api) => countSubjects(api, stream, query.last_by_subj))
      return counted?.total === 0
    }

    const {seq, next_by_subj: subject} = query
    if (seq > state.lastSequence) return true

    // Servers find no last message on `>` if the last sequence is deleted.
    const deleted = minus(minus(state.lastSequence, state.firstSequence), state.messages)
    if (subject === '>' && canListDeleted(api, deleted, state.lastSequence)) {
      this.findingNewest ??= findNewest(this.source, state.lastSequence).finally(() => {
        this.findingNewest = undefined
      })
      return (await this.findingNewest) < seq
    }

    const wider = subject ? {last_by_subj: subject} : {seq, next_by_subj: '>'}
    const neighbour = await sendDirect(this.source, wider).catch(ignoreUnavailable)
    if (!neighbour) return this.isMissing(wider, state)

    const {sequence} = neighbour.delivered
    return neighbour.stream === stream && (subject ? sequence < seq : sequence > seq)
  }
}

/** Returns undefined if this user may not get messages in any way. */
export async function openGetter(source: StreamSource): Promise<Getter | undefined> {
  const getter = new Getter(source)
  try {
    await getter.get({seq: 1, next_by_subj: '>'})
    return getter
  } catch (error) {
    if (!source.api.isDeniedOrNotImported(error)) throw error
    return undefined
  }
}

/**
 * Requests the information about a stream together with the gets that it may need, which saves a
 * round trip.
 *
 * @returns the information and the state if the user may ask for them, and a function that works
 *   like `Getter.get`
 */
export async function prepareGet(api: JetStreamApi, stream: string, query: MessageQuery) {
  // The users of a stream without direct gets may lack the permission for them.
  const isEarly = !api.isMinimal && !mayCloseLeaf(api, query)
  const direct = isEarly ? sendDirect({api, stream}, query) : undefined
  const isNotFound = direct?.then((message) => !message).catch(() => false)

  const subject = 'last_by_subj' in query ? query.last_by_subj : undefined
  const reading = api
    .ifPermitted((api) => infoWithSubject(api, stream, subject))
    .catch((error) => {
      if (!isDeniedOrAbsent(api, error)) throw error
      return undefined
    })
  const leader = isEarly && asksLeaderEarly(api) ? askAvailable({api, stream}, query) : undefined
  leader?.catch(() => {})

  const info = await reading
  const state = info && toSequenceRange(info)

  const get = async () => {
    // Without a leader, a replica can respond with its own state.
    const isFromLeader = !state?.isClustered || state.leader !== undefined
    const isUnknown = info && subject && isFromLeader && countSubject(info) === 0
    if (isUnknown && state?.allowsDirect && (await isNotFound)) return undefined
    return new Getter({api, stream, state}).get(query, {direct, leader})
  }
  return {info, state, get}
}

/** Only streams in a cluster need the leader, and many users with a login may not ask it. */
const asksLeaderEarly = ({connection, permissions}: JetStreamApi): boolean =>
  Boolean(connection.info?.cluster) && !connection.info?.auth_required && !permissions.hasLogin

/** The information about a stream, with the number of messages on a subject for `countSubject`. */
export const infoWithSubject = async (api: JetStreamApi, stream: string, subject?: string) =>
  readStreamInfo(await api.request(`STREAM.INFO.${stream}`, {subjects_filter: subject}))

export const countSubject = ({state}: StreamInfo): Integer =>
  Object.values(state.subjects ?? {})
    .map(readInteger)
    .reduce(plus, 0)

/** The newest sequence up to `last` whose message is not deleted, or 0. */
async function findNewest({api, stream}: StreamSource, last: Integer): Promise<Integer> {
  const {state} = readStreamInfo(
    await api.request(`STREAM.INFO.${stream}`, {deleted_details: true}),
  )
  const deleted = new Set(Array.isArray(state.deleted) ? state.deleted : [])
  let newest = least(last, state.last_seq)
  while (deleted.has(newest)) newest = minus(newest, 1)
  return newest < state.first_seq ? 0 : newest
}

const sendDirect = ({api, stream, state}: StreamSource, query: MessageQuery): SentGet =>
  unlessRefused(api, (api) => getFromReplica(api, stream, query, state))

const askAvailable = (
  {api, stream, state}: StreamSource,
  query: MessageQuery,
  onDirect?: () => void,
) => unlessRefused(api, (api) => getAvailableMessage(api, stream, query, state, onDirect))

/** Like `api.ifPermitted`, but throws the refusal. */
async function unlessRefused<T>(api: JetStreamApi, work: (api: JetStreamApi) => Promise<T>) {
  const [result] = (await api.ifPermitted((api) => Promise.allSettled([work(api)])))!
  if (result.status === 'rejected') throw result.reason
  return result.value
}

/** An import can have the prefix of a domain. If a domain is unreachable, the next request fails too. */
export const isDeniedOrAbsent = (api: JetStreamApi, error: unknown): boolean =>
  isDenied(error) || (api.isForeign && (error as CliError).exitCode === ExitCode.NoResponders)

/** A direct get is not permitted, the stream does not allow it, or its subject is too long. */
const UNAVAILABLE: number[] = [ExitCode.Auth, ExitCode.NoResponders, ExitCode.Usage]

function ignoreUnavailable(error: unknown): undefined {
  if (!(error instanceof CliError) || !UNAVAILABLE.includes(error.exitCode)) throw error
  return undefined
}
