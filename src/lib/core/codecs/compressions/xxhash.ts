// XXH64 (https://github.com/Cyan4973/xxHash/blob/dev/doc/xxhash_spec.md), the checksum of zstd. It
// computes with halves of 32 bits, because bigints would take longer than decompressing.

/** A number of 64 bits without a sign. Its methods change it, and return it. */
class Word {
  high: number
  low: number

  constructor(high = 0, low = 0) {
    this.high = high | 0
    this.low = low | 0
  }

  set(high: number, low: number): this {
    this.high = high
    this.low = low
    return this
  }

  copy(other: Word): this {
    return this.set(other.high, other.low)
  }

  add({high, low}: Word): this {
    const sum = (this.low + low) | 0
    const carry = ((this.low & low) | ((this.low | low) & ~sum)) >>> 31
    return this.set((this.high + high + carry) | 0, sum)
  }

  multiply({high, low}: Word): this {
    const carry = multiplyHigh(this.low, low)
    return this.set(
      (carry + Math.imul(this.low, high) + Math.imul(this.high, low)) | 0,
      Math.imul(this.low, low),
    )
  }

  xor({high, low}: Word): this {
    return this.set(this.high ^ high, this.low ^ low)
  }

  /** To the left, by 1 to 31 bits. */
  rotate(bits: number): this {
    const {high, low} = this
    return this.set((high << bits) | (low >>> (32 - bits)), (low << bits) | (high >>> (32 - bits)))
  }
}

/** The upper half of the product of two numbers of 32 bits. */
function multiplyHigh(a: number, b: number): number {
  const first = (Math.imul(a >>> 16, b & 0xffff) + (Math.imul(a & 0xffff, b & 0xffff) >>> 16)) | 0
  const second = (Math.imul(a & 0xffff, b >>> 16) + (first & 0xffff)) | 0
  return (Math.imul(a >>> 16, b >>> 16) + (first >>> 16) + (second >>> 16)) | 0
}

const PRIME_1 = new Word(0x9e3779b1, 0x85ebca87)
const PRIME_2 = new Word(0xc2b2ae3d, 0x27d4eb4f)
const PRIME_3 = new Word(0x165667b1, 0x9e3779f9)
const PRIME_4 = new Word(0x85ebca77, 0xc2b2ae63)
const PRIME_5 = new Word(0x27d4eb2f, 0x165667c5)
const MINUS_ONE = new Word(-1, -1)

const STRIPE_BYTES = 32

/** Holds each input, so that no object is created for it. */
const lane = new Word()

const readLane = (data: DataView, at: number) =>
  lane.set(data.getInt32(at + 4, true), data.getInt32(at, true))

/** The round of the specification for an accumulator of 0. */
const mix = (word: Word) => word.multiply(PRIME_2).rotate(31).multiply(PRIME_1)

/** The lower 32 bits of the hash with the seed 0. */
export function computeChecksum({buffer, byteOffset, length}: Buffer): number {
  const data = new DataView(buffer, byteOffset, length)
  let at = length - (length % STRIPE_BYTES)
  const hash = at > 0 ? hashStripes(data, at) : new Word().copy(PRIME_5)
  hash.add(lane.set(0, length))

  for (; at + 8 <= length; at += 8) {
    hash
      .xor(mix(readLane(data, at)))
      .rotate(27)
      .multiply(PRIME_1)
      .add(PRIME_4)
  }
  for (; at + 4 <= length; at += 4) {
    hash.xor(lane.set(0, data.getInt32(at, true)).multiply(PRIME_1))
    hash.rotate(23).multiply(PRIME_2).add(PRIME_3)
  }
  for (; at < length; at++) {
    hash.xor(lane.set(0, data.getUint8(at)).multiply(PRIME_5))
    hash.rotate(11).multiply(PRIME_1)
  }

  // Each step mixes in the hash, shifted to the right by 33, 29 and 32 bits.
  hash.xor(lane.set(0, hash.high >>> 1)).multiply(PRIME_2)
  hash.xor(lane.set(hash.high >>> 29, (hash.high << 3) | (hash.low >>> 29))).multiply(PRIME_3)
  return (hash.low ^ hash.high) >>> 0
}

function hashStripes(data: DataView, end: number): Word {
  const accumulators = [
    {sum: new Word().copy(PRIME_1).add(PRIME_2), offset: 0, rotation: 1},
    {sum: new Word().copy(PRIME_2), offset: 8, rotation: 7},
    {sum: new Word(), offset: 16, rotation: 12},
    {sum: new Word().copy(PRIME_1).multiply(MINUS_ONE), offset: 24, rotation: 18},
  ]

  const hash = new Word()
  for (const {sum, offset, rotation} of accumulators) {
    for (let at = offset; at < end; at += STRIPE_BYTES) {
      sum.add(readLane(data, at).multiply(PRIME_2)).rotate(31).multiply(PRIME_1)
    }
    hash.add(lane.copy(sum).rotate(rotation))
  }
  for (const {sum} of accumulators) hash.xor(mix(sum)).multiply(PRIME_1).add(PRIME_4)
  return hash
}
