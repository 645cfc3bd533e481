import {toBase64Url} from './meta.ts'

const DIGEST_BYTES = 32

export const writeDigest = (digest: Uint8Array): string => `SHA-256=${toBase64Url(digest)}`

/**
 * Reads a SHA-256 as any client writes it: in base64, base64url or hexadecimal, with or without
 * padding.
 */
export function readDigest(text: string | undefined): Buffer | undefined {
  const [, value = ''] = /^sha-?256=(.*)$/i.exec(text?.trim() ?? '') ?? []
  const isHex = /^[\da-f]{64}$/i.test(value)
  if (!isHex && !/^[\w+/-]{43}=?$/.test(value)) return undefined
  const digest = Buffer.from(value, isHex ? 'hex' : 'base64')
  return digest.length === DIGEST_BYTES ? digest : undefined
}
