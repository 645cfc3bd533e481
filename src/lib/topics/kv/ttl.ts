// The TTL of a value is what the user asks for. Its lifetime is the time after which the server
// really removes it. The maximum age of the bucket can shorten the lifetime. In a bucket with a
// history, servers since 2.11.2 raise a shorter TTL to the marker TTL, which is how long the marker
// of an expired key is kept.
// The server removes only the revision that has expired. So an older value that lasts longer comes
// back, and an older marker that lasts longer hides the expiry from watchers.
// `bucket.info` is undefined if the user may not read the settings of the bucket.
import {CliError, ExitCode} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {shellLine} from '#core/base/text.ts'
import {NS_PER_MS, NS_PER_SECOND} from '#core/base/units.ts'
import {jetstreamHas} from '#core/jetstream/api/requirements.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {encodeHeaders} from '#core/message/headers.ts'
import {findTtl} from '#core/message/ttl.ts'
import {nanoDuration, serverClock} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {type Entry, entryFromFrame, isValue} from './entry.ts'
import {readRevisions} from './scan.ts'
import {createValue, putValue, type WriteOptions} from './write.ts'

/** Maximum number of attempts if others change the key during each one. */
const MAX_ATTEMPTS = 20
const roundUpToSeconds = (ttl: Integer) => Math.ceil(Number(ttl) / NS_PER_SECOND) * NS_PER_SECOND
const getMaxAge = ({info}: Bucket) => Number(info?.config.max_age ?? 0) || Infinity

/**
 * After how many nanoseconds the server removes a revision with this TTL, or without one. The TTL
 * `never` (Infinity) also exempts a revision from the maximum age.
 */
const getLifetime = (bucket: Bucket, ttl: number | undefined) =>
  ttl === Infinity ? ttl : Math.min(ttl ?? Infinity, getMaxAge(bucket))

/** Like `getLifetime`, for a new value, whose TTL the server may raise to the marker TTL. */
async function findNewLifetime(bucket: Bucket, ttl: Integer): Promise<number> {
  const {subject_delete_marker_ttl: markerTtl = 0, max_msgs_per_subject: historySize = 1} =
    bucket.info?.config ?? {}
  const markerTtlRoundedDown = Math.floor(Number(markerTtl) / NS_PER_SECOND) * NS_PER_SECOND
  const isRaised =
    roundUpToSeconds(ttl) < markerTtlRoundedDown &&
    historySize !== 1 &&
    (await jetstreamHas(bucket.api, 'raisesTtlToMarker'))
  return getLifetime(bucket, isRaised ? markerTtlRoundedDown : roundUpToSeconds(ttl))
}

/** Whether a revision is still stored when a new value with this lifetime expires. */
function outlasts(bucket: Bucket, {created, headers}: Entry, lifetime: number): boolean {
  if (bucket.info?.config.max_msgs_per_subject === 1) return false

  const now = serverClock(bucket.info)
  const ageNs = Math.max(0, now - created) * NS_PER_MS
  // `findTtl` reads a header block, not a list.
  const block = encodeHeaders(headers ?? [])
  return getLifetime(bucket, block && findTtl(Buffer.from(block))) - ageNs > lifetime
}

/**
 * Creates a key, which expires if there is a TTL.
 *
 * @throws as createValue
 */
export async function createWithTtl(
  bucket: Bucket,
  key: string,
  value: Uint8Array,
  options: WriteOptions,
  reporter: Reporter,
): Promise<Integer> {
  const {ttl} = options
  if (!ttl) return (await createValue(bucket, key, value, options)).revision

  const lifetime = await findNewLifetime(bucket, ttl)
  const {revision, marker} = await createValue(bucket, key, value, options)
  warnOfExpiry(bucket, key, {ttl, lifetime, olderMarkers: marker ? [marker] : []}, reporter)
  return revision
}

/**
 * Sets a value. With a TTL, the server removes only this revision, so the key must not have an
 * older value that lasts longer.
 *
 * @throws CliError if it has one; as putValue
 */
