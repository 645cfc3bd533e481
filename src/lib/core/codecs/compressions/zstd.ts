import * as zlib from 'node:zlib'
import type {Compression} from '../codec.ts'
import {limited, tooLargeDecompressed} from './limit.ts'
import {splitFrames, type ZstdFrame} from './zstd-frames.ts'

/** Absent before Node 22.15. */
const {zstdCompressSync, zstdDecompressSync} = zlib as {
  zstdCompressSync?: (body: Uint8Array) => Buffer
  zstdDecompressSync?: (body: Uint8Array, options: {maxOutputLength: number}) => Buffer
}

let fallback: ((frame: ZstdFrame, limit: number) => Buffer) | undefined

/** Must be awaited before anything is decompressed. It loads the libraries that Node 20 needs. */
export async function loadZstd(): Promise<Compression> {
  if (!zstdDecompressSync) fallback ??= await (await import('./zstd-fallback.ts')).openFallback()
  return zstd
}

const zstd: Compression = {
  // Node 22 and 24 stop after the first frame, and do not notice that one is truncated.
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
  if (!zstdDecompressSync) return fallback!(frame, limit)
  // Node refuses a limit of 0.
  return limited(() => zstdDecompressSync(frame.bytes, {maxOutputLength: Math.max(limit, 1)}))
}
