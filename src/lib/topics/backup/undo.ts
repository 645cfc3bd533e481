import {isDeepStrictEqual} from 'node:util'
import {CliError, isDenied} from '#core/base/errors.ts'
import {retry} from '#core/base/retry.ts'
import {delay} from '#core/base/timer.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError, ifFound} from '#core/jetstream/api/api-error.ts'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {deleteStream} from '#core/jetstream/api/destructive/requests.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {infoFromAnyReplica, type StreamInfo} from '#core/jetstream/api/streams.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {ResponseWait} from '#core/wire/wait.ts'
import type {BackupDescription} from './folder.ts'
import type {Upload} from './upload.ts'

/** The pause between attempts. After a signal, it also replaces RESPONSE_MS as first timeout. */
const PAUSE_MS = 200
/**
 * How long to retry, unless three times `--timeout` is longer: elections in a cluster can take ten
 * seconds.
 */
const REMOVE_MS = 20_000
/** How long to retry after a signal, when commands must end within a second. */
const INTERRUPTED_MS = 800
/**
 * The first timeout for a response. It doubles with each attempt, because requests to a server that
 * died get none.
 */
const RESPONSE_MS = 1000

const NAME_IN_USE: number[] = [ErrorCode.StreamNameExist, ErrorCode.StreamNameExistRestoreFailed]

/** The stream has other messages and must not be deleted. */
class StreamChangedError extends CliError {}

/**
 * Ends an incomplete restore and removes the partial stream. Retries while servers are unreachable.
 * Observed server behaviour:
 *
 * - Up to 2.10, the stream is created when the archive is complete. 2.15 creates it earlier. When
 *   the restore ends, even unsuccessfully, the stream accepts new messages.
 * - A cluster reserves the name from the beginning, although STREAM.INFO does not find the stream.
 *   An interrupted restore leaves an empty stream after some seconds.
 * - A single server acknowledges the whole archive before it reports that the name is in use.
 *
 * @param signal leaves less time if it is aborted
 * @param onFirstRetry called with the first problem that requires another attempt
 * @returns whether a stream was removed
 * @throws CliError with the reason why a stream may remain
 */
export async function undoRestore(
  api: JetStreamApi,
  upload: Upload,
  description: BackupDescription,
  signal: AbortSignal,
  onFirstRetry: (problem: Error) => void,
): Promise<boolean> {
  const wasEndSent = upload.isEndSent
  let problem: Error | undefined
  let isPastDeadline = false

  const firstTimeout = signal.aborted ? PAUSE_MS : RESPONSE_MS
  const remove = (attempt: number) => {
    const timeout = Math.min(firstTimeout * 2 ** (attempt - 1), api.timeout)
    return removeStream(api, upload, description, wasEndSent, timeout)
  }

  const shouldRetry = (error: unknown) => {
    if (isPastDeadline || error instanceof StreamChangedError) return false
    if (isDenied(error) || api.connection.isClosed()) return false

    if (!problem) onFirstRetry(error as Error)
    problem = error as Error
    checkLiveness(api.connection)
    return true
  }

  const timedOut = deadline(signal, Math.max(REMOVE_MS, 3 * api.timeout)).then(() => {
    isPastDeadline = true
    throw problem ?? new CliError('no server answered in time')
  })
  return Promise.race([
    retry(remove, {timeout: Infinity, interval: PAUSE_MS, shouldRetry}),
    timedOut,
  ])
}

/** Resolves after `limit` milliseconds, or soon after the signal is aborted. */
function deadline(signal: AbortSignal, limit: number): Promise<void> {
  return new Promise((resolve) => {
    const resolveAfter = (ms: number) => setTimeout(resolve, ms).unref()
    resolveAfter(limit)
    if (signal.aborted) resolveAfter(INTERRUPTED_MS)
    else signal.addEventListener('abort', () => resolveAfter(INTERRUPTED_MS), {once: true})
  })
}

/**
 * Makes one attempt, and returns whether it has deleted a stream.
 *
 * @param wasEndSent whether the end of the archive was sent before the restore failed
 */
async function removeStream(
  api: JetStreamApi,
  upload: Upload,
  description: BackupDescription,
  wasEndSent: boolean,
  timeout: number,
): Promise<boolean> {
  const {name} = description.config
  const find = () => ifFound(infoFromAnyReplica(api, name, timeout))
  if (!upload.verdict) {
    // Ends the restore, so that no stream is created later.
    const exists = (await find()) !== undefined
    if (!wasEndSent) {
      // A server that has no stream yet is told to discard the archive. It does not respond to
      // that, so the end is sent in both cases, to get a verdict.
      if (!exists) upload.sendAbort()
      upload.sendEnd()
    }

    await new ResponseWait(api.connection).within(timeout, upload.concluded.promise)
    // A server may be about to create the stream.
    if (!exists) await delay(PAUSE_MS)
  }

  const {verdict} = upload
  if (verdict instanceof ApiError && NAME_IN_USE.includes(verdict.causeCode)) return false

  const found = await find()
  if (found && !isFromRestoreOrThrow(found, description)) return false
  if (!found && wasEndSent && !(verdict instanceof Error)) {
    throw new CliError('the server may still be restoring the archive')
  }

  // This is also necessary if no stream was found: a cluster would create one later.
  const deletion = deleteStream(
    api,
    name,
    Announcement.forOwnData(name),
    Math.max(timeout, RESPONSE_MS),
  )
  return (await ifFound(deletion)) !== undefined
}

/**
 * Whether a stream was created by the restore, and not by another user meanwhile: it has the same
 * configuration and no messages that are missing in the backup.
 *
 * @throws StreamChangedError if it has such messages
 */
function isFromRestoreOrThrow(
  {config, state}: StreamInfo,
  {config: wanted, state: saved}: BackupDescription,
): boolean {
  const {subjects = [], retention = 'limits', storage = 'file'} = wanted
  const hasSameSubjects = subjects.length === 0 || isDeepStrictEqual(config.subjects, subjects)
  if (!hasSameSubjects || config.retention !== retention || config.storage !== storage) return false

  const isLater = Date.parse(state.last_ts ?? '') > Date.parse(saved.last_ts ?? '')
  const hasNewMessages = state.last_seq > saved.last_seq || (state.messages > 0 && isLater)

  // Streams without subjects only have copied messages.
  if (subjects.length > 0 && hasNewMessages) throw new StreamChangedError('it has new messages')
  return true
}
