import {nuid} from '@nats-io/nats-core'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {type Integer, minOfList} from '#core/base/integers.ts'
import {quote} from '#core/base/text.ts'
import {ApiError} from '#core/jetstream/api/api.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {getMessageId, PublishCondition} from '#core/jetstream/publish/in-flight.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import {encodeHeaders, type HeaderList} from '#core/message/headers.ts'
import {MessageTooLarge, type Outgoing} from '#core/message/outgoing.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Entry} from './entry.ts'
import {existingKeys, OwnRevisions} from './existing-keys.ts'
import {newestEntry} from './read.ts'
import {
  countedEntries,
  createEntryHeaders,
  isBlank,
  type NewEntry,
  readEntries,
  readEntryLine,
} from './record.ts'
import {revisionHeader} from './write.ts'

/** The default of servers, for users who may not read the configuration of the bucket. */
const DUPLICATE_WINDOW_NS = 120e9
/** How long to wait for acknowledgements after an interruption. */
const LAST_WAIT_MS = 800
/** Maximum number of failed lines that are reported one by one. */
const MAX_LISTED = 20
/** Errors that concern a single entry: it is too large, or its TTL is invalid or not allowed. */
const ENTRY_ERRORS = new Set<number>([
  ErrorCode.StreamMessageExceedsMaximum,
  ErrorCode.MessageTTLInvalid,
  ErrorCode.MessageTTLDisabled,
])

/** Servers store messages with the same ID once. */
const ID = 'Nats-Msg-Id'

const INEXACT_CONTINUATION =
  'another run with --skip-existing skips the keys that this one has stored: if the rest of the input has newer revisions of them, they keep an old value. If the bucket has no keys of its own to keep, continue without --skip-existing'

type ImportOptions = {
  /** Skip the lines before this one. */
  fromLine: number
  skipExisting: boolean
  signal: AbortSignal
  reporter: Reporter
}

type ImportResult = {
  bucket: string
  stored: number
  skipped: number
  refused: number
  next_line?: number
}

type Pending = Outgoing & {key: string; line: number; isRetry?: boolean}

/**
 * Stores entries, one JSON object per line, with many in flight.
 *
 * Messages have IDs: after a reconnect or a new leader they are sent again, but stored once. That
 * may change their order, so only one entry of each key is in flight.
 */
export class BucketImport {
  stored = 0
  skipped = 0
  refused = 0
  private readonly bucket: Bucket
  private readonly options: ImportOptions
  private readonly publisher: StreamPublisher<Pending>
  private readonly condition = new PublishCondition()
  private readonly run = nuid.next()
  /** The keys of entries in flight, by their lines in ascending order. */
  private readonly pending = new Map<number, string>()
  private readonly pendingKeys = new Set<string>()
  private readonly stop = new AbortController()
  private readonly existing: ReturnType<typeof existingKeys>
  /** With `skipExisting`, these keys do not count as existing until another client changes them. */
  private readonly own = new OwnRevisions()
  private line = 0
  /** The last line that was sent or skipped. */
  private lastDone = 0
  /** The first line that has to be repeated, and the reason. */
  private failure: {line: number; error: CliError} | undefined

  constructor(bucket: Bucket, options: ImportOptions) {
    this.bucket = bucket
    this.options = options
    this.existing = existingKeys(bucket, {reporter: options.reporter, interrupt: options.signal})
    const window = bucket.info?.config.duplicate_window ?? DUPLICATE_WINDOW_NS

    this.publisher = new StreamPublisher(bucket.api, {
      signal: AbortSignal.any([options.signal, this.stop.signal]),
      outOfOrder: true,
      // Values for a mirror are stored in its origin, whose configuration is unknown.
      stream: bucket.info?.config.mirror ? undefined : {duplicateWindow: Number(window) / 1e6},
      onStored: (entry, ack) => this.confirm(entry, ack!.seq),
      onRefused: (entry, error, wasRepeated) => {
        if (options.skipExisting && error.exitCode === ExitCode.Conflict) {
          void this.resolveConflict(entry, error, wasRepeated)
        } else {
          this.refuse(entry, error)
        }
      },
      onBatchEnd: () => this.condition.wake(),
    })
  }

