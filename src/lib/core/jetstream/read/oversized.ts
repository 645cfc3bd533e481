import {ExitCode} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {bytes} from '#core/output/human.ts'
import type {Frame} from '#core/wire/scanner.ts'
import type {JetStreamApi} from '../api/api.ts'
import {getMaxPayload, LargeResponseError} from '../api/response-size.ts'

/** A message can never pass a leaf node connection, so that another attempt would only close it. */
export class OversizedMessageError extends LargeResponseError {}

/**
 * To be called after a message did not arrive through a leaf node.
 *
 * @param frame the message as a consumer with `headers_only` delivers it
 * @throws OversizedMessageError (6)
 */
export function refuseOversized(
  api: JetStreamApi,
  stream: string,
  {headers}: Frame,
  sequence: Integer,
): void {
  const [line = '', body = 0] = /\r\nNats-Msg-Size: (\d+)/.exec(headers.toString('latin1')) ?? []
  const own = headers.length - line.length
  const size = Number(body) + (own > 'NATS/1.0\r\n\r\n'.length ? own : 0)
  const limit = getMaxPayload(api)
  if (size <= limit) return

  throw new OversizedMessageError(
    `the message with sequence ${sequence} of stream ${stream} is ${bytes(size)}, more than the max_payload of the leaf node (${bytes(limit)})`,
    {
      exitCode: ExitCode.Timeout,
      hint: 'each attempt to read it closes the leaf node connection: raise max_payload there, or connect to a server that hosts the stream',
    },
  )
}
