// For --direct, this file reads a slice (a part of a stream: subjects, a start and perhaps an end)
// without a consumer. Each request is a batched direct get (ADR-31): any replica responds with many
// messages, and then with a status that says whether it has more.

import {createInbox} from '@nats-io/nats-core'
import {CliError, deferredRejection, ExitCode} from '#core/base/errors.ts'
import {type Integer, maxInteger, plus} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {serverHas} from '#core/base/server-versions.ts'
import {shellLine} from '#core/base/text.ts'
import {delay} from '#core/base/timer.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {whileConnected} from '#core/connection/watch.ts'
import {inboxPrefix} from '#core/wire/internals.ts'
import {getLink} from '#core/wire/link.ts'
import type {Listener, Receiver} from '#core/wire/receiver.ts'
import {isRefusalOf} from '#core/wire/refusals.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {tapSubscription} from '#core/wire/tap.ts'
import {ResponseWait} from '#core/wire/wait.ts'
import {stateFromLeader} from '../api/stream-state.ts'
import {checkNextMessageSize} from './attempts.ts'
import {readDirectMessage} from './direct-message.ts'
import {Getter} from './getter.ts'
import {findNewestWithGets} from './last.ts'
import {formatStartTime, type Start} from './position.ts'
import {readStatus} from './protocol/status.ts'
import type {ReadSession} from './session.ts'
import {isAfterEnd, reachedEnd, type Slice} from './slice.ts'

const MAX_BATCH_MESSAGES = 1000
/** Maximum bytes of a batch, because its messages may wait in memory. */
const MAX_BATCH_BYTES = 4 * 1024 * 1024
/** Time between requests when the stream has no new messages. */
const POLL_MS = 250
/** A request without a response is lost after this time. */
const NO_RESPONSE_MS = 2000
const STATUS = {endOfBatch: 204, notFound: 404, tooManyResults: 413, noResponders: 503}

/**
 * How a batch ended:
 * - `more`: the replica has more messages
 * - `caught up`: the replica has no more for now
 * - `done`: the slice has ended, or the receiver wants no more
 * - an error: the batch is incomplete, and another request may succeed
 */
type Outcome = 'more' | 'caught up' | 'done' | CliError

/**
 * A method for `readSlice`, for at most one subject. Each batch starts after the last message, so
 * there are no gaps or duplicates. It also reads a stream without a quorum, which is the only way
 * to save the data of its last replica.
 *
 * @throws also CliError if the stream does not allow direct gets
 */
export async function readDirect(session: ReadSession, given: Slice, receiver: Receiver) {
  const {api, signal} = session
  session.usesGets = true
  session.allowReadingWithoutLeader()
  const start = await session.retryOrFailEarly(() => resolveStart(session, given))
  const slice = {...given, start}
  /** Whether a request gets only one response, as through an import with the type singleton. */
  let getsOneResponse = false

  receiver.ready?.()
  for (;;) {
    const {position: positionBefore} = session
    const batch = new Batch(session, slice, receiver, getsOneResponse)
    const outcome = await batch.run()
    await receiver.busy
    signal.throwIfAborted()

    if (outcome instanceof CliError) {
      getsOneResponse ||= api.isForeign && batch.stoppedAfterOneResponse
      await waitForStream(session, outcome)
      if (session.position === positionBefore) await checkNextMessageSize(session, slice)
      continue
    }

    session.noteProgress()
    if (outcome === 'done') break
    if (outcome === 'caught up' && (await hasSliceEnded(session, slice))) break
    // The response to a get does not show whether the stream was created again.
    if (session.isCheckDue) await session.retry(() => session.checkAndRefreshState())
    if (outcome === 'caught up') await delay(POLL_MS, signal)
  }

  await session.retry(() => session.checkAndRefreshState())
}

