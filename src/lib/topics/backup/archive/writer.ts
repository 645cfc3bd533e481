import {CliError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {S2_IDENTIFIER, storeChunk} from '#core/codecs/compressions/s2.ts'
import type {StreamConfig, StreamState} from '#core/jetstream/api/streams.ts'
import type {BackupDescription} from '../folder.ts'
import {
  type ArchivedConsumer,
  type ArchivedMessage,
  CONSUMER_PREFIX,
  MAGIC,
  MAX_CONTENT_BYTES,
  MAX_NAME_BYTES,
  STATE_NAME,
} from './format.ts'
import {ArchiveOutput} from './output.ts'
import {PendingFolder} from './pending-folder.ts'
import {encodeEntry} from './start.ts'
import {MessageTotals} from './totals.ts'

const EMPTY = Buffer.alloc(0)
/** The state is padded with spaces to this size. With the largest numbers it has about 300 bytes. */
const STATE_BYTES = 384

export type FinishOptions = Pick<BackupDescription, 'edit' | 'source'> & {
  /** Replaces the configuration that the writer was created with. Its storage must be the same. */
  config?: StreamConfig
  /** The last sequence of the stream, if that is after its last message. */
  lastSequence?: Integer
}

/**
 * Writes a backup folder in the format of nats-server 2.15, in constant memory. Add the consumers,
 * then the messages, and call `finish`, or `abandon` after an error. The folder appears only when
 * it is complete.
 *
 * The state is the first entry, but is known last. It has an uncompressed chunk of a fixed size,
 * which `finish` fills in.
 */
export class BackupWriter {
  readonly totals: MessageTotals
  private consumerCount = 0
  private readonly config: StreamConfig
  private readonly folder: PendingFolder
  private readonly output: ArchiveOutput
  private readonly time = BigInt(Date.now()) * 1_000_000n

  /** @throws CliError (8) unless the folder is missing or empty */
  constructor(folder: string, config: StreamConfig) {
    this.config = config
    this.totals = new MessageTotals(config)
    this.folder = new PendingFolder(folder)
    // This leaves room for the first chunk, whose size does not depend on the state.
    let position = this.encodeStart({}).length
    this.output = new ArchiveOutput((chunk) => {
      this.folder.write(chunk, position)
      position += chunk.length
    })
  }

  addConsumer({name, time, config, state}: ArchivedConsumer): void {
    if (this.totals.messages > 0) throw new Error('consumers must be added before messages')

    const body = Buffer.from(toJson({config, state}))
    this.writeEntry(Buffer.from(CONSUMER_PREFIX + name), {time, sequence: 0, headers: EMPTY, body})
    this.consumerCount++
  }

  /** @throws CliError unless its sequence is higher than the previous one */
  addMessage(message: ArchivedMessage): void {
    const previous = this.totals.last?.sequence ?? 0
    if (message.sequence <= previous) {
      throw new CliError(`cannot write message ${message.sequence} after sequence ${previous}`)
    }

    this.writeEntry(message.rawSubject ?? Buffer.from(message.subject), message)
    this.totals.add(message)
  }

  /** @returns the content of `backup.json` */
  finish({
    config = this.config,
    lastSequence,
    edit,
    source,
  }: FinishOptions = {}): BackupDescription {
    try {
      const state = this.totals.toState(this.consumerCount, lastSequence)
      this.output.end()
      this.folder.write(this.encodeStart(state), 0)

      const description = {config, state, edit, source}
      this.folder.complete(description)
      return description
    } catch (error) {
      this.abandon()
      throw error
    }
  }

  /** Removes what was written. After `finish` it does nothing. */
  abandon(): void {
    this.folder.abandon()
  }

  private writeEntry(name: Buffer, entry: Omit<ArchivedMessage, 'subject'>): void {
    const {headers, body} = entry
    if (name.length > MAX_NAME_BYTES || headers.length + body.length > MAX_CONTENT_BYTES) {
      throw new CliError(`the entry with sequence ${entry.sequence} is too large for a backup`)
    }

    this.output.writeEntry(name, entry)
  }

  private encodeStart(state: Partial<StreamState>): Buffer {
    const entry = encodeEntry(STATE_NAME, this.time, toJson(state).padEnd(STATE_BYTES))
    return Buffer.concat([S2_IDENTIFIER, storeChunk(Buffer.concat([MAGIC, entry]))])
  }
}
