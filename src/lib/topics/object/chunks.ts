import {CliError, ExitCode} from '#core/base/errors.ts'
import {quote, shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {purgeStream} from '#core/jetstream/api/destructive/requests.ts'
import {requestSubjectsIfSmall} from '#core/jetstream/api/subject-list.ts'
import {OBJECT, toStreamName} from '#core/jetstream/bucket/kind.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import {chunkSubject, type ObjectMeta} from './meta.ts'

/**
 * The subject of an object's chunks; undefined if it has none, such as a link.
 *
 * @throws CliError (9) for a nuid that could refer to the chunks of other objects
 */
export function getCheckedChunkSubject({bucket, nuid, name}: ObjectMeta): string | undefined {
  if (nuid === '') return undefined
  if (/^[\w-]+$/.test(nuid)) return chunkSubject(bucket, nuid)
  throw new CliError(`the metadata of ${quote(name)} is damaged: its nuid is ${quote(nuid)}`, {
    exitCode: ExitCode.Partial,
  })
}

/**
 * Removes all chunks on a subject.
 *
 * @throws CliError with a command that removes the remaining ones
 */
export async function removeChunks(
  api: JetStreamApi,
  bucket: string,
  subject: string,
  announcement: Announcement,
  timeout = api.timeout,
) {
  const stream = toStreamName(OBJECT, bucket)
  try {
    await purgeStream(api, stream, {filter: subject}, announcement, {timeout, canRepeat: true})
  } catch (error) {
    const {message, exitCode} = error as CliError
    throw new CliError(`the chunks on ${subject} could not be deleted: ${message}`, {
      exitCode,
      hint: suggestRemoval(bucket, subject),
      cause: error,
    })
  }
}

/** The hint for chunks that a command could not remove. */
export function suggestRemoval(bucket: string, subject: string): string {
  const stream = toStreamName(OBJECT, bucket)
  return `check them with \`${shellLine`nats stream subjects ${stream} ${subject}`}\`, then remove them: ${shellLine`nats stream purge ${stream} --subject ${subject}`}`
}

/** Chunks were removed during the upload, by a user or by the TTL of the bucket. */
export class ChunksRemovedError extends CliError {}

/**
 * @throws ChunksRemovedError unless the subject has this number of chunks, or the user is not
 *   permitted to count them
 */
export async function checkChunks(
  api: JetStreamApi,
  bucket: string,
  subject: string,
  chunks: number,
): Promise<void> {
  const found = await api.ifPermitted((api) =>
    requestSubjectsIfSmall(api, toStreamName(OBJECT, bucket), subject),
  )
  const stored = found?.subjects?.[0]?.messages ?? 0
  if (found && stored !== chunks) {
    throw new ChunksRemovedError(
      `only ${formatNumber(stored)} of ${counted(chunks, 'chunk')} are stored: the others were removed during the upload`,
    )
  }
}
