import {greatest, type Integer, least, minus, plus} from '../../base/integers.ts'
import type {JetStreamApi} from '../api.ts'
import {startOfLast} from '../read/last.ts'
import {readSlice} from '../read/reader.ts'
import {streamState} from '../read/start.ts'
import {isServerAtLeast} from '../requirements.ts'
import {type StreamInfo, streamSubjects} from '../streams.ts'
import type {PurgeSelection} from './requests.ts'

/**
 * Replaces `keep` with a sequence where a server would keep too few messages. Without a filter,
 * older servers keep the last sequences instead, although some of their messages are deleted.
 */
export async function correctKeep(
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
