// A mirror COPY of the bucket CONFIG stores its keys under `$KV.CONFIG.`, but clients look for the
// keys of an ordinary bucket COPY under `$KV.COPY.`. So when a mirror is detached, its keys are
// renamed: the entries under the old prefix (the originals) are copied, and then purged. Until that
// is complete, the metadata of the bucket has the old prefix. `Bucket.of` derives a prefix from a
// configuration, so two `Bucket` objects give both views of the one stream.

import {CliError, describeError, ExitCode} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import {shellLine} from '#core/base/text.ts'
import {untilAborted, waitAtMost} from '#core/base/timer.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {hasErrorCode} from '#core/jetstream/api/api-error.ts'
import {Announcement} from '#core/jetstream/api/destructive/announcement.ts'
import {addPurged, type PurgedCount} from '#core/jetstream/api/destructive/purged-count.ts'
import {purgeStream} from '#core/jetstream/api/destructive/requests.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import type {StreamConfig, StreamInfo} from '#core/jetstream/api/streams.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {bucketInfo, KV, purgeSubjects} from '#core/jetstream/bucket/kind.ts'
import {updateStream} from '#core/jetstream/change/send.ts'
import {OLD_PREFIX_KEY} from '#core/jetstream/config/metadata.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import type {ReadContext} from '#core/jetstream/read/slice.ts'
import {encodeHeaders} from '#core/message/headers.ts'
import {bytes} from '#core/output/human.ts'
import type {Entry} from '../entry.ts'
import {Copier} from './copier.ts'
import {type Lifetimes, readLifetimes} from './originals.ts'

/** A stream counts at least this much for each message, beside its subject, headers and body. */
const OVERHEAD_BYTES = {memory: 16, file: 30}

/** The revision that the first copy of a key expects. */
const NEW_KEY_REVISION = 0

const BUCKET_PREFIX = /^\$KV\.[\w-]+\.$/

/** How long an interrupted renaming may take to stop. */
const STOP_MS = 500

const describeTtlChange = (name: string) =>
  `${name} will allow a TTL per key, because a key has one; this cannot be undone`

/**
 * Inspects a mirror before it is detached.
 *
 * @param config its next configuration
 * @returns the old prefix, and which keys expire; undefined if no key needs a new name
 * @throws CliError if the copies cannot fit beside the originals
 */
export async function prepareRenaming(
  api: JetStreamApi,
  before: StreamInfo,
  config: StreamConfig,
  context: ReadContext,
): Promise<{prefix: string; lifetimes: Lifetimes} | undefined> {
  const originals = Bucket.of(api, before)
  const detached = Bucket.of(api, {...before, config})
  if (detached.prefix === originals.prefix) return undefined

  const copier = new Copier(detached, context)
  const overhead = OVERHEAD_BYTES[config.storage === 'memory' ? 'memory' : 'file']
  const copyBytesByKey = new Map<string, number>()
  const lifetimes = await readLifetimes(originals, context, (entry) => {
    if (!copier.isWorthCopying(entry)) return
    const {headers} = copier.chooseHeaders(entry, NEW_KEY_REVISION)
    const headerBytes = encodeHeaders(headers)?.length ?? 0
    checkValueSize(config, entry, headerBytes + entry.value.length)
    const size = overhead + detached.subject(entry.key).length + headerBytes + entry.value.length
    copyBytesByKey.set(entry.key, (copyBytesByKey.get(entry.key) ?? 0) + size)
  })

  for (const key of lifetimes.expired.keys()) copyBytesByKey.delete(key)
  checkRoom(detached.name, before, config, copyBytesByKey.values())
  if (lifetimes.needsTtl && !config.allow_msg_ttl) {
    context.reporter.warn(describeTtlChange(detached.name))
  }
  return {prefix: originals.prefix, lifetimes}
}

function checkValueSize(
  {max_msg_size: limit = -1}: StreamConfig,
  {bucket, key}: Entry,
  size: number,
) {
  if (limit <= 0 || size <= limit) return
  throw new CliError(`${bucket} is still a mirror: key ${key} exceeds its maximum value size`, {
    hint: `add --max-value-size with at least ${size}`,
  })
}

function checkRoom(
  name: string,
  before: StreamInfo,
  after: StreamConfig,
  copySizes: Iterable<number>,
) {
  // Another history or TTL can remove originals, and it is unknown how much room that releases.
  const keepsOriginals =
    after.max_msgs_per_subject === before.config.max_msgs_per_subject &&
    after.max_age === before.config.max_age
  const limit = Number(after.max_bytes ?? -1)
  let copiedBytes = 0
  for (const size of copySizes) copiedBytes += size
  const neededBytes = Number(before.state.bytes) + copiedBytes
  if (limit <= 0 || neededBytes <= limit || !keepsOriginals) return

  const limitWithReserve = `${Math.ceil((1.1 * neededBytes) / 1024)}KiB`
  throw new CliError(
    `${name} is still a mirror: copying its keys to its own subjects needs ${bytes(neededBytes)}, but its limit is ${bytes(limit)}`,
    {
      hint: `add --max-bucket-size ${limitWithReserve}; the copies keep their headers, and will use ${bytes(copiedBytes)}`,
    },
  )
}

