import * as zlib from 'node:zlib'
import {quote} from '#core/base/text.ts'
import {parseJsonDocument} from '#core/documents/json-file.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import {limited} from '../../compressions/limit.ts'
import {readBlock as readSnappyBlock} from '../../compressions/s2-block.ts'
import {decompressFrames} from '../../compressions/zstd.ts'
import {splitFrames} from '../../compressions/zstd-frames.ts'
import {MAX_BYTES, MAX_FRAMES} from '../../limits.ts'
import {measureAndCheckJson} from '../../print-json.ts'
import {Compiler} from './compiler.ts'
import {SchemaDocument} from './definitions.ts'
import {AvroReader} from './reader.ts'
import type {AvroType} from './types.ts'

// A container file has metadata with its schema and its compression, which Avro calls a codec, and
// then blocks of values. A sync marker follows the metadata and each block.
// https://avro.apache.org/docs/1.12.0/specification/#object-container-files

const MAGIC = 0x4f626a01
const MAGIC_BYTES = 4
const SYNC_BYTES = 16
const CRC_BYTES = 4
const MAX_SCHEMA_BYTES = 1024 * 1024

type Decompress = (block: Buffer, limit: number) => Buffer

const COMPRESSIONS = new Map<string, Decompress>([
  ['null', (block) => block],
  [
    'deflate',
    (block, limit) =>
      limited(() => zlib.inflateRawSync(block, {maxOutputLength: Math.max(limit, 1)})),
  ],
  ['snappy', decompressSnappy],
  ['zstandard', decompressZstd],
])

export const isContainerFile = (body: Buffer): boolean =>
  body.length >= MAGIC_BYTES && body.readUInt32BE() === MAGIC

/**
 * Returns the values of a container file.
 *
 * @throws Error if it is damaged, or above a limit
 */
export function readContainer(body: Buffer, note?: (text: string) => void): unknown[] {
  try {
    return readBlocks(new AvroReader(body.subarray(MAGIC_BYTES)), new AvroReader(body, note))
  } catch (error) {
    throw new Error(`it is a container file, but ${(error as Error).message}`)
  }
}

/**
 * @param file reads the metadata and the compressed blocks
 * @param blockReader gets each decompressed block in place of its body. One reader serves all
 *   blocks, so that their values count towards one limit
 */
function readBlocks(file: AvroReader, blockReader: AvroReader): unknown[] {
  const {type, decompress} = readMetadata(file)
  const sync = file.readBytes(SYNC_BYTES)

  const values: unknown[] = []
  let bytesLeft = MAX_BYTES
  for (let blocks = 0; file.remaining > 0; blocks++) {
    if (blocks === MAX_FRAMES) {
      throw new Error(`it has more than ${formatNumber(MAX_FRAMES)} blocks`)
    }
    const count = file.readLength()
    const compressed = file.readBytes(file.readLength())
    if (!file.readBytes(SYNC_BYTES).equals(sync)) {
      throw new Error('a block does not end with its marker')
    }

    const block = decompress(compressed, bytesLeft)
    bytesLeft -= block.length
    blockReader.appendBlock(block, type, count, values)
  }

  // Each value can repeat long names of the schema.
  measureAndCheckJson(values)
  return values
}

function readMetadata(file: AvroReader): {type: AvroType; decompress: Decompress} {
  const metadata = file.readMap({kind: 'bytes'})
  // The reader returns bytes as they are printed, in base64.
  const readEntry = (key: string) => Buffer.from(String(metadata[key] ?? ''), 'base64')

  const codec = readEntry('avro.codec').toString() || 'null'
  const decompress = COMPRESSIONS.get(codec)
  if (!decompress) {
    throw new Error(`its codec ${quote(codec)} is none of ${[...COMPRESSIONS.keys()].join(', ')}`)
  }

  const schema = readEntry('avro.schema')
  if (schema.length > MAX_SCHEMA_BYTES) {
    throw new Error(`its schema has more than ${bytes(MAX_SCHEMA_BYTES)}`)
  }
  return {type: compile(schema.toString()), decompress}
}

/** Most messages have the schema of the one before. */
let lastSchema: {text: string; type: AvroType} | undefined

function compile(text: string): AvroType {
  if (lastSchema?.text !== text) {
    const document = new SchemaDocument(parseJsonDocument('its schema', text))
    lastSchema = {text, type: new Compiler().compileDocument(document)}
  }
  return lastSchema.type
}

function decompressSnappy(block: Buffer, limit: number): Buffer {
  if (block.length < CRC_BYTES) throw new Error('a block is truncated')
  const data = readSnappyBlock(block.subarray(0, -CRC_BYTES), limit)
  if (zlib.crc32(data) !== block.readUInt32BE(block.length - CRC_BYTES)) {
    throw new Error('a checksum is wrong')
  }
  return data
}

function decompressZstd(block: Buffer, limit: number): Buffer {
  const frames = splitFrames(block)
  // Otherwise the limits for blocks and frames would multiply.
  if (frames.length > 1) throw new Error('a block has several frames')
  return decompressFrames(frames, limit)
}
