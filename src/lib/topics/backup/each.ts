import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'

export type FailedStream = {stream: string; reason: string}

export type BackupOutcome<T> = {
  done: T[]
  failed: FailedStream[]
  /** Whether something was done, if only a part of one stream. */
  hasEffect: boolean
}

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
  onFailure: (failure: FailedStream, error: unknown) => void | Promise<void>,
  signal?: AbortSignal,
): Promise<BackupOutcome<T>> {
  const outcome: BackupOutcome<T> = {done: [], failed: [], hasEffect: false}
  for (const stream of streams) {
    try {
      outcome.done.push(await work(stream))
      outcome.hasEffect = true
    } catch (error) {
      const {message, stack, exitCode} = describeError(error)
      if (stack || api.connection.isClosed() || signal?.aborted) throw error
      const failure = {stream, reason: message}
      outcome.failed.push(failure)
      outcome.hasEffect ||= exitCode === ExitCode.Partial
      await onFailure(failure, error)
    }
  }
  return outcome
}

/**
 * The error after failures (9, or 1 if nothing was done).
 *
 * @param what `the backup failed`
 */
export function asError(
  what: string,
  {done, hasEffect}: Omit<BackupOutcome<unknown>, 'failed'>,
  result: {failed: FailedStream[]},
): CliError {
  const {length} = result.failed
  return new CliError(`${what} for ${length} of ${done.length + length} streams`, {
    exitCode: hasEffect ? ExitCode.Partial : ExitCode.Failed,
    result,
  })
}

export const listFailures = (title: string, failures: FailedStream[]): string =>
  [`${title}:`, ...failures.map(({stream, reason}) => `  ${stream}: ${reason}`)].join('\n')
