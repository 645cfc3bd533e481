import type {Msg} from '@nats-io/nats-core'
import type {KeyPair} from '@nats-io/nkeys'
import {CliError, describeError} from '#core/base/errors.ts'
import type {Backlog} from './backlog.ts'
import type {Grant} from './grant.ts'
import type {Issuer} from './issuer.ts'
import {describeClient, elapsedSince, type LoginRecord} from './login.ts'
import {type OpenedRequest, openRequest} from './request.ts'
import type {CalloutRequest} from './response.ts'

export type Service = {
  issuer: Issuer
  xkeys: KeyPair[]
  backlog: Backlog
  /** Unless the grant has one. */
  account: string | undefined
  /** Rejects to refuse the client. */
  decide(request: CalloutRequest): Promise<Grant>
}

const EXPIRED = 'the request has expired: the server no longer waits for an answer'

/**
 * Answers a request of a server, unless it has expired. Every failure refuses the client.
 *
 * @throws if it cannot be read, or the response cannot be signed
 */
export async function answer(message: Msg, service: Service): Promise<LoginRecord> {
  const started = performance.now()
  const opened = openRequest(message, service.xkeys)
  const client = describeClient(opened.request)
  if (service.backlog.hasExpired(opened)) return {...client, verdict: 'refused', reason: EXPIRED}

  const {verdict, account} = await admit(opened, client.user, service).catch((error) => ({
    verdict: {error: describeError(error).message},
    account: undefined,
  }))
  message.respond(opened.seal(service.issuer.signResponse(opened, verdict)))

  const elapsed = elapsedSince(started)
  if ('error' in verdict) return {...client, verdict: 'refused', elapsed, reason: verdict.error}

  const isLate = elapsed / 1e9 > opened.lifetime + 1
  if (isLate) return {...client, verdict: 'refused', elapsed, reason: EXPIRED}
  return {...client, verdict: 'admitted', account, elapsed}
}

async function admit(opened: OpenedRequest, user: string, service: Service) {
  const {account = service.account, name, ...grant} = await service.decide(opened.request)
  if (!account) throw new CliError('no account was given by --account or by the command')

  const named = {...grant, account, name: name ?? user, isNamedByProgram: name !== undefined}
  return {verdict: {jwt: service.issuer.signUser(opened, named)}, account}
}
