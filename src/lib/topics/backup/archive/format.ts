import type {Integer} from '#core/base/integers.ts'
import type {Json} from '#core/base/json.ts'
import type {StreamState} from '#core/jetstream/api/streams.ts'

/*
 * The archive of nats-server 2.15 is a stream of S2 chunks. Uncompressed, it is MAGIC followed by
 * entries: the state, the consumers, the messages by rising sequence, and an end mark. An entry is
 * five varints (length of the name, time, sequence, length of the headers, length of the body) and
 * then the name, the headers and the body.
 */

export const MAGIC = Buffer.from('NATSARC1')
export const STATE_NAME = 'state.json'
export const CONSUMER_PREFIX = 'consumers/'
export const MAX_NAME_BYTES = 2 ** 20
/** For headers and body together. This is four times the largest max_payload that servers advise. */
export const MAX_CONTENT_BYTES = 256 * 2 ** 20
/** Five varints of 64 bits. */
export const MAX_HEAD_BYTES = 50

/** Times are nanoseconds since 1970. */
export type ArchivedMessage = {
  subject: string
  /** The bytes of a subject that is not valid UTF-8. The writer prefers them to `subject`. */
  rawSubject?: Buffer
  sequence: Integer
  time: bigint
  /** As on the wire, from `NATS/1.0` to the empty line. Empty if there are none. */
  headers: Buffer
  body: Buffer
}

export type ArchivedConsumer = {name: string; time: bigint; config: Json; state: Json}

export type ArchiveEntry =
  | {kind: 'state'; time: bigint; state: StreamState}
  | ({kind: 'consumer'} & ArchivedConsumer)
  | ({kind: 'message'} & ArchivedMessage)

/**
 * Above 2^53, an Integer that is a number has the right digits, but not always the right value.
 * Sequences that large are bigints in archives.
 */
export const toExact = (value: Integer): Integer =>
  value > Number.MAX_SAFE_INTEGER ? BigInt(String(value)) : value
