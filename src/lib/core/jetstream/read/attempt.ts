// An attempt reads with one consumer. It can end before or after it has opened: the consumer, the
// timer, the connection and the signal can all call `end`, and the first outcome counts.
// The plan and the session outlast it. Only `message` advances the position, and never backwards.
// After the end, its requests fail and its consumer passes on nothing, so it changes neither.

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
import {countEachSubject, isFilteredHere, mayEndWithGap} from './last.ts'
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
/** How often the leader may have messages that an idle consumer lacks. */
const MAX_DISAGREEMENTS = 10
/** How long the first messages wait for the check of the stream, whose response is behind them. */
const FIRST_CHECK_MS = 1000
/** On a slow link, the messages of a pull request can take longer than the usual 5 s. */
const SLOW_INACTIVE_MS = 120_000
const DISCARD: Receiver = {message() {}}

/** What one attempt passes on to the next. */
export type Plan = {
  mode: ModeChoice
  isWanted: (frame: Frame) => boolean
  /** Maximum messages of a pull request. */
  batch: number
  /** Where to start, unless a message was read. */
  start: Start
  /** Number of messages until the end, if that is `pending`. */
  left: number
  /** Number of consecutive consumers that were lost before their first message. */
  lostEarly: number
  /** Whether the consumer decides where the end is, because the leader may not be asked. */
  trustsConsumer: boolean
}

type Outcome =
  | {kind: 'done'}
  /** The plan has changed. */
  | {kind: 'again'}
  /** The consumer does not start at the last message, or the stream has none on the subjects. */
  | {kind: 'no last'; state: StreamSummary}
  /** Another consumer may succeed. */
  | {kind: 'lost'; error: unknown}
  | {kind: 'failed'; error: unknown}

/**
 * A consumer without the filters counts other subjects as pending. Counting each filter also lets
 * the server refuse an invalid one. Server 2.9 can do neither.
 */
const needsOwnCount = ({api, state}: ReadSession, slice: Slice): boolean =>
  isFilteredHere(api, slice, state) && streamServerHas(api, state!, 'severalFilters')

/** Server 2.9 can count too few pending messages for a consumer that starts in the middle. */
export function isCountRight({api, state, position}: ReadSession, start: Start): boolean {
  if ('lastPerSubject' in start || (position === 0 && !('time' in start))) return true
  return state !== undefined && streamServerHas(api, state, 'countsPendingFromMiddle')
}

/** Whether the state of the stream shows that a slice has more messages. */
function hasUnread({stream, state, position}: ReadSession, {subjects, start}: Slice): boolean {
  if (!state || state.messages === 0 || 'time' in start) return false
  const isAll = (subject: string) => isBucket(stream) && /^\$\w+\.[^.]+\.(M\.)?>$/.test(subject)
  return subjects.every(isAll) && position < state.lastSequence
}

