import {isUtf8} from 'node:buffer'
import {CliError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {
  type ArchiveEntry,
  MAGIC,
  MAX_CONTENT_BYTES,
  MAX_HEAD_BYTES,
  MAX_NAME_BYTES,
} from './format.ts'
import {decodeHead, type EntryHead} from './head.ts'
import {ArchiveInput, Damage} from './input.ts'
import {EntryParser, type RawEntry} from './parser.ts'
import {readOldContents} from './tar.ts'

export type ReadOptions = {
  /** Receives all bytes of the file in order, for progress and digests. */
  onRead?: (piece: Buffer) => void
  /**
   * Buffers are only valid until the next one is read. Without this, blocks that wait for garbage
   * collection take about 30 MB.
   */
  reuseBuffers?: boolean
}

/**
 * Whether an archive has the format of nats-server 2.15, and not that of older servers.
 *
 * @throws CliError if its beginning is damaged
 */
export async function isNewFormat(path: string): Promise<boolean> {
  await using input = await ArchiveInput.open(path)
  try {
    return await readMagic(input)
  } catch (error) {
    throw explainDamage(error, path, new EntryParser())
  }
}

/**
 * Reads an archive of nats-server 2.15 in constant memory, and applies the rules of the server to
 * it. Without `reuseBuffers` the buffers of an entry stay valid, but keep a block of the file in
 * memory: copy them to keep many.
 *
 * @throws CliError for the older format; for a damaged archive, after its good entries
 */
export async function* readArchive(
  path: string,
  options: ReadOptions = {},
): AsyncGenerator<ArchiveEntry, void> {
  await using input = await ArchiveInput.open(path, options.onRead, options.reuseBuffers)
  const parser = new EntryParser()
  try {
    if (!(await readMagic(input))) {
      const {error} = await readOldContents(path)
      const damage = error ? `, and it is incomplete: ${error}` : ''
      throw new CliError(`${quote(path)} is not a NATS Server 2.15 stream backup${damage}`, {
        hint: 'backups of older servers can only be restored; restore it on nats-server 2.15 and back it up again',
      })
    }

    while (true) {
      const head = input.available >= MAX_HEAD_BYTES ? decodeHead(input) : await readHead(input)
      const size = measureEntry(head)
      const data = size <= input.available ? input.take(size) : await input.read(size)
      const entry = parser.parse(splitEntry(head, data))
      if (!entry) break
      yield entry
    }

    if (!(await input.isOver())) throw new Damage('there is data after the end of the archive')
  } catch (error) {
    throw explainDamage(error, path, parser)
  }
}

/**
 * Skips the first entries of a valid archive.
 *
 * @returns the rest of their last chunk, and the place of the next chunk in the file
 */
export async function skipEntries(path: string, count: number) {
  await using input = await ArchiveInput.open(path)
  await readMagic(input)
  for (let i = 0; i < count; i++) await input.read(measureEntry(await readHead(input)))
  return {rest: input.take(input.available), offset: input.nextChunkOffset}
}

async function readMagic(input: ArchiveInput): Promise<boolean> {
  await input.start()
  return MAGIC.equals(await input.read(MAGIC.length))
}

/** Reads a head that may continue in the next chunk. */
async function readHead(input: ArchiveInput): Promise<EntryHead> {
  if (await input.isOver()) throw new Damage('it is truncated (the end mark is missing)')

  const data = Buffer.alloc(MAX_HEAD_BYTES)
  // A head is five varints, each of which ends with a byte below 0x80.
  for (let size = 0, varints = 0; varints < 5 && size < MAX_HEAD_BYTES; size++) {
    const byte = (await input.read(1)).readUInt8()
    data[size] = byte
    if (byte < 0x80) varints++
  }
  return decodeHead({data, at: 0})
}

function measureEntry({nameBytes, headerBytes, bodyBytes}: EntryHead): number {
  if (nameBytes > MAX_NAME_BYTES) {
    throw new Damage(`an entry has an invalid name length of ${nameBytes} bytes`)
  }

  const contentBytes = Number(headerBytes) + Number(bodyBytes)
  if (contentBytes > MAX_CONTENT_BYTES) {
    throw new Damage(
      `an entry has an invalid size of ${BigInt(headerBytes) + BigInt(bodyBytes)} bytes`,
    )
  }
  return Number(nameBytes) + contentBytes
}

function splitEntry({nameBytes, headerBytes, time, sequence}: EntryHead, data: Buffer): RawEntry {
  const nameEnd = Number(nameBytes)
  const headersEnd = nameEnd + Number(headerBytes)
  const name = data.toString('utf8', 0, nameEnd)
  // Decoding turns invalid bytes into U+FFFD, but a valid name can contain that character too.
  const isValidUtf8 = !name.includes('\ufffd') || isUtf8(data.subarray(0, nameEnd))
  return {
    name,
    rawName: isValidUtf8 ? undefined : data.subarray(0, nameEnd),
    time,
    sequence,
    headers: data.subarray(nameEnd, headersEnd),
    body: data.subarray(headersEnd),
  }
}

function explainDamage(error: unknown, path: string, parser: EntryParser): unknown {
  if (!(error instanceof Damage)) return error
  return new CliError(
    `${quote(path)} is damaged: ${error.message}; ${parser.describeLastEntry()}`,
    {
      hint: 'use another copy of the backup, or back up the stream again',
    },
  )
}
