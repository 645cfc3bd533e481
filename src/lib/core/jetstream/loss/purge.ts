import {greatest, type Integer, least, minus, plus} from '../../base/integers.ts'
import {ifPermitted, type JetStreamApi} from '../api.ts'
import {getNextMessage} from '../read/get.ts'
import {startOfLast} from '../read/last.ts'
import {readSlice} from '../read/reader.ts'
import {streamState} from '../read/start.ts'
import {isServerAtLeast} from '../requirements.ts'
import {type StreamInfo, streamSubjects} from '../streams.ts'
import type {PurgeSelection} from './requests.ts'

/** Changes a selection that an older server would misread. */
export async function correctSelection(
  api: JetStreamApi,
  info: StreamInfo,
  selection: PurgeSelection,
): Promise<PurgeSelection> {
  return correctSequence(api, info, await correctKeep(api, info, selection))
}

/**
 * Moves `seq` to the next message. In a memory stream, server 2.9 refuses the sequence of a deleted
 * message, and 2.10 keeps a wrong first sequence if no message follows it.
 */
async function correctSequence(
  api: JetStreamApi,
  {config, state}: StreamInfo,
  selection: PurgeSelection,
): Promise<PurgeSelection> {
  const {filter = '>', seq} = selection
  if (!seq || filter !== '>' || seq > state.last_seq) return selection
  if (config.storage !== 'memory' || (await isServerAtLeast(api, '2.15.0'))) return selection

  const next = await ifPermitted(findNext(api, config.name, seq, state.last_seq))
  return {...selection, seq: next ?? seq}
}

async function findNext(api: JetStreamApi, stream: string, from: Integer, last: Integer) {
  const message = await getNextMessage(api, stream, [], from)
  return least(message?.seq ?? Infinity, plus(last, 1))
}

/**
 * Replaces `keep` with a sequence where a server would keep too few messages. Without a filter,
 * older servers keep the last sequences instead, although some of their messages are deleted.
 */
async function correctKeep(
  api: JetStreamApi,
  {config, state}: StreamInfo,
  selection: PurgeSelection,
): Promise<PurgeSelection> {
  const {filter = '>', keep} = selection
  const hasGaps = state.messages < plus(minus(state.last_seq, state.first_seq), 1)
  if (!keep || filter !== '>' || keep >= state.messages || !hasGaps) return selection
  if (await isServerAtLeast(api, '2.15.0')) return selection

  const range = await streamState(api, config.name)
  return {seq: await startOfLast(api, config.name, [], Number(keep), range)}
}

/** The number of messages that a purge deletes. */
export async function countPurged(
  api: JetStreamApi,
  info: StreamInfo,
  {filter: subject, seq, keep = 0}: PurgeSelection,
  warn: (text: string) => void,
): Promise<Integer> {
  if (seq !== undefined) return countUntil(api, info, {subject, end: minus(seq, 1)}, warn)
  const matching =
    subject === undefined ? [info.state] : await streamSubjects(api, info.config.name, subject)
  const count = matching.reduce<Integer>((sum, {messages}) => plus(sum, messages), 0)
  return greatest(0, minus(count, keep))
}

/** The number of messages up to a sequence. */
async function countUntil(
  api: JetStreamApi,
  {config, state}: StreamInfo,
  {subject, end}: {subject?: string; end: Integer},
  warn: (text: string) => void,
): Promise<Integer> {
  const last = least(end, state.last_seq)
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
  await readSlice(api, {...slice, headersOnly: true}, {message}, {warn})
  return count
}
