// `subscribe --backup` writes the received messages as a stream backup. A backup is usable only
// once it is completed, so its messages are acknowledged only then. Normally, `end` completes it
// and acknowledges. After a failure, `salvage` completes it and acknowledges nothing. If writing
// fails, or there is nothing to salvage, `discardBackup` removes it.
import type {Integer} from '#core/base/integers.ts'
import {readWallClock} from '#core/base/wall-clock.ts'
import type {JetStreamApi} from '#core/jetstream/api/api.ts'
import {type StreamConfig, streamSettings} from '#core/jetstream/api/streams.ts'
import type {Acknowledger} from '#core/jetstream/consume/acknowledger.ts'
import {covers, overlap} from '#core/message/subject.ts'
import {bytes, counted} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Delivered} from '#core/wire/receiver.ts'
import type {Frame} from '#core/wire/scanner.ts'
import {BackupWriter} from '#topics/backup/archive/writer.ts'
import type {MessageDetails, MessageSink} from './writers.ts'

/** The name of the stream in a backup of Core NATS messages. */
const CORE_STREAM_NAME = 'CAPTURE'
/** Servers refuse ordinary streams on these subjects. */
const RESERVED_SUBJECTS = ['$JS.>', '$JSC.>', '$NRG.>', '$SYS.>']

/** The result of --backup. `dropped` counts messages that were redelivered out of order. */
export type CaptureResult = {
  stream: string
  folder: string
  messages: number
  bytes: number
  dropped: number
}

type CaptureOptions = {
  folder: string
  subjects: string[]
  acknowledger?: Acknowledger
  reporter: Reporter
}

/**
 * Stores messages as a stream backup. Those of a stream keep their sequences and times; others are
 * numbered from 1 and get the time of their arrival.
 */
export class BackupSink implements MessageSink {
  private readonly options: CaptureOptions
  private readonly writer: BackupWriter
  private readonly started = new Date().toISOString()
  /** `useStream` sets these two if a stream is read. Otherwise the configuration is made up. */
  private config: StreamConfig
  private sourceStream: string | undefined
  /** The messages of a durable consumer that are in the backup, and where to acknowledge them. */
  private readonly ackSubjectsBySequence = new Map<Integer, string>()
  /** The sequences that arrived after a higher one was stored, and so are missing. */
  private readonly droppedSequences = new Set<Integer>()
  /** Whether the messages come from a durable consumer, and the user wants them acknowledged. */
  private shouldAcknowledge = false
  /** Whether the backup is completed or discarded. */
  private isClosed = false
  /** Messages of Core NATS cannot be received again, so they are kept however the command ends. */
  private readonly onExit = () => this.salvage()

  /** @throws CliError (8) unless the folder is missing or empty */
  constructor(options: CaptureOptions) {
    this.options = options
    this.config = createConfig(CORE_STREAM_NAME, options.subjects)
    this.writer = new BackupWriter(options.folder, this.config)
    process.prependOnceListener('exit', this.onExit)
  }

  /**
   * Takes the configuration of the stream that is read, without what would change the messages
   * after a restore.
   */
  async useStream(api: JetStreamApi, stream: string): Promise<void> {
    const info = await api.ifPermitted((api) => streamSettings(api, stream))
    const {mirror: _, mirror_direct: __, sources: ___, ...config} = info?.config ?? this.config
    this.sourceStream = stream
    this.config = {...config, name: stream, retention: 'limits', storage: 'file'}
  }

