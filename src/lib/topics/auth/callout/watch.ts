import type {Msg} from '@nats-io/nats-core'
import type {KeyPair} from '@nats-io/nkeys'
import {describeError} from '#core/base/errors.ts'
import {tryJson} from '#core/base/json.ts'
import {ID_AFTER_TYPE} from '#core/base/key-text.ts'
import {delay} from '#core/base/timer.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {fitToModel} from '#core/system-api/conform.ts'
import type {AuthorizationResponseClaims} from '../jwt/claims.ts'
import {readJwt} from '../jwt/jwt.ts'
import {findClaimsOrigin} from '../show/explain.ts'
import {describeClient, elapsedSince, type LoginRecord} from './login.ts'
import {type OpenedRequest, openRequest} from './request.ts'

/*
 * A login through an auth callout has up to three messages: the request of the server, the response
 * of the service, and an event if the server refuses the client. No event says that a client was
 * admitted. So after a response, the watcher waits for a refusal before it reports the login.
 */

/** Servers publish here, in the account of the callout, why they refused a client. */
export const REFUSAL_SUBJECT = '$SYS.ACCOUNT.CLIENT.AUTH.ERR'
export const RESPONSE_SUBJECT = '$SYS._INBOX.>'

/** A server that rejects a response says so within this time, unless it looks for the account. */
const REFUSAL_WAIT_MS = 500
/** Longer than servers wait for a service. */
const MAX_WAIT_MS = 30_000
/** Enough for the verdicts of a server with the default timeout. */
export const MAX_CLOSE_MS = 3500
const POLL_MS = 50

const NO_ANSWER = 'no answer in time'
const NOT_ACCEPTED = 'the service answered, but the server did not accept that in time'
const PUSH_HINT = 'the servers may not have the account or its key: nats auth account push'
const WRONG_KEY_HINT = 'sign with the key of `issuer`, or of the account of the callout'
const NO_ENVELOPE_HINT = 'wrap the user JWT in an authorization response'
const WRONG_AUDIENCE_HINT = '`aud` of the response has to be server_id.id'
/** Only operator mode names an account by its key. */
const UNKNOWN_KEY = new RegExp(`No valid account "A${ID_AFTER_TYPE}"`, 'i')

/** The hint for a reason that contains this text. Server 2.15.4 has changed the words of two. */
const HINTS: [reason: string, hint: string][] = [
  [NO_ANSWER, 'start the service, or make it faster; it needs a user that bypasses the callout'],
  [NOT_ACCEPTED, PUSH_HINT],
  ['service returned an error', 'the service refused the client; see its log'],
  ['no reason supplied', 'the reply of the service is empty; it has to be a signed response'],
  ['Not an authorization request claim', NO_ENVELOPE_HINT],
  ['Not authorization response claim', NO_ENVELOPE_HINT],
  ['Wrong issuer', WRONG_KEY_HINT],
  ['signing key is unknown', WRONG_KEY_HINT],
  ['Expected authorized user of', '`sub` of the user JWT has to be user_nkey of the request'],
  ['Audience must be a server public key', WRONG_AUDIENCE_HINT],
  ['must be a server ID', WRONG_AUDIENCE_HINT],
  ['user JWT issuer', PUSH_HINT],
  ['No valid account', '`aud` of the user JWT has to be the name of an account of the server'],
  ['not permitted as valid account', 'allow it with `nats auth account edit --callout-account`'],
]

/** @param given the reason in a refusal, which is empty if the server has stopped waiting */
export function explainReason(given: string): {reason: string; hint?: string} {
  const reason = given || NO_ANSWER
  if (UNKNOWN_KEY.test(reason)) return {reason, hint: PUSH_HINT}

  const [, hint] = HINTS.find(([part]) => reason.toLowerCase().includes(part.toLowerCase())) ?? []
  return {reason, hint}
}

/** The fields that are read from a refusal, with their defaults. */
const REFUSAL_MODEL = {server: {id: ''}, client: {id: 0, host: ''}, reason: ''}

type PendingLogin = {
  opened: OpenedRequest
  /** Its verdict is provisional. `elapsed` is undefined until the response arrives. */
  login: LoginRecord
  /** The subject of the response. */
  reply: string
  /** When the request arrived, as a value of `performance.now()`. */
  started: number
  /** Reports the login if no further message arrives. */
  timer: NodeJS.Timeout
}

type LoginOutput = {report(login: LoginRecord): void; reporter: Reporter}

