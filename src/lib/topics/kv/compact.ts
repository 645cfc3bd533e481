import {CliError} from '#core/base/errors.ts'
import {type Integer, maxInteger, minus, plus} from '#core/base/integers.ts'
import type {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {currentEnd} from '#core/jetstream/api/stream-state.ts'
import {requestSubjects} from '#core/jetstream/api/subject-list.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {KV, purgeSubjects, withBucketNotFound} from '#core/jetstream/bucket/kind.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import {countSubjectsInHeaders} from '#core/jetstream/read/subjects.ts'
import {serverClock} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {frameEntry} from './entry.ts'
import {refuseMirror} from './write.ts'

/**
 * Removes the history of deleted keys, and their markers if these are older than `age`
 * milliseconds. Younger markers are kept for clients that have not seen them yet (ADR-8). A key
 * that is set meanwhile keeps its new value.
 *
 * @param announcement without one, it only counts what would be removed
 * @returns the number of deleted keys with something to remove, and of removed messages
 * @throws CliError for a mirror
 */
export async function compact(
  bucket: Bucket,
  {age, reporter}: {age: number; reporter: Reporter},
  announcement?: Announcement,
) {
  refuseMirror(bucket, 'compact')
  const {api, stream, name} = bucket
  const {state, end} = await withBucketNotFound(KV, name, currentEnd(api, stream, reporter))

  const cutoffTime = serverClock(state) - age
  const purges: {filter: string; seq: Integer}[] = []
  const subjectsOfKeptMarkers = new Set<string>()
  const message: Receiver['message'] = (frame, delivered) => {
    const entry = frameEntry(bucket, frame, delivered)
    if (!entry || entry.operation === 'PUT') return
    const {revision, created} = entry
    if (created >= cutoffTime) subjectsOfKeptMarkers.add(frame.subject)
    purges.push({filter: frame.subject, seq: created < cutoffTime ? plus(revision, 1) : revision})
  }

  const slice = {
    stream,
    subjects: [bucket.subject('>')],
    start: {lastPerSubject: true} as const,
    end,
  }
  if (end !== 0) await readSlice(api, {...slice, headersOnly: true}, {message}, {reporter})
  const counts = announcement
    ? await purgeSubjects(api, KV, name, purges, announcement)
    : await countPurgeable(bucket, purges, subjectsOfKeptMarkers)
  return {keys: counts.filter((count) => count > 0).length, purged: counts.reduce(plus, 0)}
}

/** The number of revisions of each deleted key, without the markers that are kept. */
async function countPurgeable(
  bucket: Bucket,
  purges: {filter: string}[],
  subjectsOfKeptMarkers: Set<string>,
): Promise<Integer[]> {
  if (purges.length === 0) return []

  const allKeys = bucket.subject('>')
  const list = await requestSubjects(bucket.api, bucket.info ?? bucket.stream, allKeys)
  // The same permissions were needed to find the deleted keys.
  const subjects = list.subjects ?? (await countSubjectsInHeaders(bucket.api, list.info, allKeys))
  if (!subjects) throw new CliError(`cannot count the revisions in bucket ${bucket.name}`)

  const counts = new Map(subjects.map(({name, messages}) => [name, messages]))
  return purges.map(({filter}) =>
    maxInteger(0, minus(counts.get(filter) ?? 0, subjectsOfKeptMarkers.has(filter) ? 1 : 0)),
  )
}
