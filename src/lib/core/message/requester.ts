import {createInbox, type NatsConnection, type Subscription} from '@nats-io/nats-core'
import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import {RECONNECT_HINT, waitForConnection} from '#core/connection/flush.ts'
import type {Setting} from '#core/connection/settings/settings.ts'
import {goDuration, number, waitedTime} from '#core/output/human.ts'
import {encodedHeaders, inboxPrefix, isConnected} from '#core/wire/internals.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {Wait} from '#core/wire/wait.ts'
import {fromMsg, type Message} from './headers.ts'
import {createHeaderBlock, type Outgoing} from './outgoing.ts'

/**
 * If the number of replies is unknown, stop after a silence of this many times the round trip of
 * the last one.
 */
export const SILENCE_FACTOR = 5
export const MIN_SILENCE_MS = 300

const MAX_PATIENCE_MS = 2000

/**
 * How long (ms) to wait in any case for an unknown number of replies, so that distant ones count.
 * NATS_TIMEOUT does not lengthen it, because every child process inherits that.
 */
export const findMinWait = ({value, source}: Setting<number>): number =>
  source.from === 'flag' ? Math.min(value, MAX_PATIENCE_MS) : 0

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
  /** As in the Go client: `timeout` ends at the first reply, and the mean round trip extends `gap`. */
  followsReplies?: boolean
}

export type Reply = {
  message: Message
  /** Milliseconds since the epoch. */
  time: number
  /** Milliseconds since the request. */
  rtt: number
}

/** The limit that has ended the wait for replies. */
type Expired = {flag: string; time: string}

/** There are no responders (7), no reply in time (6), or too few replies (9). */
export class IncompleteAnswer extends CliError {}

/** Sends one request at a time, and receives its replies. */
export class Requester {
  private readonly nc: NatsConnection
  private readonly inbox: string
  private count = 0
  private lastSubject = ''
  /** The subscription of the last request, if it was answered. */
  private subscription: Subscription | undefined

  constructor(nc: NatsConnection) {
    this.nc = nc
    this.inbox = createInbox(inboxPrefix(nc))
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
  async *request(request: Outgoing, options: RequestOptions): AsyncGenerator<Reply> {
    const {replies: wanted, untilEmpty, timeout, gap} = options
    await this.requireConnection(request, timeout)
    const inbox = this.newInbox()
    const replies: Reply[] = []

    let failure: unknown
    let wake = () => {}
    const fail = (error: unknown) => {
      failure ??= error
      wake()
    }

    let isAnswered = false
    let cancel = () => {}
    const started = performance.now()
    this.unsubscribe()
    const subscription = this.nc.subscribe(inbox, {
      callback: (error, msg) => {
        if (error) return fail(error)
        replies.push({message: fromMsg(msg), time: Date.now(), rtt: performance.now() - started})
        wake()
      },
    })

    try {
      this.publish(request, inbox)
      // The server reports permission violations before it answers this PING. Ignore other errors,
      // because a reply may still arrive after the connection was lost.
      if (request.subject !== this.lastSubject) {
        this.nc.flush().catch((error) => isDenied(error) && fail(error))
      }

      this.lastSubject = request.subject

      let lastRtt = 0
      let totalRtt = 0
      let expired: Expired | undefined
      const end = (flag: string, time: string) => {
        expired ??= {flag, time}
        wake()
      }
      const cancelTimeout = new Wait(this.nc).after(timeout, () =>
        end('--timeout', waitedTime(timeout, started)),
      )
      const onReply = options.followsReplies ? cancelTimeout : () => {}
      let cancelGap = () => {}
      cancel = () => {
        cancelTimeout()
        cancelGap()
      }

      for (let received = 0; ; ) {
        const reply = replies.shift()
        if (reply) {
          if (isNoResponders(reply.message)) throw noResponders(request)

          received++
          lastRtt = reply.rtt
          totalRtt += reply.rtt
          onReply()
          yield reply
          isAnswered = received === wanted || (untilEmpty && reply.message.data.length === 0)
          if (isAnswered) return

          continue
        }

        if (failure) throw failure
        if (expired) {
          if (received > 0 && wanted === 0 && !untilEmpty) return
          if (received === 0) checkLiveness(this.nc)
          throw incomplete(request, options, received, expired)
        }

        if (gap !== undefined && received > 0) {
          const silence = chooseSilence(options, lastRtt, totalRtt / received)
          cancelGap = new Wait(this.nc).after(silence, () =>
            end('--reply-timeout', `${goDuration(gap)} after the last`),
          )
        }
        await new Promise<void>((resolve) => {
          wake = resolve
        })
        cancelGap()
      }
    } finally {
      cancel()
      this.subscription = subscription
      // Unsubscribe together with the next request, to save a packet.
      if (isAnswered) setImmediate(() => this.subscription === subscription && this.unsubscribe())
      else this.unsubscribe()
    }
  }

  private async requireConnection({subject}: Outgoing, timeout: number): Promise<void> {
    if (isConnected(this.nc) || (await waitForConnection(this.nc, timeout))) return

    throw new IncompleteAnswer(
      `no reply on "${subject}" within ${goDuration(timeout)}: the request was not sent, because the connection was lost`,
      {exitCode: ExitCode.Timeout, kind: 'no reply', hint: RECONNECT_HINT},
    )
  }

  private unsubscribe(): void {
    if (!this.nc.isClosed()) this.subscription?.unsubscribe()
    this.subscription = undefined
  }

  private newInbox(): string {
    return `${this.inbox}.${++this.count}`
  }

  private publish(request: Outgoing, reply: string): void {
    const headers = encodedHeaders(createHeaderBlock(request, this.nc.info!.max_payload))
    this.nc.publish(request.subject, request.data, {reply, headers})
  }
}

function chooseSilence(options: RequestOptions, lastRtt: number, meanRtt: number): number {
  const {gap = 0, silenceFactor = 0, minWait = 0, followsReplies} = options
  return followsReplies ? gap + meanRtt : Math.max(gap, silenceFactor * lastRtt, minWait - lastRtt)
}

/** A server reports missing responders with status 503 and an empty body (ADR-4). */
const isNoResponders = ({data, headers}: Message): boolean =>
  data.length === 0 && headers?.[0]?.[0] === 'Status' && headers[0][1] === '503'

function noResponders({subject}: Outgoing): CliError {
  return new IncompleteAnswer(`No responders are available on "${subject}"`, {
    exitCode: ExitCode.NoResponders,
    kind: 'no reply',
    hint: 'no subscriber of that subject can be reached; to start a responder, run `nats reply SUBJECT TEXT`',
  })
}

function incomplete(
  {subject}: Outgoing,
  {replies, untilEmpty}: RequestOptions,
  received: number,
  {flag, time}: Expired,
): CliError {
  if (received === 0) {
    return new IncompleteAnswer(`no reply on "${subject}" within ${time}`, {
      exitCode: ExitCode.Timeout,
      kind: 'no reply',
      hint: 'raise --timeout to wait longer',
    })
  }

  const missing = untilEmpty
    ? `${received === 1 ? '1 reply' : `${number(received)} replies`} but no empty one`
    : `only ${number(received)} of ${number(replies)} replies`
  return new IncompleteAnswer(`${missing} arrived on "${subject}" within ${time}`, {
    exitCode: ExitCode.Partial,
    kind: 'no reply',
    hint: `raise ${flag} to wait longer`,
  })
}
