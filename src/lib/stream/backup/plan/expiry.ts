import type {StreamConfig, StreamState} from '../../jetstream/streams.ts'
import {counted, isTime, span} from '../../output/human.ts'
import type {BackupDescription} from './folder.ts'

/** Messages that were stored before this time expire. In nanoseconds since 1970. */
export const findOldestKept = ({max_age: maxAge = 0}: StreamConfig): number =>
  maxAge > 0 ? Date.now() * 1e6 - Number(maxAge) : -Infinity

/**
 * The warning about messages that are older than `max_age`, if there are any. A server reports them
 * as restored, and deletes them a moment later.
 *
 * @param expired their number, if the archive shows it
 */
export function describeExpiry(
  {config, state}: BackupDescription,
  expired: number | undefined,
): string | undefined {
  if (expired === 0) return undefined

  const messages = expired ? counted(expired, 'message') : estimateExpired(config, state)
  if (!messages) return undefined

  return `WARNING: Stream ${config.name}: its maximum age of ${span(config.max_age ?? 0)} deletes ${messages} of the backup at once; to keep them, restore the stream with a higher max_age in --config`
}

function estimateExpired(config: StreamConfig, state: StreamState): string | undefined {
  const isExpired = (time: unknown) =>
    isTime(time) && Date.parse(time) * 1e6 < findOldestKept(config)

  if (state.messages === 0 || !isExpired(state.first_ts)) return undefined
  return isExpired(state.last_ts) ? counted(state.messages, 'message') : 'the oldest messages'
}
