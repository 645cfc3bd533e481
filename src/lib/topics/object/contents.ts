// A bucket has one message of metadata for each object, which stays when the object is deleted. The
// data of an object are its chunks, on a subject of their own. This file lists and watches the
// metadata, and finds orphans: chunks that belong to no object.
import {CliError, ExitCode, PERMISSION_HINT} from '#core/base/errors.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {Permissions} from '#core/jetstream/api/permissions.ts'
import {currentEnd} from '#core/jetstream/api/stream-state.ts'
import {requestSubjectsIfSmall, type SubjectList} from '#core/jetstream/api/subject-list.ts'
import {OBJECT, toStreamName, withBucketNotFound} from '#core/jetstream/bucket/kind.ts'
import {readNewest} from '#core/jetstream/read/newest.ts'
import {writeMessages} from '#core/jetstream/read/output.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import type {ReadContext, Slice} from '#core/jetstream/read/slice.ts'
import {countSubjectsInHeaders} from '#core/jetstream/read/subjects.ts'
import {decodeHeaders, omittedSize} from '#core/message/headers.ts'
import {hasWildcard} from '#core/message/subject.ts'
import {serverClock} from '#core/output/human.ts'
import type {OutputStream} from '#core/output/pipe/stream.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Delivered, Receiver} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {removeChunks} from './chunks.ts'
import {
  chunkSubject,
  createBrokenMetadataError,
  metaSubjectFilter,
  readMeta,
  type StoredMeta,
  type StoredMetaOrBroken,
} from './meta.ts'

export type Contents = {
  /** Objects and links, in the order in which they were stored. */
  live: StoredMeta[]
  deleted: StoredMeta[]
  /** Messages whose metadata cannot be read. */
  broken: StoredMetaOrBroken[]
}

/**
 * Reads the newest metadata of all objects.
 *
 * @throws NotFoundError (3) if there is no such bucket; as readNewest
 */
export async function readContents(
  api: JetStreamApi,
  bucket: string,
  reporter: Reporter,
): Promise<Contents> {
  const newestBySubject = new Map<string, StoredMetaOrBroken>()
  const message: Receiver['message'] = (frame, delivered) => {
    const stored = parseMetaMessage(bucket, frame, delivered)
    // A subject can arrive again. Deleting it first moves it to the end of the map.
    newestBySubject.delete(stored.subject)
    newestBySubject.set(stored.subject, stored)
  }

  const slice = {stream: toStreamName(OBJECT, bucket), subjects: [metaSubjectFilter(bucket)]}
  const isKnown = (subject: string) => newestBySubject.has(subject)
  await withBucketNotFound(OBJECT, bucket, readNewest(api, slice, {message}, isKnown, {reporter}))
  const all = [...newestBySubject.values()]
  const readable = all.filter(isReadable)

  return {
    live: readable.filter(({meta}) => !meta.deleted),
    deleted: readable.filter(({meta}) => meta.deleted),
    broken: all.filter((stored) => !isReadable(stored)),
  }
}

/**
 * A list that decides what is deleted must come from the leader, even with --minimal-requests. That
 * flag is stored in `Permissions`, so a new instance turns it off.
 */
export const withoutMinimalRequests = (api: JetStreamApi): JetStreamApi =>
  api.hasMinimalRequests ? api.with({permissions: new Permissions()}) : api

function parseMetaMessage(
  bucket: string,
  {subject, body}: Frame,
  {sequence, time}: Delivered,
): StoredMetaOrBroken {
  return {
    subject,
    meta: readMeta(body, bucket),
    revision: sequence,
    time: new Date(time).toISOString(),
  }
}

export const isReadable = (stored: StoredMetaOrBroken): stored is StoredMeta =>
  stored.meta !== undefined

/**
 * @param result what --json prints with the error
 * @throws CliError (9) that names the objects whose metadata cannot be read, if there are any
 */
export function throwIfBrokenMetadata(bucket: string, {broken}: Contents, result?: unknown): void {
  const [first, ...others] = broken
  if (first) throw createBrokenMetadataError(bucket, [first, ...others], result)
}

/**
 * Chunks without an object, from an upload that is in progress or was killed. They all have the
 * same subject.
 */
export type Orphan = {
  subject: string
  chunks: number
  size: number
  /** When the newest chunk was stored (RFC 3339). */
  newest: string
}

/**
 * An upload without new chunks for this time (ms) counts as abandoned. Slow pipes can cause long
 * pauses.
 */
export const ABANDONED_UPLOAD_MS = 24 * 3_600_000

/**
 * Finds orphaned chunks, and returns them with the contents of the bucket and the server's time
 * (`now`). If there is broken metadata, no orphans are returned, because they may belong to it.
 *
 * @throws as readContents
 */