/**
 * A read is done at the end of its slice, or when the receiver wants no more. That last message may
 * have been deleted, so `checkEnd` also runs when a count reaches 0:
 *
 * - `pending` is the server's current count. It ends a read alone only with `plan.trustsConsumer`.
 * - `plan.left` counts down from the first consumer's count, for a slice that ends at `pending`. It
 *   ends a read with `plan.trustsConsumer`, also if new messages keep `pending` above 0.
 * - `outstanding` counts down from this consumer's first count, if the leader gave that. If it is 0
 *   together with `pending`, nothing was missed.
 *
 * In all other cases, the leader is asked.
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
  private resolve: (outcome: Outcome) => void = () => {}
  /** Whether the consumer was created and started. It stays true after the end. */
  isOpen = false
  private isCheckingEnd = false
  /** Whether the user may not check the end with gets. */
  private wasRefused = false
  private disagreements = 0
  /** How many of the messages that a consumer on the leader had at first have not arrived. */
  private outstanding = Infinity
  /** The same for the messages that match, if the consumer delivers all subjects. */
  private matching: number | undefined

  constructor(session: ReadSession, slice: Slice, receiver: Receiver, plan: Plan) {
    this.session = session
    this.slice = slice
    this.receiver = receiver
    this.plan = plan
    this.api = session.api.until(this.ended.signal)

    // A consumer for the last message of each subject has to start from the beginning. Messages
    // that were read already are skipped.
    const continues = session.position > 0 && !('lastPerSubject' in plan.start)
    const start = continues ? {sequence: plus(session.position, 1)} : plan.start
    this.start = start
    const mayStay = !plan.mode.isPush && session.state?.limitsInactivity === false
    const isSlow = getLink(this.api.connection).isSlow
    const inactiveThreshold = mayStay && isSlow ? SLOW_INACTIVE_MS : undefined
    const isUnfiltered = isFilteredHere(this.api, slice, session.state)
    const filters = isUnfiltered ? {subjects: [], isList: true} : {}
    const options = {...slice, ...filters, start, batch: plan.batch, inactiveThreshold}
    this.consumer = new OrderedConsumer(this.api, options, plan.mode.current, this)
    session.consumers.add(this.consumer)
  }

  async run(): Promise<Outcome> {
    const {api, session} = this
    const outcome = new Promise<Outcome>((resolve) => {
      this.resolve = resolve
    })

    const disconnected = () => this.lost('the connection was lost', ExitCode.Unreachable)
    const stopWatching = watchConnection(api.connection, {
      lost: disconnected,
      renewed: disconnected,
    })
    const stopMeasuring = getLink(api.connection).watchSpeed()
    const timer = setInterval(() => this.beat(), HEARTBEAT_MS)
    const abort = () => this.error(session.signal.reason)
    session.signal.addEventListener('abort', abort)

    this.open().catch((error) => {
      const needsGets = session.usesGets && api.isDeniedOrNotImported(error)
      const isTemporary = (session.hasBegun && !needsGets) || isOutage(error)
      this.end({kind: isTemporary ? 'lost' : 'failed', error})
    })

    try {
      return await outcome
    } finally {
      session.signal.removeEventListener('abort', abort)
      clearInterval(timer)
      stopWatching()
      stopMeasuring()
    }
  }

  private async open(): Promise<void> {
    const {api, session, slice, plan, consumer} = this
    if (needsOwnCount(session, slice)) {
      this.matching = await countEachSubject(api, slice, this.start)
    }

    const creating = consumer.create()
    const firstCheck = session.isFollowing && !session.hasBegun && session.checkStream(api)
    // An error of the consumer comes first.
    if (firstCheck) firstCheck.catch(() => {})
    const created = await creating
    const {pending, isUnused} = created
    const {state} = session
    const missesLast = 'last' in plan.start && session.position === 0 && isUnused && pending !== 1
    if (missesLast && state && mayEndWithGap(state)) {
      return this.end({kind: 'no last', state})
    }

    // The last message of another stream could be behind the end, and nothing would be read.
    const needsSameStream = session.hasBegun || ('last' in plan.start && !session.isFollowing)
    // The consumer must exist first: if the stream is replaced later, the consumer ends with it.
    if (needsSameStream) await session.checkStream(api)
    else if (firstCheck) await this.finishFirstCheck(firstCheck)
    this.ended.signal.throwIfAborted()

    // Our subscription cannot reach the server of the consumer, or has not reached it yet.
    const mayPull = !plan.mode.isPullDenied && (!api.isMinimal || api.isForeign)
    if (plan.mode.isPush && !created.bound && mayPull) {
      plan.mode.fallBackToPull()
      return this.end({kind: 'again'})
    }

    this.noteStart(created)
    session.hasBegun = true
    this.isOpen = true
    this.receiver.ready?.()
    consumer.start()
    if (consumer.pending() === 0) this.idle()
  }

  /** Notes where the new consumer starts, and how far its count of messages can be trusted. */
  private noteStart({pending, after, isUnused, leader}: CreatedConsumer): void {
    const {session, slice, plan} = this
    // Remember the position: for a later consumer, "new" and "last" would mean another message.
    if ('new' in plan.start || ('last' in plan.start && isUnused)) {
      plan.start = {sequence: plus(after, 1)}
    }
    if (slice.end === 'pending' && isUnused) plan.left = Math.min(plan.left, pending)
    const isOnLeader = session.state?.isSingle || (leader && leader === session.state?.leader)
    if (isOnLeader && isUnused && isCountRight(session, plan.start)) this.outstanding = pending
    // A follower that is catching up reports too few pending messages.
    if (!isOnLeader && hasUnread(session, slice)) plan.trustsConsumer = false
  }

  /**
   * The server can respond to the first check before it creates the consumer, so another one
   * follows. No message of another stream was read before, so a late result is early enough.
   */
  private async finishFirstCheck(check: Promise<void>): Promise<void> {
    const {api, session} = this
    await waitAtMost(FIRST_CHECK_MS + getLink(api.connection).roundTrip, check)
    check.then(() => session.checkStream(api)).catch((error) => this.end({kind: 'lost', error}))
  }

  private end(outcome: Outcome): void {
    this.ended.abort()
    this.consumer.stop()
    this.resolve(outcome)
  }

  message(frame: Frame, delivery: Delivery): void {
    const {session, slice, plan} = this
    const {sequence, pending} = delivery
    plan.lostEarly = 0
    this.outstanding--

    const isWanted = plan.isWanted(frame)
    if (isWanted && this.matching !== undefined) {
      this.matching = Math.max(0, this.matching - 1)
      delivery.pending = Math.min(pending, this.matching)
    }

    let isDone = isAfterEnd(slice, delivery)
    if (!isDone && sequence > session.position) {
      plan.left--
      isDone = session.deliver(isWanted ? this.receiver : DISCARD, frame, delivery)
    }

    if (isDone || sequence === slice.end) this.end({kind: 'done'})
    else if ((pending === 0 && !this.expectsMore) || plan.left <= 0) this.idle()
  }

  /**
   * A consumer for the last message of each subject also lowers its pending count when an older
   * revision is deleted. If no more messages come, its next heartbeat leads to the end.
   */
  private get expectsMore(): boolean {
    const {plan, outstanding} = this
    const isCounted = outstanding > 0 && outstanding < Infinity
    return 'lastPerSubject' in plan.start && plan.mode.isPush && isCounted
  }

  chunk(): void {
    this.receiver.chunk?.()
  }

  get busy(): Promise<void> | undefined {
    return this.receiver.busy
  }

  idle(): void {
    if (this.ended.signal.aborted) return
    if (this.slice.end === undefined) this.session.noteProgress()
    else this.checkEnd().catch((error) => this.end({kind: 'lost', error}))
  }

  lost(reason: string, exitCode: number = ExitCode.Timeout): void {
    this.end({kind: 'lost', error: new CliError(reason, {exitCode})})
  }

  get canPull(): boolean {
    return this.plan.mode.mayFallBack
  }

  slowed(): void {
    this.end({kind: 'again'})
  }

  flowRefused(error: Error): void {
    const {mode} = this.plan
    if (mode.isPullDenied) {
      this.error(error)
      return
    }

    mode.noteFlowControlDenied()
    // An interest stream has deleted the messages that are on their way, so they must arrive first.
    if (this.session.state?.retention !== 'interest') this.slowed()
  }

  error = (error: unknown): void => this.end({kind: 'failed', error})

  /**
   * The consumer has no more messages. Its server may be behind the leader, and its count can be
   * wrong after deletions. In these cases the leader decides whether this is the end.
   */
  private async checkEnd(): Promise<void> {
    const {api, session, slice, plan} = this
    if (plan.trustsConsumer) {
      if (plan.left <= 0 || this.consumer.pending() === 0) return this.end({kind: 'done'})
      // Server 2.9 counts deleted messages as pending, so only a get shows the end.
      if (!api.isMinimal || this.wasRefused) return
    }
    if (this.outstanding === 0 && this.consumer.pending() === 0) return this.end({kind: 'done'})
    if (this.isCheckingEnd) return

    const {position} = session
    this.isCheckingEnd = true
    try {
      const isEnd = await reachedEnd(
        {api, stream: slice.stream, state: session.state},
        {...slice, start: plan.start},
        position,
      )
      if (position !== session.position) {
        this.disagreements = 0
      } else if (isEnd) {
        this.end({kind: 'done'})
      } else if (++this.disagreements > MAX_DISAGREEMENTS) {
        this.lost('the consumer has not delivered all messages')
      }
    } catch (error) {
      if (!api.isDeniedOrNotImported(error)) throw error
      session.reporter.inform(
        `${(error as Error).message}: reading until the consumer has no pending messages`,
      )
      plan.trustsConsumer = true
      this.wasRefused = true
      this.idle()
    } finally {
      this.isCheckingEnd = false
    }
  }

  private beat(): void {
    const {api, session, plan, consumer} = this
    if (!this.isOpen) return

    // A cluster restores the consumers of a server that restarts, also if their stream is now empty.
    const {isClustered, replicas} = session.state ?? {}
    if (isClustered && replicas === 1 && session.isCheckDue) {
      session.checkStream(api).catch((error) => this.end({kind: 'lost', error}))
    }

    const allowed = Math.min(MISSED_HEARTBEATS * 2 ** plan.lostEarly, MAX_MISSED_HEARTBEATS)
    if (!consumer.beat(allowed)) return

    plan.lostEarly++
    plan.mode.noteSilence(consumer)
    this.lost('the consumer has stopped responding')
  }
}
