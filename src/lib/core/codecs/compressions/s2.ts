import crc32c from 'crc-32/crc32c.js'
import {SnappyCompressor} from 'snappyjs/snappy_compressor.js'
import type {Compression} from '../codec.ts'
import {tooLargeDecompressed} from './limit.ts'

/*
 * S2 (https://github.com/klauspost/compress/tree/master/s2#format-extensions) is Snappy with larger blocks and with
 * copies that repeat the last offset. There is no library for it. Both exist as a single block and as a stream of
 * chunks, which servers of NATS send.
 */

const COMPRESSED = 0x00
const UNCOMPRESSED = 0x01
const LAST_RESERVED = 0x7f
/** The first chunk of a stream. Readers of S2 also accept streams of Snappy. */
const IDENTIFIER = Buffer.from('\xff\x06\x00\x00sNaPpY', 'latin1')
export const S2_IDENTIFIER = Buffer.from('\xff\x06\x00\x00S2sTwO', 'latin1')
const IDENTIFIERS = [IDENTIFIER, S2_IDENTIFIER]
/** The maximum size of a chunk in Snappy. */
export const CHUNK_BYTES = 65536

/** Provides the memory for uncompressed data. */
export type Allocate = (size: number) => Buffer

export const s2 = {
  decompress(body: Buffer, limit: number) {
    return isStream(body) ? readStream(body, limit) : readBlock(body, limit)
  },
  compress(body: Uint8Array) {
    const chunks: Uint8Array[] = [IDENTIFIER]
    for (let at = 0; at < body.length; at += CHUNK_BYTES) {
      chunks.push(compressChunk(body.subarray(at, at + CHUNK_BYTES)))
    }
    return Buffer.concat(chunks)
  },
} satisfies Compression

/** Whether data begins like a stream of chunks. */
export const isStream = (data: Buffer): boolean =>
  IDENTIFIERS.some((identifier) => identifier.equals(data.subarray(0, identifier.length)))

/** The type, the length and the checksum. */
const HEAD_BYTES = 8
/** Enough for a chunk of any data: Snappy adds at most a sixth. */
export const MAX_CHUNK_BYTES = 2 * CHUNK_BYTES

/**
 * Creates a compressed chunk from at most CHUNK_BYTES.
 *
 * @param memory MAX_CHUNK_BYTES to reuse for the result. `snappy.compress` always allocates.
 */
export function compressChunk(data: Uint8Array, memory?: Buffer): Buffer {
  const compressor = new SnappyCompressor(data)
  const chunk = memory ?? Buffer.alloc(HEAD_BYTES + compressor.maxCompressedLength())
  const length = compressor.compressToBuffer(chunk.subarray(HEAD_BYTES))
  return writeHead(chunk.subarray(0, HEAD_BYTES + length), COMPRESSED, data)
}

/** Creates an uncompressed chunk, whose size depends only on the size of the data. */
export function storeChunk(data: Uint8Array, memory?: Buffer): Buffer {
  const chunk = memory ?? Buffer.alloc(HEAD_BYTES + data.length)
  chunk.set(data, HEAD_BYTES)
  return writeHead(chunk.subarray(0, HEAD_BYTES + data.length), UNCOMPRESSED, data)
}

function writeHead(chunk: Buffer, type: number, data: Uint8Array): Buffer {
  chunk.writeUInt8(type)
  chunk.writeUIntLE(chunk.length - 4, 1, 3)
  chunk.writeUInt32LE(checksum(data), 4)
  return chunk
}

/**
 * Returns the data of a chunk, which is empty for identifiers, indexes and padding.
 *
 * @param content what follows the type and the length
 * @throws Error for damaged data, or a block of more than `limit` bytes
 */
export function readChunk(
  type: number,
  content: Buffer,
  limit: number,
  allocate?: Allocate,
): Buffer {
  if (type > LAST_RESERVED) return Buffer.alloc(0)
  if (type > UNCOMPRESSED || content.length < 4) throw new Error('it is damaged')

  const stored = content.subarray(4)
  const data = type === COMPRESSED ? readBlock(stored, limit, allocate) : stored
  if (checksum(data) !== content.readUInt32LE(0)) throw new Error('its checksum is wrong')
  return data
}

