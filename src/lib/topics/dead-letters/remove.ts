import {forEachConcurrently} from '#core/base/concurrent.ts'
import {CliError, ExitCode, isDenied} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {retry} from '#core/base/retry.ts'
import {ELECTION_MS, type JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {deleteMessage} from '#core/jetstream/api/destructive/requests.ts'
import {isOutage} from '#core/jetstream/api/outage.ts'
import {type StreamInfo, streamInfo} from '#core/jetstream/api/streams.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {SILENT} from '#core/output/reporter.ts'
import {checkLiveness} from '#core/wire/liveness.ts'
import {explainIfLate} from '#core/wire/wait.ts'
import {CLOCK_MS, type Letter, readLetters} from './letters.ts'
import type {LetterOrigin} from './origin.ts'

/**
 * How long (ms) requests may take to complete after an interrupt, so that the command can report
 * what it did.
 */
export const GRACE_MS = 10_000
/** A deletion is repeated for this many timeouts, and the time of an election. */
const RETRY_TIMEOUTS = 4
const RETRY_MS = 250

/**
 * Checks what other commands have changed while the user was asked for confirmation.
 *
 * @param origins the streams of the messages that the command uses
 * @param stores the streams with the letters
 * @returns whether a letter still exists: another command may have replayed or dropped it
 * @throws CliError (8) if a stream was deleted and created again; ApiError (3) if it does not exist
 */
export async function rereadAfterConfirmation(
  api: JetStreamApi,
  origins: Iterable<LetterOrigin>,
  stores: StreamInfo[],
): Promise<(letter: Letter) => boolean> {
  for (const origin of origins) await currentInfo(origin.api, origin)
  const current = await Promise.all(stores.map((store) => currentInfo(api, store)))
  const toKey = ({store, id}: Letter) => `${store} ${id}`
  // The first reading has printed the warnings.
  const existing = new Set((await readLetters(api, current, SILENT)).map(toKey))
  return (letter) => existing.has(toKey(letter))
}

async function currentInfo(
  api: JetStreamApi,
  {config, created}: Pick<StreamInfo, 'config' | 'created'>,
) {
  const info = await streamInfo(api, config.name)
  if (info.created === created) return info
  throw new CliError(
    `stream ${config.name} was deleted and created again meanwhile: nothing was changed`,
    {
      exitCode: ExitCode.Conflict,
    },
  )
}

/** A message to delete. */
export type RemovalTarget = {
  api: JetStreamApi
  stream: string
  sequence: Integer
  /**
   * In milliseconds since the epoch. A later message with this sequence is another one. Without
   * this time, a failed deletion is not repeated.
   */
  storedBefore?: number
}

export const toLetterTarget = (api: JetStreamApi, letter: Letter): RemovalTarget => ({
  api,
  stream: letter.store,
  sequence: letter.id,
  storedBefore: Date.parse(letter.given_up) + CLOCK_MS,
})

/**
 * Deletes a message. Another command may have deleted it already. A request without a response is
 * repeated if it is still the same message: a stream in memory uses its sequences anew after its
 * server restarts.
 */
export async function removeMessage(
  target: RemovalTarget,
  announcement: Announcement,
): Promise<void> {
  const {api, stream, sequence: seq, storedBefore} = target
  const attempt = async (attemptNumber: number) => {
    if (attemptNumber > 1) {
      checkLiveness(api.connection)
      const stored = await getMessage(api, stream, {seq})
      if (!stored) return
      if (Date.parse(stored.time) >= storedBefore!) {
        throw new CliError(`${stream} may now have a different message with this sequence`)
      }
    }
    await removeOnce(target, announcement)
  }

  const removed = retry(attempt, {
    timeout: ELECTION_MS + RETRY_TIMEOUTS * api.timeout,
    interval: RETRY_MS,
    shouldRetry: (error) =>
      storedBefore !== undefined && isOutage(error) && !api.connection.isClosed(),
  })
  return explainIfLate(api.connection, `${stream} may be electing a leader`, removed)
}

async function removeOnce(
  {api, stream, sequence: seq}: RemovalTarget,
  announcement: Announcement,
): Promise<void> {
  try {
    await deleteMessage(api, stream, {seq, no_erase: true}, announcement)
  } catch (error) {
    // An error of the API does not matter if the message is gone.
    if (!(error instanceof ApiError) || (await getMessage(api, stream, {seq}))) throw error
  }
}

/**
 * Finds out whether the user may delete messages of a stream. No message has the sequence 0.
 *
 * @throws CliError (4) if not
 */
export async function checkMayRemove(
  api: JetStreamApi,
  stream: string,
  announcement: Announcement,
): Promise<void> {
  try {
    await removeMessage({api, stream, sequence: 0}, announcement)
  } catch (error) {
    if (isDenied(error) || !(error instanceof ApiError)) throw error
  }
}

/** How many of the planned messages were deleted, and why not all. */
export type Removed = {done: number; planned: number; error?: unknown}

/**
 * Deletes messages until that fails or is interrupted.
 *
 * @param error the error of an earlier step, after which nothing is deleted
 */
export async function removeMessages(
  targets: RemovalTarget[],
  announcement: Announcement,
  interrupt: AbortSignal,
  error?: unknown,
): Promise<Removed> {
  const removed: Removed = {done: 0, planned: targets.length, error}
  await forEachConcurrently(targets, CONCURRENCY.messages, async (target) => {
    removed.error ??= interrupt.reason
    if (removed.error) return
    try {
      await removeMessage(target, announcement)
      removed.done++
    } catch (thrown) {
      removed.error ??= thrown
    }
  })
  return removed
}
