import type {KeyPair} from '@nats-io/nkeys'
import type {Json} from '#core/base/json.ts'
import {signJwt} from '../jwt/jwt.ts'

/** Servers send the requests of an auth callout here, in the account of the callout (ADR-26). */
export const CALLOUT_SUBJECT = '$SYS.REQ.USER.AUTH'

/** The field `nats` of a request. */
export type CalloutRequest = Json & {
  /** The key that the user JWT of the response must have. */
  user_nkey: string
  server_id: Json & {id: string}
  client_info?: Json
  connect_opts?: Json
}

export const UNLIMITED_USER = {subs: -1, data: -1, payload: -1}

/**
 * Admits a client with a user JWT, or refuses it with a reason that the server publishes.
 *
 * @param account the public key of the account, if `issuer` is one of its signing keys
 */
export function signResponse(
  {user_nkey, server_id}: CalloutRequest,
  verdict: {jwt: string} | {error: string},
  issuer: KeyPair,
  account = issuer.getPublicKey(),
): string {
  const issuer_account = account === issuer.getPublicKey() ? undefined : account
  const nats = {type: 'authorization_response' as const, issuer_account, ...verdict}
  return signJwt({iss: issuer.getPublicKey(), sub: user_nkey, aud: server_id.id, nats}, issuer)
}
