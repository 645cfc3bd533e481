import {isUtf8} from 'node:buffer'
import type {Integer} from '#core/base/integers.ts'
import type {Decoder} from '#core/codecs/decoder.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import type {StreamInfo} from '#core/jetstream/api/streams.ts'
import {Bucket} from '#core/jetstream/bucket/keys.ts'
import {
  type BucketKind,
  KV,
  OBJECT,
  toBucketName,
  toStreamName,
} from '#core/jetstream/bucket/kind.ts'
import {formatLimit} from '#core/jetstream/config/rows.ts'
import {getMessage} from '#core/jetstream/read/get.ts'
import {toMessage} from '#core/jetstream/read/stored-message.ts'
import {hasWildcard} from '#core/message/subject.ts'
import {age, bytes, dateTime, formatNumber, nanoDuration, serverClock} from '#core/output/human.ts'
import {SILENT} from '#core/output/reporter.ts'
import {join, type Text} from '#core/output/sanitize.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {type Entry, entryFromFrame, valueSize} from '#topics/kv/entry.ts'
import {type HistoryRow, historyRow, renderHistory} from '#topics/kv/render.ts'
import {readHistory, scanKeys} from '#topics/kv/scan.ts'
import {readContents} from '#topics/object/contents.ts'
import type {StoredMeta} from '#topics/object/meta.ts'
import {renderObject} from '#topics/object/render.ts'
import {byProblem, type ListSource, ListView, wholeListSource} from './list.ts'
import {describeState, getLeader} from './rows.ts'
import {findWorstProblem, streamSource} from './stream-source.ts'
import {readable, TextView} from './text.ts'
import {type BrowsePage, createPage, formatCommandLine, type KeyAction} from './view.ts'

/** Maximum number of keys that are read. A filter with wildcards can select others. */
const MAX_KEYS = 10_000

const kvCells = ({config, state}: StreamInfo) => [
  formatNumber(state.messages),
  bytes(state.bytes),
  formatNumber(config.max_msgs_per_subject ?? 1),
  formatLimit(config.max_age, nanoDuration),
]
const objectCells = ({config, state}: StreamInfo) => [
  bytes(state.bytes),
  formatLimit(config.max_age, nanoDuration),
]

/** @param open shows the content of a bucket */
function bucketList(
  api: JetStreamApi,
  kind: BucketKind,
  open: (bucket: string) => BrowsePage,
): ListSource {
  const isKv = kind === KV
  const titles = isKv ? ['Values', 'Size', 'History', 'TTL'] : ['Size', 'TTL']
  const head = ['Bucket', ...titles, 'Last Update', 'Leader', 'Problem']
  const toLabel = (stream: string) => toBucketName(kind, stream) ?? stream

  return streamSource(api, {
    head,
    layout: {
      main: 'Problem',
      shorten: ['Bucket'],
      drop: ['Leader', 'History', 'TTL'],
    },
    empty: isKv
      ? 'There are no key-value buckets yet. Press a to create one.'
      : 'There are no object stores yet. They keep files of any size. Press a to create one.',
    actions: [{key: 'a', line: `${kind.topic} add `}],
    orders: {
      problem: (stream) => byProblem(findWorstProblem(stream)),
      name: undefined,
      size: ({info}) => info?.state.bytes ?? 0,
      ...(isKv ? {values: ({info}) => info?.state.messages ?? 0} : {}),
    },
    isShown: (stream) => toBucketName(kind, stream) !== undefined,
    label: toLabel,
    item: (stream) => {
      const bucket = toLabel(stream.name)
      const problem = findWorstProblem(stream)
      const {info} = stream
      const figures = info ? (isKv ? kvCells : objectCells)(info) : titles.map(() => '')
      const last = info ? age(info.state.last_ts, serverClock(info)) : ''
      const leader = getLeader(info?.cluster)

      return {
        cells: [bucket, ...figures, last, leader, describeState(problem, info?.cluster)],
        problem,
        open: () => open(bucket),
        actions: bucketActions(kind, bucket),
      }
    },
  })
}

const bucketActions = ({topic}: BucketKind, bucket: string): KeyAction[] => [
  {key: 'e', line: `${formatCommandLine(`${topic} edit`, bucket)} `},
  {key: 'd', line: formatCommandLine(`${topic} del`, bucket)},
]

export const kvBuckets = (api: JetStreamApi, decoder: Decoder): BrowsePage =>
  createPage(
    'Buckets',
    () => new ListView(bucketList(api, KV, (bucket) => keyPage(api, decoder, bucket))),
  )

export const objectBuckets = (api: JetStreamApi): BrowsePage =>
  createPage(
    'Objects',
    () => new ListView(bucketList(api, OBJECT, (bucket) => objectPage(api, bucket))),
  )

type Key = {
  key: string
  revision: Integer
  /** In milliseconds since the epoch. */
  created: number
  size: number
  /** The beginning of the value, once `valueReader` has read it. */
  value?: string | undefined
}

/** Larger values are not read for the list. */
const MAX_VALUE_BYTES = 64 * 1024
/** Characters of a value in the list. */
const PREVIEW = 200

