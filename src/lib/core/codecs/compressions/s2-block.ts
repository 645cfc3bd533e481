// A block of S2, which extends Snappy, has its uncompressed size and then elements. An element is a
// literal, or a copy of the output that lies `offset` bytes back. It begins with a tag byte:
//   LLLLLL00  a literal of L + 1 bytes; with an L of 60 to 63, the next 1 to 4 bytes hold L
//   OOOLLL01  a copy of L + 4 bytes; the offset is O × 256 plus the next byte
//   LLLLLL10  a copy of L + 1 bytes; the offset is in the next 2 bytes
//   LLLLLL11  a copy of L + 1 bytes; the offset is in the next 4 bytes
import {tooLargeDecompressed} from './limit.ts'

/** Provides the memory for uncompressed data. */
export type Allocate = (size: number) => Buffer

/** The kinds of elements, in the last two bits of their tags. 3 is a copy with a long offset. */
const LITERAL = 0
const NEAR_COPY = 1
const COPY = 2

/**
 * Added to the length of a copy that repeats the last offset, by the number of bytes that store the
 * length.
 */
const REPEAT_LENGTHS = [0, 8, 260, 65540]

/** Up to this length, a loop is faster than a call of the runtime. */
const MAX_LOOP_BYTES = 64

const truncated = () => new Error('it is truncated')
const damaged = () => new Error('it is damaged')

/**
 * Reads the uncompressed size with which a block begins: seven bits in each byte, the lowest first.
 * The highest bit says that another byte follows.
 */
export function readSize(block: Buffer): {size: number; start: number} {
  let size = 0
  for (let at = 0; at < 5; at++) {
    const byte = readInteger(block, at, 1)
    size += (byte & 0x7f) * 0x80 ** at
    if (byte < 0x80) return {size, start: at + 1}
  }
  throw damaged()
}

/** @throws Error for damaged data, or more than `limit` bytes */
export function readBlock(
  block: Buffer,
  limit: number,
  allocate: Allocate = Buffer.allocUnsafe,
): Buffer {
  const {size, start} = readSize(block)
  if (size > limit) throw tooLargeDecompressed()

  const output = allocate(size)
  readElements(block.subarray(start), output)
  return output
}

/**
 * Reads literals and copies of earlier output. In varied data they have only a few bytes each, so
 * this is one loop that allocates nothing, and copies four bytes at a time. What it copies beyond
 * an element is overwritten by the next one. `| 0` lets the executable's compiler use integers.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a call for each element is slow
function readElements(input: Buffer, output: Buffer): void {
  const inputSize = input.length | 0
  const size = output.length | 0
  const source = new DataView(input.buffer, input.byteOffset, inputSize)
  const target = new DataView(output.buffer, output.byteOffset, size)
  let at = 0
  let written = 0
  // The offset of the last copy, which the next copy can repeat.
  let offset = 0

  while (at < inputSize) {
    const tag = source.getUint8(at++)
    const kind = tag & 3
    let length = (tag >> 2) + 1

    if (kind === LITERAL) {
      if (length > 60) {
        const bytes = length - 60
        // Without the limit, `| 0` could overflow. A length that was cut still fails the next test.
        length = Math.min(readInteger(input, at, bytes) + 1, inputSize) | 0
        at = (at + bytes) | 0
      }
      if (at + length > inputSize) throw truncated()
      if (written + length > size) throw damaged()

      if (length > MAX_LOOP_BYTES || at + length + 3 > inputSize || written + length + 3 > size) {
        input.copy(output, written, at, at + length)
      } else {
        for (let i = 0; i < length; i += 4) {
          target.setInt32(written + i, source.getInt32(at + i, true), true)
        }
      }
      at = (at + length) | 0
      written = (written + length) | 0
      continue
    }

    if (kind === NEAR_COPY) {
      if (at === inputSize) throw truncated()
      const nearOffset = ((tag >> 5) << 8) | source.getUint8(at++)
      length = ((tag >> 2) & 7) + 4
      // In S2, the offset 0 repeats the last one. With an L of 5 to 7, the next 1 to 3 bytes then
      // hold the length.
      if (nearOffset > 0) {
        offset = nearOffset
      } else if (length > 8) {
        const bytes = length - 8
        length = (readInteger(input, at, bytes) + REPEAT_LENGTHS[bytes]!) | 0
        at = (at + bytes) | 0
      }
    } else {
      const bytes = kind === COPY ? 2 : 4
      if (at + bytes > inputSize) throw truncated()
      offset = kind === COPY ? source.getUint16(at, true) : source.getInt32(at, true)
      at = (at + bytes) | 0
    }

    const copyEnd = (written + length) | 0
    if (offset <= 0 || offset > written || copyEnd > size) throw damaged()

    // A copy that overlaps its result repeats it.
    if (length > MAX_LOOP_BYTES && offset >= length) {
      output.copyWithin(written, written - offset, copyEnd - offset)
    } else if (offset >= 4 && copyEnd + 3 <= size) {
      for (let i = written; i < copyEnd; i += 4) {
        target.setInt32(i, target.getInt32(i - offset, true), true)
      }
    } else {
      for (let i = written; i < copyEnd; i++) target.setUint8(i, target.getUint8(i - offset))
    }
    written = copyEnd
  }

  if (written !== size) throw truncated()
}

function readInteger(input: Buffer, at: number, bytes: number): number {
  if (at + bytes > input.length) throw truncated()
  return input.readUIntLE(at, bytes)
}
