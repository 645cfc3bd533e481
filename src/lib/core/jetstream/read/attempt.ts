// An attempt reads a slice (a part of a stream: subjects, a start and perhaps an end) with one
// temporary consumer, until the slice ends or the consumer is lost. The session has the position
// and the state of the stream, and the plan has the settings for the next consumer. Both outlast
// it.
// The consumer, the timer, the connection and the signal can all call `end`, also before the
// attempt has opened, and the first outcome counts. After the end, its requests fail and its
// consumer passes on nothing, so an abandoned attempt cannot change the session.
// A stream check (`checkAndRefreshState`) makes sure that the stream was not replaced meanwhile.

import {CliError, ExitCode} from '#core/base/errors.ts'
import {plus} from '#core/base/integers.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {getLink} from '#core/wire/link.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import type {JetStreamApi} from '../api/api.ts'
import {isOutage} from '../api/outage.ts'
import {isBucket, type StreamSummary, streamServerHas} from '../api/stream-state.ts'
import {countEachSubject, isFilteredByClient, mayEndWithGap} from './last.ts'
import type {ModeChoice} from './mode-choice.ts'
import {OrderedConsumer, type OrderedReader} from './ordered.ts'
import type {Start} from './position.ts'
import type {Delivery} from './protocol/delivery.ts'
import type {ReadSession} from './session.ts'
import {isAfterEnd, reachedEnd, type Slice} from './slice.ts'
import {type CreatedConsumer, HEARTBEAT_MS} from './temporary.ts'

/**
 * A consumer is lost after this many missed heartbeats. The number doubles for each consumer that
 * is lost before its first message.
 */
const MISSED_HEARTBEATS = 2
const MAX_MISSED_HEARTBEATS = 60
/** How often the leader may report unread messages while the consumer stays idle. */
const MAX_END_CHECKS_WITHOUT_PROGRESS = 10
/** How long the first messages wait for the stream check, whose response may arrive after them. */
const FIRST_CHECK_MS = 1000
/**
 * The inactive threshold of a pull consumer on a slow link, where the messages of one request can
 * take longer than the default of 5 s.
 */
const SLOW_INACTIVE_MS = 120_000
const DISCARD: Receiver = {message() {}}

/** What one attempt passes on to the next. */
export type Plan = {
  mode: ModeChoice
  /** False for a message on another subject, if the client has to apply the filters. */
  isWanted: (frame: Frame) => boolean
  /** Maximum messages of a pull request. */
  batch: number
  /** Where to start, unless a message was read. */
  start: Start
  /** If the slice ends at `pending`: the first consumer's messages that are left; else Infinity. */
  leftByFirstCount: number
  /** Number of consecutive consumers that were lost before their first message. */
  lostWithoutMessage: number
  /**
   * Whether the consumer's pending count decides where the end is: with --minimal-requests, or
   * because the user may not ask the leader.
   */
  trustsPendingCount: boolean
}

type Outcome =
  | {kind: 'done'}
  /** The next consumer has to be pulled instead of pushed. */
  | {kind: 'again'}
  /** The consumer does not start at the last message, or the stream has none on the subjects. */
  | {kind: 'no last'; state: StreamSummary}
  /** Another consumer may succeed. */
  | {kind: 'lost'; error: unknown}
  | {kind: 'failed'; error: unknown}

/**
 * Whether the wanted messages are counted separately, because a consumer without the filters counts
 * other subjects as pending. Counting each filter also lets the server refuse an invalid one. The
 * count needs `filter_subjects`, which server 2.9 ignores.
 */
const needsFilterCount = ({api, state}: ReadSession, slice: Slice): boolean =>
  isFilteredByClient(api, slice, state) && streamServerHas(api, state!, 'severalFilters')

/** Server 2.9 can count too few pending messages for a consumer that starts in the middle. */
export function isPendingCountReliable({api, state, position}: ReadSession, start: Start): boolean {
  if ('lastPerSubject' in start || (position === 0 && !('time' in start))) return true
  return state !== undefined && streamServerHas(api, state, 'countsPendingFromMiddle')
}

/** Whether the state shows that a slice has more messages; false if the slice is filtered. */
function hasUnreadMessages(
  {stream, state, position}: ReadSession,
  {subjects, start}: Slice,
): boolean {
  if (!state || state.messages === 0 || 'time' in start) return false
  // `$KV.CONFIG.>` or `$O.FILES.M.>`: the last message of a bucket normally matches these.
  const isWholeBucket = (subject: string) =>
    isBucket(stream) && /^\$\w+\.[^.]+\.(M\.)?>$/.test(subject)
  return subjects.every(isWholeBucket) && position < state.lastSequence
}