/** Turns the starts `last` and `new` into a sequence, and returns other starts unchanged. */
async function resolveStart(session: ReadSession, {start, subjects}: Slice): Promise<Start> {
  if (!('last' in start || 'new' in start)) return start

  const {api, stream, state} = session
  const getter = new Getter(session, {acceptsAnyReplica: session.isReadingWithoutLeader})
  const newest = 'last' in start ? await findNewestWithGets(getter, subjects, state) : undefined
  if (newest !== undefined) return {sequence: newest}

  const {lastSequence} = state ?? (await stateFromLeader(api, stream))
  return {sequence: plus(lastSequence, 1)}
}

/** Resolves when the stream answers again after a failed batch. */
async function waitForStream(session: ReadSession, cause: CliError): Promise<void> {
  const {stream} = session
  await session.waitToRetry(cause)

  // `session.retry` would report that reading resumes, although no batch has succeeded yet.
  for (let isChecked = false; !isChecked;) {
    try {
      await session.checkAndRefreshState()
      isChecked = true
    } catch (error) {
      await session.waitToRetry(error)
    }
  }

  if (session.state?.allowsDirect === false) {
    throw new CliError(`stream ${stream} does not allow direct gets`, {
      hint: `omit --direct, or allow direct gets: ${shellLine`nats stream edit ${stream} --allow-direct`}`,
    })
  }
}

/**
 * Whether the slice has ended when a replica has no more messages. The replica may be behind, so
 * the leader decides, if there is one that this user may ask.
 */
async function hasSliceEnded(session: ReadSession, slice: Slice): Promise<boolean> {
  const {api, position, reporter} = session
  const {end} = slice
  if (end === undefined) return false
  if (end === 'pending' || position >= end || session.isReadingWithoutLeader) return true

  try {
    return await session.retry(() => reachedEnd(session, slice, position))
  } catch (error) {
    if (!api.isDeniedOrNotImported(error)) throw error
    reporter.inform(
      `${(error as Error).message}: reading until the responding server has no more messages`,
    )
    return true
  }
}

/** One request with its own inbox, so that late responses cannot count for another one. */
class Batch implements Listener {
  stoppedAfterOneResponse = false
  private readonly session: ReadSession
  private readonly slice: Slice
  private readonly receiver: Receiver
  private readonly getsOneResponse: boolean
  /** Whether the server's number of pending messages includes the message that carries it. */
  private readonly pendingIncludesOwn: boolean
  private readonly failure = deferredRejection()
  private readonly ended = Promise.withResolvers<void>()
  /** The first outcome counts. Frames that arrive after it are ignored. */
  private outcome: Outcome | undefined
  /** Each response must name this sequence as the one before it. Otherwise a message was lost. */
  private previousSequence: Integer = 0
  private responseCount = 0
  private readonly responseWait: ResponseWait
  private hasResponseInChunk = false

  constructor(session: ReadSession, slice: Slice, receiver: Receiver, getsOneResponse: boolean) {
    this.session = session
    this.slice = slice
    this.receiver = receiver
    this.getsOneResponse = getsOneResponse
    const {version} = session.state ?? getServerInfo(session.api.connection)
    this.pendingIncludesOwn =
      !('lastPerSubject' in slice.start) && !serverHas(version, 'pendingExcludesOwn')
    this.responseWait = new ResponseWait(session.api.connection)
  }

  async run(): Promise<Outcome> {
    const {api, stream, position, signal} = this.session
    const {connection} = api
    const subject = `${api.prefix}.DIRECT.GET.${stream}`
    const reply = `${createInbox(inboxPrefix(connection))}.1`
    const subscription = tapSubscription(connection, reply, this)

    // `multi_last` is always sent with a batch size, even if only its first response arrives.
    const asksForOne = this.getsOneResponse && !('lastPerSubject' in this.slice.start)
    // The server sends the message that reaches the limit, however large it is.
    const bytes = Math.min(MAX_BATCH_BYTES, getLink(connection).receiveWindow)
    const size = asksForOne ? {} : {batch: MAX_BATCH_MESSAGES, max_bytes: bytes}
    connection.publish(subject, toJson({...queryAfter(position, this.slice), ...size}), {reply})

    try {
      await whileConnected(connection, Promise.race([this.ended.promise, this.failure.failed]), {
        interrupt: signal,
        check: () => this.endIfResponseIsLate(),
        lost: () => this.endIncomplete('the connection was lost', ExitCode.Unreachable),
        refused: (error) => isRefusalOf(error, subject) && this.error(error),
      })
    } finally {
      // After an interrupt or an error there is no outcome, and later messages must be ignored.
      this.outcome ??= 'done'
      if (!connection.isClosed()) subscription.unsubscribe()
    }
    return this.outcome
  }