/** The number of bytes that `readChunk` returns. A compressed block begins with it, as a varint. */
export function measureChunk(type: number, content: Buffer): number {
  if (type > LAST_RESERVED) return 0
  const stored = content.subarray(4)
  return type === COMPRESSED ? new Input(stored).varint() : stored.length
}

/** @throws Error for damaged data, or more than `limit` bytes */
function readStream(body: Buffer, limit: number): Buffer {
  const parts: Buffer[] = []
  let left = limit
  for (let at = 0; at < body.length; ) {
    const type = body.readUInt8(at)
    const start = at + 4
    if (start > body.length) throw new Error('it is truncated')

    at = start + body.readUIntLE(at + 1, 3)
    if (at > body.length) throw new Error('it is truncated')

    const part = readChunk(type, body.subarray(start, at), left)
    parts.push(part)
    left -= part.length
    if (left < 0) throw tooLargeDecompressed()
  }

  return Buffer.concat(parts)
}

/** Reads a block: its size, and then literals and copies of earlier output. */
export function readBlock(
  block: Buffer,
  limit: number,
  allocate: Allocate = Buffer.allocUnsafe,
): Buffer {
  const input = new Input(block)
  const size = input.varint()
  if (size > limit) throw tooLargeDecompressed()

  const output = allocate(size)
  let end = 0
  let offset = 0

  while (!input.isOver) {
    const tag = input.byte()
    if ((tag & 3) === LITERAL) {
      const literal = input.bytes(literalLength(tag, input))
      if (end + literal.length > size) throw new Error('it is damaged')
      literal.copy(output, end)
      end += literal.length
      continue
    }

    const copy = readCopy(tag, input, offset)
    offset = copy.offset
    const next = end + copy.length
    if (offset === 0 || offset > end || next > size) throw new Error('it is damaged')

    // A copy that overlaps its result repeats it.
    if (offset >= copy.length) output.copy(output, end, end - offset, next - offset)
    else for (let i = end; i < next; i++) output[i] = output[i - offset]!

    end = next
  }

  if (end !== size) throw new Error('it is truncated')
  return output
}

/** The kinds of elements, in the last two bits of their tags. */
const LITERAL = 0
const NEAR_COPY = 1
const COPY = 2

function literalLength(tag: number, input: Input): number {
  const code = tag >> 2
  return 1 + (code < 60 ? code : input.integer(code - 59))
}

/**
 * Added to the length of a copy that repeats the last offset, by the number of bytes that store the
 * length.
 */
const REPEAT_LENGTHS = [0, 8, 260, 65540]

function readCopy(tag: number, input: Input, lastOffset: number): {offset: number; length: number} {
  const kind = tag & 3
  if (kind !== NEAR_COPY) {
    return {offset: input.integer(kind === COPY ? 2 : 4), length: (tag >> 2) + 1}
  }

  const code = (tag >> 2) & 7
  const offset = ((tag >> 5) << 8) | input.byte()
  if (offset > 0 || code <= 4) return {offset: offset || lastOffset, length: code + 4}

  const bytes = code - 4
  return {offset: lastOffset, length: input.integer(bytes) + REPEAT_LENGTHS[bytes]!}
}

/** Reads a block from its start to its end. Throws an error if the block is too short. */
class Input {
  private readonly block: Buffer
  private at = 0

  constructor(block: Buffer) {
    this.block = block
  }

  get isOver(): boolean {
    return this.at >= this.block.length
  }

  byte(): number {
    if (this.isOver) throw new Error('it is truncated')
    return this.block.readUInt8(this.at++)
  }

  integer(bytes: number): number {
    this.at += bytes
    if (this.at > this.block.length) throw new Error('it is truncated')
    return this.block.readUIntLE(this.at - bytes, bytes)
  }

  /** Seven bits in each byte, the lowest first. The highest bit says that another byte follows. */
  varint(): number {
    let value = 0
    for (let factor = 1; factor < 2 ** 32; factor *= 0x80) {
      const byte = this.byte()
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
    }
    throw new Error('it is damaged')
  }

  bytes(length: number): Buffer {
    this.at += length
    if (this.at > this.block.length) throw new Error('it is truncated')
    return this.block.subarray(this.at - length, this.at)
  }
}

/** The masked CRC-32C of Snappy's framing format. */
function checksum(data: Uint8Array): number {
  const crc = crc32c.buf(data)
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}
