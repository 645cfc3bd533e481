import type {StreamState} from '#core/jetstream/api/streams.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import {type Row, renderRecord} from '#core/output/layout/record.ts'
import type {DropCounts} from './selection.ts'

export type EditReport = {
  /** The name of the stream in the new backup. */
  stream: string
  target: string
  dry_run?: true
  source_messages: number
  source_subjects: number
  messages_kept: number
  subjects_kept: number
  /** Messages by the first step that dropped them. */
  dropped: DropCounts
  consumers_kept: number
  consumers_dropped: number
  /** Delete markers of a bucket that header and payload filters dropped. */
  tombstones_removed: number
  /** The subjects that --last-per-subject or --kv-compact held in memory. */
  subject_state?: {keys: number; bytes: number}
  warnings: string[]
  /** The state of the stream after a restore, before its limits apply. */
  restored: StreamState
  obfuscation?: {tokens: number; bodies_padded: number; key_file?: string}
}

const formatUnlessZero = (count: number) => (count > 0 ? formatNumber(count) : undefined)

export function renderEditReport(report: EditReport): string {
  const {dropped, subject_state: state, restored, obfuscation} = report
  const rows: Row[] = [
    ['Stream', report.stream],
    ['Target', report.target],
    ['Source Messages', formatNumber(report.source_messages)],
    ['Source Subjects', formatNumber(report.source_subjects)],
    ['Messages Kept', formatNumber(report.messages_kept)],
    ['Subjects Kept', formatNumber(report.subjects_kept)],
    ['Dropped by Sequence Filter', formatUnlessZero(dropped.sequence)],
    ['Dropped by Time Filter', formatUnlessZero(dropped.time)],
    ['Dropped by Subject Filter', formatUnlessZero(dropped.subject)],
    ['Dropped by Header Filter', formatUnlessZero(dropped.header)],
    ['Dropped by Payload Filter', formatUnlessZero(dropped.payload)],
    ['Dropped by Last Per Subject', formatUnlessZero(dropped.last_per_subject)],
    ['Dropped by KV Compaction', formatUnlessZero(dropped.kv_compact)],
    ['Consumers Kept', formatNumber(report.consumers_kept)],
    ['Consumers Dropped', formatNumber(report.consumers_dropped)],
    ['KV Tombstones Removed by Content Filters', formatUnlessZero(report.tombstones_removed)],
    ['Subject State Keys', state && formatNumber(state.keys)],
    ['Subject State Bytes', state && bytes(state.bytes)],
    ...report.warnings.map((warning): Row => ['Warning', warning]),
    ['Restored Messages', formatNumber(restored.messages)],
    ['Restored Bytes', bytes(restored.bytes)],
    ['Restored First Sequence', formatNumber(restored.first_seq)],
    ['Restored Last Sequence', formatNumber(restored.last_seq)],
    ['Restored Consumers', formatNumber(restored.consumer_count)],
    ['Obfuscated Tokens', obfuscation && formatNumber(obfuscation.tokens)],
    ['Message Bodies Padded', obfuscation && formatNumber(obfuscation.bodies_padded)],
    ['Key File', obfuscation?.key_file],
  ]
  const title = report.dry_run ? 'Dry Run, Nothing Was Written' : 'Backup Edit Report'
  return renderRecord(title, [{rows}])
}
