import {nuid as nuids} from '@nats-io/nats-core'
import {followsGoClient} from '#core/base/compat.ts'
import {CliError, ExitCode, isDenied, UsageError} from '#core/base/errors.ts'
import {waitAtMost} from '#core/base/timer.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {ELECTION_MS, type JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {SupersededError, UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {explainIfLate} from '#core/wire/wait.ts'
import {
  ChunksRemovedError,
  checkChunks,
  getCheckedChunkSubject,
  removeChunks,
  suggestRemoval,
} from './chunks.ts'
import {commit, UnknownCommitError} from './commit.ts'
import {
  chunkSubject,
  MTIME_METADATA_KEY,
  type ObjectMeta,
  type StoredMeta,
  type StoredMetaOrBroken,
} from './meta.ts'
import {ChunkSender, OutOfOrderError, type Sent} from './send.ts'
import type {UploadSource} from './source.ts'

/** The default of all clients. */
const DEFAULT_CHUNK_BYTES = 128 * 1024
/** Maximum number of attempts if chunks are lost. */
const MAX_ATTEMPTS = 3
/** During an upload that takes longer than this, its first chunks may have been removed. */
const RECOUNT_CHUNKS_AFTER_MS = 1000
/**
 * After an interruption, how long to wait for acknowledgements, and again for the removal of the
 * chunks.
 */
const INTERRUPTED_TIMEOUT_MS = 350
/** After an interruption, a removal gets this much more than its timeout to report its error. */
const TIMEOUT_MARGIN_MS = 100

type NewObject = Pick<ObjectMeta, 'bucket' | 'name' | 'description' | 'headers' | 'metadata'> & {
  /** In bytes; undefined or 0 for the default. */
  chunkSize?: number
  /** The metadata of the name before the upload. It is replaced only if it has not changed. */
  before?: Pick<StoredMetaOrBroken, 'subject' | 'revision' | 'meta'>
}

type PutHooks = {
  /** For the chunks of the replaced object, and those of a failed upload. */
  announcement: Announcement
  signal: AbortSignal
  /** @param stored bytes that are stored */
  progress?(stored: number): void
  reporter: Reporter
}

/** @throws UsageError for chunks that are larger than the server accepts */
export function resolveChunkSize(api: JetStreamApi, chunkSize: number | undefined): number {
  const maxPayload = getServerInfo(api.connection).max_payload
  if (!chunkSize) return Math.min(DEFAULT_CHUNK_BYTES, maxPayload)
  if (chunkSize <= maxPayload) return chunkSize
  throw new UsageError(
    `--chunk-size: ${formatNumber(chunkSize)} bytes exceeds the maximum payload of the server`,
    `use at most ${formatNumber(maxPayload)} bytes (${bytes(maxPayload)})`,
  )
}

/**
 * Errors after which the chunks must be sent again from the beginning, because their order matters.
 */
const LOST_CHUNK_ERRORS = [
  UnknownOutcomeError,
  SupersededError,
  OutOfOrderError,
  ChunksRemovedError,
]

/**
 * Stores an object (ADR-20): first its chunks on a new subject, then its metadata. Only then the
 * chunks of the replaced object are removed. If two uploads use one name, the one that stores its
 * metadata first wins. A failed upload removes its chunks.
 *
 * @throws UsageError as resolveChunkSize and refuseEmptyPipe; CliError if the bucket is full (1), the name has changed
 *   (8), or chunks of the replaced object remain (9); as UploadSource.read
 */
export async function putObject(
  api: JetStreamApi,
  source: UploadSource,
  object: NewObject,
  hooks: PutHooks,
) {
  const chunkSize = resolveChunkSize(api, object.chunkSize)
  /** Subjects of failed attempts that may still have chunks. */
  const leftoverSubjects = new Set<string>()

  for (let attempt = 1; ; attempt++) {
    try {
      const stored = await putOnce(api, source, {...object, chunkSize}, hooks, leftoverSubjects)
      warnOfEmptyPipe(source, stored.meta, hooks.reporter)
      for (const subject of leftoverSubjects) {
        await removeChunks(api, object.bucket, subject, hooks.announcement)
      }
      return stored
    } catch (error) {
      hooks.signal.throwIfAborted()
      const hasLostChunks = LOST_CHUNK_ERRORS.some((type) => error instanceof type)
      if (hasLostChunks && error instanceof CliError) error.hint = 'put the object again'
      if (!hasLostChunks || !source.isRepeatable || attempt === MAX_ATTEMPTS) throw error
      hooks.reporter.inform(`Starting over with ${source.what}: ${(error as Error).message}`)
    }
  }
}

/** @throws UsageError if an empty pipe would replace an object with content */
function refuseEmptyPipe(source: UploadSource, {bucket, name, before}: NewObject): void {
  const old = before?.meta
  const hasContent = old && !old.deleted && (old.size > 0 || old.options?.link)
  if (!source.isPipe || !hasContent || followsGoClient()) return
  throw new UsageError(
    `${source.what} is an empty pipe, so ${bucket} > ${name} was not changed`,
    'check the program before the pipe, or put an empty file',
  )
}

