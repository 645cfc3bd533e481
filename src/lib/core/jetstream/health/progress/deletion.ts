import {bytes, counted, nanoDuration} from '#core/output/human.ts'
import type {StreamInfo} from '../../api/streams.ts'
import {isNearLimit} from '../stream.ts'
import type {Backlog} from './backlog.ts'

/** A limit that deletes undelivered messages in `ms` milliseconds; 0 if it does so now. */
export type Deletion = {limit: string; ms: number}

/** Finds the limit of a stream that first deletes messages of a backlog, if the rates last. */
export function predictDeletion(info: StreamInfo, backlog: Backlog): Deletion | undefined {
  const deletions = [predictExpiry(info, backlog), predictOverflow(info, backlog)]
  return deletions.filter((one) => one !== undefined).sort((a, b) => a.ms - b.ms)[0]
}

/** The number of messages from which a stream deletes the oldest, and the limit that sets it. */
export function findCapacity({config, state}: StreamInfo) {
  const {discard, max_msgs: maxMessages = 0, max_bytes: maxBytes = 0} = config
  if (discard === 'new') return undefined

  const limits: {limit: string; messages: number}[] = []
  if (maxMessages > 0) {
    limits.push({limit: counted(maxMessages, 'message'), messages: Number(maxMessages)})
  }
  if (maxBytes > 0 && state.bytes > 0) {
    const size = Number(state.bytes) / Number(state.messages)
    limits.push({limit: bytes(maxBytes), messages: Math.floor(Number(maxBytes) / size)})
  }
  return limits.sort((a, b) => a.messages - b.messages)[0]
}

function predictExpiry({config}: StreamInfo, {messages, age, rates, ttl}: Backlog) {
  // A TTL of `never` exempts a message from the max age, too.
  if (ttl === Infinity) return undefined
  const streamAge = Number(config.max_age) || Infinity
  const maxAge = Math.min(ttl ?? Infinity, streamAge)
  if (maxAge === Infinity) return undefined

  const limit = `${maxAge < streamAge ? 'message TTL' : 'max age'} of ${nanoDuration(maxAge)}`
  const maxMs = maxAge / 1e6
  const left = Math.max(0, maxMs - age.ms)
  if (!rates) return isNearLimit(age.ms, maxMs) ? {limit, ms: left} : undefined
  if (rates.processed === 0) return {limit, ms: left}

  // The oldest message gets older as long as the consumer takes longer for its backlog than
  // publishers did.
  const needed = (1000 * messages) / rates.processed
  const aging = 1 - age.ms / needed
  if (aging <= 0) return undefined
  const ms = left / aging
  return rates.growth <= 0 && ms > needed ? undefined : {limit, ms}
}

function predictOverflow(info: StreamInfo, {distance, rates}: Backlog) {
  const capacity = findCapacity(info)
  if (!capacity || !rates || rates.stored <= 0) return undefined

  const limit = `limit of ${capacity.limit}`
  // At the start of a full stream, a consumer skips what is deleted, so its backlog is steady.
  const isOvertaken = rates.removed > 0 && rates.processed < rates.stored
  if (isOvertaken && isNearLimit(distance, capacity.messages)) {
    return {limit, ms: 0}
  }

  const isFallingBack = rates.growth > 0 || rates.processed === 0
  const speed = Math.max(rates.growth, rates.stored - Math.max(rates.passed, rates.processed))
  if (!isFallingBack || speed <= 0) return undefined
  return {limit, ms: (1000 * Math.max(0, capacity.messages - distance)) / speed}
}
