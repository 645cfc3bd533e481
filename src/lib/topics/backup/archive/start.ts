import {toJson} from '../../../core/base/json.ts'
import {CHUNK_BYTES, S2_IDENTIFIER, storeChunk} from '../../../core/codecs/compressions/s2.ts'
import type {StreamState} from '../../../core/jetstream/api/streams.ts'
import {
  type ArchivedConsumer,
  CONSUMER_PREFIX,
  MAGIC,
  MAX_HEAD_BYTES,
  STATE_NAME,
} from './format.ts'
import {encodeHead} from './head.ts'
import {skipEntries} from './reader.ts'

/** Chunks that take the place of the first `offset` bytes of an archive. */
export type ArchiveStart = {bytes: Buffer; offset: number}

/**
 * Gives an archive other consumers. Chunks are independent, so the messages need no copy.
 *
 * @param state the one in the archive
 */
export async function replaceConsumers(
  path: string,
  state: StreamState,
  consumers: ArchivedConsumer[],
): Promise<ArchiveStart> {
  const {rest, offset} = await skipEntries(path, 1 + state.consumer_count)
  const now = BigInt(Date.now()) * 1_000_000n
  const data = Buffer.concat([
    MAGIC,
    encodeEntry(STATE_NAME, now, {...state, consumer_count: consumers.length}),
    ...consumers.map(({name, time, ...json}) =>
      encodeEntry(CONSUMER_PREFIX + name, time, {config: json.config, state: json.state}),
    ),
    rest,
  ])

  const chunks: Buffer[] = [S2_IDENTIFIER]
  for (let at = 0; at < data.length; at += CHUNK_BYTES) {
    chunks.push(storeChunk(data.subarray(at, at + CHUNK_BYTES)))
  }
  return {bytes: Buffer.concat(chunks), offset}
}

function encodeEntry(title: string, time: bigint, json: object): Buffer {
  const name = Buffer.from(title)
  const body = Buffer.from(toJson(json))
  const head = Buffer.alloc(MAX_HEAD_BYTES)
  const sizes = {nameBytes: name.length, headerBytes: 0, bodyBytes: body.length}
  const length = encodeHead({time, sequence: 0, ...sizes}, head, 0)
  return Buffer.concat([head.subarray(0, length), name, body])
}
