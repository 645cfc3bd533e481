import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import {findSimilarIgnoringCase} from '#core/base/flag-words.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Integer} from '#core/base/integers.ts'
import {shellLine} from '#core/base/text.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {isTemporary} from '#core/jetstream/api/api-error.ts'
import {LargeResponseError} from '#core/jetstream/api/response-size.ts'
import {toStreamSummary} from '#core/jetstream/api/stream-state.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {KV, withBucketNotFound} from '#core/jetstream/bucket/kind.ts'
import {FROM_REPLICA, getFromReplica, isFromMirror} from '#core/jetstream/read/get.ts'
import {type Fetched, Getter} from '#core/jetstream/read/getter.ts'
import {prepareGet} from '#core/jetstream/read/prepare-get.ts'
import type {MessageQuery} from '#core/jetstream/read/stored-message.ts'
import {type Entry, entryFromFrame} from './entry.ts'

/** The newest entry of a key, perhaps a delete marker; undefined if it has none. */
export const newestEntry = (bucket: Bucket, key: string) =>
  getEntry(bucket, {last_by_subj: bucket.subject(key)})

/**
 * The value of a key at a revision, or its newest value for revision 0.
 *
 * @throws NotFoundError (3) if there is none, it was deleted or expired, or the revision belongs to
 *   another key
 */
export const getValue = async (
  bucket: Bucket,
  key: string,
  revision: Integer = 0,
): Promise<Entry> =>
  requireValue(bucket, await getEntry(bucket, buildQuery(bucket, key, revision)), key, revision)

/**
 * Like `getValue`, for commands that only show the value: without a leader, it is read from a
 * replica or a mirror.
 *
 * @returns with `doubt` if the bucket itself has not answered, so that the entry may be old
 * @throws as Bucket.open and getValue
 */
export async function readShownValue(
  api: JetStreamApi,
  name: string,
  key: string,
  revision: Integer = 0,
): Promise<{entry: Entry; doubt?: string}> {
  // To save a round trip, the get is sent together with the request for the bucket's information.
  // So it has to assume that the keys have the prefix of an ordinary bucket.
  const assumed = Bucket.assume(api, name)
  const query = buildQuery(assumed, key, revision)

  try {
    const {info, get} = await withBucketNotFound(KV, name, prepareGet(api, assumed.stream, query))
    // `info` is missing if the user may not read it.
    const bucket = info ? Bucket.of(api, info) : assumed
    // A mirror has the subjects of its origin, so the get that was sent is of no use.
    if (bucket.prefix !== assumed.prefix) return {entry: await getValue(bucket, key, revision)}

    const getting = get()
    const found = await awaitEntry(bucket, getting)
    const mirror = found || info ? undefined : await findAsMirror(assumed, key)
    if (mirror) return {entry: await getValue(mirror, key, revision)}

    const entry = requireValue(bucket, found, key, revision)
    // --minimal-requests asks for the nearest copy.
    const isCopy = isFromMirror(bucket.stream, await getting) && !api.hasMinimalRequests
    return {
      entry,
      doubt: isCopy
        ? `only a mirror of bucket ${name} has answered, so the value may be outdated`
        : undefined,
    }
  } catch (error) {
    // A stream without a leader does not respond. If the cluster has no leader either, the error is
    // a temporary one. A response that is too large for a leaf node also ends in a timeout, but has
    // nothing to do with the leader.
    if (!(error instanceof CliError)) throw error
    if (error.exitCode !== ExitCode.Timeout && !isTemporary(error)) throw error
    if (error instanceof LargeResponseError) throw error
    const found = await ifSuccessful(
      awaitEntry(assumed, getFromReplica(api, assumed.stream, query)),
    )
    // A replica that is behind cannot show that a key is missing.
    if (found?.key !== key || found.operation !== 'PUT') throw error
    return {entry: found, doubt: `${error.message}: ${FROM_REPLICA}`}
  }
}

/** For a user who may not read the settings: the bucket, if it has a key under another bucket's name. */
async function findAsMirror({api, name, stream, prefix}: Bucket, key: string) {
  const query = {last_by_subj: `$KV.*.${key}`}
  const message = await ifSuccessful(getFromReplica(api.asOptional, stream, query))
  const found = message?.frame.subject.slice(0, -key.length)
  return found && found !== prefix ? Bucket.assume(api, name, found) : undefined
}

const buildQuery = (bucket: Bucket, key: string, revision: Integer): MessageQuery =>
  revision > 0 ? {seq: revision} : {last_by_subj: bucket.subject(key)}

function requireValue(
  bucket: Bucket,
  entry: Entry | undefined,
  key: string,
  revision: Integer,
): Entry {
  const notFound = `key not found: ${bucket.name} > ${key}`
  if (entry?.key !== key) {
    throw revision > 0
      ? new NotFoundError(`${notFound} at revision ${revision}`)
      : createNoKeyError(bucket, key)
  }

  const {operation, marker} = entry
  if (operation === 'PUT') return entry

  const removal = operation === 'DELETE' ? 'was deleted' : 'was purged'
  const reason = marker === 'MaxAge' ? 'expired' : removal
  throw new NotFoundError(`${notFound} ${reason} at revision ${entry.revision}`)
}

export const createNoKeyError = (bucket: Bucket, key: string): NotFoundError =>
  new NotFoundError(
    `key not found: ${bucket.name} > ${key}`,
    `\`${shellLine`nats kv ls ${bucket.name}`}\` lists the keys`,
    () => suggestKey(bucket, key),
  )

/**
 * Suggests a similar key. That can be a deleted one: only a get would tell, and the user may not be
 * permitted to get other keys.
 */
async function suggestKey(bucket: Bucket, key: string): Promise<string | undefined> {
  const {api, leaderInfo: info} = bucket
  if (!info) return undefined
  const {listFewSubjects} = await import('#core/jetstream/hints/names.ts')
  const subjects = await api.optional((api) => listFewSubjects(api, info, bucket.subject('>')))
  const near = findSimilarIgnoringCase(
    key,
    subjects?.flatMap((subject) => bucket.keyOf(subject) ?? []) ?? [],
  )
  return near && near !== key ? `did you mean ${near}?` : undefined
}

/** A getter remembers whether to send direct gets or to ask the leader, so all keys share one. */
const getters = new WeakMap<Bucket, Getter>()

function getEntry(bucket: Bucket, query: MessageQuery): Promise<Entry | undefined> {
  const {api, stream, leaderInfo: info} = bucket
  const getter = getters.getOrInsertComputed(
    bucket,
    () => new Getter({api, stream, state: info && toStreamSummary(info)}),
  )
  return awaitEntry(bucket, getter.get(query))
}

async function awaitEntry(bucket: Bucket, getting: Promise<Fetched | undefined>) {
  const found = await withBucketNotFound(KV, bucket.name, getting)
  return found && entryFromFrame(bucket, found.frame, found.delivered)
}
