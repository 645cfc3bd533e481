import {gunzipSync, gzipSync} from 'node:zlib'
import type {Compression} from '../codec.ts'
import {limited} from './limit.ts'

/** What gunzipSync returns with `info`. `bytesWritten` is the number of bytes that it has read. */
type Result = {buffer: Buffer; engine: {bytesWritten: number}}

export const gzip = {
  decompress: (body: Buffer, limit: number) => limited(() => decompress(body, limit)),
  compress: (body: Uint8Array) => gzipSync(body),
} satisfies Compression

function decompress(body: Buffer, limit: number): Buffer {
  const {buffer, engine} = gunzipSync(body, {
    maxOutputLength: limit,
    info: true,
  }) as unknown as Result

  // Node takes a zero for the start of padding, and ignores all that follows.
  for (let at = engine.bytesWritten; at < body.length; at++) {
    if (body[at] !== 0) throw new Error('it has data after its end')
  }

  return buffer
}
