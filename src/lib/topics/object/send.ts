import {createHash} from 'node:crypto'
import {CliError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import type {HeaderList} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {writeDigest} from './meta.ts'
import {BlockPool, type UploadBlock, type UploadSource} from './source.ts'

/** Maximum size of the header with the ID of a chunk. */
const ID_BYTES = 128

export type Sent = {size: number; chunks: number; digest: string}
type Chunk = Outgoing & {number: number; block: UploadBlock}

/** The stream stored the chunks in another order. */
export class OutOfOrderError extends CliError {
  constructor() {
    super('the stream stored the chunks out of order')
  }
}

/** Sends the chunks of an object with many in flight, and checks every acknowledgement. */
export function chunkSender(
  api: JetStreamApi,
  {
    subject,
    nuid,
    chunkSize,
    signal,
  }: {subject: string; nuid: string; chunkSize: number; signal: AbortSignal},
) {
  const blocks = new BlockPool(chunkSize)
  // With IDs, the stream recognizes chunks that are sent again because their acknowledgement was
  // lost.
  const hasIds = chunkSize + ID_BYTES <= getServerInfo(api.connection).max_payload
  let failure: CliError | undefined
  let isOutcomeUnknown = false
  let chunks = 0
  let showProgress = () => {}

  /** The number of stored chunks before the first one without an acknowledgement. */
  let stored = 0
  let lastSequence: Integer = 0

  /** Sequences of chunks that were acknowledged before an earlier one. */
  const early = new Map<number, Integer>()

  const publisher = new StreamPublisher<Chunk>(api, {
    signal,
    isInDomain: true,
    onStored({number, block}, ack) {
      if (--block.pieces === 0) blocks.giveBack(block)
      early.set(number, ack!.seq)
      for (let seq = early.get(stored); seq !== undefined; seq = early.get(stored)) {
        if (seq <= lastSequence) failure ??= new OutOfOrderError()
        lastSequence = seq
        early.delete(stored++)
      }
    },
    onBatchEnd: () => showProgress(),
    onRefused(_, error) {
      if (error instanceof UnknownOutcomeError) isOutcomeUnknown = true
      failure ??= error
    },
  })

  const check = () => {
    signal.throwIfAborted()
    if (failure) throw failure
  }

  /**
   * Sends all chunks. Resolves when they are stored in order.
   *
   * @throws CliError as soon as a chunk is refused or its outcome is unknown; as Source.read; the
   *   reason of the signal
   */
  async function send(source: UploadSource, progress: (stored: number) => void): Promise<Sent> {
    const hash = createHash('sha256')
    let size = 0
    showProgress = () => progress(Math.min(size, stored * chunkSize))
    for await (const block of source.read(blocks, signal)) {
      hash.update(block.buffer.subarray(0, block.size))
      size += block.size
      block.pieces = Math.ceil(block.size / chunkSize)

      for (let at = 0; at < block.size; at += chunkSize) {
        while (publisher.full && !failure && !signal.aborted) await publisher.ready()
        check()
        const data = block.buffer.subarray(at, Math.min(block.size, at + chunkSize))
        const number = chunks++
        const headers: HeaderList | undefined = hasIds
          ? [['Nats-Msg-Id', `${nuid}-${number}`]]
          : undefined
        publisher.send({subject, headers, data, number, block})
      }
    }

    await publisher.answeredAll()
    check()
    if (stored !== chunks) throw new OutOfOrderError()
    return {size, chunks, digest: writeDigest(hash.digest())}
  }

  return {
    send,
    /** Waits until all chunks in flight are stored or refused, and returns whether they are. */
    settle: (limit: number) => publisher.answeredAll(limit).catch(() => false),
    /** Whether any chunk is or may be stored. */
    mayHaveStored: () => stored + early.size + publisher.pending > 0 || isOutcomeUnknown,
    close: () => publisher.close(),
  }
}
