import type {NatsConnection} from '@nats-io/nats-core'
import {inboxPrefix} from '#core/wire/internals.ts'
import {getLink} from '#core/wire/link.ts'
import {isBucket} from '../api/stream-state.ts'
import type {Mode, OrderedConsumer} from './ordered.ts'
import type {ReadSession} from './session.ts'
import type {Slice} from './slice.ts'

/**
 * Whether a push consumer may be replaced with a pull consumer because of a slow link or a
 * preference. Only `possible` allows that. The others say why not:
 * - `never`: an interest stream deletes messages between two consumers
 * - `taken`: pulling has replaced pushing, until pull requests turn out to be refused
 * - `pull denied`: pull requests were refused, so it has returned to pushing
 * - `flow control denied`: pulling has replaced pushing, which this user may not use
 */
type Fallback = 'never' | 'possible' | 'taken' | 'pull denied' | 'flow control denied'

/** Connections on which an answer to flow control was refused. */
const withoutFlowControl = new WeakSet<NatsConnection>()

/**
 * Whether the next consumer of a read pushes, or is pulled. Pushing is faster, and is used unless
 * the deliver subject does not reach us (the API of another account or domain), a push consumer
 * fell silent, the link is too slow for what it pushes, or the user may not answer flow control.
 */
export class ModeChoice {
  private readonly session: ReadSession
  private mode: Mode
  private fallback: Fallback

  constructor(session: ReadSession, slice: Slice) {
    this.session = session
    const isReached = !session.api.isForeign || hasSharedInbox(session)
    this.mode = isReached && !slice.batch ? 'push' : 'pull'
    this.fallback = session.state?.retention === 'interest' ? 'never' : 'possible'
  }

  get current(): Mode {
    return this.mode
  }

  get isPush(): boolean {
    return this.mode === 'push'
  }

  get mayFallBack(): boolean {
    return this.fallback === 'possible'
  }

  get hasFallenBack(): boolean {
    return this.fallback === 'taken'
  }

  get isPullDenied(): boolean {
    return this.fallback === 'pull denied'
  }

  /** To be called before each attempt, because the link and what is known about the user change. */
  reconsider(): void {
    if (this.isPush && this.mayFallBack && prefersPull(this.session)) this.fallBackToPull()
  }

  fallBackToPull(): void {
    this.mode = 'pull'
    this.fallback = 'taken'
  }

  notePullDenied(): void {
    this.mode = 'push'
    this.fallback = 'pull denied'
  }

  noteFlowControlDenied(): void {
    withoutFlowControl.add(this.session.api.connection)
    this.mode = 'pull'
    this.fallback = 'flow control denied'
  }

  /**
   * After missed heartbeats, the next consumer uses a mode that needs less from the network:
   * - `single`, if an import passes on only one response for each pull request
   * - `push`, if only push consumers are shared: pull requests then get not even a refusal
   */
  noteSilence(consumer: OrderedConsumer): void {
    if (this.isPush) this.noteSilentPush(consumer)
    else if (consumer.stoppedAfterOneResponse()) this.mode = 'single'
    else if (this.hasFallenBack && hasSharedInbox(this.session)) this.notePullDenied()
  }

  /**
   * Pushed messages may not reach us, so a pull consumer is tried. A user who may not pull returns
   * to push consumers. If nothing arrives from one of those either, pulling is tried a last time:
   * that refusal ends the attempts, so that gets can take over.
   */
  private noteSilentPush(consumer: OrderedConsumer): void {
    if (!this.isPullDenied) this.fallBackToPull()
    else if (!consumer.hasResponded()) this.mode = 'pull'
  }
}

/**
 * Whether the inbox is the one that an account exports to share a bucket in the way of the Go
 * client. Push consumers then reach us from that account, but pull requests can lack an import.
 */
const hasSharedInbox = ({api, stream}: ReadSession): boolean =>
  inboxPrefix(api.connection) === `_INBOX.${stream}`

/** With --minimal-requests, streams are pulled and buckets are pushed, as in the Go client. */
const prefersPull = ({api, stream}: ReadSession): boolean =>
  getLink(api.connection).isSlow ||
  withoutFlowControl.has(api.connection) ||
  (api.hasMinimalRequests && !isBucket(stream))
