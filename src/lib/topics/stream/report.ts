import {compareValues} from '#core/base/integers.ts'
import {isOnline, showState} from '#core/jetstream/api/offline.ts'
import type {ListedStream, SourceState, StreamInfo} from '#core/jetstream/api/streams.ts'
import type {Subject} from '#core/jetstream/api/subject-list.ts'
import {formatPeerNames} from '#core/jetstream/cluster/cluster-info.ts'
import {apiLevel, emptyColumns} from '#core/jetstream/config/rows.ts'
import {
  age,
  bytes,
  formatNumber,
  goDuration,
  localTime,
  nanoDuration,
  serverClock,
} from '#core/output/human.ts'
import {renderCsv} from '#core/output/layout/csv.ts'
import {renderTable} from '#core/output/layout/table.ts'
import {textWidth} from '#core/output/layout/width.ts'
import type {Span} from '#core/output/sanitize.ts'
import {byName, lastSeen, renderTransform} from './sources.ts'

const getStateIfOnline = (info: ListedStream) => (isOnline(info) ? info.state : undefined)

/** The values by which `stream report` can sort, always in ascending order. */
export const SORT_KEYS = {
  bytes: (info: ListedStream) => getStateIfOnline(info)?.bytes ?? 0,
  consumers: (info: ListedStream) => getStateIfOnline(info)?.consumer_count ?? 0,
  messages: (info: ListedStream) => getStateIfOnline(info)?.messages ?? 0,
  name: (info: ListedStream) => info.config.name,
  storage: (info: ListedStream) => info.config.storage ?? 'file',
}

export function sortStreams(
  streams: ListedStream[],
  order: keyof typeof SORT_KEYS,
): ListedStream[] {
  const key = SORT_KEYS[order]
  return streams.toSorted(
    (a, b) => compareValues(key(a), key(b)) || compareValues(a.config.name, b.config.name),
  )
}

/** @param raw render exact numbers without units */
export function renderReport(streams: ListedStream[], raw: boolean): Span {
  const [formatCount, formatSize] = raw ? [String, String] : [formatNumber, bytes]
  const rows = streams.map((info) => [
    info.config.name,
    info.config.storage === 'memory' ? 'Memory' : 'File',
    formatPlacement(info.config.placement),
    showState(info, ({state}) => formatCount(state.consumer_count)),
    showState(info, ({state}) => formatCount(state.messages)),
    showState(info, ({state}) => formatSize(state.bytes)),
    isOnline(info) ? formatCount(info.state.lost?.msgs?.length ?? 0) : '',
    isOnline(info) ? formatCount(info.state.num_deleted ?? 0) : '',
    apiLevel(info.config),
    formatPeerNames(info.cluster, serverClock(info)),
  ])

  const head =
    'Stream,Storage,Placement,Consumers,Messages,Bytes,Lost,Deleted,API Level,Replicas'.split(',')
  return renderTable('Stream Report', head, rows, {
    shorten: ['Placement'],
    drop: [
      ...emptyColumns(head, rows, ['Lost', 'Deleted', 'Replicas', 'Placement']),
      'API Level',
      'Placement',
      'Storage',
      'Consumers',
    ],
  })
}

/** The columns of `renderReport`, with exact numbers. */
export function renderReportCsv(streams: ListedStream[]): string {
  const rows = streams.map((info) => [
    info.config.name,
    info.config.storage ?? 'file',
    formatPlacement(info.config.placement),
    getStateIfOnline(info)?.consumer_count,
    getStateIfOnline(info)?.messages,
    getStateIfOnline(info)?.bytes,
    isOnline(info) ? (info.state.lost?.msgs?.length ?? 0) : '',
    isOnline(info) ? (info.state.num_deleted ?? 0) : '',
    apiLevel(info.config),
    formatPeerNames(info.cluster, serverClock(info)),
  ])
  return renderCsv(
    'stream,storage,placement,consumers,messages,bytes,lost,deleted,api_level,replicas'.split(','),
    rows,
  )
}

function formatPlacement(value: StreamInfo['config']['placement']): string {
  const tags = value?.tags?.length ? `tags: ${value.tags.join(', ')}` : ''
  return [value?.cluster ? `cluster: ${value.cluster}` : '', tags].filter(Boolean).join(' ')
}