  message(frame: Frame): void {
    const {session, slice, receiver} = this
    if (this.outcome) return

    this.hasResponseInChunk = true
    this.responseCount++
    const answer = readDirectMessage(frame)
    if (!answer) {
      this.end(readOutcome(frame, session.stream))
      return
    }
    if (answer.previous !== this.previousSequence) {
      this.endIncomplete('messages were lost in transit')
      return
    }

    const {delivered} = answer
    if (this.pendingIncludesOwn && delivered.pending > 0) delivered.pending--
    this.previousSequence = delivered.sequence
    const isDone =
      isAfterEnd(slice, delivered) || session.deliver(receiver, answer.frame, delivered)
    if (isDone) this.end('done')
    else if (this.getsOneResponse) this.end('more')
  }

  /** Is called after each read of the socket, so that the wait restarts once for many messages. */
  chunk(): void {
    if (this.hasResponseInChunk) this.responseWait.restart()
    this.hasResponseInChunk = false
    this.receiver.chunk?.()
  }

  error(thrown: unknown): void {
    this.failure.fail(thrown)
  }

  private endIfResponseIsLate(): void {
    if (!this.responseWait.exceeds(NO_RESPONSE_MS)) return
    this.stoppedAfterOneResponse = this.responseCount === 1
    this.endIncomplete('the stream does not answer')
  }

  private endIncomplete(reason: string, exitCode: number = ExitCode.Timeout): void {
    this.end(new CliError(reason, {exitCode}))
  }

  private end(outcome: Outcome): void {
    this.outcome ??= outcome
    this.ended.resolve()
  }
}

/** The request for the messages after `position`. */
function queryAfter(position: Integer, {start, subjects, end}: Slice): object {
  // To the server, 0 means no limit.
  const upTo = typeof end === 'string' || end === undefined ? {} : {up_to_seq: maxInteger(1, end)}
  const filter =
    'lastPerSubject' in start
      ? {multi_last: subjects.length > 0 ? subjects : ['>'], ...upTo}
      : {next_by_subj: subjects[0] ?? '>'}
  if (position > 0) return {seq: plus(position, 1), ...filter}
  if ('time' in start) return {start_time: formatStartTime(start.time), ...filter}
  return {seq: 'sequence' in start ? start.sequence : 1, ...filter}
}

/**
 * Reads the status at the end of a batch. It returns an error if another request may succeed.
 *
 * @throws CliError if the stream refuses the request
 */
function readOutcome(frame: Frame, stream: string): Outcome {
  const {code = 0, description = 'invalid response'} = readStatus(frame) ?? {}
  const pending = Number(
    /^Nats-Num-Pending: *(\d+)/m.exec(frame.headers.toString('latin1'))?.[1] ?? 0,
  )
  if (code === STATUS.endOfBatch) return pending > 0 ? 'more' : 'caught up'
  if (code === STATUS.notFound) return 'caught up'
  if (code === STATUS.noResponders) {
    return new CliError('the stream is unreachable', {exitCode: ExitCode.NoResponders})
  }
  if (code !== STATUS.tooManyResults) {
    throw new CliError(`stream ${stream} refuses a direct get: ${description} (${code})`)
  }

  throw new CliError(`stream ${stream} has too many subjects for --direct: ${description}`, {
    hint: 'leave out --direct',
  })
}
