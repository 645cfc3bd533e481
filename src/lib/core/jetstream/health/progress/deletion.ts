import {bytes, counted, nanoDuration} from '#core/output/human.ts'
import type {StreamInfo} from '../../api/streams.ts'
import {isNearLimit} from '../stream.ts'
import type {Backlog} from './backlog.ts'

/**
 * A limit that deletes undelivered messages in `ms` milliseconds; 0 if it does so now. `limit`
 * describes it: `max age of 1h`.
 */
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
  const streamLimitNs = Number(config.max_age) || Infinity
  const limitNs = Math.min(ttl ?? Infinity, streamLimitNs)
  if (limitNs === Infinity) return undefined

  const limit = `${limitNs < streamLimitNs ? 'message TTL' : 'max age'} of ${nanoDuration(limitNs)}`
  const limitMs = limitNs / 1e6
  const leftMs = Math.max(0, limitMs - age.ms)
  if (!rates) return isNearLimit(age.ms, limitMs) ? {limit, ms: leftMs} : undefined
  if (rates.processed === 0) return {limit, ms: leftMs}

  // The next message is `age.ms` old now. The newest one will be `backlogMs` old when its turn
  // comes. Until then, the age of the next message grows by `agingRate` in each millisecond.
  const backlogMs = (1000 * messages) / rates.processed
  const agingRate = 1 - age.ms / backlogMs
  if (agingRate <= 0) return undefined
  const expiryMs = leftMs / agingRate
  // Unless the backlog grows, the age stops rising when the present messages are processed.
  return rates.growth <= 0 && expiryMs > backlogMs ? undefined : {limit, ms: expiryMs}
}

/**
 * The next message of a consumer is deleted when `distance`, the number of messages from that one
 * to the end of the stream, reaches the capacity.
 */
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
  // Per second: what the stream stores, less what the consumer moves on, including messages on
  // other subjects. The distance grows at least as fast as the backlog.
  const distanceGrowth = Math.max(
    rates.growth,
    rates.stored - Math.max(rates.passed, rates.processed),
  )
  if (!isFallingBack || distanceGrowth <= 0) return undefined
  return {limit, ms: (1000 * Math.max(0, capacity.messages - distance)) / distanceGrowth}
}