/**
 * A read is done at the last sequence of its slice, or when the receiver wants no more. But the
 * message with that sequence may be deleted, or on another subject. So `checkEnd` runs whenever the
 * consumer seems to have no more messages, and the first rule that applies ends the read:
 *
 * 1. With `plan.trustsPendingCount`: the consumer has no pending messages, or
 *    `plan.leftByFirstCount` is 0. The latter ends a read although new messages keep arriving.
 * 2. The consumer has no pending messages, and `leftByLeaderCount` is 0, so none was missed.
 * 3. A get shows that the leader has no more messages of the slice.
 */
export class Attempt implements OrderedReader {
  private readonly session: ReadSession
  private readonly slice: Slice
  private readonly receiver: Receiver
  private readonly plan: Plan
  private readonly api: JetStreamApi
  private readonly start: Start
  private readonly consumer: OrderedConsumer
  private readonly ended = new AbortController()
  private readonly outcome = Promise.withResolvers<Outcome>()
  /** Whether the consumer was created and started. It stays true after the end. */
  hasOpened = false
  private isAskingLeader = false
  /** Whether the user may not check the end with gets. */
  private isGetDenied = false
  /** Consecutive checks in which the leader had more messages, and none arrived. */
  private endChecksWithoutProgress = 0
  /**
   * How many of the messages that the consumer had at first have not arrived. Infinity unless that
   * count is reliable and comes from the leader.
   */
  private leftByLeaderCount = Infinity
  /** With `needsFilterCount`: the wanted messages that are left. It only corrects `pending`. */
  private leftByFilterCount: number | undefined

  constructor(session: ReadSession, slice: Slice, receiver: Receiver, plan: Plan) {
    this.session = session
    this.slice = slice
    this.receiver = receiver
    this.plan = plan
    this.api = session.api.until(this.ended.signal)

    // A consumer for the last message of each subject has to start from the beginning. Messages
    // that were read already are skipped.
    const continuesAfterPosition = session.position > 0 && !('lastPerSubject' in plan.start)
    const start = continuesAfterPosition ? {sequence: plus(session.position, 1)} : plan.start
    this.start = start
    // A stream with a limit for the inactive threshold could refuse a higher one.
    const mayRaiseThreshold = !plan.mode.isPush && session.state?.limitsInactivity === false
    const isSlow = getLink(this.api.connection).isSlow
    const inactiveThreshold = mayRaiseThreshold && isSlow ? SLOW_INACTIVE_MS : undefined
    const readsAllSubjects = isFilteredByClient(this.api, slice, session.state)
    const filters = readsAllSubjects ? {subjects: [], usesFilterList: true} : {}
    const options = {...slice, ...filters, start, batch: plan.batch, inactiveThreshold}
    this.consumer = new OrderedConsumer(this.api, options, plan.mode.current, this)
    session.consumers.add(this.consumer)
  }

  async run(): Promise<Outcome> {
    const {api, session} = this
    const disconnected = () => this.onLost('the connection was lost', ExitCode.Unreachable)
    using cleanup = new DisposableStack()
    cleanup.defer(watchConnection(api.connection, {lost: disconnected, renewed: disconnected}))
    cleanup.defer(getLink(api.connection).watchSpeed())
    cleanup.use(setInterval(() => this.checkHeartbeat(), HEARTBEAT_MS))
    const abort = () => this.onError(session.signal.reason)
    session.signal.addEventListener('abort', abort)
    cleanup.defer(() => session.signal.removeEventListener('abort', abort))

    this.open().catch((error) => {
      // The consumer was to take over from gets, which can continue if it is not permitted.
      const isDeniedAfterGets = session.usesGets && api.isDeniedOrNotImported(error)
      const isTemporary = (session.hasBegun && !isDeniedAfterGets) || isOutage(error)
      this.end({kind: isTemporary ? 'lost' : 'failed', error})
    })

    return await this.outcome.promise
  }

