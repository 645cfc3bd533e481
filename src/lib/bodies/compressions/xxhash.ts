const PRIME_1 = 0x9e3779b185ebca87n
const PRIME_2 = 0xc2b2ae3d27d4eb4fn
const PRIME_3 = 0x165667b19e3779f9n
const PRIME_4 = 0x85ebca77c2b2ae63n
const PRIME_5 = 0x27d4eb2f165667c5n

const STRIPE_BYTES = 32

const wrap = (value: bigint) => BigInt.asUintN(64, value)

const rotate = (value: bigint, bits: bigint) => wrap((value << bits) | (value >> (64n - bits)))

const round = (sum: bigint, lane: bigint) => wrap(rotate(wrap(sum + lane * PRIME_2), 31n) * PRIME_1)

/** XXH64 with the seed 0, the checksum of zstd (https://github.com/Cyan4973/xxHash/blob/dev/doc/xxhash_spec.md). */
export function xxhash64(data: Buffer): bigint {
  let at = data.length - (data.length % STRIPE_BYTES)
  let hash = wrap((at > 0 ? hashStripes(data, at) : PRIME_5) + BigInt(data.length))

  for (; at + 8 <= data.length; at += 8) {
    hash = wrap(rotate(hash ^ round(0n, data.readBigUInt64LE(at)), 27n) * PRIME_1 + PRIME_4)
  }
  for (; at + 4 <= data.length; at += 4) {
    hash = wrap(rotate(hash ^ wrap(BigInt(data.readUInt32LE(at)) * PRIME_1), 23n) * PRIME_2 + PRIME_3)
  }
  for (; at < data.length; at++) {
    hash = wrap(rotate(hash ^ wrap(BigInt(data.readUInt8(at)) * PRIME_5), 11n) * PRIME_1)
  }

  hash = wrap((hash ^ (hash >> 33n)) * PRIME_2)
  hash = wrap((hash ^ (hash >> 29n)) * PRIME_3)
  return hash ^ (hash >> 32n)
}

function hashStripes(data: Buffer, end: number): bigint {
  let a = wrap(PRIME_1 + PRIME_2)
  let b = PRIME_2
  let c = 0n
  let d = wrap(-PRIME_1)
  for (let at = 0; at < end; at += STRIPE_BYTES) {
    a = round(a, data.readBigUInt64LE(at))
    b = round(b, data.readBigUInt64LE(at + 8))
    c = round(c, data.readBigUInt64LE(at + 16))
    d = round(d, data.readBigUInt64LE(at + 24))
  }

  const sum = wrap(rotate(a, 1n) + rotate(b, 7n) + rotate(c, 12n) + rotate(d, 18n))
  return [a, b, c, d].reduce((hash, lane) => wrap((hash ^ round(0n, lane)) * PRIME_1 + PRIME_4), sum)
}
