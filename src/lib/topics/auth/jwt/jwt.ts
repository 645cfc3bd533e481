import {hash} from 'node:crypto'
import {fromPublic, type KeyPair} from '@nats-io/nkeys'
import {CliError, UsageError} from '#core/base/errors.ts'
import {isObject, type Json, toJson, tryJson} from '#core/base/json.ts'
import {isPostQuantumId, nameAlgorithm, toId} from '#core/base/key-ids.ts'
import {isPostQuantum} from '#core/base/key-text.ts'
import {verifyMlDsa} from '#core/base/ml-dsa.ts'
import {type Claims, getIdentityKey, type Import, type Type} from './claims.ts'
import {kindOfKey} from './nkeys.ts'
import {convertKeys, separateKeys, type WholeKeys} from './whole-keys.ts'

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

/** A JWT that was read. whole-keys.ts explains why `claims` has only the IDs of post-quantum keys. */
export type ReadJwt<T> = {
  jwt: string
  claims: Claims<T>
  wholeKeys: WholeKeys
  /** False if the signer is post-quantum, and its whole key is unknown. */
  isVerified: boolean
}

export const NOT_VERIFIED =
  'the signature was not checked, because the store lacks the post-quantum key that made it'

/**
 * Reads the first NATS JWT in a text, of any version, and checks its signature.
 *
 * @param where the name of the text in errors
 * @param type the required type of JWT
 * @param signers has the whole key of a post-quantum signer, unless the JWT itself has it
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: each check relies on the earlier ones
export function readJwt<T>(
  text: string,
  where: string,
  type?: Type,
  signers?: Pick<WholeKeys, 'get'>,
): ReadJwt<T> {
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
  const algorithm = nameAlgorithm(String(claims.iss)) ?? ALGORITHM
  if ((head.alg === 'ed25519' ? ALGORITHM : head.alg) !== algorithm) {
    throw fail(`the JWT is signed by ${JSON.stringify(head.alg)}, not by ${algorithm}`)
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

  const {claims: current, wholeKeys} = separateKeys(currentClaims(claims))
  if (!hasOwnKeys(current, wholeKeys)) throw fail(`the JWT lacks a public key of its ${found}`)

  const key = findIssuerKey(current, wholeKeys, signers)
  const signed = Buffer.from(isVersion1(claims) ? payload : parts.slice(0, 2).join('.'))
  const signature = Buffer.from(encodedSignature, 'base64url')
  const hasOwnSigner = found === 'operator' || found === 'authorization_request'
  if (key === undefined ? hasOwnSigner : !isSignedBy(key, signed, signature)) {
    throw fail('the signature of the JWT is not valid: the JWT was changed or is damaged')
  }

  return {jwt, claims: current as Claims<T>, wholeKeys, isVerified: key !== undefined}
}

/** A signer that is trusted by its ID alone would let JWTs pass that nobody can check. */
function hasOwnKeys(claims: Claims, wholeKeys: WholeKeys): boolean {
  const {sub, nats} = claims
  const identity = getIdentityKey(claims)
  if (nats.type === 'user') return identity === sub
  if (nats.type !== 'operator' && nats.type !== 'account') return true
  if (typeof identity !== 'string' || (nats.type === 'operator' && identity !== sub)) return false
  return [identity, ...listKeys(claims)].every((id) => !isPostQuantumId(id) || wholeKeys.has(id))
}

/** The keys in the fields that can have whole ones. */
function listKeys(claims: Claims): string[] {
  const keys: string[] = []
  convertKeys(claims, (key) => {
    keys.push(key)
    return key
  })
  return keys
}

/** A server sends its post-quantum key with each request. */
function findIssuerKey({iss, nats}: Claims, own: WholeKeys, signers?: Pick<WholeKeys, 'get'>) {
  if (!isPostQuantum(iss)) return iss
  const serverKey = String((nats as {server_id?: Json}).server_id?.public_key)
  const isOfServer = serverKey !== iss && toId(serverKey) === iss
  return isOfServer ? serverKey : (own.get(iss) ?? signers?.get(iss))
}

const isSignedBy = (key: string, signed: Buffer, signature: Buffer): boolean =>
  isPostQuantum(key)
    ? verifyMlDsa(key, signed, signature)
    : signature.length === SIGNATURE_BYTES && fromPublic(key).verify(signed, signature)

const decodePart = (part: string) => tryJson(Buffer.from(part, 'base64url').toString())

/** The claims of a JWT that `readJwt` has accepted, without conversion to the current version. */
export const readOriginalClaims = (jwt: string) => decodePart(jwt.split('.')[1] ?? '') as Claims

/**
 * Signs claims, and replaces their `jti`, `iat` and `iss`. Limits above 2^53 stay exact, unlike
 * with the NATS library.
 *
 * @param options.earliest `iat` is now or this time (seconds since 1970), whichever is later
 * @param options.wholeKeys those of all post-quantum keys in the claims
 * @throws UsageError if servers would not accept this signer for these keys
 */
export function signJwt<T>(
  {jti: _, ...claims}: Claims<T>,
  signer: KeyPair,
  {earliest = 0, wholeKeys}: {earliest?: number; wholeKeys?: WholeKeys} = {},
): string {
  const iss = signer.getPublicKey()
  if (!canSign(iss, claims)) {
    throw new UsageError(
      `the Ed25519 key ${iss} cannot sign for a post-quantum key: servers would reject ${claims.nats.type} ${claims.name}`,
      'use --alg ed25519 for a new key, or sign with a post-quantum key',
    )
  }

  const hasOwnKey = isPostQuantum(claims.sub) && wholeKeys?.has(getIdentityKey(claims))
  const nats = hasOwnKey ? {...claims.nats, public_key: getIdentityKey(claims)} : claims.nats
  const whole = convertKeys({...claims, nats}, (id) => wholeKeys?.get(id) ?? id)
  const signed = {
    ...claims,
    iat: Math.max(Math.floor(Date.now() / 1000), earliest),
    iss,
    nats: {...whole.nats, version: VERSION},
  }

  const jti = hash('sha512-256', toJson(signed))
  const encode = (value: object) => Buffer.from(toJson(value)).toString('base64url')
  const text = `${encode({typ: 'JWT', alg: nameAlgorithm(iss) ?? ALGORITHM})}.${encode({jti, ...signed})}`
  const jwt = `${text}.${Buffer.from(signer.sign(Buffer.from(text))).toString('base64url')}`
  if (jwt.length <= MAX_LENGTH) return jwt
  throw new CliError(`the JWT of ${claims.name} would be larger than 1 MiB, which servers reject`)
}

/**
 * An Ed25519 key cannot sign an operator, account or user that has an ML-DSA key. Curve keys, which
 * begin with X, do not count, nor does the importer of an activation token.
 */
export const canSign = (signer: string, claims: Claims): boolean =>
  isPostQuantum(signer) ||
  claims.nats.type === 'activation' ||
  ![claims.sub, ...listKeys(claims)].some((key) => isPostQuantum(key) && !key.startsWith('X'))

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
