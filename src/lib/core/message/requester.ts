// A request can have several replies. It ends with the last wanted one, or at one of two time
// limits: `timeout` since the request was sent, or `gap` since the last reply. The other options
// can only lengthen `gap`. Reaching a limit is the normal end if any number of replies will do and
// at least one has arrived. Otherwise it is an error.

import {createInbox, type Msg, type NatsConnection, type Subscription} from '@nats-io/nats-core'
import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import {shellLine} from '#core/base/text.ts'
import {delay} from '#core/base/timer.ts'
import {RECONNECT_HINT, waitForConnection} from '#core/connection/flush.ts'
import type {Setting} from '#core/connection/settings/settings.ts'
import {formatNumber, formatWaitedTime, goDuration} from '#core/output/human.ts'
import {encodedHeaders, inboxPrefix, isConnected} from '#core/wire/internals.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {ResponseWait} from '#core/wire/wait.ts'
import {fromMsg, type Message} from './headers.ts'
import {createHeaderBlock, type Outgoing} from './outgoing.ts'

/**
 * A request to an unknown number of services or servers ends if no reply arrives for this many
 * times the round trip of the last one, or for `MIN_SILENCE_MS` if that is longer.
 */
export const SILENCE_FACTOR = 5
export const MIN_SILENCE_MS = 300

const LONGEST_MIN_WAIT_MS = 2000
/** The pause before a request without responders is repeated after an outage. */
const REPEAT_MS = 100

/**
 * The `minWait` (ms) for an unknown number of replies. It is 0 unless the user gives --timeout, to
 * wait for distant responders. NATS_TIMEOUT does not count, because every child process inherits
 * it.
 */
export const findMinWait = ({value, source}: Setting<number>): number =>
  source.from === 'flag' ? Math.min(value, LONGEST_MIN_WAIT_MS) : 0

export type RequestOptions = {
  /** Number of replies to wait for; 0 for all within the timeout, or until the empty one. */
  replies: number
  /** Whether an empty reply is the last one. */
  untilEmpty: boolean
  /** Total time, in milliseconds. */
  timeout: number
  /** Maximum time between replies, in milliseconds. */
  gap?: number
  /** Extends `gap` to this many times the round trip of the last reply. */
  silenceFactor?: number
  /** No `gap` ends the request before this many milliseconds have passed. */
  minWait?: number
  /**
   * As in the Go client: `timeout` ends at the first reply, and the mean round trip extends `gap`.
   */
  waitsLikeGoClient?: boolean
}

export type Reply = {
  message: Message
  /** Milliseconds since the epoch. */
  time: number
  /** Milliseconds since the request. */
  rtt: number
}

/** The limit that has ended the wait. `limitText` follows "within" in the error: `5s`. */
type ReachedLimit = {flag: string; limitText: string}

/** There are no responders (7), no reply in time (6), or too few replies (9). */
export class IncompleteAnswer extends CliError {}

/** Sends one request at a time, and receives its replies. */
export class Requester {
  private readonly nc: NatsConnection
  private readonly inboxRoot: string
  private inboxCount = 0
  /** The subject of the previous request. A request to the same one skips the permission check. */
  private checkedSubject = ''
  /** `requestOnce` sets this, so that `requestAfterOutage` can read its status line. */
  private lastReply: Msg | undefined
  /** The subscription of the last request, from its end until `unsubscribeFinished`. */
  private finishedSubscription: Subscription | undefined

  constructor(nc: NatsConnection) {
    this.nc = nc
    this.inboxRoot = createInbox(inboxPrefix(nc))
  }

  /**
   * Sends a request without waiting for replies.
   *
   * @param timeout maximum wait for a reconnect, in milliseconds
   */
  async send(request: Outgoing, timeout: number): Promise<void> {
    if (!isConnected(this.nc)) await waitForConnection(this.nc, timeout)
    this.publish(request, this.newInbox())
    await this.nc.flush()
  }

  /**
   * Sends a request, and yields its replies. They may have other subjects, for example if a
   * consumer replies with a message. Each request has its own subscription, so that a consumer does
   * not deliver to a request that has timed out.
   *
   * @throws IncompleteAnswer; PermissionViolationError
   */
  request(request: Outgoing, options: RequestOptions): AsyncGenerator<Reply> {
    return isConnected(this.nc)
      ? this.requestOnce(request, options)
      : this.requestAfterOutage(request, options)
  }

