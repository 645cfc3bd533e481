import {type FileHandle, open} from 'node:fs/promises'
import {isStream, readChunk, S2_IDENTIFIER} from '../../../codecs/compressions/s2.ts'

/** The largest block of S2. */
const MAX_BLOCK_BYTES = 4 * 2 ** 20
const CHUNK_HEAD_BYTES = 4
const EMPTY: Buffer = Buffer.alloc(0)

/** What is wrong with an archive. The reader adds the file and the last good entry. */
export class Damage extends Error {}

/** Reads the uncompressed bytes of an S2 file, and holds one chunk at a time. */
export class ArchiveInput {
  /** The current chunk, which is unread from `at`. */
  data = EMPTY
  at = 0
  private position = 0
  /** The type and length of the next chunk, which are read together with the previous one. */
  private head = EMPTY
  private readonly file: FileHandle
  private readonly onRead: ((piece: Buffer) => void) | undefined

  private constructor(file: FileHandle, onRead?: (piece: Buffer) => void) {
    this.file = file
    this.onRead = onRead
  }

  static async open(path: string, onRead?: (piece: Buffer) => void): Promise<ArchiveInput> {
    return new ArchiveInput(await open(path, 'r'), onRead)
  }

  /** Bytes that `take` can return without reading. */
  get available(): number {
    return this.data.length - this.at
  }

  /** @throws Damage if the file does not begin like S2 */
  async start(): Promise<void> {
    const start = await this.readFile(S2_IDENTIFIER.length + CHUNK_HEAD_BYTES)
    if (start.length === 0) throw new Damage('it is empty')
    if (!isStream(start)) throw new Damage('it does not begin like a stream archive')
    this.head = start.subarray(S2_IDENTIFIER.length)
  }

  take(length: number): Buffer {
    this.at += length
    return this.data.subarray(this.at - length, this.at)
  }

  /** Like `take`, across chunks. @throws Damage if the file ends before */
  async read(length: number): Promise<Buffer> {
    if (length <= this.available) return this.take(length)

    // The length may be wrong, so memory is only used for data that exists.
    const parts: Buffer[] = []
    for (let left = length; left > 0; ) {
      if (await this.isOver()) throw new Damage('it is truncated')
      const part = this.take(Math.min(left, this.available))
      parts.push(part)
      left -= part.length
    }
    return Buffer.concat(parts)
  }

  /** Whether all data was taken. If not, at least one byte is available afterwards. */
  async isOver(): Promise<boolean> {
    while (this.available === 0) {
      if (this.head.length === 0) return true
      this.data = await this.readNextChunk()
      this.at = 0
    }
    return false
  }

  close(): Promise<void> {
    return this.file.close()
  }

  private async readNextChunk(): Promise<Buffer> {
    if (this.head.length < CHUNK_HEAD_BYTES) throw new Damage('it is truncated')

    const offset = this.position - CHUNK_HEAD_BYTES
    const type = this.head.readUInt8(0)
    const length = this.head.readUIntLE(1, 3)
    const content = await this.readFile(length + CHUNK_HEAD_BYTES)
    if (content.length < length) throw new Damage('it is truncated')

    this.head = content.subarray(length)
    try {
      return readChunk(type, content.subarray(0, length), MAX_BLOCK_BYTES)
    } catch {
      throw new Damage(`the block at byte ${offset} is corrupt`)
    }
  }

  /** Returns fewer bytes only at the end of the file. */
  private async readFile(length: number): Promise<Buffer> {
    const buffer = Buffer.allocUnsafe(length)
    let size = 0
    while (size < length) {
      const {bytesRead} = await this.file.read(buffer, size, length - size)
      if (bytesRead === 0) break
      size += bytesRead
    }

    const piece = buffer.subarray(0, size)
    this.position += size
    this.onRead?.(piece)
    return piece
  }
}
