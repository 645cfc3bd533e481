import {zstdCompressSync, zstdDecompressSync} from 'node:zlib'
import type {Compression} from '../codec.ts'
import {limited, tooLargeDecompressed} from './limit.ts'
import {splitFrames, type ZstdFrame} from './zstd-frames.ts'

export const zstd: Compression = {
  // Node ignores other data after the last frame, and has no limit on the number of frames.
  decompress: (body, limit) => decompressFrames(splitFrames(body), limit),
  compress: zstdCompressSync,
}

/** @throws Error for damaged data, or more than `limit` bytes */
export function decompressFrames(frames: ZstdFrame[], limit: number): Buffer {
  let left = limit
  const parts = frames.map((frame) => {
    const part = decompressFrame(frame, left)
    left -= part.length
    if (left < 0) throw tooLargeDecompressed()
    return part
  })
  return parts.length === 1 && parts[0] ? parts[0] : Buffer.concat(parts)
}

function decompressFrame(frame: ZstdFrame, limit: number): Buffer {
  if ((frame.size ?? 0) > limit) throw tooLargeDecompressed()
  // Node refuses a limit of 0.
  return limited(() => zstdDecompressSync(frame.bytes, {maxOutputLength: Math.max(limit, 1)}))
}
