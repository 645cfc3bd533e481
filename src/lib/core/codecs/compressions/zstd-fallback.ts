import {decompress} from 'fzstd'
import xxhash from 'xxhash-wasm'
import {tooLargeDecompressed} from './limit.ts'
import {CHECKSUM_BYTES, MAX_BLOCK_BYTES, type ZstdFrame} from './zstd-frames.ts'

// Without a buffer for its output, fzstd allocates the window that a frame declares, and copies it
// for each block. With a buffer, it does not say how much it wrote. So each frame gets a further
// block, with random bytes that mark its end.
const MARK = Buffer.from(Array.from({length: 16}, () => Math.floor(Math.random() * 256)))
/** In the three bytes of a block header, bit 0 marks the last block. The size begins at bit 3. */
const LAST_BLOCK = Buffer.from([(MARK.length << 3) | 1, 0, 0, ...MARK])

/**
 * The output of small frames, for which allocating takes longer than decompressing. The mark is
 * erased after each frame, also after an error, or it would be taken for the end of the next one.
 */
const sharedOutput = Buffer.alloc(4 * MAX_BLOCK_BYTES)

/** Returns a function that decompresses a frame on Node 20, which has no zstd. */
export async function openFallback(): Promise<(frame: ZstdFrame, limit: number) => Buffer> {
  const {h64Raw} = await xxhash()
  return (frame, limit) => {
    const content = decompressWithLibrary(frame, limit)
    if (!frame.hasChecksum) return content

    // The checksum is the lower half of XXH64.
    const expected = frame.bytes.readUInt32LE(frame.bytes.length - CHECKSUM_BYTES)
    if (Number(BigInt.asUintN(32, h64Raw(content))) !== expected) {
      throw new Error('its checksum is wrong')
    }
    return content
  }
}

/** @throws Error for damaged data, or more than `limit` bytes */
function decompressWithLibrary(frame: ZstdFrame, limit: number): Buffer {
  const {size, maxSize} = frame
  // The library keeps the literals of a block in the output, at the end of the space for a whole
  // block. A declared size has room for them, but `limit` can end in the middle of a block.
  const length = (size ?? Math.min(maxSize, limit) + MAX_BLOCK_BYTES) + MARK.length
  const output =
    length <= sharedOutput.length ? sharedOutput.subarray(0, length) : Buffer.alloc(length)

  try {
    return decompressInto(output, frame)
  } catch (error) {
    sharedOutput.fill(0)
    const mayExceedLimit = size === undefined && maxSize > limit
    throw mayExceedLimit && error instanceof RangeError
      ? tooLargeDecompressed()
      : new Error('it is damaged')
  }
}

function decompressInto(output: Buffer, frame: ZstdFrame): Buffer {
  // The library compares the array with a number, which would convert all its bytes to text.
  const target = Object.assign(toPlainArray(output), {valueOf: () => 0})
  decompress(toPlainArray(appendMark(frame)), target)
  // With a declared size, the output ends with the mark, so this can find it only at that size.
  const end = output.indexOf(MARK, frame.size)
  if (end < 0) throw new Error('the frame has another size than it declares')

  target.fill(0, end, end + MARK.length)
  const content = Buffer.allocUnsafe(end)
  output.copy(content, 0, 0, end)
  return content
}

/** The library is faster with these than with Buffers. */
const toPlainArray = ({buffer, byteOffset, length}: Buffer) =>
  new Uint8Array(buffer, byteOffset, length)

function appendMark({bytes, lastBlock, hasChecksum}: ZstdFrame): Buffer {
  const end = bytes.length - (hasChecksum ? CHECKSUM_BYTES : 0)
  // The new block overwrites the checksum. The space for a checksum after it stays uninitialized,
  // because the library skips it without reading it.
  const marked = Buffer.allocUnsafe(bytes.length + LAST_BLOCK.length)
  marked.set(bytes)
  marked.set(LAST_BLOCK, end)
  // The frame's own last block is no longer the last.
  marked.writeUInt8(marked.readUInt8(lastBlock) & ~1, lastBlock)
  return marked
}
