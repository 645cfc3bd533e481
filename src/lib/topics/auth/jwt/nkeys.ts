import {generateKeyPairSync, randomBytes} from 'node:crypto'
import {fromPublic, fromSeed, type KeyPair, Prefix} from '@nats-io/nkeys'
import {decodeText} from '#core/base/decode-text.ts'
import {CliError, UsageError} from '#core/base/errors.ts'
import {type Algorithm, algorithmOf, isPostQuantumId} from '#core/base/key-ids.ts'
import {base32, encodeKey, isPostQuantum} from '#core/base/key-text.ts'
import {resemblesSeed} from '#core/base/secrets.ts'
import {encodeSeed, openPostQuantumKey, refuseXWing} from './post-quantum.ts'

// An nkey is a key pair written in base32. Its seed is the secret from which the pair is derived.
// Curve keys (X25519) encrypt; the other types (Ed25519 or ML-DSA) sign.

/** The types of keys, as they are named on the command line. */
export const KEY_KINDS = {
  user: Prefix.User,
  account: Prefix.Account,
  server: Prefix.Server,
  cluster: Prefix.Cluster,
  operator: Prefix.Operator,
  curve: Prefix.Curve,
  x25519: Prefix.Curve,
} as const
export type KeyKind = keyof typeof KEY_KINDS

const KIND_BY_FIRST_LETTER: Record<string, KeyKind> = {
  U: 'user',
  A: 'account',
  N: 'server',
  C: 'cluster',
  O: 'operator',
  X: 'curve',
}

/** The type of an Ed25519 or X25519 public key, or of an ID; undefined for any other text. */
export function kindOfKey(key: string): KeyKind | undefined {
  try {
    if (!isPostQuantumId(key)) fromPublic(key)
    return KIND_BY_FIRST_LETTER[key.charAt(0)]
  } catch {
    return undefined
  }
}

const SEED = /\bS(?:[UANCO](?:PQ[235])?|X(?:PQW)?)[A-Z2-7]{56}\b/
const PUBLIC = /\b(?:[UANCOX][A-Z2-7]{55}|(?:[UANCO]PQ[235]|XPQW)[A-Z2-7]{56,})\b/
const SEED_BYTES = 32

export const hasSeed = (text: string): boolean => SEED.test(text)

/**
 * Finds the first seed in a text, such as a key file or credentials, or else the first public key.
 *
 * @param where the name of the text in errors, which never quote it
 */
export function extractKey(text: string, where: string): KeyPair {
  const [seed] = SEED.exec(text) ?? []
  if (!seed && resemblesSeed(text)) {
    throw new CliError(`${where} has a damaged nkey: a character is wrong or missing`)
  }

  const key = seed ?? PUBLIC.exec(text)?.[0]
  if (!key) {
    throw new CliError(`${where} does not contain an nkey`, {
      hint: 'a seed begins with S, and a public key with the letter of its type',
    })
  }

  if (isPostQuantumId(key)) {
    throw new UsageError(
      `${where} is only the ID of a post-quantum key`,
      'give the whole public key, which `nats auth nkey show` prints',
    )
  }

  try {
    if (isPostQuantum(key)) return openPostQuantumKey(key)
    return seed ? fromSeed(Buffer.from(seed)) : fromPublic(key)
  } catch {
    throw new CliError(`${where} has a damaged nkey: a character is wrong`)
  }
}

export const getSeed = (pair: KeyPair): string => Buffer.from(pair.getSeed()).toString()

/** Creates a key from 32 given bytes, which the NATS library cannot do. */
export function createKeyFromBytes(
  kind: KeyKind,
  random: Uint8Array,
  algorithm: Algorithm = 'ed25519',
): KeyPair {
  const prefix = KEY_KINDS[kind]
  if (algorithm !== 'ed25519') {
    return openPostQuantumKey(
      encodeSeed(base32(Buffer.from([prefix])).charAt(0), algorithm, random),
    )
  }

  // A seed has five bits each for `S` and for the letter of its type, and ends with a checksum.
  const head = [Prefix.Seed | (prefix >> 5), (prefix & 31) << 3]
  return fromSeed(Buffer.from(encodeKey(Buffer.from(head), random)))
}

export function keyFromEntropy(kind: KeyKind, entropy: Uint8Array, algorithm?: Algorithm): KeyPair {
  if (entropy.length >= SEED_BYTES) {
    return createKeyFromBytes(kind, entropy.subarray(0, SEED_BYTES), algorithm)
  }
  throw new UsageError(
    `--entropy: the file has ${entropy.length} bytes, but a key needs ${SEED_BYTES}`,
  )
}