  private async open(): Promise<void> {
    const {api, session, slice, plan, consumer} = this
    if (needsFilterCount(session, slice)) {
      this.leftByFilterCount = await countEachSubject(api, slice, this.start)
    }

    const creating = consumer.create()
    // A reader without an end checks the stream while its first consumer is created.
    const needsFirstCheck = session.isFollowing && !session.hasBegun
    const firstCheck = needsFirstCheck ? session.checkAndRefreshState(api) : undefined
    // An error of the consumer is reported first. That of the check is handled below.
    firstCheck?.catch(() => {})
    const created = await creating
    const {pending, isUnused} = created
    const {state} = session
    // A consumer that starts at the last message has exactly one pending message.
    const missesLast = 'last' in plan.start && session.position === 0 && isUnused && pending !== 1
    if (missesLast && state && mayEndWithGap(state)) {
      return this.end({kind: 'no last', state})
    }

    // A position or an end that was found earlier means nothing in a stream that has replaced this
    // one. Its last message could be after the end, and nothing would be read.
    const needsSameStream = session.hasBegun || ('last' in plan.start && !session.isFollowing)
    // The consumer must exist first: if the stream is replaced later, the consumer ends with it.
    if (needsSameStream) await session.checkAndRefreshState(api)
    else if (firstCheck) await this.waitBrieflyForFirstCheck(firstCheck)
    this.ended.signal.throwIfAborted()

    // Without `isPushBound`, our subscription has not reached the server of the consumer, and may
    // never do so. With --minimal-requests, we wait for it, except in another account or domain.
    const waitsForPush = api.hasMinimalRequests && !api.isForeign
    const mayPull = !plan.mode.isPullDenied && !waitsForPush
    if (plan.mode.isPush && !created.isPushBound && mayPull) {
      plan.mode.fallBackToPull()
      return this.end({kind: 'again'})
    }

    this.noteStart(created)
    session.hasBegun = true
    this.hasOpened = true
    this.receiver.ready?.()
    consumer.start()
    if (consumer.pending() === 0) this.onIdle()
  }

  /** Notes where the new consumer starts, and how far its count of messages can be trusted. */
  private noteStart({pending, startsAfter, isUnused, leader}: CreatedConsumer): void {
    const {session, slice, plan} = this
    // Remember the position: for a later consumer, "new" and "last" would mean another message.
    if ('new' in plan.start || ('last' in plan.start && isUnused)) {
      plan.start = {sequence: plus(startsAfter, 1)}
    }
    if (slice.end === 'pending' && isUnused) {
      plan.leftByFirstCount = Math.min(plan.leftByFirstCount, pending)
    }
    const isOnLeader = session.state?.isSingle || (leader && leader === session.state?.leader)
    if (isOnLeader && isUnused && isPendingCountReliable(session, plan.start)) {
      this.leftByLeaderCount = pending
    }
    // A follower that is catching up reports too few pending messages.
    if (!isOnLeader && hasUnreadMessages(session, slice)) plan.trustsPendingCount = false
  }

  /**
   * Waits briefly for the first stream check, and lets it finish in the background: nothing was
   * read before, so messages of two streams cannot be mixed yet. The server can respond to that
   * check before it creates the consumer, so another one follows.
   */
  private async waitBrieflyForFirstCheck(check: Promise<void>): Promise<void> {
    const {api, session} = this
    await waitAtMost(FIRST_CHECK_MS + getLink(api.connection).roundTrip, check)
    check
      .then(() => session.checkAndRefreshState(api))
      .catch((error) => this.end({kind: 'lost', error}))
  }

  private end(outcome: Outcome): void {
    this.ended.abort()
    this.consumer.stop()
    this.outcome.resolve(outcome)
  }

  /** No other method of an attempt advances the position of the session. */
  message(frame: Frame, delivery: Delivery): void {
    const {session, slice, plan} = this
    const {sequence, pending} = delivery
    plan.lostWithoutMessage = 0
    this.leftByLeaderCount--

    const isWanted = plan.isWanted(frame)
    if (isWanted && this.leftByFilterCount !== undefined) {
      this.leftByFilterCount = Math.max(0, this.leftByFilterCount - 1)
      delivery.pending = Math.min(pending, this.leftByFilterCount)
    }

    let isDone = isAfterEnd(slice, delivery)
    if (!isDone && sequence > session.position) {
      plan.leftByFirstCount--
      isDone = session.deliver(isWanted ? this.receiver : DISCARD, frame, delivery)
    }

    if (isDone || sequence === slice.end) {
      this.end({kind: 'done'})
    } else if ((pending === 0 && !this.isZeroPendingDoubtful) || plan.leftByFirstCount <= 0) {
      this.onIdle()
    }
  }