  /**
   * @param openInput opens the input, which ends when the signal is aborted
   * @throws CliError if not everything is stored, after a warning with the line to continue from
   */
  async importAll(
    openInput: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
  ): Promise<ImportResult> {
    const {signal} = this.options
    const ended = AbortSignal.any([signal, this.stop.signal])
    try {
      await this.send(openInput(ended), ended)
    } catch (error) {
      // Aborting the input causes an error, too.
      if (!ended.aborted) this.fail(this.lastDone + 1, error as CliError)
    }

    const isSettled = () => this.pending.size === 0
    if (!signal.aborted) await this.condition.until(() => isSettled() || signal.aborted)
    if (signal.aborted) await this.condition.until(isSettled, LAST_WAIT_MS)
    this.publisher.close()
    return this.result()
  }

  private async send(input: AsyncIterable<Uint8Array>, ended: AbortSignal): Promise<void> {
    const {publisher, condition, pendingKeys} = this
    for await (const lines of readEntries(this.bucket, input, this.options.reporter)) {
      for (const bytes of lines) {
        const entry = this.readNextLine(bytes)
        // Wait only if necessary, because messages that are sent without a pause leave in one write.
        if (entry && pendingKeys.has(entry.key)) {
          await condition.until(() => !pendingKeys.has(entry.key) || ended.aborted)
        }
        if (entry && publisher.full) await publisher.ready()
        if (entry && !ended.aborted) this.sendEntry(entry)

        if (ended.aborted) return
        this.lastDone = this.line
      }
    }
  }

  /** Returns the entry of a line, unless that is skipped. */
  private readNextLine(bytes: Buffer): NewEntry | undefined {
    this.line++
    if (this.line < this.options.fromLine || isBlank(bytes)) return undefined

    const entry = readEntryLine(bytes)
    const {key} = entry
    const isOfOtherClient =
      this.existing.has(key) && !this.pendingKeys.has(key) && !this.own.get(key)
    if (!isOfOtherClient) return entry

    this.skipped++
    return undefined
  }

  private sendEntry(entry: NewEntry): void {
    const {bucket, line} = this
    const {key, value: data} = entry
    const headers = createEntryHeaders(entry)
    if (this.options.skipExisting) headers.unshift(revisionHeader(this.own.get(key) ?? 0))
    const withId: HeaderList = [...headers, [ID, `${this.run}.${line}`]]

    // The size limit of a bucket includes headers. Without the ID, the import stops at this line if
    // the connection is lost.
    const limit = Number(bucket.info?.config.max_msg_size ?? -1)
    const fits = limit < 0 || data.length + encodeHeaders(withId)!.length <= limit
    this.pending.set(line, key)
    this.pendingKeys.add(key)

    this.publisher.send({
      subject: bucket.targetSubject(key),
      data,
      headers: fits ? withId : headers,
      key,
      line,
    })
  }

  private confirm(entry: Pending, revision: Integer): void {
    this.stored++
    if (this.options.skipExisting) this.own.set(entry.key, revision)
    this.settle(entry)
  }

  private settle({line, key}: Pending): void {
    this.pending.delete(line)
    this.pendingKeys.delete(key)
  }

  private refuse(entry: Pending, error: CliError): void {
    const {line, key} = entry
    this.settle(entry)
    this.refused++

    if (this.refused <= MAX_LISTED) {
      this.options.reporter.inform(
        `Not stored: line ${formatNumber(line)}, key ${quote(key)}: ${error.message}`,
      )
    }

    const isEntryError =
      error instanceof ApiError ? ENTRY_ERRORS.has(error.errCode) : error instanceof MessageTooLarge
    if (!isEntryError) this.fail(line, error)
  }