/**
 * Renames the keys of a former mirror whose metadata has the old prefix. It can be stopped at any
 * step, and run again.
 *
 * @param lifetimesBeforeEdit from `prepareRenaming`; undefined when continuing an earlier run
 * @returns the numbers of stored entries and of removed messages
 */
export async function renameKeys(
  api: JetStreamApi,
  name: string,
  context: ReadContext & {interrupt: AbortSignal},
  lifetimesBeforeEdit?: Lifetimes,
): Promise<{stored: number; removed: PurgedCount}> {
  try {
    const renaming = copyAndPurge(api, name, context, lifetimesBeforeEdit)
    // Waits without a limit, but after a signal only for STOP_MS: a server that does not answer
    // must not keep the user from seeing the hint.
    await untilAborted(renaming, context.interrupt)
    const result = await waitAtMost(STOP_MS, renaming)
    if (!result) throw context.interrupt.reason
    return result
  } catch (error) {
    const {message, exitCode} = describeError(error)
    const command = shellLine`nats kv edit ${name} --no-mirror`
    const isBucketFull =
      hasErrorCode(error, ErrorCode.StreamStoreFailed) && message.includes('bytes')
    throw new CliError(`${name} has stopped mirroring, but may still lack keys: ${message}`, {
      exitCode,
      hint: `to copy the rest, run: ${command}${isBucketFull ? ' --max-bucket-size SIZE' : ''}`,
      cause: error,
    })
  }
}

async function copyAndPurge(
  api: JetStreamApi,
  name: string,
  context: ReadContext,
  lifetimesBeforeEdit?: Lifetimes,
) {
  // Mirroring has stopped, so this information has the last sequence of the originals.
  const info = await bucketInfo(api, KV, name)
  const detached = Bucket.of(api, info)
  const oldPrefix = info.config.metadata?.[OLD_PREFIX_KEY]
  // Anybody can edit metadata. A prefix such as `$KV.` or the bucket's own would purge its keys.
  if (!oldPrefix || !BUCKET_PREFIX.test(oldPrefix) || oldPrefix === detached.prefix) {
    return {stored: 0, removed: 0}
  }

  const originals = Bucket.of(api, info, oldPrefix)
  const copier = new Copier(detached, context)
  await copier.readExistingEntries()
  const lifetimes = await readLifetimes(originals, context, copier.recognizeUnmarkedCopy)
  // If this edit has enabled TTLs (--marker-ttl), the server has removed the expired entries by
  // now, and only `prepareRenaming` has seen them. The older values of their keys are still stored,
  // and must not be copied.
  lifetimes.expired = new Map([...(lifetimesBeforeEdit?.expired ?? []), ...lifetimes.expired])

  // The user is not asked, because only expired and copied entries are purged.
  const announcement = Announcement.forOwnData(detached.stream)
  let removedExpired: PurgedCount = 0
  if (lifetimes.needsTtl && !copier.allowsTtl) {
    if (!lifetimesBeforeEdit?.needsTtl) context.reporter.warn(describeTtlChange(name))
    // Once TTLs are enabled, the server removes the expired entries. A second run would then copy
    // the older values of their keys, so those are purged first.
    const requests = [...lifetimes.expired].map(([key, revision]) => ({
      filter: originals.subject(key),
      seq: plus(revision, 1),
    }))
    const counts = await purgeSubjects(api, KV, name, requests, announcement)
    removedExpired = addPurged(counts)
    await updateConfig(detached, (config) => ({...config, allow_msg_ttl: true}))
    copier.allowsTtl = true
  }

  const lastReadRevision = await copier.copyAll(originals, lifetimes)
  await checkAllRead(originals, lastReadRevision)
  const removedOriginals = await purgeStream(
    api,
    detached.stream,
    {filter: `${oldPrefix}>`},
    announcement,
  )
  await updateConfig(detached, (config) => {
    const {[OLD_PREFIX_KEY]: _, ...metadata} = config.metadata ?? {}
    return {...config, metadata}
  })
  return {stored: copier.storedCopies, removed: addPurged([removedExpired, removedOriginals])}
}

/** The originals may have come from a replica that is behind, so this asks the leader. */
async function checkAllRead(
  {api, stream, prefix}: Bucket,
  lastReadRevision: Integer,
): Promise<void> {
  const last = await api.safetyCheck((api) => getMessage(api, stream, {last_by_subj: `${prefix}>`}))
  if (last && last.seq > lastReadRevision) {
    throw new CliError('a replica was catching up', {exitCode: ExitCode.Partial})
  }
}

/** Changes the present configuration, which somebody may have edited meanwhile. */
async function updateConfig(
  {api, name, stream}: Bucket,
  change: (config: StreamConfig) => StreamConfig,
) {
  const {config} = await bucketInfo(api, KV, name)
  const wanted = {config: change(config), bucket: KV}
  await updateStream(api, config, wanted, Announcement.forOwnData(stream))
}
