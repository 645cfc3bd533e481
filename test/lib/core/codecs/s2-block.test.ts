import {expect, test} from 'vitest'
import {readBlock} from '#core/codecs/compressions/s2-block.ts'
import {generator} from '#support/random/random.ts'
import {listSeeds} from '#support/random/seeds.ts'

const LIMIT = 100_000

/** Reads a block one byte at a time, as the format describes it. */
function readPlainly(block: Buffer): Buffer {
  let at = 0
  const take = (length: number) => {
    at += length
    if (at > block.length) throw new Error('truncated')
    return block.subarray(at - length, at)
  }
  const integer = (length: number) => take(length).readUIntLE(0, length)

  let size = 0
  do {
    if (at === 5) throw new Error('damaged')
    size += 128 ** at * (integer(1) & 127)
  } while (block[at - 1]! >= 128)
  if (size > LIMIT) throw new Error('too large')

  const output: number[] = []
  let offset = 0
  const readCopyLength = (tag: number) => {
    if ((tag & 3) > 1) {
      offset = integer((tag & 3) === 2 ? 2 : 4)
      return (tag >> 2) + 1
    }
    const code = (tag >> 2) & 7
    const near = ((tag >> 5) << 8) | integer(1)
    offset = near || offset
    return near > 0 || code <= 4 ? code + 4 : integer(code - 4) + [8, 260, 65540][code - 5]!
  }

  while (at < block.length) {
    const tag = integer(1)
    if ((tag & 3) === 0) {
      const code = tag >> 2
      output.push(...take(1 + (code < 60 ? code : integer(code - 59))))
      if (output.length > size) throw new Error('damaged')
      continue
    }
    const end = output.length + readCopyLength(tag)
    if (offset === 0 || offset > output.length || end > size) throw new Error('damaged')
    while (output.length < end) output.push(output[output.length - offset]!)
  }
  if (output.length < size) throw new Error('truncated')
  return Buffer.from(output)
}

/** A valid block with elements of all kinds. */
function createBlock({below, bytes}: ReturnType<typeof generator>): Buffer {
  // A literal of one byte, and a copy whose offset the others can repeat.
  const block = [0, below(256), 2, 1, 0]
  let size = 2
  for (let count = below(20); count > 0; count--) {
    const offset = 1 + below(Math.min(size, 255))
    const short = below(8)
    const long = below(200)
    const [length, ...element] = [
      [short + 1, short << 2, ...bytes(short + 1)],
      [long + 1, 60 << 2, long, ...bytes(long + 1)],
      [short + 4, (short << 2) | 1, offset],
      [short + 50, ((short + 49) << 2) | 2, offset, 0],
      [short + 1, (short << 2) | 3, offset, 0, 0, 0],
      [long + 8, (5 << 2) | 1, 0, long],
      [long + 260, (6 << 2) | 1, 0, long, 0],
    ][below(7)]!
    size += length!
    block.push(...element)
  }
  return Buffer.from([(size & 127) | 128, size >> 7, ...block])
}

function describeResult(read: () => Buffer): string {
  try {
    return read().toString('hex')
  } catch (error) {
    return /truncated|damaged|too large/.exec(String(error))?.[0] ?? String(error)
  }
}

test.each(listSeeds(3))('whole and damaged blocks give the plain result, seed %i', (seed) => {
  const random = generator(seed)
  for (let i = 0; i < 500; i++) {
    const block = createBlock(random)
    expect(readBlock(block, LIMIT).equals(readPlainly(block))).toBe(true)

    const changed = Buffer.from(block)
    random.bytes(1 + random.below(4)).copy(changed, random.below(block.length))
    const cut = block.subarray(0, random.below(block.length))
    for (const input of [changed, cut, Buffer.concat([block, random.bytes(6)])]) {
      expect(describeResult(() => readBlock(input, LIMIT))).toBe(
        describeResult(() => readPlainly(input)),
      )
    }
  }
})