  /** Stops sending after an error that concerns more than one entry. */
  private fail(line: number, error: CliError): void {
    if (!this.failure || line < this.failure.line) this.failure = {line, error}
    this.stop.abort()
  }

  /** Skips an entry if another client has written its key, and otherwise sends it again. */
  private async resolveConflict(
    entry: Pending,
    conflict: CliError,
    wasRepeated = false,
  ): Promise<void> {
    const {key, isRetry} = entry
    const own = this.own.get(key)
    try {
      const isTaken =
        !wasRepeated && (isRetry || (!own && (await this.existing.hasAfterConflict(key))))
      const last = isTaken ? undefined : await newestEntry(this.bucket, key)
      const id = last && getMessageId(last)

      if (id && id === getMessageId(entry)) {
        // The server checks the revision before the ID, so a repeated entry conflicts with itself.
        this.confirm(entry, last.revision)
      } else if (!isTaken && !isRetry && mayReplace(last, own)) {
        await this.sendAgain(entry, last?.revision ?? 0)
      } else {
        this.skipped++
        this.settle(entry)
      }
    } catch (error) {
      this.refuse(entry, error instanceof CliError ? error : conflict)
    }
    this.condition.wake()
  }

  private async sendAgain(entry: Pending, revision: Integer): Promise<void> {
    const {publisher} = this
    if (publisher.full) await publisher.ready()
    if (this.options.signal.aborted) return

    const [, ...others] = entry.headers!
    const headers = others.map(([name, value]): HeaderList[0] => [
      name,
      name === ID ? `${value}.2` : value,
    ])
    publisher.send({...entry, isRetry: true, headers: [revisionHeader(revision), ...headers]})
  }

  /** The line to continue from; undefined if all are done. */
  private get nextLine(): number | undefined {
    const [pending] = this.pending.keys()
    const unfinished = [pending, this.failure?.line].filter((line) => line !== undefined)
    if (unfinished.length > 0) return minOfList(unfinished)
    return this.options.signal.aborted ? this.lastDone + 1 : undefined
  }

  private result(): ImportResult {
    const {stored, skipped, refused, failure, nextLine} = this
    const {signal, reporter} = this.options
    const result = {bucket: this.bucket.name, stored, skipped, refused, next_line: nextLine}
    if (refused > MAX_LISTED) {
      reporter.inform(`Not stored: ${counted(refused - MAX_LISTED, 'more line')}`)
    }

    if (nextLine !== undefined) {
      const advice = nextLine > 1 ? `; to continue, add --from-line ${nextLine}` : ''
      reporter.inform(`Stopped at line ${nextLine}, with ${countedEntries(stored)} stored${advice}`)
      if (this.options.skipExisting && stored > 0) reporter.warn(INEXACT_CONTINUATION)
    }

    if (signal.aborted) throw signal.reason
    const isPartial = stored + skipped > 0
    if (!failure && refused === 0) return result
    if (!failure) {
      throw new CliError(
        `${formatNumber(refused)} of ${countedEntries(refused + stored + skipped)} not stored`,
        {
          exitCode: isPartial ? ExitCode.Partial : ExitCode.Failed,
          result,
        },
      )
    }

    const {line, error} = failure
    if (!(error instanceof CliError)) throw error

    const isInvalidInput = error.exitCode === ExitCode.Failed && refused === 0
    const exitCode = isInvalidInput ? ExitCode.Usage : error.exitCode
    throw new CliError(`line ${formatNumber(line)}: ${error.message}`, {
      exitCode: isPartial ? ExitCode.Partial : exitCode,
      hint: error.hint,
      cause: error,
      result,
    })
  }
}

/**
 * Whether --skip-existing allows a write after the newest entry of a key.
 *
 * @param own the revision that this import has stored for the key, if any
 */
function mayReplace(last: Entry | undefined, own: Integer | undefined): boolean {
  if (!last || last.marker === 'MaxAge') return true
  return own ? last.revision === own : last.operation !== 'PUT'
}
