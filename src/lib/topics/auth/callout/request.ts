import type {Msg} from '@nats-io/nats-core'
import type {KeyPair} from '@nats-io/nkeys'
import {CliError, UsageError} from '#core/base/errors.ts'
import {toId} from '#core/base/key-ids.ts'
import {isPostQuantum} from '#core/base/key-text.ts'
import {textFlag} from '#core/flags/flags.ts'
import {readKey} from '../files.ts'
import {readJwt} from '../jwt/jwt.ts'
import {kindOfKey, requireSeed} from '../jwt/nkeys.ts'
import {refuseXWing} from '../jwt/post-quantum.ts'
import {findKey, ignoreBroken, listAccounts, listOperators} from '../store/store.ts'
import type {CalloutRequest} from './response.ts'

export const xkeyFlag = textFlag(
  'FILE',
  'Seed of the curve key, if requests are encrypted (default: those in the store)',
)

/** The keys that can decrypt requests. */
export async function loadXkeys(file: string | undefined): Promise<KeyPair[]> {
  if (file === undefined) {
    return listOperators(ignoreBroken)
      .flatMap((operator) => listAccounts(operator, ignoreBroken))
      .flatMap(({claims}) => claims.nats.authorization?.xkey ?? [])
      .flatMap((xkey) => findKey(xkey) ?? [])
  }

  const key = await readKey(file)
  if (kindOfKey(key.getPublicKey()) !== 'curve') throw new UsageError('--xkey is not a curve key')
  if (isPostQuantum(key.getPublicKey())) refuseXWing()
  requireSeed(key, 'decrypt')
  return [key]
}

/** A request of a server, with the encryption that its response uses, too. */
export type OpenedRequest = {
  request: CalloutRequest
  /** The public key of the configured issuer, or of the account with the callout. */
  issuer: string
  /** When the server stops waiting: seconds since 1970 on its clock, rounded down. */
  expires: number
  /** How many seconds the server waits, give or take one. */
  lifetime: number
  /** `seal` encrypts and `unseal` decrypts a response, if the request was encrypted. */
  seal(response: string): Uint8Array
  unseal(response: Uint8Array): string
}

/** Encrypted data begins with `xkv1` for X25519, and with `xkv2` for X-Wing. */
const readPrefix = (data: Uint8Array) => Buffer.from(data.subarray(0, 4)).toString()
const isSealed = (data: Uint8Array) => readPrefix(data) === 'xkv1'

/** @throws CliError if it cannot be decrypted, or no server has signed it */
export function openRequest({data, headers}: Msg, xkeys: KeyPair[]): OpenedRequest {
  if (readPrefix(data) === 'xkv2') {
    throw new CliError(
      'it is encrypted with X-Wing, which is not supported: give the callout an X25519 key as its xkey',
    )
  }

  const serverXkey = headers?.get('Nats-Server-Xkey') ?? ''
  const key = isSealed(data) ? xkeys.find((one) => tryOpen(one, data, serverXkey)) : undefined
  if (isSealed(data) && !key) {
    throw new CliError('it is encrypted for another key: give its seed with --xkey')
  }

  const unseal = (bytes: Uint8Array) =>
    Buffer.from((key && tryOpen(key, bytes, serverXkey)) ?? bytes).toString()
  const {claims} = readJwt<CalloutRequest>(unseal(data), 'the request', 'authorization_request')
  if (claims.iss !== claims.nats.server_id?.id) throw new CliError('it is not signed by its server')

  const iat = Number(claims.iat ?? 0)
  const exp = Number(claims.exp ?? Infinity)
  return {
    request: claims.nats,
    issuer: toId(claims.sub),
    expires: exp,
    // Both are rounded down, so they can be equal if the server waits less than a second.
    lifetime: exp === iat ? 1 : exp - iat,
    seal: (response) => key?.seal(Buffer.from(response), serverXkey) ?? Buffer.from(response),
    unseal,
  }
}

function tryOpen(key: KeyPair, data: Uint8Array, sender: string): Uint8Array | undefined {
  try {
    return key.open(data, sender) ?? undefined
  } catch {
    return undefined
  }
}

const TOKEN = '(token)'
const NO_USER = '(no user)'

/** Whether `nameClient` gives this name to many clients. */
export const isPlaceholder = (name: string): boolean => name === TOKEN || name === NO_USER

/** Names a client without its secrets: `client_info.user` can be a token. */
export function nameClient({connect_opts: login = {}}: CalloutRequest): string {
  if (typeof login.user === 'string' && login.user !== '') return login.user
  if (login.auth_token) return TOKEN
  return typeof login.nkey === 'string' && !login.jwt ? toId(login.nkey) : NO_USER
}
