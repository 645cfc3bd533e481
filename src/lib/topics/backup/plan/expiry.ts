import {CliError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import type {StreamConfig, StreamState} from '#core/jetstream/api/streams.ts'
import {findTtl, findTtlText} from '#core/message/ttl.ts'
import {isTime} from '#core/output/human.ts'
import type {ArchivedMessage} from '../archive/format.ts'

const GO_DURATION = /^\+?((\d+\.?\d*|\.\d+)(ns|us|µs|ms|s|m|h))+$/

/**
 * The TTL of a message as a restore reads it, also in a stream without TTLs: in nanoseconds, of
 * whole seconds. Infinity for `never`.
 *
 * @throws CliError for a value at which the server aborts the restore
 */
function readTtl({sequence, headers}: ArchivedMessage): number | undefined {
  const text = findTtlText(headers)
  if (!text) return undefined

  const ttl = findTtl(headers) ?? 0
  const isReadable = /^(never|\d+)$/i.test(text) || GO_DURATION.test(text)
  if (isReadable && ttl >= 1e9) return Math.floor(ttl / 1e9) * 1e9
  throw new CliError(
    `message ${sequence} has the header Nats-TTL with ${quote(text)}, which servers refuse in a restore`,
    {hint: 'nothing was restored; remove the message from the backup with `nats backup edit`'},
  )
}

/**
 * Why a server deletes a message when it restores it, or a moment later, if it does.
 *
 * @throws as readTtl
 */
export function findExpiry(
  message: ArchivedMessage,
  config: StreamConfig,
  now: number,
): 'max_age' | 'ttl' | undefined {
  const age = now * 1e6 - Number(message.time)
  const ttl = readTtl(message)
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
