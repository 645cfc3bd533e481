import type {StreamConfig, StreamState} from '../../../core/jetstream/streams.ts'
import {findTtl} from '../../../core/message/ttl.ts'
import {isTime} from '../../../core/output/human.ts'
import type {ArchivedMessage} from '../archive/format.ts'

/** Why a server deletes a message a moment after it has restored it, if it does. */
export function findExpiry(
  {time, headers}: ArchivedMessage,
  config: StreamConfig,
  now: number,
): 'max_age' | 'ttl' | undefined {
  const age = now * 1e6 - Number(time)
  const ttl = config.allow_msg_ttl ? findTtl(headers) : undefined
  if (ttl === Infinity) return undefined
  if (ttl !== undefined && age > ttl) return 'ttl'
  return isTooOld(age, config) ? 'max_age' : undefined
}

const isTooOld = (age: number, {max_age: maxAge = 0}: StreamConfig): boolean =>
  maxAge > 0 && age > maxAge

/** For the older format, whose messages are not known. */
export function estimateExpired(config: StreamConfig, state: StreamState): 'all' | 'some' | 'none' {
  const isExpired = (time: unknown) =>
    isTime(time) && isTooOld((Date.now() - Date.parse(time)) * 1e6, config)

  if (state.messages === 0 || !isExpired(state.first_ts)) return 'none'
  return isExpired(state.last_ts) ? 'all' : 'some'
}
