import {CliError, ExitCode} from '#core/base/errors.ts'
import {
  compareValues,
  type Integer,
  maxInteger,
  minInteger,
  minus,
  plus,
} from '#core/base/integers.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import type {PurgeSelection} from '../api/destructive/requests.ts'
import {jetstreamHas} from '../api/requirements.ts'
import {canListDeleted} from '../api/response-size.ts'
import {infoWithDeleted} from '../api/stream-details.ts'
import {stateFromLeader} from '../api/stream-state.ts'
import type {LeaderInfo} from '../api/streams.ts'
import {getNextMessage} from '../read/get.ts'
import {startOfLast} from '../read/last.ts'
import {readSlice} from '../read/reader.ts'
import {countMessages} from '../read/subjects.ts'

/** How many sequences between the first and the last one have no message. */
const countDeletedSequences = ({state}: LeaderInfo): Integer =>
  minus(plus(minus(state.last_seq, state.first_seq), 1), state.messages)

/**
 * Changes a selection that an older server would misread in a stream with deleted messages.
 *
 * @throws CliError (4) if that needs messages that the user may not read
 */
export async function correctSelection(
  api: JetStreamApi,
  info: LeaderInfo,
  selection: PurgeSelection,
): Promise<PurgeSelection> {
  if (!(await isMisread(api, info, selection))) return selection

  const seq =
    (await findStartByGaps(api, info, selection)) ??
    (await api.ifPermitted((api) => findStartByReading(api, info, selection)))
  if (seq !== undefined) return {seq}

  // With a sequence, the server may fail, but it deletes nothing else.
  if (!selection.keep) return selection
  throw new CliError(
    `--keep needs permission to read ${info.config.name}, because this server version counts incorrectly in streams with deleted messages`,
    {
      exitCode: ExitCode.Auth,
      hint: 'nothing was deleted; request the permission, or update the server to 2.15',
    },
  )
}

/**
 * Whether the server has one of two faults with this purge. Both need a purge without a filter.
 * - For `keep`, it keeps the last sequences instead of the last messages: in file streams before
 *   2.10, and in memory streams before 2.15.
 * - For the `seq` of a deleted message in a memory stream, 2.9 refuses the purge, and 2.10 keeps a
 *   wrong first sequence if no message follows it.
 */
async function isMisread(
  api: JetStreamApi,
  info: LeaderInfo,
  {filter = '>', seq, keep}: PurgeSelection,
): Promise<boolean> {
  const {config, state, ts} = info
  if (filter !== '>') return false

  const hasGaps = countDeletedSequences(info) > 0
  const keepIsMiscounted = keep ? hasGaps && keep < state.messages : false
  // File streams are right since 2.10, which is also the first version that reports its time.
  if (config.storage !== 'memory') return keepIsMiscounted && !ts

  const seqMayBeDeleted = seq ? (hasGaps || seq < state.first_seq) && seq <= state.last_seq : false
  return (
    (keepIsMiscounted || seqMayBeDeleted) &&
    !(await jetstreamHas(api, 'purgesMemoryWithGaps', 'ifPermitted'))
  )
}

/** The first sequence to keep, if the server lists all deleted ones. This reads no message. */
async function findStartByGaps(
  api: JetStreamApi,
  known: LeaderInfo,
  {seq, keep = 0}: PurgeSelection,
): Promise<Integer | undefined> {
  if (seq && seq <= known.state.first_seq) return known.state.first_seq
  if (!canListDeleted(api, countDeletedSequences(known), known.state.last_seq)) return undefined
  const info = await infoWithDeleted(api, known.config.name)
  const deleted = (info.state.deleted ?? []).toSorted(compareValues)
  // Server 2.9, which reports no time, never lists the last sequence of a memory stream.
  const omitsLast = !info.ts && info.config.storage === 'memory'
  if (omitsLast && deleted.length < countDeletedSequences(info)) deleted.push(info.state.last_seq)
  if (deleted.length !== countDeletedSequences(info)) return undefined

  if (seq) {
    // Move on to the next stored message. One pass is enough, because the list is sorted.
    return deleted.reduce((start, sequence) => (sequence === start ? plus(start, 1) : start), seq)
  }

  // Begin with the last `keep` sequences, and take one more for each deleted one among them. Going
  // backwards also counts those that the range reaches only as it grows.
  let start = plus(minus(info.state.last_seq, keep), 1)
  for (const sequence of deleted.reverse()) {
    if (sequence >= start) start = minus(start, 1)
  }
  return start
}

/** The first sequence to keep, found by reading messages. The empty lists mean "all subjects". */
async function findStartByReading(
  api: JetStreamApi,
  {config: {name, storage}, state}: LeaderInfo,
  {seq, keep}: PurgeSelection,
): Promise<Integer> {
  const findNextStored = async (from: Integer) => {
    const message = await getNextMessage(api, name, [], from)
    return minInteger(message?.seq ?? Infinity, plus(state.last_seq, 1))
  }
  if (seq) return findNextStored(seq)

  const start = await startOfLast(api, name, [], Number(keep), await stateFromLeader(api, name))
  // Only memory streams mishandle the sequence of a deleted message.
  return storage === 'memory' ? findNextStored(start) : start
}

/** The number of messages that a purge deletes. */
export async function countPurged(
  api: JetStreamApi,
  info: LeaderInfo,
  {filter: subject, seq, keep = 0}: PurgeSelection,
  reporter: Reporter,
): Promise<Integer> {
  if (seq !== undefined) return countUntil(api, info, {subject, end: minus(seq, 1)}, reporter)
  const count =
    subject === undefined ? info.state.messages : await countMessages(api, info, subject, reporter)
  return maxInteger(0, minus(count, keep))
}

/** The number of messages up to a sequence. */
async function countUntil(
  api: JetStreamApi,
  {config, state}: LeaderInfo,
  {subject, end}: {subject?: string; end: Integer},
  reporter: Reporter,
): Promise<Integer> {
  const last = minInteger(end, state.last_seq)
  if (last < state.first_seq) return 0
  if (subject === undefined && !state.num_deleted) return plus(minus(last, state.first_seq), 1)

  let count = 0
  const message = () => {
    count++
  }

  const slice = {
    stream: config.name,
    subjects: subject ? [subject] : [],
    start: {sequence: 1},
    end: last,
  }
  await readSlice(api, {...slice, headersOnly: true}, {message}, {reporter})
  return count
}
