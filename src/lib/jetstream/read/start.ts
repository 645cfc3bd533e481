import {isDenied} from '../../base/errors.ts'
import {greatest, type Integer, plus, readInteger} from '../../base/integers.ts'
import {isObject} from '../../base/json.ts'
import type {JetStreamApi} from '../api.ts'
import {getMessage} from './get.ts'
import type {Start} from './position.ts'

/**
 * The state of a stream, and the settings that affect reading. Times are in milliseconds since the
 * epoch.
 */
export type SequenceRange = {
  messages: Integer
  firstSequence: Integer
  lastSequence: Integer
  lastTime: number
  retention: string
  replicas: number
}

/** @throws ApiError when there is no such stream */
export async function streamState(api: JetStreamApi, stream: string): Promise<SequenceRange> {
  const {config, state} = await api.request(`STREAM.INFO.${stream}`)
  const {messages, first_seq, last_seq, last_ts} = isObject(state) ? state : {}
  const {retention = 'limits', num_replicas = 1} = isObject(config) ? config : {}
  return {
    messages: readInteger(messages),
    firstSequence: readInteger(first_seq),
    lastSequence: readInteger(last_seq),
    lastTime: Date.parse(String(last_ts)) || 0,
    retention: String(retention),
    replicas: Number(num_replicas),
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
