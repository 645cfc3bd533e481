// An object exists once its metadata is stored, and is deleted once a marker has replaced that.
// Both writes expect the revision that the command has seen, so one of two concurrent changes
// fails. On servers before 2.11.5, the command compares that revision itself.

import {CliError, ExitCode} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {addPurged, type PurgedCount} from '#core/jetstream/api/destructive/purged-count.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import {OBJECT, purgeSubjects} from '#core/jetstream/bucket/kind.ts'
import {compareAndSet, mayAddCondition, publishOne} from '#core/jetstream/publish/one.ts'
import {UnclearAnswerError, UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import type {HeaderList} from '#core/message/headers.ts'
import {getCheckedChunkSubject, removeChunks} from './chunks.ts'
import {
  chunkSubject,
  getMetaBySubject,
  metaSubject,
  type ObjectMeta,
  type StoredMeta,
  type StoredMetaOrBroken,
} from './meta.ts'

/** It is unknown whether the metadata is stored, so the chunks must be kept. */
export class UnknownCommitError extends CliError {}

/**
 * How often to send metadata without an acknowledgement. The expected revision, or the rollup,
 * prevents a second copy.
 */
const ATTEMPTS = 2

/**
 * Stores the metadata of an object whose chunks are stored, unless the name has changed in the
 * meantime.
 *
 * @param before what was stored under the name; undefined for nothing
 * @throws CliError (8) with the current revision if the name has changed; UnknownCommitError;
 *   ApiError if the stream refuses it
 */
export async function commit(
  api: JetStreamApi,
  meta: ObjectMeta,
  before: Pick<StoredMetaOrBroken, 'subject' | 'revision'> | undefined,
): Promise<StoredMeta> {
  const {bucket, name} = meta
  const expected = before?.revision ?? 0
  const subject = before?.subject ?? metaSubject(bucket, name)
  const isConditional = mayAddCondition(api)
  const headers: HeaderList = [['Nats-Rollup', 'sub']]
  if (isConditional) headers.push(['Nats-Expected-Last-Subject-Sequence', String(expected)])

  const message = {subject, headers, data: Buffer.from(toJson(meta))}
  const readRevision = async () => (await getMetaBySubject(api, bucket, subject))?.revision ?? 0
  const publish = async () => {
    const hasChanged = !isConditional && (await readRevision()) !== expected
    if (hasChanged) throw createConflictError(meta, expected, undefined)
    // `isInDomain` ignores the acknowledgement of a bucket with the same name in another domain.
    return publishOne(api, message, {isInDomain: true})
  }
  /** Set once any attempt may have stored the message. Only then is there another attempt. */
  let unknownOutcome: UnknownOutcomeError | undefined
  for (let attempt = 1; ; attempt++) {
    try {
      const {seq} = await compareAndSet(expected, publish, readRevision)
      return {subject, meta, revision: seq, time: new Date().toISOString()}
    } catch (error) {
      unknownOutcome = toUnknownOutcome(error) ?? unknownOutcome
      // After an attempt with an unknown outcome, a plain failure proves nothing.
      const isConflict = (error as CliError).exitCode === ExitCode.Conflict
      if (!isConflict && !unknownOutcome) throw error
    }

    const found = await ifSuccessful(getMetaBySubject(api, bucket, subject))
    // It was stored, but the acknowledgement was lost.
    if (found?.meta && isSameVersion(found.meta, meta)) return {...found, meta}

    // Without an unknown outcome, the error was a conflict with another client. With one, only a
    // newer revision proves that: a replica that is behind may not show our own message yet.
    const hasChanged = (found?.revision ?? 0) > expected
    if (!unknownOutcome || hasChanged) throw createConflictError(meta, expected, found)
    if (attempt === ATTEMPTS) throw createUnknownCommitError(meta, unknownOutcome)
  }
}

/** The marker of a deleted object has the nuid of that object. */
const isSameVersion = (one: ObjectMeta, other: ObjectMeta): boolean =>
  one.nuid === other.nuid && Boolean(one.deleted) === Boolean(other.deleted)

/** Returns undefined unless the message may be stored despite the error. */
function toUnknownOutcome(error: unknown): UnknownOutcomeError | undefined {
  if (error instanceof UnknownOutcomeError) return error
  if (!(error instanceof UnclearAnswerError)) return undefined
  // Another subscriber has responded first, and the stream may have stored the message too.
  return new UnknownOutcomeError('the response did not come from the stream', error.exitCode)
}

function createUnknownCommitError(
  {bucket, name, nuid}: ObjectMeta,
  {why, exitCode}: UnknownOutcomeError,
): CliError {
  const chunks = chunkSubject(bucket, nuid)
  return new UnknownCommitError(`${bucket} > ${name} may or may not be stored: ${why}`, {
    exitCode,
    hint: `if \`nats object info\` does not show the object, remove its chunks on ${chunks} with \`${shellLine`nats stream purge OBJ_${bucket} --subject ${chunks}`}\``,
  })
}

function createConflictError(
  {bucket, name, deleted}: ObjectMeta,
  expected: Integer,
  found: StoredMetaOrBroken | undefined,
): CliError {
  const state = found?.meta?.deleted ? ', deleted' : ''
  const now = found ? `revision ${found.revision}${state}` : 'nothing'
  return new CliError(
    `${bucket} > ${name} has changed: expected revision ${expected}, found ${now}`,
    {
      exitCode: ExitCode.Conflict,
      hint: `nothing was ${deleted ? 'deleted' : 'stored'}; check the object, then repeat the command`,
      result: {bucket, name, revision: found?.revision ?? 0},
    },
  )
}

/**
 * Deletes an object unless it has changed: replaces its metadata with a marker, then removes its
 * chunks (ADR-20). For an object that is deleted already, remaining chunks are removed.
 *
 * @throws CliError (8) if it has changed; as removeChunks
 */
export async function removeObject(
  api: JetStreamApi,
  bucket: string,
  before: StoredMeta,
  announcement: Announcement,
): Promise<StoredMeta> {
  const {meta} = before
  const chunks = getCheckedChunkSubject(meta)
  const purgeChunks = async () => {
    if (chunks) await removeChunks(api, bucket, chunks, announcement)
  }

  const storeMarker = () =>
    commit(api, {...meta, deleted: true, size: 0, chunks: 0, digest: undefined}, before)
  let marker = before

  try {
    if (!meta.deleted) marker = await storeMarker()
  } catch (error) {
    if (!(error instanceof ApiError) || error.errCode !== ErrorCode.StreamStoreFailed || !chunks) {
      throw error
    }
    // A full bucket only accepts the marker after the chunks are removed.
    await purgeChunks()
    return storeMarker()
  }

  await purgeChunks()
  return marker
}

/**
 * Removes the markers of deleted objects, unless the name is in use again, and returns their
 * number.
 */
export async function removeMarkers(
  api: JetStreamApi,
  bucket: string,
  markers: StoredMeta[],
  announcement: Announcement,
): Promise<PurgedCount> {
  // A purge ends before `seq`, so it leaves the metadata of a newer object with the same name.
  const requests = markers.map(({subject, revision}) => ({filter: subject, seq: plus(revision, 1)}))
  return addPurged(await purgeSubjects(api, OBJECT, bucket, requests, announcement))
}
