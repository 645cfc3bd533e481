import {formatNumber} from '#core/output/human.ts'
import {MAX_FRAMES} from '../limits.ts'

/** A frame of zstd (RFC 8878, 3.1.1). */
export type ZstdFrame = {
  bytes: Buffer
  /** The size of its content, if it declares one. */
  size?: number
}

const MAX_BLOCK_BYTES = 128 * 1024
const CHECKSUM_BYTES = 4

const MAGIC = 0xfd2fb528
/** The last four bits can have any value. */
const SKIPPABLE_MAGIC = 0x184d2a5

/** The lengths of two fields, by their flags. */
const SIZE_BYTES = [0, 2, 4, 8]
const DICTIONARY_BYTES = [0, 1, 2, 4]

/** The types of blocks. */
const REPEATED_BYTE = 1
const COMPRESSED = 2

/**
 * Finds the frames with content.
 *
 * @throws Error unless the body consists of complete frames
 */
export function splitFrames(body: Buffer): ZstdFrame[] {
  const frames: ZstdFrame[] = []
  for (let at = 0; at < body.length;) {
    const magic = readInteger(body, at, 4)
    if (magic >>> 4 === SKIPPABLE_MAGIC) {
      at += 8 + readInteger(body, at + 4, 4)
      if (at > body.length) throw truncated()
      continue
    }

    if (magic !== MAGIC) throw new Error(`no frame begins at byte ${at}`)
    if (frames.length === MAX_FRAMES) {
      throw new Error(`it has more than ${formatNumber(MAX_FRAMES)} frames`)
    }
    const frame = readFrame(body.subarray(at))
    frames.push(frame)
    at += frame.bytes.length
  }
  return frames
}

function readFrame(body: Buffer): ZstdFrame {
  const {size, hasChecksum, length} = readHeader(body)
  let at = length

  for (let isLast = false; !isLast;) {
    const header = readInteger(body, at, 3)
    const type = (header >> 1) & 3
    const blockSize = header >> 3
    if (type > COMPRESSED || blockSize > MAX_BLOCK_BYTES) throw new Error('it is damaged')

    isLast = (header & 1) > 0
    at += 3 + (type === REPEATED_BYTE ? 1 : blockSize)
  }

  if (hasChecksum) at += CHECKSUM_BYTES
  if (at > body.length) throw truncated()
  return {bytes: body.subarray(0, at), size}
}

function readHeader(body: Buffer): {size?: number; hasChecksum: boolean; length: number} {
  const flags = readInteger(body, 4, 1)
  const hasWindow = (flags & 0x20) === 0

  const dictionaryAt = hasWindow ? 6 : 5
  const dictionaryBytes = DICTIONARY_BYTES[flags & 3] ?? 0
  if (readInteger(body, dictionaryAt, dictionaryBytes) !== 0) {
    throw new Error('it needs a dictionary')
  }

  const sizeAt = dictionaryAt + dictionaryBytes
  const sizeBytes = SIZE_BYTES[flags >> 6] || (hasWindow ? 0 : 1)
  const size = readInteger(body, sizeAt, sizeBytes) + (sizeBytes === 2 ? 256 : 0)
  return {
    size: sizeBytes > 0 ? size : undefined,
    hasChecksum: (flags & 4) > 0,
    length: sizeAt + sizeBytes,
  }
}

/** With the lowest byte first. */
function readInteger(body: Buffer, at: number, length: number): number {
  if (at + length > body.length) throw truncated()
  let value = 0
  for (let i = length - 1; i >= 0; i--) value = value * 256 + (body[at + i] ?? 0)
  return value
}

const truncated = () => new Error('it is truncated')
