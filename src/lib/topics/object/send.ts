import {createHash} from 'node:crypto'
import {CliError} from '#core/base/errors.ts'
import {ifSuccessful} from '#core/base/if-successful.ts'
import type {Integer} from '#core/base/integers.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import type {HeaderList} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {writeDigest} from './digest.ts'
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

/** Checks that the sequences of chunks ascend. Their acknowledgements can arrive in any order. */
class ChunkOrder {
  /** The number of stored chunks before the first one without an acknowledgement. */
  stored = 0
  isBroken = false
  private lastSequence: Integer = 0
  /** Sequences of chunks that were acknowledged before an earlier one, by their number. */
  private readonly early = new Map<number, Integer>()

  get acknowledged(): number {
    return this.stored + this.early.size
  }

  add(number: number, sequence: Integer): void {
    const {early} = this
    early.set(number, sequence)
    for (let next = early.get(this.stored); next !== undefined; next = early.get(this.stored)) {
      if (next <= this.lastSequence) this.isBroken = true
      this.lastSequence = next
      early.delete(this.stored++)
    }
  }
}

type SenderOptions = {
  subject: string
  nuid: string
  chunkSize: number
  signal: AbortSignal
  progress(storedBytes: number): void
}

/** Sends the chunks of an object with many in flight, and checks every acknowledgement. */
export class ChunkSender {
  private readonly options: SenderOptions
  private readonly blocks: BlockPool
  private readonly publisher: StreamPublisher<Chunk>
  private readonly order = new ChunkOrder()
  /** With IDs, the stream recognizes chunks that are sent again after a lost acknowledgement. */
  private readonly hasIds: boolean
  private bytesRead = 0
  private chunksSent = 0
  private failure: CliError | undefined
  private isOutcomeUnknown = false

  constructor(api: JetStreamApi, options: SenderOptions) {
    const {chunkSize, signal, progress} = options
    this.options = options
    this.blocks = new BlockPool(chunkSize)
    this.hasIds = chunkSize + ID_BYTES <= getServerInfo(api.connection).max_payload
    this.publisher = new StreamPublisher(api, {
      signal,
      isInDomain: true,
      onStored: (chunk, ack) => this.onStored(chunk, ack!.seq),
      onRefused: (_, error) => this.onRefused(error),
      afterAnswers: () => progress(Math.min(this.bytesRead, this.order.stored * chunkSize)),
    })
  }

  /**
   * Sends all chunks. Resolves when they are stored in order.
   *
   * @throws CliError as soon as a chunk is refused or its outcome is unknown; as UploadSource.read; the
   *   reason of the signal
   */
  async send(source: UploadSource): Promise<Sent> {
    const {publisher} = this
    const {chunkSize, signal} = this.options
    const hash = createHash('sha256')
    for await (const block of source.read(this.blocks, signal)) {
      hash.update(block.buffer.subarray(0, block.size))
      this.bytesRead += block.size
      block.pieces = Math.ceil(block.size / chunkSize)

      for (let offset = 0; offset < block.size; offset += chunkSize) {
        while (publisher.full && !this.failure && !signal.aborted) await publisher.ready()
        this.throwIfFailed()
        this.sendChunk(block, offset)
      }
    }

    await publisher.answeredAll()
    this.throwIfFailed()
    if (this.order.stored !== this.chunksSent) throw new OutOfOrderError()
    return {size: this.bytesRead, chunks: this.chunksSent, digest: writeDigest(hash.digest())}
  }

  /**
   * Waits up to `ms` until all chunks in flight are stored or refused. Returns whether they are. A
   * chunk with an unknown outcome is neither: the server can still store it later.
   */
  async settle(ms: number): Promise<boolean> {
    const areAllAnswered = await ifSuccessful(this.publisher.answeredAll(ms), false)
    return areAllAnswered && !this.isOutcomeUnknown
  }

  /** Whether any chunk is or may be stored. */
  mayHaveStored(): boolean {
    return this.order.acknowledged + this.publisher.pending > 0 || this.isOutcomeUnknown
  }

  close(): void {
    this.publisher.close()
  }

  private sendChunk(block: UploadBlock, offset: number): void {
    const {subject, nuid, chunkSize} = this.options
    const data = block.buffer.subarray(offset, Math.min(block.size, offset + chunkSize))
    const number = this.chunksSent++
    const headers: HeaderList | undefined = this.hasIds
      ? [['Nats-Msg-Id', `${nuid}-${number}`]]
      : undefined
    this.publisher.send({subject, headers, data, number, block})
  }

  private onStored({number, block}: Chunk, sequence: Integer): void {
    if (--block.pieces === 0) this.blocks.giveBack(block)
    this.order.add(number, sequence)
    if (this.order.isBroken) this.failure ??= new OutOfOrderError()
  }

  private onRefused(error: CliError): void {
    if (error instanceof UnknownOutcomeError) this.isOutcomeUnknown = true
    this.failure ??= error
  }

  private throwIfFailed(): void {
    this.options.signal.throwIfAborted()
    if (this.failure) throw this.failure
  }
}
