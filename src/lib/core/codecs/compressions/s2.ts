import crc32c from 'crc-32/crc32c.js'
import {SnappyCompressor} from 'snappyjs/snappy_compressor.js'
import type {Compression} from '../codec.ts'
import {tooLargeDecompressed} from './limit.ts'
import {type Allocate, readBlock, readSize} from './s2-block.ts'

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
  return type === COMPRESSED ? readSize(stored).size : stored.length
}

/** @throws Error for damaged data, or more than `limit` bytes */
function readStream(body: Buffer, limit: number): Buffer {
  const parts: Buffer[] = []
  let left = limit
  for (let at = 0; at < body.length;) {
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

/** The masked CRC-32C of Snappy's framing format. */
function checksum(data: Uint8Array): number {
  const crc = crc32c.buf(data)
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}