export async function findOrphanedChunks(api: JetStreamApi, bucket: string, reporter: Reporter) {
  const stream = toStreamName(OBJECT, bucket)
  // Chunks are listed before the metadata. Otherwise, those of an upload that completes meanwhile
  // would seem to have no object.
  const filter = chunkSubject(bucket, '*')
  const chunkList = await withBucketNotFound(
    OBJECT,
    bucket,
    requestSubjectsIfSmall(api, stream, filter),
  )
  const now = serverClock(chunkList.info)

  const contents = await readContents(api, bucket, reporter)
  if (contents.broken.length > 0) return {contents, orphans: [], now}
  // `subjects` is missing if the list may be too large for a response. The subjects must then
  // be collected from message headers, unless the totals already rule out orphans.
  if (!chunkList.subjects && accountsForAllMessages(contents, chunkList)) {
    return {contents, orphans: [], now}
  }

  // This reads only up to the last sequence in `chunkList.info`, so it finds no newer upload.
  const subjects =
    chunkList.subjects ??
    (await countSubjectsInHeaders(api, chunkList.info, filter, {lastPerSubject: true}))
  if (!subjects) {
    throw new CliError(`not permitted to read the chunks of bucket ${bucket}`, {
      exitCode: ExitCode.Auth,
      hint: PERMISSION_HINT,
    })
  }

  const subjectsOfObjects = new Set(contents.live.map(({meta}) => chunkSubject(bucket, meta.nuid)))
  const orphans: Orphan[] = []
  for (const {name: subject} of subjects) {
    // A stored subject with a wildcard would select the chunks of all objects.
    if (subjectsOfObjects.has(subject) || hasWildcard(subject)) continue
    const orphan = await measureOrphan(api, stream, subject, reporter)
    if (orphan.chunks > 0) orphans.push(orphan)
  }

  return {contents, orphans, now}
}

/** Reads the headers of the chunks on a subject. `chunks` is 0 if they have been removed. */
async function measureOrphan(
  api: JetStreamApi,
  stream: string,
  subject: string,
  reporter: Reporter,
): Promise<Orphan> {
  const orphan: Orphan = {subject, chunks: 0, size: 0, newest: ''}
  const message: Receiver['message'] = (frame, {time}) => {
    orphan.chunks++
    orphan.size += omittedSize(decodeHeaders(frame.headers)) ?? 0
    orphan.newest = new Date(time).toISOString()
  }

  // This reads up to the present end, so that `newest` shows whether the upload is still running.
  const {end} = await currentEnd(api, stream, reporter)
  if (end === 0) return orphan

  const slice = {stream, subjects: [subject], start: {sequence: 1}, end, headersOnly: true}
  await readSlice(api, slice, {message}, {reporter})
  return orphan
}

/** Whether the objects account for all chunk subjects (`total`) and messages of the stream. */
function accountsForAllMessages({live, deleted}: Contents, {info, total}: SubjectList): boolean {
  const chunkCounts = live.map(({meta}) => Number(meta.chunks)).filter((count) => count > 0)
  const chunkMessages = chunkCounts.reduce((sum, count) => sum + count, 0)
  const metaMessages = live.length + deleted.length
  return total === chunkCounts.length && info.state.messages === chunkMessages + metaMessages
}

/**
 * Removes orphaned chunks, except those of uploads that have continued since they were found.
 *
 * @throws as removeChunks
 */
export async function removeOrphans(
  api: JetStreamApi,
  bucket: string,
  foundEarlier: Orphan[],
  announcement: Announcement,
  reporter: Reporter,
): Promise<Orphan[]> {
  const {orphans} = await findOrphanedChunks(withoutMinimalRequests(api), bucket, reporter)
  const unchanged = orphans.filter(({subject, newest}) =>
    foundEarlier.some((before) => before.subject === subject && before.newest === newest),
  )
  for (const {subject} of unchanged) await removeChunks(api, bucket, subject, announcement)
  return unchanged
}

/**
 * Writes existing objects to `output` with `show`, and then every change until interrupted. Nothing
 * is lost or repeated if the connection is lost.
 *
 * @throws as readSlice; NotFoundError (3) if there is no such bucket, or it is deleted
 */
export async function watchObjects(
  api: JetStreamApi,
  bucket: string,
  output: OutputStream,
  show: (stored: StoredMetaOrBroken) => void,
  context: ReadContext,
): Promise<void> {
  const stream = toStreamName(OBJECT, bucket)
  const {state} = await withBucketNotFound(
    OBJECT,
    bucket,
    currentEnd(api, stream, context.reporter),
  )
  const slice: Slice = {
    stream,
    subjects: [metaSubjectFilter(bucket)],
    start: {lastPerSubject: true},
    state,
  }
  await writeMessages(
    output,
    (frame, delivered) => show(parseMetaMessage(bucket, frame, delivered)),
    (receiver) => readSlice(api, slice, receiver, context),
    {follow: true},
  )
}
