import {hash} from 'node:crypto'
import {fromPublic, type KeyPair} from '@nats-io/nkeys'
import {CliError} from '#core/base/errors.ts'
import {isObject, type Json, toJson, tryJson} from '#core/base/json.ts'
import type {Claims, Import, Type} from './claims.ts'
import {kindOfKey} from './nkeys.ts'

/** A JWT begins with `eyJ`, which is `{"` in base64. Incomplete ones match too. */
const JWT = /\beyJ[\w-]*(?:\.[\w-]*)*/
/** Length of the longest account JWT that servers accept. */
const MAX_LENGTH = 2 ** 20
const ALGORITHM = 'ed25519-nkey'
const VERSION = 2
const SIGNATURE_BYTES = 64

/** For each type of JWT: the types of keys that can sign it, and the type of the key in `sub`. */
const KEYS: {[type in Type]: {signer: string[]; subject?: string}} = {
  operator: {signer: ['operator'], subject: 'operator'},
  account: {signer: ['operator', 'account'], subject: 'account'},
  user: {signer: ['account'], subject: 'user'},
  activation: {signer: ['account', 'operator'], subject: 'account'},
  authorization_request: {signer: ['server']},
  authorization_response: {signer: ['account']},
}

/**
 * Reads the first NATS JWT in a text, of any version, and checks its signature.
 *
 * @param where the name of the text in errors
 * @param type the required type of JWT
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: each check relies on the earlier ones
export function readJwt<T>(
  text: string,
  where: string,
  type?: Type,
): {jwt: string; claims: Claims<T>} {
  const fail = (why: string) => new CliError(`${where}: ${why}`)
  const [jwt] = JWT.exec(text) ?? []
  if (jwt === undefined) throw fail('no JWT found')
  if (jwt.length > MAX_LENGTH) throw fail('the JWT is too large')

  const parts = jwt.split('.')
  const [, payload, encodedSignature] = parts
  if (payload === undefined || encodedSignature === undefined || parts.length > 3) {
    throw fail(`the JWT is incomplete: it has ${parts.length} of 3 parts`)
  }

  const [head, claims] = parts.slice(0, 2).map(decodePart)
  if (head === undefined || claims === undefined) throw fail('the JWT is damaged')
  if (!isObject(head) || !isObject(claims) || !isObject(claims.nats)) {
    throw fail('it is not a NATS JWT')
  }
  if (head.alg !== ALGORITHM && head.alg !== 'ed25519') {
    throw fail(`the JWT is signed by ${JSON.stringify(head.alg)}, not by ${ALGORITHM}`)
  }
  if (Number(claims.nats.version) > VERSION) {
    throw fail(
      `the JWT has version ${claims.nats.version}, but this release supports only versions up to ${VERSION}`,
    )
  }

  const found = (isVersion1(claims) ? claims.type : claims.nats.type) as Type
  if (!Object.hasOwn(KEYS, found)) {
    throw fail(`the JWT has the unknown type ${JSON.stringify(found)}`)
  }
  if (type !== undefined && found !== type) {
    throw fail(`it is the JWT of an ${found}, not of an ${type}`.replaceAll('an user', 'a user'))
  }

  const {signer, subject} = KEYS[found]
  if (subject !== undefined && kindOfKey(String(claims.sub)) !== subject) {
    throw fail(`the JWT does not contain the public key of its ${subject}`)
  }
  if (!signer.includes(kindOfKey(String(claims.iss)) ?? '')) {
    throw fail('the JWT is signed with the wrong type of key')
  }

  const signed = isVersion1(claims) ? payload : parts.slice(0, 2).join('.')
  const signature = Buffer.from(encodedSignature, 'base64url')
  if (
    signature.length !== SIGNATURE_BYTES ||
    !fromPublic(String(claims.iss)).verify(Buffer.from(signed), signature)
  ) {
    throw fail('the signature of the JWT is not valid: the JWT was changed or is damaged')
  }

  return {jwt, claims: currentClaims(claims) as Claims<T>}
}

const decodePart = (part: string) => tryJson(Buffer.from(part, 'base64url').toString())

/** The claims of a JWT that `readJwt` has accepted, without conversion to the current version. */
export const readOriginalClaims = (jwt: string) => decodePart(jwt.split('.')[1] ?? '') as Claims

/**
 * Signs claims, and replaces their `jti`, `iat` and `iss`. Limits above 2^53 stay exact, unlike
 * with the NATS library.
 *
 * @param earliest `iat` is now or this time (seconds since 1970), whichever is later
 */
export function signJwt<T>({jti: _, ...claims}: Claims<T>, signer: KeyPair, earliest = 0): string {
  const signed = {
    ...claims,
    iat: Math.max(Math.floor(Date.now() / 1000), earliest),
    iss: signer.getPublicKey(),
    nats: {...claims.nats, version: VERSION},
  }

  const jti = hash('sha512-256', toJson(signed))
  const encode = (value: object) => Buffer.from(toJson(value)).toString('base64url')
  const text = `${encode({typ: 'JWT', alg: ALGORITHM})}.${encode({jti, ...signed})}`
  const jwt = `${text}.${Buffer.from(signer.sign(Buffer.from(text))).toString('base64url')}`
  if (jwt.length <= MAX_LENGTH) return jwt
  throw new CliError(`the JWT of ${claims.name} would be larger than 1 MiB, which servers reject`)
}

/** Whether a JWT has become valid and has not expired. Servers reject others. */
export function isCurrent({nbf = 0, exp}: Claims): boolean {
  const now = Date.now() / 1000
  return nbf <= now && (!exp || now < exp)
}

/** In version 1 the signature covers only the claims. */
const isVersion1 = (claims: Json): boolean => typeof claims.type === 'string'

/** Converts older claims, which servers still accept, to the current form. */
function currentClaims(claims: Json): Claims {
  const current = isVersion1(claims) ? fromVersion1(claims) : claims
  const {imports} = current.nats as {imports?: OldImport[]}
  if (!imports?.some(({to}) => to)) return current as Claims
  return {
    ...current,
    nats: {...(current.nats as Json), imports: imports.map(currentImport)},
  } as unknown as Claims
}

function fromVersion1({type, tags, issuer_account, ...claims}: Json): Json {
  const {max: _, type: kind, src, ...nats} = claims.nats as Json
  const movedIntoNats = {...(tags ? {tags} : {}), ...(issuer_account ? {issuer_account} : {})}
  const addresses = typeof src === 'string' ? {src: src.split(',').filter(Boolean)} : {}
  const user = type === 'user' ? {subs: -1, data: -1, payload: -1} : {}
  const activation = type === 'activation' ? {kind} : {}
  return {...claims, nats: {...user, ...activation, ...addresses, ...nats, ...movedIntoNats, type}}
}

type OldImport = Import & {to?: string}

/** `to` was the exported subject of a service, and the local prefix of a stream. */
function currentImport({to, ...imported}: OldImport): Import {
  if (!to || imported.local_subject) return imported
  const {subject, type} = imported
  return type === 'service'
    ? {...imported, subject: to, local_subject: subject}
    : {...imported, local_subject: `${to.replace(/\.$/, '')}.${subject}`}
}
