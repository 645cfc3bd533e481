import {type Stats, statSync} from 'node:fs'
import {type FileHandle, open} from 'node:fs/promises'
import {CliError} from '../../../base/errors.ts'

/** An archive that was checked, with the state of its file before that. */
export type CheckedFile = {path: string; stats: Stats}

/** The bytes that a restore sends. */
export class ArchiveSource {
  readonly size: number
  private readonly file: FileHandle
  private readonly checked: CheckedFile

  private constructor(file: FileHandle, checked: CheckedFile) {
    this.file = file
    this.checked = checked
    this.size = checked.stats.size
  }

  static async open(checked: CheckedFile): Promise<ArchiveSource> {
    return new ArchiveSource(await open(checked.path, 'r'), checked)
  }

  /** @returns the part of the buffer that was filled */
  async read(buffer: Buffer, position: number): Promise<Buffer> {
    const {bytesRead} = await this.file.read(buffer, 0, buffer.length, position)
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
