// Most users may only send direct gets (ADR-31), but a replica or mirror that is behind can respond
// to those. So a get takes up to three steps:
//
// 1. If the stream has one replica, send a direct get, and use the response if it is current.
//    With --minimal-requests, always begin like this, and use any response.
// 2. Ask the leader. Once step 1 has failed, later gets begin here. While the cluster has no meta
//    leader, servers refuse this, and a direct get replaces it with a warning.
// 3. If the user may not ask the leader, use a direct get, even if the response may be old. Ask
//    again if a mirror responds.

import {getLink} from '#core/wire/link.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {DirectCheck} from './direct-check.ts'
import {type DirectMessage, storedToFrame} from './direct-message.ts'
import {avoidMirrors, isFromMirror} from './get.ts'
import {
  askLeaderOrReplica,
  askOnlyLeader,
  type GetTarget,
  ignoreUnavailable,
  isDeniedOrAbsent,
  sendDirect,
} from './get-source.ts'
import type {MessageQuery, StoredMessage} from './stored-message.ts'

/** How often a direct get is sent until it is certain that the stream itself has responded. */
const DIRECT_ATTEMPTS = 8

/** A message that was read with a get, in the form of a received one. `time` is RFC 3339. */
export type Fetched = {
  frame: Frame
  delivered: Delivered
  time: string
  /** The stream that has answered a direct get. */
  stream?: string
}

/** `isCurrent` is true if it is certain that the stream's only server would respond the same. */
type DirectAnswer = {message?: DirectMessage; isCurrent: boolean}

/** Requests that `prepareGet` has sent in advance. Each replaces the first request of a step. */
type SentGets = {
  direct?: Promise<DirectMessage | undefined>
  leader?: Promise<StoredMessage | undefined>
}

/** Gets single messages of a stream for keys, objects and readers. */
export class Getter {
  /** Whether a response came from a replica or mirror, which can lack the newest messages. */
  mayBeBehind = false
  private readonly source: GetTarget
  private readonly needsCurrent: boolean
  private readonly acceptsAnyReplica: boolean
  private readonly directCheck: DirectCheck
  /** Direct gets have failed, or a mirror responds to them. */
  private prefersLeader = false
  /** Whether a direct get has ever had a response, so that it is known to be permitted. */
  private hasDirectAnswer = false
  private reachesOnlyMirror = false
  /** Resolves when the first get has ended. */
  private firstGet: Promise<unknown> | undefined

  /**
   * @param options.needsCurrent leave out step 3, and wait for a meta leader
   * @param options.acceptsAnyReplica begin as with --minimal-requests
   */
  constructor(source: GetTarget, {needsCurrent = false, acceptsAnyReplica = false} = {}) {
    this.acceptsAnyReplica = acceptsAnyReplica || source.api.hasMinimalRequests
    this.needsCurrent = needsCurrent
    this.source = source
    this.directCheck = new DirectCheck(source)
  }

  /** How many bytes of responses may be in flight on the connection now. */
  receiveWindow(): number {
    return getLink(this.source.api.connection).receiveWindow
  }

  /**
   * @returns undefined if there is no such message
   * @throws the refusal of the leader if direct gets are not possible either; as getMessage
   */
  get(query: MessageQuery, sent: SentGets = {}): Promise<Fetched | undefined> {
    // Concurrent requests would all be sent before the first one is refused.
    if (this.firstGet) return this.firstGet.then(() => this.fetch(query, {}))

    const message = this.fetch(query, sent)
    this.firstGet = Promise.allSettled([message])
    return message
  }

  private async fetch(query: MessageQuery, sent: SentGets): Promise<Fetched | undefined> {
    const {api, state} = this.source
    const allowsDirect = state?.allowsDirect !== false
    if (allowsDirect && !this.prefersLeader && (this.acceptsAnyReplica || state?.isSingle)) {
      const answer = await this.askDirect(query, sent).catch(ignoreUnavailable)
      if (answer && (answer.isCurrent || this.acceptsAnyReplica)) return this.accept(answer)
      this.prefersLeader = true
    }

    try {
      return toFetched(await (sent.leader ?? this.askLeader(query)))
    } catch (error) {
      if (!isDeniedOrAbsent(api, error) || !allowsDirect || this.needsCurrent) throw error

      const asked = this.askDirect(query, {direct: this.sendToStream(query, sent)})
      // If direct gets have worked before, their error is an outage and not a missing permission.
      const answer = await (this.hasDirectAnswer ? asked : asked.catch(ignoreUnavailable))
      if (!answer) throw error
      return this.accept(answer)
    }
  }

  /** If a mirror responds every time, as on its leaf node, later gets take its first response. */
  private async sendToStream(query: MessageQuery, sent: SentGets) {
    const {stream} = this.source
    const send = () => sendDirect(this.source, query)
    if (this.reachesOnlyMirror) return sent.direct ?? send()

    const message = await avoidMirrors(stream, send, sent.direct)
    this.reachesOnlyMirror = isFromMirror(stream, message)
    return message
  }

  private askLeader(query: MessageQuery) {
    if (this.needsCurrent) return askOnlyLeader(this.source, query)
    return askLeaderOrReplica(this.source, query, () => {
      this.mayBeBehind = true
    })
  }

  /** Repeats a direct get until its response is current, or the leader is the better choice. */
  private async askDirect(query: MessageQuery, sent: SentGets): Promise<DirectAnswer> {
    const {api, state} = this.source
    let message = await (sent.direct ?? sendDirect(this.source, query))
    this.hasDirectAnswer = true
    // With several replicas, a response does not say which one has sent it. And once a result may
    // be old, checking later ones gains nothing.
    if (!state?.isSingle || this.mayBeBehind) return {message, isCurrent: false}

    const asksLeaderNext = !this.prefersLeader && !api.hasMinimalRequests
    for (let attempt = 1; ; attempt++) {
      const isCurrent = await this.directCheck.isCurrent(query, message, state)
      // A message that is not current comes from a mirror, so the leader is the better choice. "Not
      // found" may just have been impossible to confirm, which is worth another attempt.
      if (isCurrent || (message && asksLeaderNext) || attempt === DIRECT_ATTEMPTS) {
        return {message, isCurrent}
      }
      message = await (asksLeaderNext
        ? sendDirect(this.source, query)
        : this.sendToStream(query, {}))
    }
  }

  private accept({message, isCurrent}: DirectAnswer): Fetched | undefined {
    this.mayBeBehind ||= !isCurrent
    return message
  }
}

function toFetched(stored: StoredMessage | undefined): Fetched | undefined {
  if (!stored) return undefined
  const [frame, delivered] = storedToFrame(stored)
  return {frame, delivered, time: stored.time}
}

/** Returns undefined if this user may not get messages in any way. */
export async function openGetter(source: GetTarget): Promise<Getter | undefined> {
  const getter = new Getter(source)
  try {
    await getter.get({seq: 1, next_by_subj: '>'})
    return getter
  } catch (error) {
    if (!source.api.isDeniedOrNotImported(error)) throw error
    return undefined
  }
}
