import {NotFoundError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Integer} from '#core/base/integers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {formatOrigin} from '#core/jetstream/api/domains.ts'
import {isFromLeader} from '#core/jetstream/api/streams.ts'
import {countMessagesOfFilter} from '#core/jetstream/api/subject-list.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {KV, toBucketName, withBucketNotFound} from '#core/jetstream/bucket/kind.ts'
import {infoWithSubject} from '#core/jetstream/read/prepare-get.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isStderrDiscarded} from '#core/output/terminal.ts'
import {createNoKeyError, getValue} from './read.ts'

/** `revisions` is undefined if the bucket has no leader, or the user may not read its state. */
type CountedKey = {bucket: Bucket; revisions?: Integer}

/** `revisions` is also undefined for a mirror. */
type InspectedKey = CountedKey & {
  /** False only if the key is known to be missing, deleted or expired. */
  mayHaveValue: boolean
  /** Whether the server has shown revisions of the key, or that it has no value. */
  isStateKnown: boolean
}

/**
 * Looks up a key that is to be deleted, and prints a notice if it has no value. A writer may lack
 * the permission to get values, so only a dry run notices that a key is deleted already.
 *
 * @throws as Bucket.open
 */
export async function inspectKey(
  api: JetStreamApi,
  name: string,
  key: string,
  {isDryRun, reporter}: {isDryRun?: boolean; reporter: Reporter},
): Promise<InspectedKey> {
  const {bucket, revisions} = await countRevisions(api, name, key)
  // A mirror does not show what its origin has.
  if (bucket.info?.config.mirror) return {bucket, mayHaveValue: true, isStateKnown: false}
  try {
    // The `catch` prints this error as the notice, like those of `getValue`.
    if (revisions === 0) throw createNoKeyError(bucket, key)
    const value = isDryRun
      ? await api.optional((api) => getValue({...bucket, api}, key))
      : undefined
    return {bucket, revisions, mayHaveValue: true, isStateKnown: Boolean(revisions || value)}
  } catch (error) {
    if (!(error instanceof NotFoundError)) throw error
    // Finding a hint costs requests, which are wasted if stderr is /dev/null.
    const hint = !isStderrDiscarded() && error.findHint && (await ifSuccessful(error.findHint()))
    reporter.notice(hint ? `${error.message}; ${hint}` : error.message)
    return {bucket, revisions, mayHaveValue: false, isStateKnown: true}
  }
}

/** `key CONFIG > theme`. A mirror passes a deletion on to its origin. */
export function describeKey({name, info}: Bucket, key: string): string {
  const mirror = info?.config.mirror
  if (!mirror) return `key ${name} > ${key}`
  const origin = formatOrigin({...mirror, name: toBucketName(KV, mirror.name) ?? mirror.name})
  return `key ${origin} > ${key} (the origin of ${name})`
}

async function countRevisions(api: JetStreamApi, name: string, key: string): Promise<CountedKey> {
  // One request opens the bucket and counts the key, assuming the subjects of an ordinary bucket.
  const assumed = Bucket.assume(api, name)
  const request = api.ifPermitted((api) =>
    infoWithSubject(api, assumed.stream, assumed.subject(key)),
  )
  const info = await withBucketNotFound(KV, name, request)
  if (!info) return {bucket: assumed}

  const bucket = Bucket.of(api, info)
  // A mirror has the subjects of its origin.
  const hasAssumedSubject = bucket.prefix === assumed.prefix
  const counted = hasAssumedSubject
    ? info
    : await infoWithSubject(api, bucket.stream, bucket.subject(key))
  // A replica without a leader may lack the key.
  return isFromLeader(counted) ? {bucket, revisions: countMessagesOfFilter(counted)} : {bucket}
}
