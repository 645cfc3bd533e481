import {type Stats, statSync} from 'node:fs'
import {type FileHandle, open} from 'node:fs/promises'
import {CliError} from '../../../core/base/errors.ts'
import type {ArchiveStart} from './start.ts'

/** An archive that was checked, with the state of its file before that. */
export type CheckedFile = {path: string; stats: Stats; start?: ArchiveStart}

const SAME_START: ArchiveStart = {bytes: Buffer.alloc(0), offset: 0}

/** The bytes that a restore sends. */
export class ArchiveSource {
  readonly size: number
  private readonly file: FileHandle
  private readonly checked: CheckedFile
  private readonly start: ArchiveStart

  private constructor(file: FileHandle, checked: CheckedFile) {
    this.file = file
    this.checked = checked
    this.start = checked.start ?? SAME_START
    this.size = this.start.bytes.length + checked.stats.size - this.start.offset
  }

  static async open(checked: CheckedFile): Promise<ArchiveSource> {
    return new ArchiveSource(await open(checked.path, 'r'), checked)
  }

  /** @returns the part of the buffer that was filled */
  async read(buffer: Buffer, position: number): Promise<Buffer> {
    const {bytes, offset} = this.start
    if (position < bytes.length) return buffer.subarray(0, bytes.copy(buffer, 0, position))

    const inFile = offset + position - bytes.length
    const {bytesRead} = await this.file.read(buffer, 0, buffer.length, inFile)
    return buffer.subarray(0, bytesRead)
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

  close(): Promise<void> {
    return this.file.close()
  }
}
