import type {NatsConnection} from '@nats-io/nats-core'
import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import {plus} from '#core/base/integers.ts'
import {within} from '#core/base/timer.ts'
import {watchConnection} from '#core/connection/watch.ts'
import {covers} from '#core/message/subject.ts'
import {SILENT} from '#core/output/reporter.ts'
import {getLink} from '#core/wire/link.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import type {JetStreamApi} from '../api/api.ts'
import {isOutage} from '../api/outage.ts'
import {mayCrossLeaf} from '../api/response-size.ts'
import {isBucket, type SequenceRange, streamServerHas} from '../api/stream-state.ts'
import {countEachSubject, isFilteredHere, mayEndWithGap, searchNewestSequence} from './last.ts'
import {BATCH, type Mode, OrderedConsumer, type OrderedReader} from './ordered.ts'
import {OversizedMessageError, refuseOversized} from './oversized.ts'
import type {Start} from './position.ts'
import type {Delivery} from './protocol/delivery.ts'
import {ReadSession} from './session.ts'
import {isAfterEnd, reachedEnd, type Slice} from './slice.ts'
import {HEARTBEAT_MS} from './temporary.ts'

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
const MIN_BATCH = 8
const DISCARD: Receiver = {message() {}}

/** Connections on which an answer to flow control was refused. */
const withoutFlowControl = new WeakSet<NatsConnection>()

/** What one attempt passes on to the next. */
type Plan = {
  mode: Mode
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
  /**
   * Whether a pull consumer replaces the push consumer on a slow link. `push`: never. `may pull`:
   * if necessary. `pulls`: it has. `denied`: this user may not send pull requests. `must pull`:
   * this user may not answer flow control.
   */
  fallback: 'push' | 'may pull' | 'pulls' | 'denied' | 'must pull'
}

type Outcome =
  | {kind: 'done'}
  /** The plan has changed. */
  | {kind: 'again'}
  /** The consumer does not start at the last message, or the stream has none on the subjects. */
  | {kind: 'no last'; state: SequenceRange}
  /** Another consumer may succeed. */
  | {kind: 'lost'; error: unknown}
  | {kind: 'failed'; error: unknown}

/**
 * Reads with a temporary consumer. If that is lost, a new one continues after the last message. It
 * uses the faster push consumers, unless the deliver subject does not reach us (the API of another
 * account or domain), a push consumer fell silent, the link is too slow for what it pushes, or the
 * user may not answer flow control.
 */
export async function readWithConsumers(session: ReadSession, slice: Slice, receiver: Receiver) {
  const {api} = session
  const isInterest = session.state?.retention === 'interest'
  const plan: Plan = {
    mode: api.isForeign || slice.batch ? 'pull' : 'push',
    isWanted: createFilter(session, slice),
    batch: slice.batch ?? BATCH,
    start: slice.start,
    left: Infinity,
    lostEarly: 0,
    trustsConsumer:
      slice.end === 'pending' || (api.isMinimal && isCountRight(session, slice.start)),
    // An interest stream deletes messages between two consumers.
    fallback: isInterest ? 'push' : 'may pull',
  }

  const startAtNewest = async (state: SequenceRange) => {
    plan.start = {sequence: await session.begin(() => searchNewestSequence(api, slice, state))}
    // The sequence means nothing in a stream that replaces this one, so that must be checked.
    session.hasBegun = true
  }
  if ('last' in plan.start && isFilteredHere(api, slice, session.state)) {
    await startAtNewest(session.state!)
  }

  for (let keepsInterest = false; ; ) {
    // The stream may limit the number of its consumers.
    if (!keepsInterest) await session.removeConsumers()
    session.signal.throwIfAborted()

    if (plan.mode === 'push' && plan.fallback === 'may pull' && prefersPull(session)) {
      plan.mode = 'pull'
      plan.fallback = 'pulls'
    }

    const {position} = session
    const attempt = new Attempt(session, slice, receiver, plan)
    const outcome = await attempt.run()
    if (outcome.kind === 'done') return session.noteProgress()
    keepsInterest = isInterest && outcome.kind === 'again'
    if (outcome.kind === 'no last') {
      await session.removeConsumers()
      await startAtNewest(outcome.state)
    }
    if (outcome.kind === 'lost') {
      reduceBatch(plan)
      await session.recover(outcome.error)
      const isStuck = attempt.isOpen && session.position === position
      if (isStuck) await checkNextMessage(session, {...slice, start: plan.start})
    }
    if (outcome.kind !== 'failed') continue
    // A CliError is about a request of the API, which pushing needs too.
    const {error} = outcome
    if (plan.fallback !== 'pulls' || !isDenied(error) || error instanceof CliError) throw error

    plan.mode = 'push'
    plan.fallback = 'denied'
  }
}

/**
 * Requests fewer messages after a loss. Requests for the last message of each subject have no limit
 * in bytes, so many large messages may have made the server drop the connection.
 */
function reduceBatch(plan: Plan): void {
  const isUnlimited = 'lastPerSubject' in plan.start && plan.mode === 'pull'
  if (isUnlimited) plan.batch = Math.min(plan.batch, Math.max(MIN_BATCH, plan.batch >> 2))
}

/**
 * To be called if an attempt got no message. Through a leaf node, reads the headers of the next
 * message to see whether it is too large to arrive.
 *
 * @throws OversizedMessageError
 */
