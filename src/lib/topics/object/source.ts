import type {BigIntStats} from 'node:fs'
import {type FileHandle, open} from 'node:fs/promises'
import {addAbortSignal, type Readable} from 'node:stream'
import {CliError, UsageError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {formatNanoTime} from '#core/base/units.ts'
import {isMissing} from '#core/os/files.ts'

/** The content of a new object. */
export interface UploadSource {
  /** Names the source in errors. */
  readonly what: string
  /** In bytes, if known. */
  readonly size?: number
  /** The modification time (RFC 3339, in nanoseconds), if known. */
  readonly modified?: string
  /** Whether another program writes it. It is then also empty if that program has failed. */
  readonly isPipe?: boolean
  /** Whether it can be read again from the beginning. */
  readonly isRepeatable: boolean
  /**
   * Reads everything. All blocks but the last one are full. The caller returns them with
   * `giveBack`.
   */
  read(blocks: BlockPool, signal: AbortSignal): AsyncGenerator<UploadBlock>
  [Symbol.asyncDispose](): Promise<void>
}

const BLOCK_BYTES = 2 * 1024 * 1024

/** A large buffer that is filled once and sent in pieces. */
export type UploadBlock = {
  readonly buffer: Buffer
  /** The number of bytes in it. */
  size: number
  /**
   * The number of pieces that may still be sent, perhaps again. Until it is 0, the buffer must not
   * change.
   */
  pieces: number
}

/**
 * Blocks that are reused, so that memory does not grow with the object. Each holds complete chunks.
 */
export class BlockPool {
  private readonly unused: UploadBlock[] = []
  private readonly bytes: number
  private open: UploadBlock | undefined

  constructor(chunkSize: number) {
    this.bytes = Math.max(1, Math.floor(BLOCK_BYTES / chunkSize)) * chunkSize
  }

  take(): UploadBlock {
    const block = this.unused.pop() ?? {
      buffer: Buffer.allocUnsafeSlow(this.bytes),
      size: 0,
      pieces: 0,
    }
    block.size = 0
    return block
  }

  giveBack(block: UploadBlock): void {
    this.unused.push(block)
  }

  /** Copies bytes into blocks, and returns the full ones. */
  *fill(bytes: Uint8Array): Generator<UploadBlock> {
    for (let at = 0; at < bytes.length;) {
      this.open ??= this.take()
      const block = this.open
      const part = bytes.subarray(at, at + block.buffer.length - block.size)
      block.buffer.set(part, block.size)
      block.size += part.length
      at += part.length
      if (block.size < block.buffer.length) return

      this.open = undefined
      yield block
    }
  }

  /** Returns the last block, which is not full, if there is one. */
  rest(): UploadBlock[] {
    const {open} = this
    this.open = undefined
    return open ? [open] : []
  }
}

/** @throws UsageError if the file does not exist; CliError if it cannot be read */
export async function openUploadSource(path: string): Promise<UploadSource> {
  const file = await open(path, 'r').catch((error) => {
    throw isMissing(error) ? new UsageError(`the file ${path} does not exist`) : error
  })
  try {
    const stats = await file.stat({bigint: true})
    if (stats.isDirectory()) {
      throw new UsageError(
        `${path} is a folder`,
        '`nats object sync` puts the files of a folder into a bucket',
      )
    }

    // Pipes can have names, too: <(command), /dev/stdin.
    return stats.isFile()
      ? fileSource(path, file, stats)
      : pipeSource(path, file.createReadStream(), {isPipe: !stats.isCharacterDevice()})
  } catch (error) {
    await file.close()
    throw error
  }
}

function fileSource(what: string, file: FileHandle, opened: BigIntStats): UploadSource {
  let before = opened

  async function readBlock(block: UploadBlock, at: number): Promise<UploadBlock> {
    const {buffer} = block
    for (;;) {
      const {bytesRead} = await file.read(
        buffer,
        block.size,
        buffer.length - block.size,
        at + block.size,
      )
      block.size += bytesRead
      if (bytesRead === 0 || block.size === buffer.length) return block
    }
  }

  /** @throws CliError if the file was changed meanwhile */
  async function* read(blocks: BlockPool): AsyncGenerator<UploadBlock> {
    let at = 0
    // The next block is read while this one is digested and sent.
    let next = readBlock(blocks.take(), at)

    try {
      for (;;) {
        const block = await next
        at += block.size
        if (block.size < block.buffer.length) {
          if (block.size > 0) yield block
          break
        }

        next = readBlock(blocks.take(), at)
        yield block
      }
    } finally {
      await ifSuccessful(next)
    }

    const after = await file.stat({bigint: true})
    const isUnchanged =
      after.size === before.size && after.mtimeNs === before.mtimeNs && BigInt(at) === after.size
    before = after
    if (!isUnchanged) {
      throw new CliError(`${what} was changed while it was read`, {
        hint: 'upload it again when it is no longer being written',
      })
    }
  }

  const size = Number(opened.size)
  const modified = formatNanoTime(opened.mtimeNs)
  return {what, size, modified, isRepeatable: true, read, [Symbol.asyncDispose]: () => file.close()}
}

/** An input of unknown size that can be read only once. */
export const pipeSource = (
  what: string,
  input: AsyncIterable<Uint8Array>,
  {isPipe = true} = {},
): UploadSource => ({
  what,
  isPipe,
  isRepeatable: false,
  async *read(blocks, signal) {
    for await (const piece of addAbortSignal(signal, input as Readable)) yield* blocks.fill(piece)
    yield* blocks.rest()
  },
  [Symbol.asyncDispose]: async () => void (input as Readable).destroy?.(),
})
