import {compareValues} from '#core/base/integers.ts'
import {age, bytes, formatNumber, localTime, serverClock} from '#core/output/human.ts'
import type {Row, Section} from '#core/output/layout/record.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {type Span, styled, type Text} from '#core/output/sanitize.ts'
import type {JetStreamApi} from '../api/api.ts'
import {isOnline, showState} from '../api/offline.ts'
import {checkComplete, describeMissing} from '../api/pages.ts'
import {type ListedStream, listReachableStreams, type StreamInfo} from '../api/streams.ts'
import {clusterRows} from '../cluster/cluster-info.ts'
import {type BucketKind, bucketNames, KV, toBucketName} from './kind.ts'

/** `Information for Key-Value Store Bucket CFG created 2026-11-21 21:13:00` */
export const headline = (kind: BucketKind, {config, created}: StreamInfo): string =>
  `Information for ${kind.title} Bucket ${toBucketName(kind, config.name)} created ${localTime(created)}`

/** Without a cluster, the server is shown as the leader. */
export function clusterSection(info: StreamInfo): Section {
  const {cluster} = info
  const title = 'Cluster Information'
  if (cluster?.name) return {title, rows: clusterRows(cluster, 'Cluster Group', serverClock(info))}
  const rows: Row[] = [['Name', '']]
  return {title, rows: cluster ? [...rows, ['Leader', cluster.leader ?? '']] : []}
}

/**
 * Lists all buckets of a kind by name, or only their names.
 *
 * @returns the buckets or names for `--json`; buckets are sorted by size
 * @throws CliError (9) if a bucket cannot be reached
 */
export async function listBuckets(
  api: JetStreamApi,
  kind: BucketKind,
  {names}: {names?: boolean},
  log: (text: Text) => void,
): Promise<string[] | (StreamInfo & {bucket: string})[]> {
  if (names) {
    const found = (await bucketNames(api, kind)).sort()
    if (found.length > 0) log(found.join('\n'))
    return found
  }

  const listing = await listReachableStreams(api)
  const getSize = (info: ListedStream) => (isOnline(info) ? info.state.bytes : 0)
  const buckets = listing.items
    .flatMap((info) => {
      const bucket = toBucketName(kind, info.config.name)
      return bucket === undefined ? [] : [{bucket, ...info}]
    })
    .sort((a, b) => compareValues(getSize(a), getSize(b)) || (a.bucket < b.bucket ? -1 : 1))

  const missing = describeMissing(listing, (stream) => toBucketName(kind, stream))

  if (buckets.length > 0) log(styled`${renderBuckets(kind, buckets)}\n`)
  else if (missing.length === 0) log(`No ${kind.label} buckets found`)

  checkComplete(missing, buckets)
  // JSON keeps the zeros of offline buckets.
  return buckets as (StreamInfo & {bucket: string})[]
}

function renderBuckets(kind: BucketKind, buckets: (ListedStream & {bucket: string})[]): Span {
  const hasValues = kind === KV
  const sorted = buckets.toSorted((a, b) => (a.bucket < b.bucket ? -1 : 1))
  const rows = sorted.map((info) => [
    info.bucket,
    info.config.description ?? '',
    localTime(info.created),
    showState(info, ({state}) => bytes(state.bytes)),
    ...(hasValues ? [showState(info, ({state}) => formatNumber(state.messages))] : []),
    showState(info, ({state}) => age(state.last_ts, serverClock(info))),
  ])

  const head = [
    'Bucket',
    'Description',
    'Created',
    'Size',
    ...(hasValues ? ['Values'] : []),
    'Last Update',
  ]
  return renderTable(`${kind.label} Buckets`, head, rows, {
    shorten: ['Description'],
    drop: ['Created', 'Description'],
  })
}