export const newKey = (kind: KeyKind, algorithm?: Algorithm): KeyPair =>
  createKeyFromBytes(kind, randomBytes(SEED_BYTES), algorithm)

/** Four letters take a minute or two, each further letter 32 times as long. */
const MAX_VANITY_LENGTH = 4
/** How many keys are tried before the event loop runs, so that Ctrl+C is noticed. */
const KEYS_PER_TURN = 500

/**
 * Searches for a public key with these letters from the third on; the first two depend on the type.
 */
export async function vanityKey(
  kind: KeyKind,
  letters: string,
  signal: AbortSignal,
): Promise<KeyPair> {
  const wanted = letters.toUpperCase()
  if (!/^[A-Z2-7]+$/.test(wanted)) {
    throw new UsageError(
      '--vanity: public keys contain only the letters A to Z and the digits 2 to 7',
    )
  }
  if (wanted.length > MAX_VANITY_LENGTH) {
    throw new UsageError(
      `--vanity must be at most ${MAX_VANITY_LENGTH} letters; each additional letter takes 32 times as long`,
    )
  }

  const der = {
    publicKeyEncoding: {format: 'der', type: 'spki'},
    privateKeyEncoding: {format: 'der', type: 'pkcs8'},
  } as const

  // Three times as fast as createKeyFromBytes().
  const generate = () =>
    KEY_KINDS[kind] === Prefix.Curve
      ? generateKeyPairSync('x25519', der)
      : generateKeyPairSync('ed25519', der)

  for (;;) {
    for (let i = 0; i < KEYS_PER_TURN; i++) {
      const {publicKey, privateKey} = generate()
      // In DER, the 32 bytes of either key come last. Four bytes are enough for the letters.
      const start = base32(
        Buffer.from([KEY_KINDS[kind], ...publicKey.subarray(-SEED_BYTES).subarray(0, 4)]),
      )
      if (start.startsWith(wanted, 2)) {
        return createKeyFromBytes(kind, privateKey.subarray(-SEED_BYTES))
      }
    }

    await new Promise(setImmediate)
    signal.throwIfAborted()
  }
}

/**
 * Signs bytes.
 *
 * @returns the signature in base64url
 */
export function signWith(key: KeyPair, data: Uint8Array): string {
  if (isCurve(key)) {
    throw new UsageError(
      'a curve key can only encrypt, not sign',
      'create one: nats auth nkey gen user',
    )
  }

  requireSeed(key, 'sign')
  return Buffer.from(key.sign(data)).toString('base64url')
}

export function verifies(key: KeyPair, data: Uint8Array, signature: string): boolean {
  if (isCurve(key)) {
    throw new UsageError('a curve key is for encryption, and cannot verify a signature')
  }
  return key.verify(data, Buffer.from(signature.trim(), 'base64url'))
}

const isCurve = (key: KeyPair) => kindOfKey(key.getPublicKey()) === 'curve'

export function requireSeed(key: KeyPair, action: string): void {
  try {
    key.getSeed()
  } catch {
    throw new UsageError(`a public key cannot ${action}`, 'give the file with its seed')
  }
}

/** Encrypts data for the owner of another curve key (X25519, XSalsa20-Poly1305). */
export function seal(data: Uint8Array, key: KeyPair, recipient: KeyPair): Uint8Array {
  requireCurves(key, recipient)
  return key.seal(data, recipient.getPublicKey())
}

export function unseal(sealed: Uint8Array, key: KeyPair, sender: KeyPair): Uint8Array {
  requireCurves(key, sender)
  try {
    const data = key.open(sealed, sender.getPublicKey())
    if (data) return data
  } catch {}

  throw new CliError(
    'cannot decrypt: it was not encrypted for this key by this sender, or is damaged',
  )
}

function requireCurves(key: KeyPair, other: KeyPair): void {
  if ([key, other].some((one) => algorithmOf(one.getPublicKey()) === 'xwing')) refuseXWing()
  if (!isCurve(key) || !isCurve(other)) {
    throw new UsageError(
      'encryption needs curve keys on both sides',
      'create them: nats auth nkey gen curve',
    )
  }
  requireSeed(key, 'seal')
}

/** Decodes base64, ignoring white space. */
export function fromBase64(text: Uint8Array): Uint8Array {
  try {
    return Buffer.from(decodeText(text).replace(/\s/g, ''), 'base64')
  } catch {
    throw new CliError('cannot decrypt: it is not base64', {
      hint: 'if the file was encrypted with --no-b64, pass that flag again',
    })
  }
}