  /**
   * After a restart of the server, a service can reconnect later than we do. Nobody has received a
   * request without responders, so it is safe to repeat.
   */
  private async *requestAfterOutage(request: Outgoing, options: RequestOptions) {
    let deadline: number | undefined
    for (;;) {
      await this.requireConnection(request, options.timeout)
      deadline ??= performance.now() + options.timeout
      try {
        return yield* this.requestOnce(request, options)
      } catch (error) {
        const hasNoResponders = (error as CliError).exitCode === ExitCode.NoResponders
        // A service that has received the request can cause the same error, with a header
        // `Status: 503`. So this checks `code`, which only the status line sets.
        const isUnreceived = hasNoResponders && this.lastReply?.headers?.code === 503
        if (!isUnreceived || performance.now() + REPEAT_MS > deadline) throw error
      }
      await delay(REPEAT_MS)
    }
  }

  private async *requestOnce(request: Outgoing, options: RequestOptions): AsyncGenerator<Reply> {
    const inbox = this.newInbox()
    const pending = new PendingRequest(this.nc, request, options)
    this.unsubscribeFinished()
    const subscription = this.nc.subscribe(inbox, {
      callback: (error, msg) => {
        this.lastReply = msg
        return error ? pending.fail(error) : pending.add(fromMsg(msg))
      },
    })

    try {
      this.publish(request, inbox)
      // The server reports permission violations before it answers this PING. Ignore other errors,
      // because a reply may still arrive after the connection was lost.
      if (request.subject !== this.checkedSubject) {
        this.nc.flush().catch((error) => isDenied(error) && pending.fail(error))
      }
      this.checkedSubject = request.subject

      yield* pending.readReplies()
    } finally {
      this.finishedSubscription = subscription
      if (pending.isAnswered) {
        // Unsubscribe together with the next request, to save a packet.
        setImmediate(() => this.finishedSubscription === subscription && this.unsubscribeFinished())
      } else {
        this.unsubscribeFinished()
      }
    }
  }

  private async requireConnection({subject}: Outgoing, timeout: number): Promise<void> {
    if (isConnected(this.nc) || (await waitForConnection(this.nc, timeout))) return

    throw new IncompleteAnswer(
      `no reply on "${subject}" within ${goDuration(timeout)}: the request was not sent, because the connection was lost`,
      {exitCode: ExitCode.Timeout, kind: 'no reply', hint: RECONNECT_HINT},
    )
  }

  private unsubscribeFinished(): void {
    if (!this.nc.isClosed()) this.finishedSubscription?.unsubscribe()
    this.finishedSubscription = undefined
  }

  private newInbox(): string {
    return `${this.inboxRoot}.${++this.inboxCount}`
  }

  private publish(request: Outgoing, reply: string): void {
    const headers = encodedHeaders(createHeaderBlock(request, this.nc.info!.max_payload))
    this.nc.publish(request.subject, request.data, {reply, headers})
  }
}

/** Queues the replies to one request, and decides when the wait for them is over. */
class PendingRequest {
  /** Whether the last wanted reply was read. */
  isAnswered = false
  private readonly nc: NatsConnection
  private readonly request: Outgoing
  private readonly options: RequestOptions
  private readonly started = performance.now()
  /** Replies that have arrived, and that `takeReply` has not yet taken. */
  private readonly queue: Reply[] = []
  /** `takeReply` updates these three for each reply. */
  private takenCount = 0
  private lastRtt = 0
  private totalRtt = 0
  /** The first error and the first limit. They end the request only once `queue` is empty. */
  private failure: unknown
  private reachedLimit: ReachedLimit | undefined
  /** Ends `waitForChange`. */
  private wake = () => {}

  constructor(nc: NatsConnection, request: Outgoing, options: RequestOptions) {
    this.nc = nc
    this.request = request
    this.options = options
  }

  add(message: Message): void {
    this.queue.push({message, time: Date.now(), rtt: performance.now() - this.started})
    this.wake()
  }

  fail(error: unknown): void {
    this.failure ??= error
    this.wake()
  }