/** A pipe is also empty if the program that writes to it has failed. */
function warnOfEmptyPipe(source: UploadSource, meta: ObjectMeta, reporter: Reporter): void {
  const isPipe = source.size === undefined && source.what !== '/dev/null'
  if (meta.size > 0 || !isPipe) return
  reporter.warn(
    `${source.what} was empty, so the object ${meta.bucket} > ${meta.name} is empty; name an empty file to avoid this warning`,
  )
}

/** @param leftoverSubjects gets the subject of a failed attempt that may still have chunks */
async function putOnce(
  api: JetStreamApi,
  source: UploadSource,
  object: NewObject & {chunkSize: number},
  hooks: PutHooks,
  leftoverSubjects: Set<string>,
): Promise<StoredMeta> {
  const {bucket, before, chunkSize} = object
  const {announcement, signal, progress = () => {}} = hooks
  const nuid = nuids.next()

  const subject = chunkSubject(bucket, nuid)
  const sender = new ChunkSender(api, {subject, nuid, chunkSize, signal, progress})
  let stored: StoredMeta
  try {
    const started = performance.now()
    const sent = await sender.send(source)
    if (sent.size === 0) refuseEmptyPipe(source, object)
    if (performance.now() - started > RECOUNT_CHUNKS_AFTER_MS) {
      await checkChunks(api, bucket, subject, sent.chunks)
    }
    stored = await commit(api, buildMeta(object, nuid, sent, source.modified), before)
  } catch (error) {
    // If the metadata may be stored, it needs its chunks.
    if (error instanceof UnknownCommitError || !sender.mayHaveStored()) throw error

    const areAllRemoved = await removeFailedUpload(api, sender, {bucket, subject}, hooks)
    if (!areAllRemoved) leftoverSubjects.add(subject)
    throw error
  } finally {
    sender.close()
  }

  if (before?.meta && !before.meta.deleted) {
    await removeReplaced(api, {...before.meta, bucket}, stored, announcement)
  }

  return stored
}

/**
 * Removes the chunks of a failed attempt, and returns whether none can be left. Problems are only
 * reported, so as not to hide the error of the attempt.
 */
async function removeFailedUpload(
  api: JetStreamApi,
  sender: ChunkSender,
  {bucket, subject}: {bucket: string; subject: string},
  {announcement, signal, reporter}: PutHooks,
): Promise<boolean> {
  const timeoutMs = signal.aborted ? INTERRUPTED_TIMEOUT_MS : api.timeout
  const areAllAnswered = await sender.settle(timeoutMs)
  try {
    const removal = removeChunks(api, bucket, subject, announcement, timeoutMs).then(() => true)
    // On a slow link, the request waits behind the chunks for longer than a signal allows.
    const isRemoved = await (signal.aborted
      ? waitAtMost(timeoutMs + TIMEOUT_MARGIN_MS, removal)
      : removal)
    if (areAllAnswered && isRemoved) return true

    const hint = suggestRemoval(bucket, subject)
    reporter.inform(`Chunks may be left on ${subject}: some were not acknowledged; ${hint}`)
  } catch (failure) {
    const {message, hint} = failure as CliError
    reporter.inform(`${message}; ${hint}`)
  }
  return false
}

/** @throws CliError (4 or 9) if the new object is stored, but the chunks of the old one remain */
async function removeReplaced(
  api: JetStreamApi,
  old: ObjectMeta,
  stored: StoredMeta,
  announcement: Announcement,
): Promise<void> {
  const {bucket, name} = stored.meta
  let subject: string | undefined
  try {
    subject = getCheckedChunkSubject(old)
  } catch {
    // Damaged metadata could refer to the chunks of other objects.
  }

  if (!subject) return
  try {
    const timeoutMs = Math.max(api.timeout, ELECTION_MS)
    const removal = removeChunks(api, bucket, subject, announcement, timeoutMs)
    await explainIfLate(api.connection, 'the replaced object is not removed yet', removal)
  } catch (error) {
    const {message, hint} = error as CliError
    throw new CliError(
      `${bucket} > ${name} was stored, but its previous version was not cleaned up: ${message}`,
      {
        hint,
        exitCode: isDenied(error) ? ExitCode.Auth : ExitCode.Partial,
        cause: error,
        result: {...stored.meta, revision: stored.revision},
      },
    )
  }
}

/** The metadata of a new object, in the order of the Go client. */
function buildMeta(
  object: NewObject,
  nuid: string,
  {size, chunks, digest}: Sent,
  modified?: string,
): ObjectMeta {
  const {bucket, name, description, headers, chunkSize} = object
  const metadata = {...(modified ? {[MTIME_METADATA_KEY]: modified} : {}), ...object.metadata}
  return {
    name,
    description: description || undefined,
    headers,
    metadata: Object.keys(metadata).length > 0 ? metadata : undefined,
    options: {max_chunk_size: chunkSize},
    bucket,
    nuid,
    size,
    mtime: '0001-01-01T00:00:00Z',
    chunks,
    digest,
  }
}
