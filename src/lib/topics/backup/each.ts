import {CliError, describeError, ExitCode} from '../../core/base/errors.ts'
import type {JetStreamApi} from '../../core/jetstream/api.ts'

export type BackupProblem = {stream: string; reason: string}
/** `error` is not enumerable, so that it is not part of the JSON. */
export type BackupFailure = BackupProblem & {readonly error?: unknown}
export type BackupOutcome<T> = {done: T[]; failed: BackupFailure[]}

/**
 * Processes streams one by one. If one fails, the others are processed nevertheless.
 *
 * @throws errors of this program, and any error after the connection is lost or the signal is
 *   aborted
 */
export async function eachStream<T>(
  api: JetStreamApi,
  streams: string[],
  work: (stream: string) => Promise<T>,
  onFailure: (failure: BackupFailure) => void,
  signal?: AbortSignal,
): Promise<BackupOutcome<T>> {
  const outcome: BackupOutcome<T> = {done: [], failed: []}
  for (const stream of streams) {
    try {
      outcome.done.push(await work(stream))
    } catch (error) {
      const {message, stack} = describeError(error)
      if (stack || api.connection.isClosed() || signal?.aborted) throw error
      const failure: BackupFailure = Object.defineProperty({stream, reason: message}, 'error', {
        value: error,
      })
      outcome.failed.push(failure)
      onFailure(failure)
    }
  }
  return outcome
}

/** The error after failures (9, or 1 if nothing was done). */
export function asError(
  what: string,
  done: number,
  failed: BackupFailure[],
  result: object,
): CliError {
  const isPartial =
    done > 0 ||
    failed.some(({error}) => (error as CliError | undefined)?.exitCode === ExitCode.Partial)
  const exitCode = isPartial ? ExitCode.Partial : ExitCode.Failed
  return new CliError(`${what} failed for ${failed.length} of ${done + failed.length} streams`, {
    exitCode,
    result,
  })
}

export const listFailures = (title: string, failures: BackupFailure[]): string =>
  [`${title}:`, ...failures.map(({stream, reason}) => `  ${stream}: ${reason}`)].join('\n')
