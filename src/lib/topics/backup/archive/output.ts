import {writeSync} from 'node:fs'
import {
  CHUNK_BYTES,
  compressChunk,
  MAX_CHUNK_BYTES,
  storeChunk,
} from '../../../core/codecs/compressions/s2.ts'

/** Writes bytes to a file as S2 chunks. */
export class ArchiveOutput {
  private readonly pending = Buffer.allocUnsafe(CHUNK_BYTES)
  private readonly chunk = Buffer.allocUnsafe(MAX_CHUNK_BYTES)
  private size = 0
  private readonly file: number
  private position: number

  constructor(file: number, position: number) {
    this.file = file
    this.position = position
  }

  write(data: Uint8Array): void {
    let rest = data
    while (rest.length > CHUNK_BYTES - this.size) {
      const free = CHUNK_BYTES - this.size
      this.pending.set(rest.subarray(0, free), this.size)
      this.size = CHUNK_BYTES
      this.flush()
      rest = rest.subarray(free)
    }

    this.pending.set(rest, this.size)
    this.size += rest.length
  }

  flush(): void {
    const data = this.pending.subarray(0, this.size)
    const compressed = compressChunk(data, this.chunk)
    const chunk = compressed.length < data.length ? compressed : storeChunk(data, this.chunk)
    writeAt(this.file, chunk, this.position)
    this.position += chunk.length
    this.size = 0
  }
}

export function writeAt(file: number, data: Buffer, position: number): void {
  for (let at = 0; at < data.length; ) {
    at += writeSync(file, data, at, data.length - at, position + at)
  }
}
