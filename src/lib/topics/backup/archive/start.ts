import {toJson} from '#core/base/json.ts'
import type {StreamState} from '#core/jetstream/api/streams.ts'
import {
  type ArchivedConsumer,
  CONSUMER_PREFIX,
  MAGIC,
  MAX_HEAD_BYTES,
  STATE_NAME,
} from './format.ts'
import {encodeHead} from './head.ts'

/** The uncompressed bytes of an archive before its first message. */
export function encodeStart(state: StreamState, consumers: ArchivedConsumer[]): Buffer {
  const now = BigInt(Date.now()) * 1_000_000n
  return Buffer.concat([
    MAGIC,
    encodeEntry(STATE_NAME, now, toJson({...state, consumer_count: consumers.length})),
    ...consumers.map(({name, time, ...json}) =>
      encodeEntry(CONSUMER_PREFIX + name, time, toJson({config: json.config, state: json.state})),
    ),
  ])
}

export function encodeEntry(title: string, time: bigint, json: string): Buffer {
  const name = Buffer.from(title)
  const body = Buffer.from(json)
  const head = Buffer.alloc(MAX_HEAD_BYTES)
  const sizes = {nameBytes: name.length, headerBytes: 0, bodyBytes: body.length}
  const length = encodeHead({time, sequence: 0, ...sizes}, head, 0)
  return Buffer.concat([head.subarray(0, length), name, body])
}