export async function putWithTtl(
  bucketAtStart: Bucket,
  key: string,
  value: Uint8Array,
  options: WriteOptions,
  reporter: Reporter,
): Promise<Integer> {
  const {ttl} = options
  if (!ttl) return putValue(bucketAtStart, key, value, options)

  const {api, name, info} = bucketAtStart
  if (info?.config.mirror) {
    throw new CliError(
      `bucket ${name} is a mirror: cannot check whether an older revision would come back when the value expires`,
      {
        hint: 'use --ttl with the bucket that it mirrors',
      },
    )
  }

  const lifetime = await findNewLifetime(bucketAtStart, ttl)
  const keepsNoHistory = info?.config.max_msgs_per_subject === 1
  const refusesTtl = info !== undefined && !info.config.allow_msg_ttl
  // In both cases nothing can come back. In the second, `putValue` throws.
  if (keepsNoHistory || refusesTtl) {
    const revision = await putValue(bucketAtStart, key, value, options)
    warnOfExpiry(bucketAtStart, key, {ttl, lifetime, olderMarkers: []}, reporter)
    return revision
  }

  // The write expects the newest inspected revision. After a conflict, the history is read again.
  for (let attempt = 1; ; attempt++) {
    const bucket = attempt === 1 ? bucketAtStart : await Bucket.open(api, name)
    const {newestRevision, revisionComingBack, markers} = await inspectHistory(
      bucket,
      key,
      lifetime,
      reporter,
    )
    const {expected = newestRevision} = options
    // For a wrong `expected`, `putValue` fails instead, with the conflict that scripts check for.
    if (revisionComingBack !== undefined && expected === newestRevision) {
      throw createComebackError(name, key, revisionComingBack)
    }

    try {
      const isOwnCondition = options.expected === undefined
      const revision = await putValue(bucket, key, value, {...options, expected, isOwnCondition})
      warnOfExpiry(bucket, key, {ttl, lifetime, olderMarkers: markers}, reporter)
      return revision
    } catch (error) {
      const isConflict = error instanceof CliError && error.exitCode === ExitCode.Conflict
      if (!isConflict || options.expected !== undefined || attempt === MAX_ATTEMPTS) throw error
    }
  }
}

/**
 * Reads the history of a key before it gets a new value with this lifetime.
 *
 * @returns its newest revision, or 0; the revision of the value that would come back when the new
 *   one expires, if any; and the delete and purge markers that stay in its history
 */
async function inspectHistory(bucket: Bucket, key: string, lifetime: number, reporter: Reporter) {
  const entries: Entry[] = []
  let revisionComingBack: Integer | undefined
  const message: Receiver['message'] = (frame, delivered) => {
    const entry = entryFromFrame(bucket, frame, delivered)
    if (entry) entries.push(entry)
    // The last revision with a longer lifetime comes back if it is a value. Its age is ignored.
    if (getLifetime(bucket, findTtl(frame.headers)) > lifetime) {
      revisionComingBack = isValue(frame) ? delivered.sequence : undefined
    }
  }
  await readRevisions(bucket, [key], {message}, {reporter})

  // The new value pushes the oldest revision out of a full history.
  const isFull = entries.length === bucket.info?.config.max_msgs_per_subject
  const markers = entries.slice(isFull ? 1 : 0).filter(({operation}) => operation !== 'PUT')
  return {newestRevision: entries.at(-1)?.revision ?? 0, revisionComingBack, markers}
}

type Expiry = {
  /** As asked for, in nanoseconds. */
  ttl: Integer
  lifetime: number
  /** The older delete and purge markers of the key. */
  olderMarkers: Entry[]
}

/** Warns if a new value will not expire as asked, or if watchers will not learn of it. */
function warnOfExpiry(bucket: Bucket, key: string, expiry: Expiry, reporter: Reporter): void {
  const {name, info} = bucket
  const {ttl, lifetime, olderMarkers} = expiry
  if (!info || info.config.mirror) {
    const reason = info ? 'the bucket is a mirror' : 'you may not read the settings of the bucket'
    reporter.warn(`not checked whether ${name} > ${key} expires as asked: ${reason}`)
    return
  }

  if (lifetime !== Number(ttl)) {
    reporter.warn(
      `${name} > ${key} expires after ${nanoDuration(lifetime)}, not ${nanoDuration(ttl)}: ${explainLifetime(bucket, expiry)}`,
    )
  }

  const unnoticed = `watchers will not be notified that ${name} > ${key} has expired`
  if (!info.config.subject_delete_marker_ttl) {
    reporter.warn(
      `${unnoticed}: the bucket has no marker TTL; set one: ${shellLine`nats kv edit ${name} --marker-ttl 1s`}`,
    )
  } else if (olderMarkers.some((marker) => outlasts(bucket, marker, lifetime))) {
    // The server writes a marker only when it removes the last revision of a key.
    reporter.warn(
      `${unnoticed}: the marker of an earlier deletion lasts longer; ${suggestPurge(name, key)}`,
    )
  }
}

function explainLifetime({name}: Bucket, {ttl, lifetime}: Expiry): string {
  if (lifetime < ttl) return 'the TTL of the bucket applies to all keys'
  if (lifetime <= roundUpToSeconds(ttl)) return 'a TTL is rounded up to whole seconds'
  return `in a bucket with a history, the server raises a TTL to the marker TTL; lower that: ${shellLine`nats kv edit ${name} --marker-ttl 1s`}`
}

/** The marker of `kv del`, or of a purge without a TTL, would hide the expiry from watchers. */
const suggestPurge = (bucket: string, key: string) =>
  `use a bucket with a history of 1, or check the revisions with \`${shellLine`nats kv history ${bucket} ${key}`}\` and delete them before you set the key: ${shellLine`nats kv purge ${bucket} ${key} --ttl 1s`}`

const createComebackError = (bucket: string, key: string, revision: Integer) =>
  new CliError(
    `revision ${revision} of ${bucket} > ${key} would come back when the new value expires`,
    {hint: suggestPurge(bucket, key)},
  )
