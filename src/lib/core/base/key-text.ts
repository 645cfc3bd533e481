// Nkeys are written in base32, with a checksum. The text of a post-quantum key has `PQ` and a
// letter for its algorithm after its type: `SUPQ2…` is the seed of a user with ML-DSA-44. Such a
// public key has thousands of letters, so it is named by its ID, which is a hash of it. An Ed25519
// key is its own ID.

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'

/** Base32 without padding (RFC 4648). */
export function base32(bytes: Uint8Array): string {
  let text = ''
  let bits = 0
  let value = 0

  for (const byte of bytes) {
    value = ((value << 8) | byte) & 0xfff
    for (bits += 8; bits >= 5; bits -= 5) text += ALPHABET[(value >> (bits - 5)) & 31]
  }

  return bits > 0 ? text + ALPHABET[(value << (5 - bits)) & 31] : text
}

/** Drops the bits that fill no byte. */
export function fromBase32(text: string): Buffer {
  const bytes = []
  let bits = 0
  let value = 0

  for (const letter of text) {
    value = ((value << 5) | ALPHABET.indexOf(letter)) & 0xfff
    for (bits += 5; bits >= 8; bits -= 8) bytes.push(value >> (bits - 8))
  }

  return Buffer.from(bytes)
}

/** CRC-16/XMODEM. */
function checksum(bytes: Uint8Array): number {
  let crc = 0
  for (const byte of bytes) {
    crc ^= byte << 8
    for (let i = 0; i < 8; i++) crc = crc & 0x8000 ? ((crc << 1) ^ 0x1021) & 0xffff : crc << 1
  }
  return crc
}

export function encodeKey(...parts: Uint8Array[]): string {
  const bytes = Buffer.concat(parts)
  const crc = checksum(bytes)
  return base32(Buffer.concat([bytes, Buffer.from([crc, crc >> 8])]))
}

/** @returns the bytes of the type and the key, or undefined if a character is wrong */
export function decodeKey(text: string): Buffer | undefined {
  const bytes = fromBase32(text).subarray(0, -2)
  return encodeKey(bytes) === text ? bytes : undefined
}

/** Accepts a seed, a public key or an ID. */
export const isPostQuantum = (key: string): boolean => /^S?[UAOCNX]PQ/.test(key)

/** What follows the letter of the type in an ID, as a pattern. It does not check the checksum. */
export const ID_AFTER_TYPE = '(?:[A-Z2-7]{55}|PQ[235][QR][A-Z2-7]{55,106})'

/** @param type the first letter: A for an account, U for a user, and N for a server */
export const looksLikeId = (type: string, text: string): boolean =>
  new RegExp(`^${type}${ID_AFTER_TYPE}$`).test(text)
