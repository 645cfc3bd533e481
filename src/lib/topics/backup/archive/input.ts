import {type FileHandle, open} from 'node:fs/promises'
import {isStream, measureChunk, readChunk, S2_IDENTIFIER} from '#core/codecs/compressions/s2.ts'
import type {Allocate} from '#core/codecs/compressions/s2-block.ts'

/** The largest block of S2. */
const MAX_BLOCK_BYTES = 4 * 2 ** 20
const CHUNK_HEAD_BYTES = 4
const EMPTY: Buffer = Buffer.alloc(0)

/** What is wrong with an archive. The reader adds the file and the last good entry. */
export class Damage extends Error {}

/** A chunk as it is in the file, not yet decompressed. `offset` is the place of its head. */
type StoredChunk = {type: number; offset: number; content: Buffer}

type OnRead = (piece: Buffer) => void

function createReusedMemory(): Allocate {
  let memory = EMPTY
  return (size) => {
    if (size > memory.length) memory = Buffer.allocUnsafe(size * 2)
    return memory.subarray(0, size)
  }
}

/** Reads the uncompressed bytes of an S2 file, and holds one chunk at a time. */
export class ArchiveInput {
  /** The current chunk, which is unread from `at`. */
  data = EMPTY
  at = 0
  private filePosition = 0
  /** The type and length of the next chunk, which are read together with the previous one. */
  private nextHead = EMPTY
  private readonly file: FileHandle
  private readonly onRead: OnRead | undefined
  private readonly allocateStored: Allocate
  private readonly allocateData: Allocate

  private constructor(file: FileHandle, onRead?: OnRead, reuseBuffers = false) {
    this.file = file
    this.onRead = onRead
    this.allocateStored = reuseBuffers ? createReusedMemory() : Buffer.allocUnsafe
    this.allocateData = reuseBuffers ? createReusedMemory() : Buffer.allocUnsafe
  }

  static async open(path: string, onRead?: OnRead, reuseBuffers = false): Promise<ArchiveInput> {
    return new ArchiveInput(await open(path, 'r'), onRead, reuseBuffers)
  }

  /** Bytes that `take` can return without reading. */
  get available(): number {
    return this.data.length - this.at
  }

  /** The place in the file of the chunk after the current one. */
  get nextChunkOffset(): number {
    return this.filePosition - this.nextHead.length
  }

  /** @throws Damage if the file does not begin like S2 */
  async start(): Promise<void> {
    const start = await this.readFile(S2_IDENTIFIER.length + CHUNK_HEAD_BYTES)
    if (start.length === 0) throw new Damage('it is empty')
    if (!isStream(start)) throw new Damage('it does not have the header of a stream archive')
    this.nextHead = start.subarray(S2_IDENTIFIER.length)
  }

  take(length: number): Buffer {
    this.at += length
    return this.data.subarray(this.at - length, this.at)
  }

  /** Like `take`, across chunks. @throws Damage if the file ends before */
  async read(length: number): Promise<Buffer> {
    if (length <= this.available) return this.take(length)

    // If the length is wrong, the part that is never written takes no memory.
    const whole = Buffer.allocUnsafe(length)
    for (let size = 0; size < length;) {
      if (await this.isOver()) throw new Damage('it is truncated')
      size += this.take(Math.min(length - size, this.available)).copy(whole, size)
    }
    return whole
  }

  /** Drops bytes. Chunks that have no other bytes are neither decompressed nor checked. */
  async skip(length: number): Promise<void> {
    let left = length
    while (left > this.available) {
      left -= this.take(this.available).length
      const chunk = await this.readStoredChunk()
      const size = asDamage(chunk, () => measureChunk(chunk.type, chunk.content))
      if (size <= left) left -= size
      else this.unpack(chunk)
    }
    this.take(left)
  }

  /** Whether all data was taken. If not, it reads on until at least one byte is available. */
  async isOver(): Promise<boolean> {
    while (this.available === 0) {
      if (this.nextHead.length === 0) return true
      this.unpack(await this.readStoredChunk())
    }
    return false
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.file.close()
  }

  private async readStoredChunk(): Promise<StoredChunk> {
    if (this.nextHead.length < CHUNK_HEAD_BYTES) throw new Damage('it is truncated')

    const offset = this.filePosition - CHUNK_HEAD_BYTES
    const type = this.nextHead.readUInt8(0)
    const length = this.nextHead.readUIntLE(1, 3)
    const content = await this.readFile(length + CHUNK_HEAD_BYTES)
    if (content.length < length) throw new Damage('it is truncated')

    this.nextHead = content.subarray(length)
    return {type, offset, content: content.subarray(0, length)}
  }

  private unpack(chunk: StoredChunk): void {
    const {type, content} = chunk
    this.data = asDamage(chunk, () => readChunk(type, content, MAX_BLOCK_BYTES, this.allocateData))
    this.at = 0
  }

  /** Returns fewer bytes only at the end of the file. */
  private async readFile(length: number): Promise<Buffer> {
    const buffer = this.allocateStored(length)
    let size = 0
    while (size < length) {
      const {bytesRead} = await this.file.read(buffer, size, length - size)
      if (bytesRead === 0) break
      size += bytesRead
    }

    const piece = buffer.subarray(0, size)
    this.filePosition += size
    this.onRead?.(piece)
    return piece
  }
}

function asDamage<T>({offset}: StoredChunk, read: () => T): T {
  try {
    return read()
  } catch {
    throw new Damage(`the block at byte ${offset} is corrupt`)
  }
}
