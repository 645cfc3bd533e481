import {CliError, PAYLOAD_HINT} from '#core/base/errors.ts'
import {bytes, formatNumber} from '#core/output/human.ts'
import {encodeHeaders, type HeaderList} from './headers.ts'

export type Outgoing = {subject: string; headers?: HeaderList; data: Uint8Array}

export class MessageTooLarge extends CliError {}

/**
 * The header block of a message, if it has headers.
 *
 * @throws MessageTooLarge when the message, its headers included, is larger than `limit` bytes
 */
export function createHeaderBlock({headers, data}: Outgoing, limit: number): Buffer | undefined {
  const block = encodeHeaders(headers)
  const size = data.length + (block?.length ?? 0)
  if (size <= limit) return block

  const what = block ? 'the message with its headers' : 'the message'
  throw new MessageTooLarge(
    `${what} is ${formatNumber(size)} bytes, but the maximum payload is ${formatNumber(limit)} (${bytes(limit)})`,
    {hint: PAYLOAD_HINT},
  )
}
