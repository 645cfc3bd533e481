import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {nearestName} from '#core/base/flag-words.ts'
import type {Integer} from '#core/base/integers.ts'
import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {LargeResponseError} from '#core/jetstream/api/response-size.ts'
import {toStreamSummary} from '#core/jetstream/api/stream-state.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {KV, withBucketNotFound} from '#core/jetstream/bucket/kind.ts'
import {getFromReplica, warnOfReplica} from '#core/jetstream/read/get.ts'
import {type Fetched, Getter} from '#core/jetstream/read/getter.ts'
import {prepareGet} from '#core/jetstream/read/prepare-get.ts'
import type {MessageQuery} from '#core/jetstream/read/stored-message.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type Entry, frameEntry} from './entry.ts'

/** The newest entry of a key, perhaps a delete marker. */
export const newestEntry = (bucket: Bucket, key: string) =>
  find(bucket, {last_by_subj: bucket.subject(key)})

/**
 * The newest value of a key, or its value at a revision.
 *
 * @throws NotFoundError (3) if there is none, it was deleted or expired, or the revision belongs to
 *   another key
 */
export const currentValue = async (
  bucket: Bucket,
  key: string,
  revision: Integer = 0,
): Promise<Entry> =>
  checkValue(bucket, await find(bucket, buildQuery(bucket, key, revision)), key, revision)

/**
 * Like `currentValue`, for commands that only show the value: without a leader, it is read from a
 * replica, with a warning that it may be old.
 *
 * @throws as Bucket.open and currentValue
 */
export async function readShownValue(
  api: JetStreamApi,
  name: string,
  key: string,
  {revision = 0, reporter}: {revision?: Integer; reporter: Reporter},
): Promise<Entry> {
  const assumed = Bucket.assume(api, name)
  const query = buildQuery(assumed, key, revision)

  try {
    const {info, get} = await withBucketNotFound(KV, name, prepareGet(api, assumed.stream, query))
    const bucket = info ? Bucket.of(api, info) : assumed
    // A mirror has the subjects of its origin.
    if (bucket.prefix !== assumed.prefix) return await currentValue(bucket, key, revision)
    return checkValue(bucket, await readEntry(bucket, get()), key, revision)
  } catch (error) {
    if (!(error instanceof CliError) || error.exitCode !== ExitCode.Timeout) throw error
    if (error instanceof LargeResponseError) throw error
    const found = await readEntry(assumed, getFromReplica(api, assumed.stream, query)).catch(
      () => undefined,
    )
    if (!found) throw error
    warnOfReplica(reporter, error)
    return checkValue(assumed, found, key, revision)
  }
}

const buildQuery = (bucket: Bucket, key: string, revision: Integer): MessageQuery =>
  revision > 0 ? {seq: revision} : {last_by_subj: bucket.subject(key)}

function checkValue(
  bucket: Bucket,
  entry: Entry | undefined,
  key: string,
  revision: Integer,
): Entry {
  const notFound = `key not found: ${bucket.name} > ${key}`
  if (entry?.key !== key) {
    throw revision > 0
      ? new NotFoundError(`${notFound} at revision ${revision}`)
      : noKey(bucket, key)
  }

  const {operation, marker} = entry
  if (operation === 'PUT') return entry

  const removal = operation === 'DELETE' ? 'was deleted' : 'was purged'
  const reason = marker === 'MaxAge' ? 'expired' : removal
  throw new NotFoundError(`${notFound} ${reason} at revision ${entry.revision}`)
}

export const noKey = (bucket: Bucket, key: string): NotFoundError =>
  new NotFoundError(
    `key not found: ${bucket.name} > ${key}`,
    `\`${shellLine`nats kv ls ${bucket.name}`}\` lists the keys`,
    () => suggestKey(bucket, key),
  )

/** The key may be a deleted one: this user may lack the permission to get other keys. */
async function suggestKey(bucket: Bucket, key: string): Promise<string | undefined> {
  const {api, info} = bucket
  if (!info) return undefined
  const {listFewSubjects} = await import('#core/jetstream/hints/names.ts')
  const subjects = await api.optional((api) => listFewSubjects(api, info, bucket.subject('>')))
  const near = nearestName(key, subjects?.flatMap((subject) => bucket.keyOf(subject) ?? []) ?? [])
  return near && near !== key ? `did you mean ${near}?` : undefined
}

/** A getter remembers which requests work, for commands that read many keys. */
const getters = new WeakMap<Bucket, Getter>()

function find(bucket: Bucket, query: MessageQuery): Promise<Entry | undefined> {
  const {api, stream, info} = bucket
  const getter =
    getters.get(bucket) ?? new Getter({api, stream, state: info && toStreamSummary(info)})
  getters.set(bucket, getter)
  return readEntry(bucket, getter.get(query))
}

async function readEntry(bucket: Bucket, getting: Promise<Fetched | undefined>) {
  const found = await withBucketNotFound(KV, bucket.name, getting)
  return found && frameEntry(bucket, found.frame, found.delivered)
}
