import {compareValues, type Integer, isInteger} from '#core/base/integers.ts'
import type {StreamConfig} from '#core/jetstream/api/streams.ts'
import {bytes, formatNumber, localTime, nanoDuration} from '#core/output/human.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import {renderTable} from '#core/output/layout/table.ts'
import type {Text} from '#core/output/sanitize.ts'
import type {CaptureRecord, EditRecord} from '../folder.ts'
import type {BackupContents} from './contents.ts'

export function renderBackupContents(folder: string, contents: BackupContents): string {
  const {config, consumers, edit, source} = contents
  const consumerRows: Row[] = [
    ['Count', formatNumber(consumers.length)],
    ['Names', formatList(consumers)],
  ]

  return renderRecord(`Information for backup of Stream ${config.name} in ${folder}`, [
    {title: 'Configuration', rows: listConfig(config)},
    {title: 'Consumers', rows: consumerRows},
    {title: 'Messages', rows: listMessages(contents)},
    {title: 'Declared State', rows: listDeclared(contents)},
    ...(edit ? [{title: 'Edit', rows: listEdit(edit)}] : []),
    ...(source ? [{title: 'Source', rows: listSource(source)}] : []),
  ])
}

export function renderSubjects(stream: string, subjects: {[subject: string]: number}): Text {
  const rows = Object.entries(subjects)
    .sort(([a], [b]) => compareValues(a, b))
    .map(([subject, count]) => [subject, formatNumber(count)])
  const title = `${formatNumber(rows.length)} Subjects in backup of stream ${stream}`
  return renderTable(title, ['Subject', 'Count'], rows)
}

function listConfig(config: StreamConfig): Row[] {
  return [
    ['Name', config.name],
    ['Subjects', formatList(config.subjects)],
    ['Storage', config.storage === 'memory' ? 'Memory' : 'File'],
    ['Retention', RETENTIONS.get(config.retention ?? 'limits') ?? config.retention],
    ['Replicas', config.num_replicas ?? 1],
    ['Maximum Messages', formatLimit(config.max_msgs, formatNumber)],
    ['Maximum Per Subject', formatLimit(config.max_msgs_per_subject, formatNumber)],
    ['Maximum Bytes', formatLimit(config.max_bytes, bytes)],
    ['Maximum Age', formatLimit(config.max_age, nanoDuration)],
    ['Maximum Message Size', formatLimit(config.max_msg_size, bytes)],
    ['Maximum Consumers', formatLimit(config.max_consumers, formatNumber)],
  ]
}

const RETENTIONS = new Map([
  ['limits', 'Limits'],
  ['interest', 'Interest'],
  ['workqueue', 'WorkQueue'],
])

function listMessages(contents: BackupContents): Row[] {
  const {first_seq, first_time, last_seq, last_time} = contents
  return [
    ['Messages', formatNumber(contents.messages)],
    ['Bytes', bytes(contents.bytes)],
    ['First Sequence', first_time && `${formatNumber(first_seq)} @ ${localTime(first_time)}`],
    ['Last Sequence', last_time && `${formatNumber(last_seq)} @ ${localTime(last_time)}`],
    ['Subjects', formatNumber(contents.num_subjects)],
  ]
}

function listDeclared({declared, declared_counts_advisory}: BackupContents): Row[] {
  const note = declared_counts_advisory ? ' (advisory)' : ''
  return [
    ['Messages', formatNumber(declared.messages) + note],
    ['Bytes', bytes(declared.bytes) + note],
    ['First Sequence', formatNumber(declared.first_seq)],
    ['Last Sequence', formatNumber(declared.last_seq)],
    ['Consumers', formatNumber(declared.consumer_count)],
  ]
}

const listEdit = (edit: EditRecord): Row[] => [
  ['Tool Version', edit.version],
  ['Options', formatList(edit.options) ?? 'none'],
  ['Source Digest', edit.source_digest],
  ['Obfuscated', edit.obfuscated === true],
]

const listSource = (source: CaptureRecord): Row[] => [
  ['Subjects', formatList(source.subjects)],
  ['Stream', source.stream || undefined],
  ['Started', source.started && localTime(source.started)],
  ['Ended', source.ended && localTime(source.ended)],
  ['Dropped', isInteger(source.dropped) ? formatNumber(source.dropped) : 0],
]

const formatList = (list: unknown): string | undefined =>
  Array.isArray(list) && list.length > 0 ? list.join(', ') : undefined

const formatLimit = (limit: unknown, format: (limit: Integer) => string): string =>
  isInteger(limit) && limit > 0 ? format(limit) : 'unlimited'
