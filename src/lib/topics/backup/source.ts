import {UsageError} from '#core/base/errors.ts'
import {checkPosition} from '#core/jetstream/read/check-sequence.ts'
import {createFrame} from '#core/jetstream/read/direct-message.ts'
import type {Position} from '#core/jetstream/read/position.ts'
import {checkSubject, matcher} from '#core/message/subject.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import type {MessageSource, Range} from '#topics/stream/messages.ts'
import type {ArchivedMessage} from './archive/format.ts'
import {readArchive} from './archive/reader.ts'
import {archivePath, readDescription} from './folder.ts'

/** The name of the stream in a backup; undefined if the folder has no readable backup. */
export function findSavedStream(folder: string): string | undefined {
  try {
    return readDescription(folder).config.name
  } catch {
    return undefined
  }
}

/**
 * Opens the messages of a backup. Reading a damaged archive fails after its good messages.
 *
 * @throws UsageError for --follow; as readDescription
 */
export function openBackup(folder: string, range: Range, reporter: Reporter): MessageSource {
  if (range.follow) {
    throw new UsageError('--follow needs a stream: a backup gets no new messages', 'omit --follow')
  }
  if (range.consumer !== undefined) {
    throw new UsageError('--consumer needs a stream', 'restore the backup as a copy, with --name')
  }
  for (const subject of range.subject ?? []) checkSubject(subject, '--subject:', {wildcards: true})

  const {config, state} = readDescription(folder)
  for (const position of [range.from, range.to]) {
    checkPosition(position, {stream: config.name, last: state.last_seq}, reporter)
  }
  const path = archivePath(folder)
  return {stream: config.name, read: (receiver) => readRange(path, range, receiver)}
}

async function readRange(path: string, range: Range, receiver: Receiver): Promise<void> {
  const {subject: subjects = [], from, to, last} = range
  const hasSubject = subjects.length > 0 ? matcher(subjects) : () => true
  // For --last, the archive is read twice, so that the newest messages need not be kept in memory.
  let toSkip = last === undefined ? 0 : (await countMessages(path, hasSubject)) - last

  for await (const entry of readArchive(path, {reuseBuffers: true})) {
    if (entry.kind !== 'message') continue
    if (to && compare(entry, to) > 0) return
    if (from && compare(entry, from) < 0) continue
    if (!hasSubject(entry.subject) || toSkip-- > 0) continue

    const {subject, headers, body, sequence} = entry
    const delivered = {sequence, time: toMilliseconds(entry.time), pending: 0}
    const wantsToStop = receiver.message(createFrame(subject, headers, body), delivered)
    if (wantsToStop) return
    receiver.chunk?.()
    if (receiver.busy) await receiver.busy
  }
}

async function countMessages(path: string, hasSubject: (subject: string) => boolean) {
  let count = 0
  for await (const entry of readArchive(path, {reuseBuffers: true})) {
    if (entry.kind === 'message' && hasSubject(entry.subject)) count++
  }
  return count
}

/** Negative if the message is before the position, positive if it is after it. */
function compare({sequence, time}: ArchivedMessage, position: Position): number {
  if ('time' in position) return toMilliseconds(time) - position.time
  if (sequence < position.sequence) return -1
  return sequence > position.sequence ? 1 : 0
}

/** To the microsecond, like the time of a message from a server. */
const toMilliseconds = (nanoseconds: bigint): number => Number(nanoseconds / 1000n) / 1000
