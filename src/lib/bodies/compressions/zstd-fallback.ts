import {decompress} from 'fzstd'
import {tooLarge} from './limit.ts'
import {xxhash64} from './xxhash.ts'
import {CHECKSUM_BYTES, type Frame, MAX_BLOCK_BYTES} from './zstd-frames.ts'

/*
 * Without a buffer for its output, fzstd allocates the window that a frame declares, and copies it for each block. With
 * one, it does not say how much it wrote. So each frame gets a further block, with random bytes that mark its end.
 */
const MARK = Buffer.from(Array.from({length: 16}, () => Math.floor(Math.random() * 256)))
const LAST_BLOCK = Buffer.from([(MARK.length << 3) | 1, 0, 0, ...MARK])

/** Decompresses a frame on Node 20, which has no zstd. @throws Error for damaged data, or more than `limit` bytes */
export function decompressWithLibrary(frame: Frame, limit: number): Buffer {
  const {bytes, size, maxSize, hasChecksum} = frame
  const isLimited = size === undefined && maxSize > limit
  // The library uses the space of a whole block for its literals.
  const output = Buffer.alloc((size ?? Math.min(maxSize, limit) + MAX_BLOCK_BYTES) + MARK.length)
  try {
    decompress(appendMark(frame), output)
  } catch (error) {
    throw isLimited && error instanceof RangeError ? tooLarge() : damaged()
  }

  const end = output.indexOf(MARK, size)
  if (end < 0) throw damaged()
  const content = output.subarray(0, end)
  if (
    hasChecksum &&
    Number(BigInt.asUintN(32, xxhash64(content))) !== bytes.readUInt32LE(bytes.length - CHECKSUM_BYTES)
  ) {
    throw new Error('its checksum is wrong')
  }
  // A copy, so that the rest of the buffer is freed.
  return size === undefined ? Buffer.from(content) : content
}

function appendMark({bytes, lastBlock, hasChecksum}: Frame): Buffer {
  const end = bytes.length - (hasChecksum ? CHECKSUM_BYTES : 0)
  const marked = Buffer.concat([bytes.subarray(0, end), LAST_BLOCK, bytes.subarray(end)])
  marked.writeUInt8(marked.readUInt8(lastBlock) & ~1, lastBlock)
  return marked
}

const damaged = () => new Error('it is damaged')
