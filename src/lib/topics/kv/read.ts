import {CliError, ExitCode, isDenied, NotFoundError} from '../../core/base/errors.ts'
import {nearestName} from '../../core/base/flag-words.ts'
import type {Integer} from '../../core/base/integers.ts'
import type {JetStreamApi} from '../../core/jetstream/api.ts'
import {Bucket} from '../../core/jetstream/bucket/keys.ts'
import {KV, withBucketNotFound} from '../../core/jetstream/bucket/kind.ts'
import {getDirect, toReceived} from '../../core/jetstream/read/direct-message.ts'
import {getMessage, type MessageQuery} from '../../core/jetstream/read/get.ts'
import {type Entry, frameEntry} from './entry.ts'

/**
 * The newest entry of a key, perhaps a delete marker. The leader is asked, because replicas may be
 * behind.
 */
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
  {revision = 0, warn}: {revision?: Integer; warn: (text: string) => void},
): Promise<Entry> {
  const assumed = Bucket.assume(api, name)
  const query = buildQuery(assumed, key, revision)

  // Requested at the same time as the information about the bucket, which only matters for mirrors.
  const early = find(assumed, query)
  early.catch(() => {})
  try {
    const bucket = await Bucket.open(api, name)
    if (bucket.prefix !== assumed.prefix) return await currentValue(bucket, key, revision)
    return checkValue(bucket, await early, key, revision)
  } catch (error) {
    if (!(error instanceof CliError) || error.exitCode !== ExitCode.Timeout) throw error
    const found = await findDirect(assumed, query).catch(() => undefined)
    if (!found) throw error
    warn(`${error.message}: this is what a replica has, and it may be old`)
    return checkValue(assumed, found, key, revision)
  }
}

/**
 * Whether a key that is to be deleted has a value. If not, this prints a notice instead of failing.
 * If the value cannot be read, the key is assumed to have one.
 */
export async function checkHasValue(
  bucket: Bucket,
  key: string,
  notice: (text: string) => void,
): Promise<boolean> {
  try {
    await currentValue(bucket, key)
  } catch (error) {
    if (!(error instanceof NotFoundError)) return true
    notice(error.message)
    return false
  }
  return true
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
    `\`nats kv ls ${bucket.name}\` lists the keys`,
    () => suggestKey(bucket, key),
  )

async function suggestKey(bucket: Bucket, key: string): Promise<string | undefined> {
  if (!bucket.info) return undefined
  const {listFewSubjects} = await import('../../core/jetstream/hints/names.ts')
  const subjects = await listFewSubjects(bucket.api, bucket.info, bucket.subject('>'))
  const near = nearestName(
    key,
    subjects.flatMap((subject) => bucket.keyOf(subject) ?? []),
  )
  const entry = near === undefined ? undefined : await newestEntry(bucket, near)
  return entry?.operation === 'PUT' ? `did you mean ${near}?` : undefined
}

async function find(bucket: Bucket, query: MessageQuery): Promise<Entry | undefined> {
  const {api, stream, name} = bucket
  try {
    const stored = await withBucketNotFound(KV, name, getMessage(api, stream, query))
    return stored && frameEntry(bucket, ...toReceived(stored))
  } catch (error) {
    if (!isDenied(error)) throw error
    // Some users are only permitted to read with direct gets.
    return findDirect(bucket, query).catch(() => {
      throw error
    })
  }
}

async function findDirect(bucket: Bucket, query: MessageQuery): Promise<Entry | undefined> {
  const found = await getDirect(bucket.api, bucket.stream, query)
  return found && frameEntry(bucket, found.frame, found.delivered)
}
