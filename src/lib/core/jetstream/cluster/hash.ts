import {createHash} from 'node:crypto'

const DIGITS = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'

/** `getHash` of nats-server, which gives peer ids and the identities of streams. */
export function toServerHash(text: string): string {
  const hash = createHash('sha256').update(text).digest().subarray(0, 8)
  return Array.from(hash, (byte) => DIGITS[byte % DIGITS.length]).join('')
}
