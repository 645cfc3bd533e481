import type {Msg, NatsConnection, Subscription} from '@nats-io/nats-core'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {delay} from '#core/base/timer.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {encodeHeaders, fromMsg, type Message} from '#core/message/headers.ts'
import {createHeaderBlock} from '#core/message/outgoing.ts'
import {waitForOutput} from '#core/os/pipe-queue.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {encodedHeaders} from '#core/wire/internals.ts'
import type {Answerer, ResponderAnswer} from './answers.ts'
import {Backlog} from './backlog.ts'
import {serviceError} from './service.ts'

export type RespondOptions = {
  subject: string
  /** '' for none. */
  queue: string
  /** Number of replies; 0 for no limit. */
  count: number
  /** Maximum number of concurrent replies; further requests wait. */
  concurrent: number
  /** Maximum random delay before each reply, in milliseconds. */
  sleep?: number
  /** Stops receiving; pending requests are still answered. */
  signal: AbortSignal
  /** Leaves only a short time for pending replies. */
  interrupt: AbortSignal
  onReady(): void
  /** @param number the number of the request, starting at 0 */
  onRequest(request: Message, number: number): void
  /** The reply was sent after this time. `problem` is set if it reports an error. */
  onAnswered?(milliseconds: number, problem?: string): void
  reporter: Reporter
  /** No more requests are received. */
  onEnd(): void
}

/** Time for pending replies after `interrupt`. */
const GRACE_MS = 500

/**
 * Replies to requests.
 *
 * @returns whether all requests that had arrived were finished in time
 * @throws PermissionViolationError if the server refuses the subscription or a reply
 */
export const respond = (
  nc: NatsConnection,
  answer: Answerer,
  options: RespondOptions,
): Promise<boolean> => new Responder(nc, answer, options).run()

/** Requests wait in the backlog, from which up to `concurrent` are answered at a time. */
class Responder {
  private readonly nc: NatsConnection
  private readonly answer: Answerer
  private readonly options: RespondOptions
  private readonly backlog: Backlog
  private readonly running = new Set<Promise<void>>()
  /** Aborted when the time for pending replies is over. `expired` resolves then. */
  private readonly deadline: AbortSignal
  private readonly expired: Promise<void>
  /** The number of requests whose reply was begun. */
  private taken = 0
  /** Whether a reply failed after the deadline, whose signal kills the program of --command. */
  private hasKilledCommand = false
  /** Lets `take` continue if it waits because `concurrent` replies are running. */
  private onReplied = () => {}

  constructor(nc: NatsConnection, answer: Answerer, options: RespondOptions) {
    this.nc = nc
    this.answer = answer
    this.options = options
    this.backlog = new Backlog(nc, options.reporter)
    this.deadline = abortAfterGrace(options.interrupt)
    this.expired = new Promise((resolve) =>
      this.deadline.addEventListener('abort', () => resolve()),
    )
  }

  async run(): Promise<boolean> {
    const {backlog} = this
    const {signal, onEnd, reporter} = this.options
    signal.addEventListener('abort', onEnd)
    // With `count`, the server ends the subscription after that many messages. Those without a
    // reply subject are not answered, so a further subscription may be needed to reach the count.
    for (let isFirst = true; this.wantsMore; isFirst = false) await this.receive(isFirst)

    if (!signal.aborted) onEnd()
    await Promise.all(this.running)
    backlog.reportDropped()
    if (backlog.length > 0) reporter.inform(`Dropped ${counted(backlog.length, 'waiting request')}`)
    // A server that does not respond must not delay the end.
    await Promise.race([this.nc.flush(), this.expired])
    return !this.hasKilledCommand && backlog.length === 0
  }

  private get wantsMore(): boolean {
    const {signal, count} = this.options
    return !signal.aborted && (count === 0 || this.taken < count)
  }

  /** Subscribes, and answers requests until that subscription ends. */
  private async receive(isFirst: boolean): Promise<void> {
    const {signal, onReady} = this.options
    const subscription = this.subscribe()
    const drain = () => void ifSuccessful(subscription.drain())
    signal.addEventListener('abort', drain)
    void this.expired.then(() => subscription.unsubscribe())

    if (isFirst) {
      await this.nc.flush()
      // If the server has refused it, the loop below throws.
      if (!subscription.isClosed()) onReady()
    }

    for await (const msg of this.backlog.read(subscription)) {
      await waitForOutput(signal)
      if (this.deadline.aborted) break
      await this.take(msg)
    }
    signal.removeEventListener('abort', drain)
  }

  private subscribe(): Subscription {
    const {subject, queue, count} = this.options
    return this.nc.subscribe(subject, {
      queue: queue || undefined,
      // With a limit at the server, other members of the queue group get the remaining requests.
      max: count ? count - this.taken : undefined,
      callback: (error, msg) => void (error || this.backlog.add(msg)),
    })
  }

  /** Begins the reply to a request. Resolves when another one may begin. */
  private async take(msg: Msg): Promise<void> {
    const {backlog, running} = this
    const {onRequest, reporter, concurrent} = this.options
    const request = fromMsg(msg)
    if (!request.reply) {
      backlog.remove(msg)
      onRequest(request, this.taken)
      reporter.inform('not answered: the message has no reply subject')
      return
    }

    const replied = this.reply(request, this.taken, request.reply)
    // If the reply was ready at once, nats.js has queued a microtask that writes it to the socket.
    // Let that run first, so that showing the request does not delay the reply.
    await undefined
    onRequest(request, this.taken++)

    const done = replied.then((problem) => {
      running.delete(done)
      backlog.remove(msg)
      if (problem) reporter.inform(problem)
      this.onReplied()
    })
    running.add(done)
    if (running.size < concurrent) return

    // Wait until one reply ends. `Promise.race(running)` would do that too, but each such race
    // stays in memory until its slowest request ends.
    await new Promise<void>((resolve) => {
      this.onReplied = resolve
    })
  }

  /** Sends the reply, and returns the problem if there is one. */
  private async reply(
    request: Message,
    number: number,
    inbox: string,
  ): Promise<string | undefined> {
    const {nc, deadline} = this
    const {sleep, signal, onAnswered} = this.options
    const begun = performance.now()
    try {
      if (sleep) await delay(Math.random() * sleep, signal).catch(() => {})
      const result = this.answer(request, number, deadline)
      const answer = result instanceof Promise ? await result : result
      const {data, block, problem} = sendable(answer, inbox, getServerInfo(nc).max_payload)
      nc.publish(inbox, data, {headers: encodedHeaders(block)})
      onAnswered?.(performance.now() - begun, problem)
      if (!problem || !deadline.aborted) return problem

      this.hasKilledCommand = true
      return `Killed the command of request #${number} on "${request.subject}"`
    } catch (error) {
      return (error as Error).message
    }
  }
}

function abortAfterGrace(interrupt: AbortSignal): AbortSignal {
  const deadline = new AbortController()
  interrupt.addEventListener('abort', () => setTimeout(() => deadline.abort(), GRACE_MS).unref())
  return deadline.signal
}

/** Replaces a reply that is too large with an error, so that the requester does not wait for it. */
function sendable({data, headers, problem}: ResponderAnswer, reply: string, limit: number) {
  try {
    return {data, block: createHeaderBlock({subject: reply, data, headers}, limit), problem}
  } catch (error) {
    const {message} = error as Error
    return {block: encodeHeaders(serviceError(500, message)), problem: message}
  }
}