  /** To be called after the request was sent. Queued replies come before a failure or a timeout. */
  async *readReplies(): AsyncGenerator<Reply> {
    const {timeout, waitsLikeGoClient} = this.options
    const cancelTimeout = new ResponseWait(this.nc).after(timeout, () =>
      this.noteLimit('--timeout', formatWaitedTime(timeout, this.started)),
    )

    try {
      while (!this.isAnswered) {
        const reply = this.takeReply()
        if (reply) {
          if (waitsLikeGoClient) cancelTimeout()
          yield reply
          this.isAnswered = this.isLast(reply)
          continue
        }

        if (this.failure) throw this.failure
        if (this.reachedLimit) return this.throwIfTooFewReplies(this.reachedLimit)
        await this.waitForChange()
      }
    } finally {
      cancelTimeout()
    }
  }

  private takeReply(): Reply | undefined {
    const reply = this.queue.shift()
    if (!reply) return undefined
    if (isNoResponders(reply.message)) throw createNoRespondersError(this.request)

    this.takenCount++
    this.lastRtt = reply.rtt
    this.totalRtt += reply.rtt
    return reply
  }

  private isLast({message}: Reply): boolean {
    const {replies, untilEmpty} = this.options
    return this.takenCount === replies || (untilEmpty && message.data.length === 0)
  }

  /** @throws IncompleteAnswer unless the time limit is the normal end of the request */
  private throwIfTooFewReplies(reachedLimit: ReachedLimit): void {
    const {options, takenCount} = this
    const takesAnyNumber = options.replies === 0 && !options.untilEmpty
    if (takenCount > 0 && takesAnyNumber) return
    // This sends a PING, so that a server that hangs is noticed. It neither waits nor throws.
    if (takenCount === 0) checkLiveness(this.nc)
    throw createTooFewRepliesError(this.request, options, takenCount, reachedLimit)
  }

  /** Waits for a reply, a failure or a time limit. */
  private async waitForChange(): Promise<void> {
    const cancelGap = this.startGapTimer()
    await new Promise<void>((resolve) => {
      this.wake = resolve
    })
    cancelGap?.()
  }

  /** Limits the time between two replies. Returns a function that cancels the limit. */
  private startGapTimer(): (() => void) | undefined {
    const {gap, silenceFactor = 0, minWait = 0, waitsLikeGoClient} = this.options
    const {takenCount, lastRtt, totalRtt} = this
    if (gap === undefined || takenCount === 0) return undefined

    // The last reply came `lastRtt` after the request, so `minWait - lastRtt` is left of `minWait`.
    const extendedGap = waitsLikeGoClient
      ? gap + totalRtt / takenCount
      : Math.max(gap, silenceFactor * lastRtt, minWait - lastRtt)
    return new ResponseWait(this.nc).after(extendedGap, () =>
      this.noteLimit('--reply-timeout', `${goDuration(gap)} of the last reply`),
    )
  }

  private noteLimit(flag: string, limitText: string): void {
    this.reachedLimit ??= {flag, limitText}
    this.wake()
  }
}

/** A server reports missing responders with status 503 and an empty body (ADR-4). */
const isNoResponders = ({data, headers}: Message): boolean =>
  data.length === 0 && headers?.[0]?.[0] === 'Status' && headers[0][1] === '503'

function createNoRespondersError({subject}: Outgoing): CliError {
  return new IncompleteAnswer(`No responders are available on "${subject}"`, {
    exitCode: ExitCode.NoResponders,
    kind: 'no reply',
    hint: 'no subscriber of that subject can be reached; to start a responder, run `nats reply SUBJECT TEXT`',
  })
}

function createTooFewRepliesError(
  {subject}: Outgoing,
  {replies, untilEmpty}: RequestOptions,
  received: number,
  {flag, limitText}: ReachedLimit,
): CliError {
  if (received === 0) {
    return new IncompleteAnswer(`no reply on "${subject}" within ${limitText}`, {
      exitCode: ExitCode.Timeout,
      kind: 'no reply',
      hint: `raise --timeout to wait longer, or see who gets the request: ${shellLine`nats trace ${subject}`}`,
    })
  }

  const arrived = untilEmpty
    ? `${received === 1 ? '1 reply' : `${formatNumber(received)} replies`} but no empty one`
    : `only ${formatNumber(received)} of ${formatNumber(replies)} replies`
  return new IncompleteAnswer(`${arrived} arrived on "${subject}" within ${limitText}`, {
    exitCode: ExitCode.Partial,
    kind: 'no reply',
    hint: `raise ${flag} to wait longer${untilEmpty ? '' : ', or accept any number with --replies 0'}`,
  })
}
