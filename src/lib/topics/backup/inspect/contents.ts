import {compareValues, type Integer} from '#core/base/integers.ts'
import {formatNanoTime} from '#core/base/units.ts'
import type {StreamConfig, StreamState} from '#core/jetstream/api/streams.ts'
import {decodeLosslessly} from '#core/message/headers.ts'
import type {ArchivedMessage} from '../archive/format.ts'
import {checkMessageSize, validateArchive} from '../archive/validate.ts'
import type {CaptureRecord, EditRecord} from '../folder.ts'
import {DistinctTexts} from './distinct.ts'
import type {StoredBackup} from './stored.ts'

export type BackupContents = {
  config: StreamConfig
  /** The state that the archive declares. The other fields are counted. */
  declared: StreamState
  /** Whether `declared` has 0 messages or bytes although there are messages. */
  declared_counts_advisory: boolean
  /** Only after `backup edit`. */
  edit?: EditRecord
  /** Only after `subscribe --backup`. */
  source?: CaptureRecord
  /** Entries of the archive, with the state and the end mark. */
  entries: number
  consumers: string[]
  messages: number
  num_subjects: number
  /** The number of messages of each subject, with --subjects. */
  subjects?: {[subject: string]: number}
  /** What the messages take in a stream. */
  bytes: number
  /** Of the first message; 0 if there is none. */
  first_seq: Integer
  last_seq: Integer
  first_time?: string
  last_time?: string
}

/** The subject as a text that differs for all different subjects, also if they are not UTF-8. */
export const getExactSubject = ({subject, rawSubject}: ArchivedMessage): string =>
  rawSubject ? decodeLosslessly(rawSubject) : subject

/** Validates a backup and counts what it contains. */
export async function readBackupContents(
  backup: StoredBackup,
  {withSubjects = false, checkSizes = false} = {},
): Promise<BackupContents> {
  const {config, edit, source} = backup.description
  const distinct = new DistinctTexts()
  const counts = new Map<string, number>()
  const onMessage = (message: ArchivedMessage) => {
    if (checkSizes) checkMessageSize(message, config)

    const subject = getExactSubject(message)
    distinct.add(subject)
    if (withSubjects) counts.set(subject, (counts.get(subject) ?? 0) + 1)
  }

  const {entries, declared, consumers, totals} = await backup.pass((onRead) =>
    validateArchive(backup.path, config, {onRead, onMessage}),
  )

  const {messages, bytes, first, last} = totals
  const sorted = [...counts].sort(([a], [b]) => compareValues(a, b))
  return {
    config,
    declared,
    declared_counts_advisory: messages > 0 && (declared.messages === 0 || declared.bytes === 0),
    edit,
    source,
    entries,
    consumers: consumers.sort(),
    messages,
    num_subjects: distinct.size,
    subjects: withSubjects ? Object.fromEntries(sorted) : undefined,
    bytes,
    first_seq: first?.sequence ?? 0,
    last_seq: last?.sequence ?? 0,
    first_time: first && formatNanoTime(first.time),
    last_time: last && formatNanoTime(last.time),
  }
}
