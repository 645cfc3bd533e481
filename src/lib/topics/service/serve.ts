import {hostname} from 'node:os'
import {type NatsConnection, nuid} from '@nats-io/nats-core'
import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import type {HeaderList, Message} from '#core/message/headers.ts'
import {dateTime} from '#core/output/human.ts'
import type {Answerer, ResponderAnswer} from './answers.ts'
import {type RespondOptions, respond} from './responder.ts'
import {announce, Endpoint, SERVICE_GROUP} from './service.ts'

type ServeOptions = Pick<
  RespondOptions,
  'concurrent' | 'sleep' | 'signal' | 'interrupt' | 'reporter' | 'onEnd'
> & {
  name: string
  /** Each listens on `NAME.ENDPOINT`. */
  endpoints: string[]
  answer: Answerer
  onReady(id: string, endpoints: Endpoint[]): void
  onRequest(request: Message): void
}

const VERSION = '1.0.0'

/** @throws UsageError for an invalid name of a service or endpoint (ADR-32) */
export function checkServiceName(what: string, name: string): string {
  if (/^[\w-]{1,255}$/.test(name)) return name
  throw new UsageError(
    `${what} ${quote(name)} is not a valid name`,
    'a name may contain letters, digits, dashes and underscores',
  )
}

/**
 * Runs an instance of a service.
 *
 * @throws PermissionViolationError if the server refuses a subscription or a reply
 */
export async function serve(nc: NatsConnection, options: ServeOptions): Promise<void> {
  const {name, answer, concurrent, sleep, signal, interrupt, onRequest, reporter} = options
  const id = nuid.next()
  const endpointsWithData = options.endpoints.map((endpoint) => {
    const subject = `${name}.${endpoint}`
    const data = {total_payload: 0}
    return {data, endpoint: new Endpoint({name: endpoint, subject}, () => data)}
  })

  const endpoints = endpointsWithData.map(({endpoint}) => endpoint)
  let unreadyCount = endpointsWithData.length
  let stopAnnouncing: (() => Promise<void>) | undefined

  const onEndpointReady = () => {
    if (--unreadyCount > 0) return

    const description = `NATS CLI Demo Service (${name})`
    stopAnnouncing = announce(
      nc,
      {name, id, version: VERSION, description, metadata: {host: hostname()}},
      endpoints,
    )
    options.onReady(id, endpoints)
  }

  signal.addEventListener('abort', () => {
    options.onEnd()
    void stopAnnouncing?.()
  })

  await Promise.all(
    endpointsWithData.map(({endpoint, data}) =>
      respond(nc, withIdentity(answer, {ConnectedUrl: `nats://${nc.getServer()}`, Handler: id}), {
        subject: endpoint.subject,
        queue: SERVICE_GROUP,
        count: 0,
        concurrent,
        sleep,
        signal,
        interrupt,
        onReady: onEndpointReady,
        onRequest(request) {
          data.total_payload += request.data.length
          onRequest(request)
        },
        onAnswered: (milliseconds, problem) => endpoint.count(milliseconds, problem),
        reporter,
        // The listener above calls `options.onEnd` once for all endpoints.
        onEnd() {},
      }),
    ),
  )
}

/** Adds headers that identify the instance and its host. */
function withIdentity(answer: Answerer, identity: {[header: string]: string}): Answerer {
  return (request, count, signal) => {
    const addHeaders = (reply: ResponderAnswer): ResponderAnswer => {
      const own: HeaderList = [
        ...Object.entries(identity),
        ['Timestamp', dateTime(new Date())],
        ['Subject', request.subject],
      ]
      return {...reply, headers: [...own, ...(reply.headers ?? [])]}
    }

    const reply = answer(request, count, signal)
    return reply instanceof Promise ? reply.then(addHeaders) : addHeaders(reply)
  }
}
