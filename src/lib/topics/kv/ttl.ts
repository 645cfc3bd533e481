import {CliError, ExitCode} from '../../core/base/errors.ts'
import type {Integer} from '../../core/base/integers.ts'
import {Bucket} from '../../core/jetstream/bucket/keys.ts'
import {jetstreamHas} from '../../core/jetstream/requirements.ts'
import {findTtl} from '../../core/message/ttl.ts'
import {span} from '../../core/output/human.ts'
import type {Receiver} from '../../core/wire/receiver.ts'
import {isValue} from './entry.ts'
import {readRevisions} from './scan.ts'
import {putValue, type WriteOptions} from './write.ts'

/** Maximum number of attempts if others change the key during each one. */
const MAX_ATTEMPTS = 20
const SECOND = 1e9

type Log = {notice(text: string): void; warn(text: string): void}

/** The TTL that the server uses, in nanoseconds. Prints a notice if it is not the given one. */
export async function findEffectiveTtl(bucket: Bucket, ttl: Integer, notice: Log['notice']) {
  const {subject_delete_marker_ttl: least = 0, max_msgs_per_subject: history = 1} =
    bucket.info?.config ?? {}
  if (ttl >= least || history === 1) return Math.ceil(Number(ttl) / SECOND) * SECOND

  notice(
    `Servers since 2.12 raise the TTL to ${span(least)}, the marker TTL of bucket ${bucket.name}`,
  )
  return Number((await jetstreamHas(bucket.api, 'raisesTtlToMarker')) ? least : ttl)
}

/**
 * Sets a value that expires. The server then removes only this revision, so the key must not have an
 * older value that lasts longer.
 *
 * @throws CliError if it has one; as putValue
 */
export async function putExpiringValue(
  opened: Bucket,
  key: string,
  value: Uint8Array,
  options: WriteOptions & {ttl: Integer},
  log: Log,
): Promise<Integer> {
  const {api, name, info} = opened
  if (info?.config.mirror) {
    throw new CliError(
      `bucket ${name} is a mirror, and cannot show which revisions would come back`,
      {
        hint: 'use --ttl with the bucket that it mirrors',
      },
    )
  }
  // Without `allow_msg_ttl`, the value is refused.
  if (info && (info.config.max_msgs_per_subject === 1 || !info.config.allow_msg_ttl)) {
    return putValue(opened, key, value, options)
  }

  const ttl = await findEffectiveTtl(opened, options.ttl, log.notice)
  for (let attempt = 1; ; attempt++) {
    const bucket = attempt === 1 ? opened : await Bucket.open(api, name)
    const {newest, returning} = await checkHistory(bucket, key, ttl, log.warn)
    const {expected = newest} = options
    // A wrong revision is the error that scripts expect.
    if (returning !== undefined && expected === newest) throw createRefusal(name, key, returning)

    try {
      return await putValue(bucket, key, value, {...options, expected})
    } catch (error) {
      const isChanged = error instanceof CliError && error.exitCode === ExitCode.Conflict
      if (!isChanged || options.expected !== undefined || attempt === MAX_ATTEMPTS) throw error
    }
  }
}

/** The newest revision of a key, and the value that it would have after a new one has expired. */
async function checkHistory(bucket: Bucket, key: string, ttl: number, warn: Log['warn']) {
  const maxAge = Number(bucket.info?.config.max_age ?? 0) || Infinity
  let newest: Integer = 0
  let returning: Integer | undefined
  const message: Receiver['message'] = (frame, {sequence}) => {
    newest = sequence
    const own = findTtl(frame.headers)
    const lifetime = own === Infinity ? own : Math.min(own ?? Infinity, maxAge)
    if (lifetime > ttl) returning = isValue(frame) ? sequence : undefined
  }

  await readRevisions(bucket, [key], {message}, {warn})
  return {newest, returning}
}

const createRefusal = (bucket: string, key: string, revision: Integer) =>
  new CliError(
    `revision ${revision} of ${bucket} > ${key} would come back when the new value expires`,
    {
      hint: `use a bucket with --history 1, or delete the key first; see its revisions: nats kv history ${bucket} ${key}`,
    },
  )
