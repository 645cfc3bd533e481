import {type Stats, statSync} from 'node:fs'
import {type FileHandle, open} from 'node:fs/promises'
import {CliError} from '#core/base/errors.ts'
import {S2_IDENTIFIER} from '#core/codecs/compressions/s2.ts'
import {ArchiveOutput} from './output.ts'
import {readArchive, skipEntries} from './reader.ts'
import {changeSourceHeader, type HeaderChange} from './source-header.ts'

/** Each message of an upload holds a large buffer, so it should not be too small. */
const CHUNKS_TOGETHER = 16

/** An archive that was checked, with the state of its file before that. */
export type CheckedFile = {
  path: string
  stats: Stats
  /** What can be sent in place of the entries before the messages. The older format has none. */
  start?: {
    bytes: Buffer
    /** How many entries the file has before its messages. */
    replacedEntries: number
    /** Whether the state or the consumers differ from those in the file. */
    isChanged: boolean
  }
}

/**
 * The bytes that a restore sends: first the part of the archive that is rewritten, if any, and then
 * the rest of the file.
 */
export class ArchiveSource {
  readonly size: number
  /** How far the file has been read or replaced, in bytes. */
  position = 0
  /** Set it before the first `read`. */
  headerChanges = new Map<string, HeaderChange>()
  private readonly file: FileHandle
  private readonly checked: CheckedFile
  /** The generator does not run before the first `read`. */
  private readonly rewrittenPieces = this.rewrite()
  /** What is left of the current rewritten piece. */
  private unread: Buffer = Buffer.alloc(0)

  private constructor(file: FileHandle, checked: CheckedFile) {
    this.file = file
    this.checked = checked
    this.size = checked.stats.size
  }

  static async open(checked: CheckedFile): Promise<ArchiveSource> {
    return new ArchiveSource(await open(checked.path, 'r'), checked)
  }

  /** @returns the part of the buffer that was filled; it is empty at the end */
  async read(buffer: Buffer): Promise<Buffer> {
    if (this.unread.length === 0) {
      this.unread = (await this.rewrittenPieces.next()).value ?? this.unread
    }
    const copied = this.unread.copy(buffer)
    this.unread = this.unread.subarray(copied)
    if (copied > 0) return buffer.subarray(0, copied)

    const {bytesRead} = await this.file.read(buffer, 0, buffer.length, this.position)
    this.position += bytesRead
    return buffer.subarray(0, bytesRead)
  }

  /**
   * Yields the new start, and with `headerChanges` also all messages. It moves `position` past what
   * it has replaced, so that `read` continues there with the file.
   */
  private async *rewrite(): AsyncGenerator<Buffer, undefined> {
    const {path, start} = this.checked
    if (!start || (!start.isChanged && this.headerChanges.size === 0)) return

    const chunks: Buffer[] = [S2_IDENTIFIER]
    const output = new ArchiveOutput((chunk) => chunks.push(Buffer.from(chunk)))
    output.write(start.bytes)
    if (this.headerChanges.size === 0) {
      // Chunks are independent, so those of the messages can be sent as they are.
      const {rest, offset} = await skipEntries(path, start.replacedEntries)
      output.write(rest)
      output.flush()
      this.position = offset
    } else {
      const onRead = (piece: Buffer) => {
        this.position += piece.length
      }
      for await (const entry of readArchive(path, {onRead, reuseBuffers: true})) {
        if (entry.kind !== 'message') continue
        entry.headers = changeSourceHeader(entry.headers, this.headerChanges)
        output.writeEntry(entry.rawSubject ?? Buffer.from(entry.subject), entry)
        if (chunks.length >= CHUNKS_TOGETHER) yield Buffer.concat(chunks.splice(0))
      }
      output.end()
    }
    yield Buffer.concat(chunks)
  }

  /**
   * Compares the times of the file, because a second digest would slow down the restore.
   *
   * @throws CliError if it is not the file that was checked
   */
  checkUnchanged(): void {
    const {path, stats} = this.checked
    const now = statSync(path)
    const isSame = now.ino === stats.ino && now.size === stats.size && now.ctimeMs === stats.ctimeMs
    if (!isSame) throw new CliError('the archive was modified during the restore')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.rewrittenPieces.return(undefined)
    await this.file.close()
  }
}
