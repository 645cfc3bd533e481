import {type Integer, integerOrZero} from '#core/base/integers.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {NO_LOSS} from '#core/jetstream/api/destructive/loss.ts'
import type {StreamConfig, StreamInfo} from '#core/jetstream/api/streams.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {encodeHeaders} from '#core/message/headers.ts'
import {formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {entryFromFrame} from '#topics/kv/entry.ts'
import {scanKeys} from '#topics/kv/scan.ts'
import {revisionHeader} from '#topics/kv/write.ts'
import type {Keys} from '../read/keys.ts'
import type {Wanted} from '../read/read.ts'
import {type Change, isStreamChange, type KeyChange, type StreamChange} from './change.ts'

/**
 * If the bucket has more than this many times as many keys as the files, only the wanted keys are
 * read.
 */
const FULL_SCAN_FACTOR = 10
/** The maximum number of keys that are selected at once. */
const MAX_FILTERS = 100

/**
 * Finds the keys whose values differ from those in the files. Other keys stay as they are.
 *
 * @param streams the existing streams
 * @param changes the changes of streams, buckets and consumers
 */
export async function planKeys(
  api: JetStreamApi,
  wanted: Wanted,
  streams: Map<string, StreamInfo>,
  changes: Change[],
  reporter: Reporter,
): Promise<KeyChange[]> {
  const byBucket: KeyChange[][] = []
  for (const [stream, {keys, preventUpdate}] of wanted) {
    if (!keys?.size) continue

    const info = streams.get(stream)
    const change = changes.filter(isStreamChange).find((one) => one.stream === stream)
    const bucket = {stream, keys, preventUpdate, info, change}
    byBucket.push(await planBucketKeys(api, bucket, reporter))
  }
  return byBucket.flat()
}

/** `info` is undefined for a new bucket, and `change` for an unchanged one. */
type WantedKeys = {
  stream: string
  keys: Keys
  preventUpdate?: boolean
  info?: StreamInfo
  change?: StreamChange
}

async function planBucketKeys(
  api: JetStreamApi,
  {stream, keys, preventUpdate, info, change}: WantedKeys,
  reporter: Reporter,
): Promise<KeyChange[]> {
  const config = change?.after ?? info!.config
  const isRecreated = change?.action === 'recreate' && !change.forbidden
  const keepsCurrentKeys = info && !isRecreated && !config.mirror
  const current = keepsCurrentKeys
    ? await compareKeys(Bucket.of(api, info), keys, reporter)
    : undefined

  const found: KeyChange[] = []
  for (const [key, data] of keys) {
    const revision = current?.get(key)
    if (revision === 'same') continue

    const action = revision === undefined ? 'create' : 'update'
    found.push({
      kind: 'key',
      stream,
      key,
      action: isRecreated ? 'recreate' : action,
      value: {data, revision},
      differences: [],
      fixed: [],
      ...NO_LOSS,
      forbidden: info && preventUpdate ? 'prevent_update' : undefined,
      problem: findKeyProblem(api, config, {data, revision}),
    })
  }
  return found
}

/**
 * Returns the revisions of the wanted keys that have a value, or `same` instead if it is the wanted
 * value.
 */
async function compareKeys(bucket: Bucket, keys: Keys, reporter: Reporter) {
  const found = new Map<string, Integer | 'same'>()
  const message: Receiver['message'] = (frame, delivered) => {
    const {key, revision, value} = entryFromFrame(bucket, frame, delivered)!
    const data = keys.get(key)
    if (data) found.set(key, value.equals(data) ? 'same' : revision)
  }

  const withdraw = (key: string) => found.delete(key)
  const scan = (selected: string[]) =>
    scanKeys(bucket, {message}, {keys: selected, withdraw, reporter})
  if (integerOrZero(bucket.leaderInfo?.state.num_subjects) <= FULL_SCAN_FACTOR * keys.size) {
    // An empty list selects all keys.
    await scan([])
    return found
  }

  const names = [...keys.keys()]
  for (let from = 0; from < names.length; from += MAX_FILTERS) {
    await scan(names.slice(from, from + MAX_FILTERS))
  }

  return found
}

/** Why the server would refuse a value. */
function findKeyProblem(
  {connection}: JetStreamApi,
  {mirror, max_msg_size: bucketLimit = -1}: StreamConfig,
  {data, revision = 0}: KeyChange['value'],
): string | undefined {
  if (mirror) return 'the bucket is a mirror; set the key in its origin'
  const size = data.length + encodeHeaders([revisionHeader(revision)])!.length
  const tooLargeFor = (who: string, limit: Integer) =>
    `it is ${formatNumber(size)} bytes with its headers, but ${who} allows at most ${formatNumber(limit)}`
  if (bucketLimit > 0 && size > bucketLimit) return tooLargeFor('the bucket', bucketLimit)
  const serverLimit = getServerInfo(connection).max_payload
  return size > serverLimit ? tooLargeFor('the server', serverLimit) : undefined
}
