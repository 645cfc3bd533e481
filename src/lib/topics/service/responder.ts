import {setMaxListeners} from 'node:events'
import type {NatsConnection} from '@nats-io/nats-core'
import {UsageError} from '#core/base/errors.ts'
import {delay} from '#core/base/timer.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {addMissingHeaders, type BodyEncoder, withoutBodyHeaders} from '#core/message/encoding.ts'
import {
  encodeHeaders,
  fromMsg,
  type HeaderList,
  type Message,
  parseHeaders,
} from '#core/message/headers.ts'
import {createHeaderBlock} from '#core/message/outgoing.ts'
import {runProgram, splitCommand, toVariables} from '#core/message/program.ts'
import {compileBodyTemplate, compileHeaders, compileTemplate} from '#core/message/templates.ts'
import {waitForOutput} from '#core/os/pipe-queue.ts'
import {counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {encodedHeaders} from '#core/wire/internals.ts'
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
export async function respond(
  nc: NatsConnection,
  answer: Answerer,
  options: RespondOptions,
): Promise<boolean> {
  const {subject, queue, count, concurrent, sleep, signal, interrupt, onRequest, reporter} = options
  const deadline = new AbortController()
  // Each running request listens to them. Node warns about more than ten listeners.
  setMaxListeners(0, signal, deadline.signal)
  signal.addEventListener('abort', options.onEnd)
  interrupt.addEventListener('abort', () => setTimeout(() => deadline.abort(), GRACE_MS).unref())

  // A server that does not respond must not delay the end.
  const expired = new Promise<void>((resolve) =>
    deadline.signal.addEventListener('abort', () => resolve()),
  )

  let isFinished = true

  /** Sends the reply, and returns the problem if there is one. */
  const respondTo = async (
    request: Message,
    number: number,
    reply: string,
  ): Promise<string | undefined> => {
    const begun = performance.now()
    try {
      if (sleep) await delay(Math.random() * sleep, signal).catch(() => {})
      const result = answer(request, number, deadline.signal)
      const {data, block, problem} = sendable(
        result instanceof Promise ? await result : result,
        reply,
        getServerInfo(nc).max_payload,
      )
      nc.publish(reply, data, {headers: encodedHeaders(block)})
      options.onAnswered?.(performance.now() - begun, problem)
      if (!problem || !deadline.signal.aborted) return problem

      isFinished = false
      return `Killed the command of request #${number} on "${request.subject}"`
    } catch (error) {
      return (error as Error).message
    }
  }

  const backlog = new Backlog(nc, reporter)
  const running = new Set<Promise<void>>()
  let onDone = () => {}
  let number = 0
  let ready = false

  while (!signal.aborted && (count === 0 || number < count)) {
    // The server ends the subscription after this many requests, so that other members of the queue
    // group get the rest.
    const subscription = nc.subscribe(subject, {
      queue: queue || undefined,
      max: count ? count - number : undefined,
      callback: (error, msg) => void (error || backlog.add(msg)),
    })
    const stop = () => void subscription.drain().catch(() => {})
    signal.addEventListener('abort', stop)
    void expired.then(() => subscription.unsubscribe())
    if (!ready) await nc.flush()

    // If the server has refused it, the loop below throws.
    if (!ready && !subscription.isClosed()) options.onReady()
    ready = true
    for await (const msg of backlog.read(subscription)) {
      await waitForOutput(signal)
      if (deadline.signal.aborted) break

      const request = fromMsg(msg)
      if (!request.reply) {
        backlog.remove(msg)
        onRequest(request, number)
        reporter.inform('not answered: the message has no reply subject')
        continue
      }

      const responded = respondTo(request, number, request.reply)
      // Send the reply before showing the request.
      await undefined
      onRequest(request, number++)

      const done = responded.then((problem) => {
        running.delete(done)
        backlog.remove(msg)
        if (problem) reporter.inform(problem)
        onDone()
      })
      running.add(done)
      // Each race of `running` would stay in memory until its slowest request ends.
      if (running.size >= concurrent) {
        await new Promise<void>((resolve) => {
          onDone = resolve
        })
      }
    }

    signal.removeEventListener('abort', stop)
  }

  if (!signal.aborted) options.onEnd()
  await Promise.all(running)
  backlog.reportDropped()
  if (backlog.length > 0) reporter.inform(`Dropped ${counted(backlog.length, 'waiting request')}`)
  await Promise.race([nc.flush(), expired])
  return isFinished && backlog.length === 0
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

/** Without a body and a command, the request is returned. */
type AnswerOptions = {
  body?: string
  command?: string
  echo?: boolean
  header?: string[]
  encoder?: BodyEncoder
}

export type ResponderAnswer = {
  data: Uint8Array
  headers?: HeaderList
  /** For the user of `nats reply`. */
  problem?: string
}

/** @param signal stops a command */
export type Answerer = (
  request: Message,
  count: number,
  signal: AbortSignal,
) => ResponderAnswer | Promise<ResponderAnswer>

/** Maximum number of commands that run at the same time. */
export const MAX_COMMANDS = 16

/**
 * Compiles the templates for replies.
 *
 * @throws UsageError for invalid or contradicting options
 */
export function compileAnswer(options: AnswerOptions, reporter: Reporter): Answerer {
  return encodeAnswers(compileBody(options, reporter), options.encoder)
}

function compileBody(
  {body, command, echo, header, encoder}: AnswerOptions,
  reporter: Reporter,
): Answerer {
  if (body !== undefined && (command !== undefined || echo)) {
    throw new UsageError(
      `a body and --${echo ? 'echo' : 'command'} contradict each other`,
      'give one of them',
    )
  }

  const own = compileHeaders(parseHeaders(header), {templates: true, inReply: true})
  if (command !== undefined) return compileCommand(command, own)
  if (body === undefined) {
    return (request, count) => ({
      data: request.data,
      headers: [
        ['NATS-Reply-Counter', String(count)],
        ...(encoder ? withoutBodyHeaders(request.headers) : (request.headers ?? [])),
        ...(own.render({count, request}) ?? []),
      ],
    })
  }

  const template = compileBodyTemplate(reporter, body, {inReply: true})
  return (request, count) => ({
    data: Buffer.from(template.render({count, request})),
    headers: own.render({count, request}),
  })
}

/**
 * Converts the bodies of replies for --encode. If that fails, the reply reports an error, so that
 * nobody waits.
 */
function encodeAnswers(answer: Answerer, encoder: BodyEncoder | undefined): Answerer {
  if (!encoder) return answer

  const encode = (reply: ResponderAnswer, {subject}: Message): ResponderAnswer => {
    if (reply.problem) return reply

    const headers = addMissingHeaders(reply.headers ?? [], encoder.headers)
    try {
      return {headers, data: encoder.encode(reply.data, subject, headers)}
    } catch (error) {
      const {message} = error as Error
      return {
        data: Buffer.alloc(0),
        headers: serviceError(500, 'the reply could not be encoded'),
        problem: message,
      }
    }
  }

  return (request, count, signal) => {
    const reply = answer(request, count, signal)
    return reply instanceof Promise
      ? reply.then((found) => encode(found, request))
      : encode(reply, request)
  }
}

/**
 * The command line is split before templates are filled in, so that a message can neither add
 * arguments nor select the program.
 */
function compileCommand(command: string, own: ReturnType<typeof compileHeaders>): Answerer {
  const [program, ...words] = splitCommand(command, '--command') as [string, ...string[]]
  if (program.includes('{{')) {
    throw new UsageError('--command: the program itself cannot be a template')
  }

  const args = words.map((word) => compileTemplate(word, '--command', {inReply: true}))
  return async (request, count, signal) => {
    const values = {count, request}
    const argv = [program, ...args.map((arg) => arg.render(values))]
    const {stdout, failure} = await runProgram(argv, request.data, {
      env: toVariables(request),
      signal,
    })
    const headers = own.render(values)
    if (!failure) return {data: stdout, headers}

    // Do not reveal the command line.
    const error = serviceError(500, `the command failed: ${failure}`)
    return {
      data: Buffer.alloc(0),
      headers: [...(headers ?? []), ...error],
      problem: `${program}: ${failure}`,
    }
  }
}