  message(frame: Frame, {number, from}: MessageDetails): void {
    if (this.isClosed) return

    const sequence = from?.delivered.sequence ?? number
    const lastStoredSequence = this.writer.totals.last?.sequence ?? 0
    if (sequence <= lastStoredSequence) {
      // Sequences must rise in a backup. The redelivery of a stored message is no loss.
      if (!this.ackSubjectsBySequence.has(sequence)) this.droppedSequences.add(sequence)
      return
    }

    const {subject, headers, body, chunk, subjectStart, subjectEnd} = frame
    const rawSubject = chunk.subarray(subjectStart, subjectEnd)
    const time = toNanoseconds(from?.delivered ?? {time: readWallClock()})
    try {
      this.writer.addMessage({subject, rawSubject, sequence, time, headers, body})
    } catch (error) {
      this.discardBackup()
      throw error
    }

    const isFromDurable = from?.origin.consumer !== undefined
    if (!isFromDurable) return
    this.ackSubjectsBySequence.set(sequence, frame.reply)
    this.shouldAcknowledge = from.origin.acknowledged ?? false
  }

  async end(): Promise<void> {
    if (this.isClosed) return
    this.completeBackup()
    this.acknowledge()
  }

  /** Keeps the messages that were received before a failure. Does nothing after `end`. */
  salvage(): void {
    if (this.isClosed) return
    if (this.writer.totals.messages === 0) {
      this.discardBackup()
      return
    }

    try {
      this.completeBackup()
    } catch (error) {
      this.options.reporter.inform(`Cannot write the backup: ${(error as Error).message}`)
    }
  }

  get result(): CaptureResult {
    const {messages, bytes} = this.writer.totals
    const {folder} = this.options
    return {stream: this.config.name, folder, messages, bytes, dropped: this.droppedSequences.size}
  }

  private completeBackup(): void {
    const {folder, subjects, reporter} = this.options
    const {config, sourceStream: stream, started, writer} = this
    const ended = new Date().toISOString()
    this.markClosed()
    writer.finish({
      config,
      source: {subjects, stream, started, ended, dropped: this.droppedSequences.size},
    })

    const size = `${counted(writer.totals.messages, 'message')} (${bytes(writer.totals.bytes)})`
    reporter.notice(`Wrote ${size} to ${folder} as a backup of Stream ${config.name}`)
  }

  private acknowledge(): void {
    const {acknowledger, reporter} = this.options
    if (this.droppedSequences.size > 0) {
      // With the ack policy `all`, any acknowledgement would include the dropped messages.
      const dropped = counted(this.droppedSequences.size, 'message')
      reporter.warn(
        `The backup is missing ${dropped} that the server redelivered out of order; nothing was acknowledged`,
      )
      return
    }

    if (!this.shouldAcknowledge) return
    const replies = [...this.ackSubjectsBySequence.values()]
    // The other fields are for stdout, whose reader is not watched for a backup. So nothing waits.
    acknowledger?.sendWhenRead({replies, written: undefined, outputEnd: 0, pending: 0})
  }

  private discardBackup(): void {
    this.markClosed()
    this.writer.abandon()
  }

  private markClosed(): void {
    this.isClosed = true
    process.removeListener('exit', this.onExit)
  }
}

/**
 * A stream without limits, on those subscribed subjects that a server accepts together. If there
 * are none, `subjects` is omitted, and the server uses the name of the stream as its subject.
 */
function createConfig(name: string, subscribed: string[]): StreamConfig {
  const subjects: string[] = []
  for (const subject of subscribed) {
    const isCovered = subscribed.some((other) => other !== subject && covers(other, subject))
    const isRefused = [...RESERVED_SUBJECTS, ...subjects].some((other) => overlap(other, subject))
    if (!isCovered && !isRefused) subjects.push(subject)
  }

  return {
    name,
    subjects: subjects.length > 0 ? subjects : undefined,
    retention: 'limits',
    storage: 'file',
    discard: 'old',
    num_replicas: 1,
    max_consumers: -1,
    max_msgs: -1,
    max_msgs_per_subject: -1,
    max_bytes: -1,
    max_msg_size: -1,
    max_age: 0,
  }
}

/** `time` is in milliseconds and exact to the microsecond. `nanoseconds` is the rest, 0 to 999. */
function toNanoseconds({time, nanoseconds = 0}: Pick<Delivered, 'time' | 'nanoseconds'>): bigint {
  return BigInt(Math.round(time * 1000)) * 1000n + BigInt(nanoseconds)
}
