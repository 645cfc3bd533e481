import type {Msg} from '@nats-io/nats-core'
import type {KeyPair} from '@nats-io/nkeys'
import {CliError, describeError} from '../../../core/base/errors.ts'
import type {Grant} from './grant.ts'
import type {Issuer} from './issuer.ts'
import {describeClient, elapsedSince, type LoginRecord} from './login.ts'
import {type OpenedRequest, openRequest} from './request.ts'
import type {CalloutRequest} from './response.ts'

export type Service = {
  issuer: Issuer
  xkeys: KeyPair[]
  /** Unless the grant has one. */
  account: string | undefined
  /** Rejects to refuse the client. */
  decide(request: CalloutRequest): Promise<Grant>
}

/**
 * Answers a request of a server. Every failure refuses the client.
 *
 * @throws if it cannot be read, or the response cannot be signed
 */
export async function answer(message: Msg, service: Service): Promise<LoginRecord> {
  const started = performance.now()
  const opened = openRequest(message, service.xkeys)
  const client = describeClient(opened.request)

  const {verdict, account} = await admit(opened, client.user, service).catch((error) => ({
    verdict: {error: describeError(error).message},
    account: undefined,
  }))
  message.respond(opened.seal(service.issuer.signResponse(opened, verdict)))

  const elapsed = elapsedSince(started)
  if ('jwt' in verdict) return {...client, verdict: 'admitted', account, elapsed}
  return {...client, verdict: 'refused', elapsed, reason: verdict.error}
}

async function admit(opened: OpenedRequest, user: string, service: Service) {
  const {account = service.account, name = user, ...grant} = await service.decide(opened.request)
  if (!account) throw new CliError('neither --account nor the command names an account')
  return {verdict: {jwt: service.issuer.signUser(opened, {...grant, account, name})}, account}
}
