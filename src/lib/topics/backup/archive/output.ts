import {
  CHUNK_BYTES,
  compressChunk,
  MAX_CHUNK_BYTES,
  storeChunk,
} from '#core/codecs/compressions/s2.ts'
import {type ArchivedMessage, MAX_HEAD_BYTES} from './format.ts'
import {encodeHead} from './head.ts'

const END_MARK = Buffer.alloc(5)

/** Compresses the entries of an archive to S2 chunks. */
export class ArchiveOutput {
  private readonly pending = Buffer.allocUnsafe(CHUNK_BYTES)
  private readonly chunk = Buffer.allocUnsafe(MAX_CHUNK_BYTES)
  private size = 0
  private readonly head = Buffer.alloc(MAX_HEAD_BYTES)
  private readonly onChunk: (chunk: Buffer) => void

  /** @param onChunk its buffer is only valid during the call */
  constructor(onChunk: (chunk: Buffer) => void) {
    this.onChunk = onChunk
  }

  writeEntry(name: Buffer, {time, sequence, headers, body}: Omit<ArchivedMessage, 'subject'>) {
    const sizes = {nameBytes: name.length, headerBytes: headers.length, bodyBytes: body.length}
    this.write(this.head.subarray(0, encodeHead({time, sequence, ...sizes}, this.head, 0)))
    this.write(name)
    this.write(headers)
    this.write(body)
  }

  end(): void {
    this.write(END_MARK)
    this.flush()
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
    this.onChunk(compressed.length < data.length ? compressed : storeChunk(data, this.chunk))
    this.size = 0
  }
}
