import {createHash} from 'node:crypto'
import {CliError, NotFoundError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {Flags} from '#core/flags/flags.ts'
import {statIfExists} from '#core/os/files.ts'
import {bytes} from '#core/output/human.ts'
import {Progress} from '#core/output/live/progress.ts'
import {archivePath, type BackupDescription, NEW_ARCHIVE, readDescription} from '../folder.ts'

export const progressFlag = Flags.boolean({
  allowNo: true,
  default: true,
  summary: 'Show the size at the start, and progress on a terminal',
})

export type ReadProgress = {progress: boolean; log: (text: string) => void; signal: AbortSignal}

/** A backup folder that a command reads from start to end, once or several times. */
export class StoredBackup {
  readonly description: BackupDescription
  /** The path of the archive. */
  readonly path: string
  /** SHA-256 of the archive, after it was read. Only computed if it is needed. */
  digest: Buffer | undefined
  private readonly folder: string
  private readonly archiveBytes: number
  private readonly output: ReadProgress
  private readonly needsDigest: boolean
  private bar: Progress | undefined
  private bytesRead = 0

  /**
   * @param options.alwaysDigest compute `digest` even if the backup has none to compare with
   * @throws NotFoundError (3) if the folder has no complete backup
   */
  constructor(folder: string, output: ReadProgress, {alwaysDigest = false} = {}) {
    this.folder = folder
    this.output = output
    this.description = readDescription(folder)
    this.path = archivePath(folder)
    this.needsDigest = alwaysDigest || this.description.archive?.digest !== undefined

    const found = statIfExists(this.path)
    if (!found?.isFile()) {
      throw new NotFoundError(
        `the backup in ${folder} has no archive`,
        `its file ${NEW_ARCHIVE} or stream.tar.s2 is missing`,
      )
    }
    this.archiveBytes = found.size
  }

  /** With progress on, prints a line that begins with `activity`, and starts the bar. */
  announce(activity: string, passes = 1): void {
    if (!this.output.progress) return

    const repeated = passes > 1 ? ` in ${passes} passes` : ''
    this.output.log(
      `${activity} backup in ${this.folder} with ${bytes(this.archiveBytes)}${repeated}\n`,
    )
    this.bar = new Progress(this.archiveBytes * passes, 'bytes')
  }

  /**
   * Runs one pass over the archive, with progress.
   *
   * @param read must pass `onRead` to the reader
   * @throws CliError if the archive is not the one that backup.json or an earlier pass had
   */
  async pass<T>(read: (onRead: (piece: Buffer) => void) => Promise<T>): Promise<T> {
    const hash = this.needsDigest ? createHash('sha256') : undefined
    try {
      const result = await read((piece) => {
        this.output.signal.throwIfAborted()
        hash?.update(piece)
        this.bytesRead += piece.length
        this.bar?.update(this.bytesRead)
      })
      if (hash) this.checkDigest(hash.digest())
      return result
    } finally {
      this.bar?.finish()
    }
  }

  private checkDigest(digest: Buffer): void {
    if (this.digest && !this.digest.equals(digest)) {
      throw new CliError(`${quote(this.path)} changed while it was read`)
    }

    const expected = this.description.archive?.digest
    if (expected !== undefined && expected !== `SHA-256=${digest.toString('base64url')}`) {
      throw new CliError(`digest mismatch: ${quote(this.path)} does not match backup.json`, {
        hint: 'the two files are not from the same backup',
      })
    }
    this.digest = digest
  }
}