/** Combines the request, the response and the refusal of each login. */
export class LoginWatcher {
  /** By server and connection. */
  private readonly pending = new Map<string, PendingLogin>()
  private readonly shownErrors = new Set<string>()
  private readonly xkeys: KeyPair[]
  private readonly output: LoginOutput

  constructor(xkeys: KeyPair[], output: LoginOutput) {
    this.xkeys = xkeys
    this.output = output
  }

  onRequest(message: Msg): void {
    try {
      const opened = openRequest(message, this.xkeys)
      const key = `${opened.request.server_id.id} ${opened.request.client_info?.id}`
      // An earlier login of this connection would otherwise leave its timer running.
      if (this.pending.has(key)) this.finish(key)
      this.pending.set(key, {
        opened,
        login: {...describeClient(opened.request), verdict: 'unknown'},
        reply: message.reply ?? '',
        started: performance.now(),
        timer: setTimeout(() => this.finish(key), MAX_WAIT_MS),
      })
    } catch (error) {
      const text = `Cannot read a request, so only a refusal is shown: ${describeError(error).message}`
      if (!this.shownErrors.has(text)) this.output.reporter.inform(text)
      this.shownErrors.add(text)
    }
  }

  onResponse({subject, data}: Msg): void {
    const [key, pendingLogin] = [...this.pending].find(([, {reply}]) => reply === subject) ?? []
    if (!key || !pendingLogin || pendingLogin.login.elapsed !== undefined) return

    Object.assign(pendingLogin.login, readResponse(pendingLogin.opened.unseal(data)))
    pendingLogin.login.elapsed = elapsedSince(pendingLogin.started)
    clearTimeout(pendingLogin.timer)
    pendingLogin.timer = setTimeout(() => this.finish(key), timeForRefusal(pendingLogin))
  }

  onRefusal(message: Msg): void {
    const {server, client, reason} = fitToModel(tryJson(message.string()), REFUSAL_MODEL)
    const key = `${server.id} ${client.id}`
    const pendingLogin = this.pending.get(key)
    // An empty reason means a timeout, which can also follow a response that admits the client.
    const given =
      reason === '' && pendingLogin?.login.verdict === 'admitted' ? NOT_ACCEPTED : reason
    const refusal = {verdict: 'refused' as const, ...explainReason(given)}
    if (!pendingLogin) {
      // The user in the event can be a token.
      const time = new Date().toISOString()
      this.output.report({time, user: `(connection ${client.id})`, host: client.host, ...refusal})
      return
    }

    Object.assign(pendingLogin.login, refusal)
    pendingLogin.login.elapsed ??= elapsedSince(pendingLogin.started)
    this.finish(key)
  }

  /** Waits a little for the verdicts on the clients that the service has admitted so far. */
  async settle(): Promise<void> {
    const end = performance.now() + MAX_CLOSE_MS
    const keys = [...this.pending].flatMap(([key, {login}]) =>
      login.verdict === 'admitted' ? key : [],
    )
    while (keys.some((key) => this.pending.has(key)) && performance.now() < end) {
      await delay(POLL_MS)
    }
  }

  /** Reports the logins that are not finished. */
  close(): void {
    for (const [key, {login}] of this.pending) {
      // The server may still refuse it.
      if (login.verdict === 'admitted') login.verdict = 'unknown'
      this.finish(key)
    }
  }

  private finish(key: string): void {
    const {login, timer} = this.pending.get(key)!
    clearTimeout(timer)
    this.pending.delete(key)
    this.output.report(login)
  }
}

/**
 * How many milliseconds to wait for a refusal after the response. In operator mode, where clients
 * send a JWT, a server may look for an unknown account until the request expires.
 */
function timeForRefusal({opened, login, started}: PendingLogin): number {
  if (login.verdict !== 'admitted' || !opened.request.connect_opts?.jwt) return REFUSAL_WAIT_MS
  const left = started + (opened.lifetime + 1) * 1000 - performance.now()
  return Math.min(Math.max(left, REFUSAL_WAIT_MS), MAX_WAIT_MS)
}

function readResponse(text: string): Partial<LoginRecord> {
  try {
    const {error, jwt = ''} = readJwt<AuthorizationResponseClaims>(text, 'the response').claims.nats
    if (error) return {verdict: 'refused', reason: error}

    const {claims} = readJwt(jwt, 'the user in the response')
    const key = claims.nats.issuer_account ?? claims.iss
    return {
      verdict: 'admitted',
      account: findClaimsOrigin(claims).signer.account ?? claims.aud ?? key,
    }
  } catch (error) {
    return {verdict: 'refused', reason: describeError(error).message}
  }
}
