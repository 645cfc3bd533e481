import type {Authenticator} from '@nats-io/nats-core'
import {fromSeed} from '@nats-io/nkeys'
import {CliError, ExitCode, UsageError} from '#core/base/errors.ts'
import {parsePlainJson} from '#core/base/json.ts'
import {MASK} from '#core/base/secrets.ts'
import {
  describeSource,
  type Setting,
  type SettingName,
  type Settings,
} from '../settings/settings.ts'
import {type Login, type LoginClaims, readClaims} from './auth.ts'
import {shownLocation} from './location.ts'
import {openSecret} from './secrets.ts'

const encode = (text: string) => new TextEncoder().encode(text)
const SEED = /\bS[UAOCNX][A-Z2-7]{56}\b/
const JWT = /\beyJ[\w-]+\.[\w-]+\.[\w-]*/
/** An Ed25519 signature in base64url. Those of post-quantum algorithms are longer. */
const SIGNATURE_LENGTH = 86
/** With this nonce, the seed is checked, but the slow derivation of its key is left for later. */
const CHECK_ONLY = ''

/**
 * Creates the function that signs the nonce of a server, if there is a key. Files are checked now,
 * and read again on each reconnect, to use renewed credentials. JWTs and seeds are found anywhere
 * in a text, as by the Go client.
 */
export async function signer(
  {key}: Login,
  {seed, jwt: givenJwt}: Settings,
): Promise<Authenticator | undefined> {
  if (!key) {
    if (!seed || givenJwt) return undefined
    throw new UsageError(
      `${describeSource(seed, 'seed')} needs a JWT`,
      'give --jwt as well, or use --nkey FILE to log in with only a seed',
    )
  }

  const {kind, setting} = key
  if (kind === 'jwt') {
    const readJwt = await valueOrFile(setting, 'jwt', JWT)
    const readSeed = seed && (await valueOrFile(seed, 'seed', SEED))
    return checked((nonce) => {
      const jwt = findJwt(readJwt(), setting, 'jwt')
      if (!readSeed) return {jwt, nkey: '', sig: ''}
      return {jwt, ...signNonce(findSeed(readSeed(), seed, 'seed'), nonce)}
    })
  }

  const read = await openSecret(setting, kind)
  if (kind === 'nkey') {
    findSeed(read(), setting, kind)
    return (nonce) => {
      if (nonce) return signNonce(findSeed(read(), setting, kind), nonce)
      throw new CliError('the server does not use nkeys', {
        exitCode: ExitCode.Auth,
        hint: `omit ${describeSource(setting, kind)}`,
      })
    }
  }

  return checked((nonce) => {
    const text = read()
    return {jwt: findJwt(text, setting, kind), ...signNonce(findSeed(text, setting, kind), nonce)}
  })
}

/** The authenticators of nats.js do the same, but would make every command load nkeys. */
function signNonce(seed: string, nonce: string | undefined): {nkey: string; sig: string} {
  if (nonce === CHECK_ONLY) return {nkey: '', sig: ''}
  const key = fromSeed(encode(seed))
  const signature = nonce ? key.sign(encode(nonce)) : []
  return {nkey: key.getPublicKey(), sig: Buffer.from(signature).toString('base64')}
}

/** Returns the function after a first call, which reports missing or damaged credentials. */
function checked(sign: Authenticator): Authenticator {
  sign(CHECK_ONLY)
  return sign
}

/** The claims in a credentials file. */
export async function credentialClaims(setting: Setting): Promise<LoginClaims> {
  return readClaims(findJwt((await openSecret(setting, 'creds'))(), setting, 'creds'))
}

/** Returns a function that reads a JWT or seed, which is given as a value or in a file. */
const valueOrFile = async (
  setting: Setting,
  name: 'jwt' | 'seed',
  secret: RegExp,
): Promise<() => string> =>
  secret.test(setting.value) ? () => setting.value : openSecret(setting, name)

function findJwt(text: string, setting: Setting, name: SettingName): string {
  const [jwt] = text.match(JWT) ?? [broken(setting, name, 'has no JWT')]
  const [head = '', claims = '', signature = ''] = jwt.split('.')
  try {
    for (const part of [head, claims]) parsePlainJson(Buffer.from(part, 'base64url').toString())
    if (signature.length === SIGNATURE_LENGTH) return jwt
    const isEd25519 = /"ed25519(-nkey)?"/.test(Buffer.from(head, 'base64url').toString())
    if (!isEd25519 && signature.length > SIGNATURE_LENGTH) return jwt
  } catch {}
  return broken(setting, name, 'has a damaged JWT')
}

function findSeed(text: string, setting: Setting, name: SettingName): string {
  const [seed] = text.match(SEED) ?? [broken(setting, name, 'has no nkey seed')]
  if (!seed.startsWith('SU')) broken(setting, name, 'has an nkey seed that is not a user seed')
  try {
    fromSeed(encode(seed))
    return seed
  } catch {
    return broken(setting, name, 'has a damaged nkey seed')
  }
}

function broken(setting: Setting, name: SettingName, problem: string): never {
  const place = shownLocation(setting.value, name === 'jwt' || name === 'seed')
  throw new UsageError(
    `${describeSource(setting, name)}: ${place === MASK ? 'the value' : place} ${problem}`,
    HINTS[name],
  )
}

const CREDENTIALS = 'a credentials file contains the JWT and the nkey seed of a user'
const NKEY = 'an nkey seed has 58 letters and digits, and begins with SU'
const HINTS: {[name in SettingName]?: string} = {
  creds: CREDENTIALS,
  nsc: CREDENTIALS,
  nkey: NKEY,
  seed: NKEY,
}