  /**
   * A consumer for the last message of each subject also lowers its pending count when an older
   * revision is deleted. If no more messages come, its next heartbeat leads to the end.
   */
  private get isZeroPendingDoubtful(): boolean {
    const {plan, leftByLeaderCount} = this
    const isCounted = leftByLeaderCount > 0 && leftByLeaderCount < Infinity
    return 'lastPerSubject' in plan.start && plan.mode.isPush && isCounted
  }

  chunk(): void {
    this.receiver.chunk?.()
  }

  get busy(): Promise<void> | undefined {
    return this.receiver.busy
  }

  onIdle(): void {
    if (this.ended.signal.aborted) return
    if (this.slice.end === undefined) this.session.noteProgress()
    else this.checkEnd().catch((error) => this.end({kind: 'lost', error}))
  }

  onLost(reason: string, exitCode: number = ExitCode.Timeout): void {
    this.end({kind: 'lost', error: new CliError(reason, {exitCode})})
  }

  get canPull(): boolean {
    return this.plan.mode.mayFallBack
  }

  onPushEnded(): void {
    this.end({kind: 'again'})
  }

  onFlowControlDenied(error: Error): void {
    const {mode} = this.plan
    if (mode.isPullDenied) {
      this.onError(error)
      return
    }

    mode.noteFlowControlDenied()
    // An interest stream has deleted the messages that are on their way, so they must arrive first.
    if (this.session.state?.retention !== 'interest') this.onPushEnded()
  }

  onError = (error: unknown): void => this.end({kind: 'failed', error})

  /**
   * The consumer has no more messages. Its server may be behind the leader, and its count can be
   * wrong after deletions. In these cases the leader decides whether this is the end.
   */
  private async checkEnd(): Promise<void> {
    const {api, plan} = this
    if (plan.trustsPendingCount) {
      if (plan.leftByFirstCount <= 0 || this.consumer.pending() === 0) {
        return this.end({kind: 'done'})
      }
      // The consumer is idle, but has pending messages. Server 2.9 counts deleted ones, so only a
      // get shows the end. The get is tried only with --minimal-requests, until one is refused.
      const mayTryGet = api.hasMinimalRequests && !this.isGetDenied
      if (!mayTryGet) return
    }
    if (this.leftByLeaderCount === 0 && this.consumer.pending() === 0) {
      return this.end({kind: 'done'})
    }
    if (!this.isAskingLeader) return this.askLeaderForEnd()
  }

  /** If the user may not ask, the consumer is trusted from then on. */
  private async askLeaderForEnd(): Promise<void> {
    const {api, session, slice, plan} = this
    const {position} = session
    this.isAskingLeader = true
    try {
      const isEnd = await reachedEnd(
        {api, stream: slice.stream, state: session.state},
        {...slice, start: plan.start},
        position,
      )
      const hasProgressed = position !== session.position
      if (hasProgressed) {
        this.endChecksWithoutProgress = 0
      } else if (isEnd) {
        this.end({kind: 'done'})
      } else {
        this.endChecksWithoutProgress++
        if (this.endChecksWithoutProgress > MAX_END_CHECKS_WITHOUT_PROGRESS) {
          this.onLost('the consumer has not delivered all messages')
        }
      }
    } catch (error) {
      if (!api.isDeniedOrNotImported(error)) throw error
      session.reporter.inform(
        `${(error as Error).message}: reading until the consumer has no pending messages`,
      )
      plan.trustsPendingCount = true
      this.isGetDenied = true
      this.onIdle()
    } finally {
      this.isAskingLeader = false
    }
  }

  /** Runs once for each heartbeat interval. */
  private checkHeartbeat(): void {
    const {api, session, plan, consumer} = this
    if (!this.hasOpened) return

    // A cluster restores the consumers of a restarted server, also if their stream is now empty.
    const {isClustered, replicas} = session.state ?? {}
    const consumerMayOutliveMessages = isClustered && replicas === 1
    if (consumerMayOutliveMessages && session.isCheckDue) {
      session.checkAndRefreshState(api).catch((error) => this.end({kind: 'lost', error}))
    }

    const allowedMisses = Math.min(
      MISSED_HEARTBEATS * 2 ** plan.lostWithoutMessage,
      MAX_MISSED_HEARTBEATS,
    )
    const isLost = consumer.tickAndCheckLost(allowedMisses)
    if (!isLost) return

    plan.lostWithoutMessage++
    plan.mode.noteSilence(consumer)
    this.onLost('the consumer has stopped responding')
  }
}
