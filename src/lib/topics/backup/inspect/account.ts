import {join} from 'node:path'
import {CliError} from '#core/base/errors.ts'
import {Interrupted} from '#core/os/signals.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {FailedStream} from '../each.ts'

/** The result for the backup of an account. */
export type AccountContents<T> = {directory: string; streams: T[]; failed: FailedStream[]}

/**
 * Reads the backup of each stream of an account, also after a damaged one.
 *
 * @throws CliError (1) at the end, if one cannot be read
 */
export async function readEachBackup<T>(
  directory: string,
  streams: string[],
  read: (folder: string) => Promise<T>,
  reporter: Reporter,
): Promise<AccountContents<T>> {
  const result: AccountContents<T> = {directory, streams: [], failed: []}
  for (const stream of streams) {
    try {
      result.streams.push(await read(join(directory, stream)))
    } catch (error) {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error
      reporter.inform(`${stream}: ${error.message}`)
      result.failed.push({stream, reason: error.message})
    }
  }

  const {length} = result.failed
  if (length === 0) return result
  throw new CliError(`${length} of ${streams.length} backups are damaged or unreadable`, {result})
}
