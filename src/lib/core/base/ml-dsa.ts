// The post-quantum signatures of FIPS 204. key-text.ts describes the text of their keys.
import {createPrivateKey, createPublicKey, verify} from 'node:crypto'
import {HEAD_BYTES, nameAlgorithm} from './key-ids.ts'
import {decodeKey, encodeKey, fromBase32} from './key-text.ts'

type KeyType = 'ml-dsa-44' | 'ml-dsa-65' | 'ml-dsa-87'

const SEED_HEAD_BYTES = 4
/** Keeps the signature of a login from being valid for anything else. */
const LOGIN_CONTEXT = Buffer.from('NATS client auth nonce v1')

/** @param seed with a correct checksum */
export function openMlDsaSeed(seed: string) {
  const name = nameAlgorithm(seed.slice(1))!
  const key = decodeKey(seed)!.subarray(SEED_HEAD_BYTES)
  const asymmetricKeyType = name.toLowerCase() as KeyType
  const privateKey = createPrivateKey({key, format: 'raw-seed', asymmetricKeyType})
  const head = fromBase32(`${seed.slice(1, 5)}A`)
  const publicKey = encodeKey(head, createPublicKey(privateKey).export({format: 'raw-public'}))
  return {name, key, privateKey, publicKey}
}

/** @param publicKey a whole one, with a correct checksum */
export function verifyMlDsa(publicKey: string, data: Uint8Array, signature: Uint8Array): boolean {
  const key = decodeKey(publicKey)!.subarray(HEAD_BYTES)
  const asymmetricKeyType = nameAlgorithm(publicKey)!.toLowerCase() as KeyType
  return verify(
    null,
    data,
    createPublicKey({key, format: 'raw-public', asymmetricKeyType}),
    signature,
  )
}

/** Asynchronous, because only the Web Crypto of Bun signs with a context. */
export async function signLogin(seed: string, nonce: string | undefined) {
  const {name, key, publicKey: nkey} = openMlDsaSeed(seed)
  if (!nonce) return {nkey, sig: ''}

  const secret = await crypto.subtle.importKey(
    'raw-seed' as 'raw',
    new Uint8Array(key),
    name,
    false,
    ['sign'],
  )
  const algorithm = {name, context: LOGIN_CONTEXT}
  const signature = await crypto.subtle.sign(algorithm, secret, Buffer.from(nonce))
  return {nkey, sig: Buffer.from(signature).toString('base64')}
}