/** Adds the values of visible keys. A revision never changes, so it is read once. */
function valueReader(api: JetStreamApi, bucket: string): (keys: Key[]) => Promise<Key[]> {
  let previews = new Map<Integer, Promise<string | undefined>>()
  const read = async ({revision, size}: Key) => {
    if (size > MAX_VALUE_BYTES) return undefined
    const stored = await getMessage(api, toStreamName(KV, bucket), {seq: revision})
    return stored && preview(toMessage(stored).data)
  }

  return async (keys) => {
    previews = new Map(keys.map((key) => [key.revision, previews.get(key.revision) ?? read(key)]))
    return Promise.all(keys.map(async (key) => ({...key, value: await previews.get(key.revision)})))
  }
}

const preview = (data: Uint8Array): string =>
  isUtf8(data)
    ? Buffer.from(data).toString().slice(0, PREVIEW)
    : `${Buffer.from(data).toString('base64', 0, PREVIEW)}`

/** Reads up to MAX_KEYS keys. A filter without wildcards is left to the list to apply. */
async function readKeys(bucket: Bucket, filter: string): Promise<Key[]> {
  const keys = new Map<string, Key>()
  const limitReached = new AbortController()
  const message: Receiver['message'] = (frame, delivered) => {
    const {key, revision, created} = entryFromFrame(bucket, frame, delivered)!
    if (keys.size < MAX_KEYS) keys.set(key, {key, revision, created, size: valueSize(frame)})
    else limitReached.abort()
  }

  const patterns = hasWildcard(filter) ? [filter] : []
  const withdraw = (key: string) => keys.delete(key)
  await scanKeys(
    bucket,
    {message},
    {keys: patterns, headersOnly: true, withdraw, reporter: SILENT, interrupt: limitReached.signal},
  )
  return [...keys.values()]
}

function keyPage(api: JetStreamApi, decoder: Decoder, bucket: string): BrowsePage {
  const source = wholeListSource<Key>({
    head: ['Key', 'Value', 'Size', 'Revision', 'Created'],
    layout: {main: 'Value', shorten: ['Key'], drop: ['Revision', 'Created', 'Size']},
    empty: 'This bucket has no keys. Press a to add one.',
    orders: {name: undefined, 'last change': ({revision}) => revision, size: ({size}) => size},
    name: ({key}) => key,
    read: async (filter) => readKeys(await Bucket.open(api, bucket), filter),
    addDetails: valueReader(api, bucket),
    actions: [{key: 'a', line: `${formatCommandLine('kv put', bucket)} `}],
    item: ({key, value = '', revision, created, size}) => {
      const actions: KeyAction[] = [
        {key: 'e', line: formatCommandLine('kv edit-value', bucket, key)},
        {key: 'd', line: formatCommandLine('kv del', bucket, key)},
      ]
      return {
        cells: [key, value, bytes(size), String(revision), dateTime(new Date(created))],
        actions,
        open: () =>
          createPage(
            key,
            () => new TextView(() => describeKey(api, decoder, bucket, key), actions),
          ),
      }
    },
  })
  return createPage(bucket, () => new ListView(source))
}

/** The current value and the history of a key. */
async function describeKey(
  api: JetStreamApi,
  decoder: Decoder,
  bucket: string,
  key: string,
): Promise<Text> {
  const rows: HistoryRow[] = []
  let last: Entry | undefined
  const entry = (found: Entry) => {
    rows.push(historyRow(found))
    last = {...found, value: Buffer.from(found.value)}
  }

  await readHistory(await Bucket.open(api, bucket), key, {entry, reporter: SILENT})
  const value =
    last?.operation === 'PUT'
      ? readable(
          decoder.textOf({
            subject: `$KV.${bucket}.${key}`,
            headers: last.headers,
            data: last.value,
          }),
        )
      : 'The key has no value.'
  return join([value, renderHistory(bucket, key, rows)], '\n\n')
}

function objectPage(api: JetStreamApi, bucket: string): BrowsePage {
  const source = wholeListSource<StoredMeta>({
    head: ['Name', 'Size', 'Stored', 'Description'],
    layout: {main: 'Description', shorten: ['Name'], drop: ['Description', 'Stored']},
    empty: 'This object store is empty. Press a to upload a file.',
    orders: {name: undefined, size: ({meta}) => meta.size, 'last change': ({revision}) => revision},
    name: ({meta}) => meta.name,
    read: async () => (await readContents(api, bucket, SILENT)).live,
    actions: [{key: 'a', line: `${formatCommandLine('object put', bucket)} `}],
    item: (stored) => {
      const {meta, time} = stored
      const actions: KeyAction[] = [
        {key: 'w', line: `${formatCommandLine('object get', bucket, meta.name)} `},
        {key: 'd', line: formatCommandLine('object del', bucket, meta.name)},
      ]

      return {
        cells: [meta.name, bytes(meta.size), dateTime(new Date(time)), meta.description ?? ''],
        actions,
        open: () =>
          createPage(meta.name, () => new TextView(async () => renderObject(stored), actions)),
      }
    },
  })
  return createPage(bucket, () => new ListView(source))
}