/** A mirror or source of the stream with the name `stream`. */
export type Replication = {stream: string; kind: 'Mirror' | 'Source'; state: SourceState}

export function listReplications(streams: StreamInfo[]): Replication[] {
  return streams.flatMap(({config, mirror, sources}): Replication[] => [
    ...(mirror ? [{stream: config.name, kind: 'Mirror' as const, state: mirror}] : []),
    ...(sources ?? [])
      .toSorted(byName)
      .map((state) => ({stream: config.name, kind: 'Source' as const, state})),
  ])
}

export function renderReplication(list: Replication[], raw: boolean): Span {
  const rows = list.map(({stream, kind, state}) => [
    stream,
    kind,
    state.external?.api ?? '',
    state.name,
    describeFilters(state).join(', '),
    lastSeen(state.active, raw ? (active) => goDuration(Number(active) / 1e6) : nanoDuration),
    (raw ? String : formatNumber)(state.lag ?? 0),
    state.error?.description ?? '',
  ])

  const head = [
    'Stream',
    'Kind',
    'API Prefix',
    'Source Stream',
    'Filters and Transforms',
    'Active',
    'Lag',
    'Error',
  ]
  return renderTable('Replication Report', head, rows, {
    shorten: ['Filters and Transforms', 'Error'],
    drop: [
      ...emptyColumns(head, rows, ['API Prefix', 'Filters and Transforms', 'Error']),
      'Kind',
      'API Prefix',
      'Filters and Transforms',
    ],
  })
}

export function describeFilters({
  filter_subject: src,
  subject_transforms: transforms,
}: SourceState): string[] {
  if (transforms?.length) return transforms.map(renderTransform)
  return src ? [renderTransform({src})] : []
}

/** Renders streams for `stream ls` and `stream find`, the smallest first. */
export function renderStreams(title: string, streams: ListedStream[]): Span {
  const rows = sortStreams(streams, 'bytes').map((info) => [
    info.config.name,
    info.config.description ?? '',
    localTime(info.created),
    showState(info, ({state}) => formatNumber(state.messages)),
    showState(info, ({state}) => bytes(state.bytes)),
    showState(info, ({state}) => age(state.last_ts, serverClock(info))),
  ])

  const head = ['Name', 'Description', 'Created', 'Messages', 'Size', 'Last Message']
  return renderTable(title, head, rows, {
    shorten: ['Description'],
    drop: ['Created', 'Description', 'Last Message'],
  })
}

type SubjectCells = [subject: string, count: string]

/** A longer list of subjects has one column, which is easier to search. */
const MAX_SUBJECTS_SIDE_BY_SIDE = 1000

/** Renders subjects and their message counts in up to three columns. */
export function renderSubjects(title: string, subjects: Subject[], width: number): Span {
  const cells = subjects.map(({name, messages}): SubjectCells => [name, formatNumber(messages)])
  const fittingColumns = () => Math.floor(width / measureColumnWidth(cells))
  const columnCount =
    cells.length > MAX_SUBJECTS_SIDE_BY_SIDE ? 1 : Math.max(1, Math.min(3, fittingColumns()))
  const rowCount = Math.ceil(cells.length / columnCount)
  // The subjects run down the first column, and continue at the top of the next.
  const cellsOfRow = (row: number) =>
    Array.from({length: columnCount}, (_, column) => cells[column * rowCount + row] ?? ['', ''])
  const rows =
    columnCount === 1 ? cells : Array.from({length: rowCount}, (_, row) => cellsOfRow(row).flat())
  const head = Array.from({length: columnCount}, () => ['Subject', 'Count']).flat()
  return renderTable(title, head, rows)
}

/** The borders and the padding of a subject and its count. */
const FRAME_WIDTH = 6

const measureWidth = ([subject, count]: SubjectCells): number =>
  textWidth(subject) + Math.max('Count'.length, count.length) + FRAME_WIDTH

const measureColumnWidth = (cells: SubjectCells[]): number =>
  cells.reduce((widest, cell) => Math.max(widest, measureWidth(cell)), 1)