export async function checkNextMessage(session: ReadSession, slice: Slice): Promise<void> {
  const {api, stream, state, position, signal: interrupt} = session
  // With other retention policies, a consumer can delete messages.
  const allowsConsumer = state ? state.retention === 'limits' : isBucket(stream)
  if (slice.headersOnly || !allowsConsumer || !mayCrossLeaf(api, state)) return

  const message: Receiver['message'] = (frame, {sequence}) => {
    refuseOversized(api, stream, frame, sequence)
    return true
  }
  const headers = {...slice, headersOnly: true, end: slice.end ?? ('pending' as const)}
  const options = {stream, state, interrupt, isFollowing: false, reporter: SILENT}
  try {
    await session.removeConsumers()
    await ReadSession.run(api, options, (other) => {
      other.position = position
      return readWithConsumers(other, headers, {message})
    })
  } catch (error) {
    // The reader itself deals with all other problems.
    if (error instanceof OversizedMessageError) throw error
  }
}

/** Without the state of the stream, it is not known whether the server ignores several filters. */
function createFilter({api, state}: ReadSession, slice: Slice): Plan['isWanted'] {
  const {subjects} = slice
  if (subjects.length <= 1 || (state && !isFilteredHere(api, slice, state))) {
    return () => true
  }
  return ({subject}) => subjects.some((filter) => covers(filter, subject))
}

/**
 * A consumer without the filters counts other subjects as pending. Counting each filter also lets
 * the server refuse an invalid one. Server 2.9 can do neither.
 */
const needsOwnCount = ({api, state}: ReadSession, slice: Slice): boolean =>
  isFilteredHere(api, slice, state) && streamServerHas(api, state!, 'severalFilters')

/** Server 2.9 can count too few pending messages for a consumer that starts in the middle. */
function isCountRight({api, state, position}: ReadSession, start: Start): boolean {
  if ('lastPerSubject' in start || (position === 0 && !('time' in start))) return true
  return state !== undefined && streamServerHas(api, state, 'countsPendingFromMiddle')
}

/** Whether the state of the stream shows that a slice has more messages. */
function hasUnread({stream, state, position}: ReadSession, {subjects, start}: Slice): boolean {
  if (!state || state.messages === 0 || 'time' in start) return false
  const isAll = (subject: string) => isBucket(stream) && /^\$\w+\.[^.]+\.(M\.)?>$/.test(subject)
  return subjects.every(isAll) && position < state.lastSequence
}

/** With --minimal-requests, streams are pulled and buckets are pushed, as in the Go client. */
const prefersPull = ({api, stream}: ReadSession): boolean =>
  getLink(api.connection).isSlow ||
  withoutFlowControl.has(api.connection) ||
  (api.isMinimal && !isBucket(stream))

/**
 * Reads with one consumer. After its end, its requests fail and its consumer passes on nothing, so
 * that it cannot change the plan or the session.
 */
class Attempt implements OrderedReader {
  private readonly session: ReadSession
  private readonly slice: Slice
  private readonly receiver: Receiver
  private readonly plan: Plan
  private readonly api: JetStreamApi
  private readonly start: Start
  private readonly consumer: OrderedConsumer
  private readonly ended = new AbortController()
  private resolve: (outcome: Outcome) => void = () => {}
  /** Whether the consumer exists, and passes on its messages. */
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
    const mayStay = plan.mode !== 'push' && session.state?.limitsInactivity === false
    const isSlow = getLink(this.api.connection).isSlow
    const inactiveThreshold = mayStay && isSlow ? SLOW_INACTIVE_MS : undefined
    const isUnfiltered = isFilteredHere(this.api, slice, session.state)
    const filters = isUnfiltered ? {subjects: [], isList: true} : {}
    const options = {...slice, ...filters, start, batch: plan.batch, inactiveThreshold}
    this.consumer = new OrderedConsumer(this.api, options, plan.mode, this)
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
    const {pending, after, isUnused, bound, leader} = await creating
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
    if (plan.mode === 'push' && !bound && plan.fallback !== 'denied' && !api.isMinimal) {
      plan.mode = 'pull'
      plan.fallback = 'pulls'
      return this.end({kind: 'again'})
    }

    // Remember the position: for a later consumer, "new" and "last" would mean another message.
    if ('new' in plan.start || ('last' in plan.start && isUnused)) {
      plan.start = {sequence: plus(after, 1)}
    }
    if (slice.end === 'pending' && isUnused) plan.left = Math.min(plan.left, pending)
    const isOnLeader = session.state?.isSingle || (leader && leader === session.state?.leader)
    if (isOnLeader && isUnused && isCountRight(session, plan.start)) this.outstanding = pending
    // A follower that is catching up reports too few pending messages.
    if (!isOnLeader && hasUnread(session, slice)) plan.trustsConsumer = false

    session.hasBegun = true
    this.isOpen = true
    this.receiver.ready?.()
    consumer.start()
    if (consumer.pending() === 0) this.idle()
  }

  /**
   * The server can respond to the first check before it creates the consumer, so another one
   * follows. No message of another stream was read before, so a late result is early enough.
   */
  private async finishFirstCheck(check: Promise<void>): Promise<void> {
    const {api, session} = this
    await within(FIRST_CHECK_MS + getLink(api.connection).roundTrip, check)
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
    return 'lastPerSubject' in plan.start && plan.mode === 'push' && isCounted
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
    return this.plan.fallback === 'may pull'
  }

  slowed(): void {
    this.end({kind: 'again'})
  }

  flowRefused(error: Error): void {
    const {api, plan} = this
    if (plan.fallback === 'denied') {
      this.error(error)
      return
    }

    withoutFlowControl.add(api.connection)
    plan.mode = 'pull'
    plan.fallback = 'must pull'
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
    if (plan.mode === 'push') plan.mode = 'pull'
    else if (consumer.isCutShort()) plan.mode = 'single'
    this.lost('the consumer has stopped responding')
  }
}
