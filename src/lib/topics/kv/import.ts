// With --skip-existing, each entry expects a revision of its key: 0, or the one that this import
// has stored. If the server reports a conflict, `resolveConflict` finds out who has written the
// key. An entry can be sent twice in two ways. The publisher repeats the same message after a lost
// acknowledgement (`wasRepeated`). And after a conflict with an entry that may be replaced, such as
// a delete marker, a new message expects the revision of that entry (`isSecondTry`).
import {nuid} from '@nats-io/nats-core'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {type Integer, minOfList} from '#core/base/integers.ts'
import {quote} from '#core/base/text.ts'
import {ApiError} from '#core/jetstream/api/api-error.ts'
import {ErrorCode} from '#core/jetstream/api/error-codes.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {PublishCondition} from '#core/jetstream/publish/condition.ts'
import {getMessageId} from '#core/jetstream/publish/in-flight.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import {encodeHeaders, type HeaderList} from '#core/message/headers.ts'
import {MessageTooLarge, type Outgoing} from '#core/message/outgoing.ts'
import {counted, formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Entry} from './entry.ts'
import {ExistingKeys} from './existing-keys.ts'
import {OwnRevisions} from './own-revisions.ts'
import {newestEntry} from './read.ts'
import {
  countedEntries,
  createEntryHeaders,
  isBlank,
  type NewEntry,
  parseEntryBytes,
  readLineBatches,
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
const ID_HEADER = 'Nats-Msg-Id'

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

type SentEntry = Outgoing & {key: string; line: number; isSecondTry?: boolean}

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
  private readonly publisher: StreamPublisher<SentEntry>
  /** Woken when entries are settled: stored, skipped or refused. */
  private readonly waiters = new PublishCondition()
  private readonly runId = nuid.next()
  /** The keys of entries in flight, by their lines in ascending order. */
  private readonly pendingByLine = new Map<number, string>()
  private readonly pendingKeys = new Set<string>()
  /** Aborted by `fail`. */
  private readonly stop = new AbortController()
  /** Stays empty without `skipExisting`, because only conflicts make it list the keys. */
  private readonly existing: ExistingKeys
  /** With `skipExisting`, these keys do not count as existing until another client changes them. */
  private readonly ownRevisions = new OwnRevisions()
  /** The number of the line that was read last, from 1. */
  private line = 0
  /** The last line that was sent or skipped. */
  private lastDoneLine = 0
  /** The first line that has to be repeated. Despite its type, `error` can be any exception. */
  private failure: {line: number; error: CliError} | undefined

  constructor(bucket: Bucket, options: ImportOptions) {
    this.bucket = bucket
    this.options = options
    this.existing = new ExistingKeys(bucket, {
      reporter: options.reporter,
      interrupt: options.signal,
    })
    const window = bucket.info?.config.duplicate_window ?? DUPLICATE_WINDOW_NS

    this.publisher = new StreamPublisher(bucket.api, {
      signal: AbortSignal.any([options.signal, this.stop.signal]),
      outOfOrder: true,
      // The publisher repeats a message only within the duplicate window. Values for a mirror are
      // stored in its origin, whose window the publisher has to look up.
      stream: bucket.info?.config.mirror ? undefined : {duplicateWindow: Number(window) / 1e6},
      onStored: (entry, ack) => this.confirm(entry, ack!.seq),
      onRefused: (entry, error, wasRepeated) => {
        if (options.skipExisting && error.exitCode === ExitCode.Conflict) {
          void this.resolveConflict(entry, error, wasRepeated)
        } else {
          this.refuse(entry, error)
        }
      },
      onBatchEnd: () => this.waiters.wake(),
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
      await this.sendLines(openInput(ended), ended)
    } catch (error) {
      // Aborting the input causes an error, too.
      if (!ended.aborted) this.fail(this.lastDoneLine + 1, error as CliError)
    }

    const isSettled = () => this.pendingByLine.size === 0
    if (!signal.aborted) await this.waiters.until(() => isSettled() || signal.aborted)
    if (signal.aborted) await this.waiters.until(isSettled, LAST_WAIT_MS)
    this.publisher.close()
    return this.reportResult()
  }

  private async sendLines(input: AsyncIterable<Uint8Array>, ended: AbortSignal): Promise<void> {
    const {publisher, waiters, pendingKeys} = this
    const {fromLine, reporter} = this.options
    for await (const lines of readLineBatches(this.bucket, input, fromLine, reporter)) {
      for (const bytes of lines) {
        const entry = this.readNextLine(bytes)
        // Wait only if necessary: messages that are sent without a pause leave in one write.
        if (entry && pendingKeys.has(entry.key)) {
          await waiters.until(() => !pendingKeys.has(entry.key) || ended.aborted)
        }
        if (entry && publisher.full) await publisher.ready()
        if (entry && !ended.aborted) this.sendEntry(entry)

        if (ended.aborted) return
        this.lastDoneLine = this.line
      }
    }
  }

  /** Returns the entry of a line, unless that is skipped. */
  private readNextLine(bytes: Buffer): NewEntry | undefined {
    this.line++
    if (this.line < this.options.fromLine || isBlank(bytes)) return undefined

    const entry = parseEntryBytes(bytes)
    const {key} = entry
    const isOfOtherClient =
      this.existing.has(key) && !this.pendingKeys.has(key) && !this.ownRevisions.get(key)
    if (!isOfOtherClient) return entry

    this.skipped++
    return undefined
  }

  private sendEntry(entry: NewEntry): void {
    const {bucket, line} = this
    const {key, value: data} = entry
    const headers = createEntryHeaders(entry)
    if (this.options.skipExisting) headers.unshift(revisionHeader(this.ownRevisions.get(key) ?? 0))
    const withId: HeaderList = [...headers, [ID_HEADER, `${this.runId}.${line}`]]

    // The size limit of a bucket includes headers. Without the ID, the import stops at this line if
    // the connection is lost.
    const limit = Number(bucket.info?.config.max_msg_size ?? -1)
    const fits = limit < 0 || data.length + encodeHeaders(withId)!.length <= limit
    this.pendingByLine.set(line, key)
    this.pendingKeys.add(key)

    this.publisher.send({
      subject: bucket.targetSubject(key),
      data,
      headers: fits ? withId : headers,
      key,
      line,
    })
  }

  private confirm(entry: SentEntry, revision: Integer): void {
    this.stored++
    if (this.options.skipExisting) this.ownRevisions.set(entry.key, revision)
    this.settle(entry)
  }

  private settle({line, key}: SentEntry): void {
    this.pendingByLine.delete(line)
    this.pendingKeys.delete(key)
  }

  private refuse(entry: SentEntry, error: CliError): void {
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
    entry: SentEntry,
    conflict: CliError,
    wasRepeated = false,
  ): Promise<void> {
    const {key, isSecondTry} = entry
    const ownRevision = this.ownRevisions.get(key)
    try {
      // The key need not be looked up if another client has won against the second try, or if the
      // list has the key. But only a lookup shows whether a repeated message is stored.
      let isKnownTaken = false
      if (!wasRepeated && isSecondTry) {
        isKnownTaken = true
      } else if (!wasRepeated && !ownRevision) {
        isKnownTaken = await this.existing.hasAfterConflict(key)
      }

      const newest = isKnownTaken ? undefined : await newestEntry(this.bucket, key)
      const newestId = newest && getMessageId(newest)
      if (newestId && newestId === getMessageId(entry)) {
        // The server checks the revision before the ID, so a repeated entry conflicts with itself.
        this.confirm(entry, newest.revision)
      } else if (!isKnownTaken && !isSecondTry && mayReplace(newest, ownRevision)) {
        await this.sendAgain(entry, newest?.revision ?? 0)
      } else {
        this.skipped++
        this.settle(entry)
      }
    } catch (error) {
      this.refuse(entry, error instanceof CliError ? error : conflict)
    }
    this.waiters.wake()
  }

  private async sendAgain(entry: SentEntry, revision: Integer): Promise<void> {
    const {publisher} = this
    if (publisher.full) await publisher.ready()
    if (this.options.signal.aborted) return

    // `sendEntry` has put the expected revision first. The ID must be new, because a replicated
    // stream also remembers the ID of a message that it has refused.
    const [, ...others] = entry.headers!
    const headers = others.map(([name, value]): HeaderList[0] => [
      name,
      name === ID_HEADER ? `${value}.2` : value,
    ])
    publisher.send({...entry, isSecondTry: true, headers: [revisionHeader(revision), ...headers]})
  }

  /** The line to continue from; undefined if all are done. */
  private get nextLine(): number | undefined {
    const [firstPending] = this.pendingByLine.keys()
    const unfinished = [firstPending, this.failure?.line].filter((line) => line !== undefined)
    if (unfinished.length > 0) return minOfList(unfinished)
    return this.options.signal.aborted ? this.lastDoneLine + 1 : undefined
  }

  /** Says where to continue, and returns the result only if every line was stored or skipped. */
  private reportResult(): ImportResult {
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

    // If the server has refused nothing, a general failure comes from reading the input.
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
 * Whether --skip-existing allows a write after the newest entry of a key. Once this import has
 * written a key, a later change by another client stays, even a deletion. An expiry (`MaxAge`) is
 * not the change of a client.
 *
 * @param ownRevision the revision that this import has stored for the key, if any
 */
function mayReplace(newest: Entry | undefined, ownRevision: Integer | undefined): boolean {
  if (!newest || newest.marker === 'MaxAge') return true
  return ownRevision ? newest.revision === ownRevision : newest.operation !== 'PUT'
}
