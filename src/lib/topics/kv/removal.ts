import {NotFoundError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {formatOrigin} from '#core/jetstream/api/domains.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {KV, toBucketName, withBucketNotFound} from '#core/jetstream/bucket/kind.ts'
import {countSubject, infoWithSubject} from '#core/jetstream/read/prepare-get.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isStderrDiscarded} from '#core/output/terminal.ts'
import {currentValue, noKey} from './read.ts'

/** `revisions` is undefined if the user may not read the state of the bucket, and for a mirror. */
type CountedKey = {bucket: Bucket; revisions?: Integer}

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
): Promise<CountedKey & {hasValue: boolean; isSeen: boolean}> {
  const {bucket, revisions} = await countRevisions(api, name, key)
  // A mirror does not show what its origin has.
  if (bucket.info?.config.mirror) return {bucket, hasValue: true, isSeen: false}
  try {
    if (revisions === 0) throw noKey(bucket, key)
    const value = isDryRun && (await api.optional((api) => currentValue({...bucket, api}, key)))
    return {bucket, revisions, hasValue: true, isSeen: Boolean(revisions || value)}
  } catch (error) {
    if (!(error instanceof NotFoundError)) throw error
    const hint = !isStderrDiscarded() && (await error.findHint?.().catch(() => undefined))
    reporter.notice(hint ? `${error.message}; ${hint}` : error.message)
    return {bucket, revisions, hasValue: false, isSeen: true}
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
  const assumed = Bucket.assume(api, name)
  const request = api.ifPermitted((api) =>
    infoWithSubject(api, assumed.stream, assumed.subject(key)),
  )
  const info = await withBucketNotFound(KV, name, request)
  if (!info) return {bucket: assumed}

  const bucket = Bucket.of(api, info)
  // A mirror has the subjects of its origin.
  const isCounted = bucket.prefix === assumed.prefix
  const counted = isCounted ? info : await infoWithSubject(api, bucket.stream, bucket.subject(key))
  return {bucket, revisions: countSubject(counted)}
}
