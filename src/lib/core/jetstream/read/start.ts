import {isDenied} from '../../base/errors.ts'
import {greatest, type Integer, minus, plus, readInteger} from '../../base/integers.ts'
import {isObject, type Json} from '../../base/json.ts'
import type {JetStreamApi} from '../api.ts'
import {getMessage} from './get.ts'
import type {Start} from './position.ts'

/**
 * The state of a stream, and the settings that affect reading. Times are in milliseconds since the
 * epoch.
 */
export type SequenceRange = {
  messages: Integer
  bytes: Integer
  firstSequence: Integer
  firstTime: number
  lastSequence: Integer
  lastTime: number
  /** As the server writes it. */
  created: string
  /** The time of this state by the clock of the server, or a lower bound of it. */
  time: number
  retention: string
  replicas: number
  isClustered: boolean
  allowsDirect: boolean
  /** Whether it limits the inactive threshold of its consumers. */
  limitsInactivity: boolean
}

/** Whether no message between the first and the last sequence is deleted. */
export const isWhole = ({messages, firstSequence, lastSequence}: SequenceRange): boolean =>
  messages === minus(plus(lastSequence, 1), firstSequence)

/** Whether a time is certainly after the last message: `lastTime` lacks the microseconds. */
export const isAfterLast = (time: number, {lastTime}: SequenceRange): boolean =>
  time >= lastTime + 1

/** @throws ApiError when there is no such stream */
export const streamState = async (api: JetStreamApi, stream: string): Promise<SequenceRange> =>
  toSequenceRange(await api.request(`STREAM.INFO.${stream}`))

export function toSequenceRange({config, state, cluster, created, ts}: Json): SequenceRange {
  const {messages, bytes, first_seq, first_ts, last_seq, last_ts} = isObject(state) ? state : {}
  const {retention = 'limits', num_replicas = 1, allow_direct} = isObject(config) ? config : {}
  const limits = isObject(config) ? config.consumer_limits : undefined
  const readTime = (text: unknown) => Date.parse(String(text)) || 0
  return {
    messages: readInteger(messages),
    bytes: readInteger(bytes),
    firstSequence: readInteger(first_seq),
    firstTime: readTime(first_ts),
    lastSequence: readInteger(last_seq),
    lastTime: readTime(last_ts),
    created: String(created),
    // Server 2.9 does not report its time.
    time: readTime(ts) || Math.max(readTime(last_ts), readTime(created)),
    retention: String(retention),
    replicas: Number(num_replicas),
    isClustered: isObject(cluster) && Boolean(cluster.name),
    allowsDirect: allow_direct === true,
    limitsInactivity: isObject(limits) && Boolean(limits.inactive_threshold),
  }
}

/**
 * The end of the messages that a stream has now, as `Slice.end`. Warns if this user may not ask for
 * the last sequence.
 */
export async function currentEnd(api: JetStreamApi, stream: string, warn: (text: string) => void) {
  try {
    const state = await streamState(api, stream)
    return {state, end: state.lastSequence}
  } catch (error) {
    if (!isDenied(error)) throw error
    warn(`${(error as Error).message}: the end is where the consumer has no more`)
    return {end: 'pending' as const}
  }
}

/** Finds the last or next sequence, for reading without a consumer. */
export async function resolveStart(
  api: JetStreamApi,
  stream: string,
  subjects: string[],
  start: Start,
) {
  if (!('last' in start || 'new' in start)) return start

  const selected = subjects.length > 0 ? subjects : ['>']
  const filters = 'new' in start ? [] : selected
  const last = await Promise.all(
    filters.map((subject) => getMessage(api, stream, {last_by_subj: subject})),
  )
  const sequence = last.reduce<Integer>((newest, message) => greatest(newest, message?.seq ?? 0), 0)
  return {sequence: sequence || plus((await streamState(api, stream)).lastSequence, 1)}
}
