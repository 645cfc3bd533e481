import {CliError} from '#core/base/errors.ts'
import type {StreamConfig, StreamState} from '#core/jetstream/api/streams.ts'
import type {ArchivedMessage} from './format.ts'
import {type ReadOptions, readArchive} from './reader.ts'
import {MessageTotals} from './totals.ts'

export type ArchiveSummary = {
  /** Including the state and the end mark. */
  entries: number
  /** The content of `state.json`. Its counts may be 0 although there are messages. */
  declared: StreamState
  consumers: string[]
  totals: MessageTotals
}

/** The buffers that the hooks receive are only valid during the call. */
export type ValidateHooks = Pick<ReadOptions, 'onRead'> & {
  onMessage?: (message: ArchivedMessage) => void
}

/**
 * Reads a whole archive of nats-server 2.15, and counts its messages and consumers.
 *
 * @throws CliError that names the last good entry; also for the older format (see `isNewFormat`)
 */
export async function validateArchive(
  path: string,
  config: StreamConfig,
  {onRead, onMessage}: ValidateHooks = {},
): Promise<ArchiveSummary> {
  let declared: StreamState = {messages: 0, bytes: 0, first_seq: 0, last_seq: 0, consumer_count: 0}
  const consumers: string[] = []
  const totals = new MessageTotals(config)

  for await (const entry of readArchive(path, {onRead, reuseBuffers: true})) {
    if (entry.kind === 'state') declared = entry.state
    if (entry.kind === 'consumer') consumers.push(entry.name)
    if (entry.kind === 'message') {
      totals.add(entry)
      onMessage?.(entry)
    }
  }

  return {entries: consumers.length + totals.messages + 2, declared, consumers, totals}
}

/**
 * The limit may have been lowered after the message was stored. The archive is not damaged then,
 * but servers refuse to restore it.
 *
 * @throws CliError if the message exceeds the `max_msg_size` of the stream
 */
export function checkMessageSize(
  {sequence, headers, body}: ArchivedMessage,
  {max_msg_size: limit = 0}: StreamConfig,
): void {
  const size = headers.length + body.length
  if (limit <= 0 || size <= limit) return

  throw new CliError(
    `message ${sequence} has ${size} bytes, and exceeds the maximum message size of the stream, ${limit}`,
    {
      hint: 'raise max_msg_size in a copy of backup.json, and give that file to `nats stream restore --config`',
    },
  )
}
