// The algorithms of post-quantum keys, and their IDs. key-text.ts describes the text of a key.
import {hash} from 'node:crypto'
import {decodeKey, encodeKey, fromBase32} from './key-text.ts'

/** By the names of nsc. `letter` follows `PQ` in a key, and `bytes` is the size of a public key. */
export const POST_QUANTUM = {
  mldsa44: {letter: '2', name: 'ML-DSA-44', digest: 'sha256', idLength: 60, bytes: 1312},
  mldsa65: {letter: '3', name: 'ML-DSA-65', digest: 'sha384', idLength: 85, bytes: 1952},
  mldsa87: {letter: '5', name: 'ML-DSA-87', digest: 'sha512', idLength: 111, bytes: 2592},
  xwing: {letter: 'W', name: 'X-Wing', digest: 'sha256', idLength: 60, bytes: 2528},
} as const
export type Algorithm = 'ed25519' | keyof typeof POST_QUANTUM

/** The bytes in which a public key or an ID has its type and algorithm. */
export const HEAD_BYTES = 3

const findEntry = (key: string) =>
  Object.entries(POST_QUANTUM).find(([, {letter}]) => key.startsWith(`PQ${letter}`, 1))

/** @param key a public key or an ID */
export const algorithmOf = (key: string) => (findEntry(key)?.[0] ?? 'ed25519') as Algorithm

/** `ML-DSA-44`, for a public key or an ID. Undefined unless it is post-quantum. */
export const nameAlgorithm = (key: string) => findEntry(key)?.[1].name

export const isPostQuantumId = (text: string): boolean =>
  text.length === findEntry(text)?.[1].idLength &&
  /^.{4}[QR]/.test(text) &&
  decodeKey(text) !== undefined

/** Any text other than a whole post-quantum public key stays as it is. */
export function toId(key: string): string {
  const parameters = findEntry(key)?.[1]
  const decoded = parameters && /^.{4}[AB]/.test(key) ? decodeKey(key) : undefined
  if (!parameters || decoded?.length !== HEAD_BYTES + parameters.bytes) return key
  return encodeKey(fromBase32(`${key.slice(0, 4)}Q`), hash(parameters.digest, decoded, 'buffer'))
}
