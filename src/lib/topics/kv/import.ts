// `kv import` sends one entry for each line of its input, without waiting for acknowledgements. An
// entry is pending until it is stored, skipped or refused. A refusal that concerns only that entry
// lets the import go on. Any other error is a failure: it stops the import, which then says from
// which line to continue.
// With --skip-existing, each entry expects a revision of its key: 0, or the one that this import
// has stored. After a conflict, `resolveConflict` finds out who has written the key.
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

const SKIP_EXISTING_WARNING =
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

type SentEntry = Outgoing & {
  key: string
  line: number
  /** Set for the second and last try, which expects the revision that caused the conflict. */
  isSentAfterConflict?: boolean
}

/**
 * Messages have IDs: after a reconnect or a new leader they are sent again, but stored once. That
 * may change their order, so only one entry of each key is pending.
 */
export class BucketImport {
  stored = 0
  skipped = 0
  refused = 0
  private readonly bucket: Bucket
  private readonly options: ImportOptions
  private readonly publisher: StreamPublisher<SentEntry>
  /** Woken when entries are no longer pending. */
  private readonly pendingChanged = new PublishCondition()
  private readonly runId = nuid.next()
  /** The keys of the pending entries: by their lines in ascending order, and as a set. */
  private readonly pendingByLine = new Map<number, string>()
  private readonly pendingKeys = new Set<string>()
  private readonly abortOnFailure = new AbortController()
  /** Stays empty without `skipExisting`, because only conflicts make it list the keys. */
  private readonly existingKeys: ExistingKeys
  /** With `skipExisting`, these keys do not count as existing until another client changes them. */
  private readonly ownRevisions = new OwnRevisions()
  /** The number of the line that was read last, from 1. */
  private currentLine = 0
  private lastSentOrSkippedLine = 0
  /** Set by `stopAtLine`, to the earliest line. Despite its type, `error` can be any exception. */
  private failure: {line: number; error: CliError} | undefined

  constructor(bucket: Bucket, options: ImportOptions) {
    this.bucket = bucket
    this.options = options
    this.existingKeys = new ExistingKeys(bucket, {
      reporter: options.reporter,
      interrupt: options.signal,
    })
    const duplicateWindowNs = bucket.info?.config.duplicate_window ?? DUPLICATE_WINDOW_NS

    this.publisher = new StreamPublisher(bucket.api, {
      signal: AbortSignal.any([options.signal, this.abortOnFailure.signal]),
      outOfOrder: true,
      // The publisher repeats a message only within the duplicate window. Values for a mirror are
      // stored in its origin, whose window the publisher has to look up.
      stream: bucket.info?.config.mirror
        ? undefined
        : {duplicateWindow: Number(duplicateWindowNs) / 1e6},
      onStored: (entry, ack) => this.noteStored(entry, ack!.seq),
      onRefused: (entry, error, wasRepeated) => {
        if (options.skipExisting && error.exitCode === ExitCode.Conflict) {
          void this.resolveConflict(entry, error, wasRepeated)
        } else {
          this.noteRefused(entry, error)
        }
      },
      afterAnswers: () => this.pendingChanged.wake(),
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
    const interruptedOrFailed = AbortSignal.any([signal, this.abortOnFailure.signal])
    try {
      await this.sendLines(openInput(interruptedOrFailed), interruptedOrFailed)
    } catch (error) {
      // Aborting the input causes an error, too.
      if (!interruptedOrFailed.aborted) {
        this.stopAtLine(this.lastSentOrSkippedLine + 1, error as CliError)
      }
    }

    const isNothingPending = () => this.pendingByLine.size === 0
    if (!signal.aborted) await this.pendingChanged.until(() => isNothingPending() || signal.aborted)
    if (signal.aborted) await this.pendingChanged.until(isNothingPending, LAST_WAIT_MS)
    this.publisher.close()
    return this.reportOrThrow()
  }

  private async sendLines(
    input: AsyncIterable<Uint8Array>,
    interruptedOrFailed: AbortSignal,
  ): Promise<void> {
    const {publisher, pendingChanged, pendingKeys} = this
    const {fromLine, reporter} = this.options
    for await (const lines of readLineBatches(this.bucket, input, fromLine, reporter)) {
      for (const bytes of lines) {
        const entry = this.readNextLine(bytes)
        // Wait only if necessary: messages that are sent without a pause leave in one write.
        if (entry && pendingKeys.has(entry.key)) {
          await pendingChanged.until(
            () => !pendingKeys.has(entry.key) || interruptedOrFailed.aborted,
          )
        }
        if (entry && publisher.full) await publisher.ready()
        if (entry && !interruptedOrFailed.aborted) this.sendEntry(entry)

        if (interruptedOrFailed.aborted) return
        this.lastSentOrSkippedLine = this.currentLine
      }
    }
  }

  /** Returns the entry of a line, unless that is skipped. */
  private readNextLine(bytes: Buffer): NewEntry | undefined {
    this.currentLine++
    if (this.currentLine < this.options.fromLine || isBlank(bytes)) return undefined

    const entry = parseEntryBytes(bytes)
    const {key} = entry
    const hasValueOfOtherClient =
      this.existingKeys.has(key) && !this.pendingKeys.has(key) && !this.ownRevisions.get(key)
    if (!hasValueOfOtherClient) return entry

    this.skipped++
    return undefined
  }

  private sendEntry(entry: NewEntry): void {
    const {bucket, currentLine: line} = this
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

  private noteStored(entry: SentEntry, revision: Integer): void {
    this.stored++
    if (this.options.skipExisting) this.ownRevisions.set(entry.key, revision)
    this.removePending(entry)
  }

  private removePending({line, key}: SentEntry): void {
    this.pendingByLine.delete(line)
    this.pendingKeys.delete(key)
  }

  private noteRefused(entry: SentEntry, error: CliError): void {
    const {line, key} = entry
    this.removePending(entry)
    this.refused++

    if (this.refused <= MAX_LISTED) {
      this.options.reporter.inform(
        `Not stored: line ${formatNumber(line)}, key ${quote(key)}: ${error.message}`,
      )
    }

    const isEntryError =
      error instanceof ApiError ? ENTRY_ERRORS.has(error.errCode) : error instanceof MessageTooLarge
    if (!isEntryError) this.stopAtLine(line, error)
  }

  /** Stops sending after an error that concerns more than one entry. */
  private stopAtLine(line: number, error: CliError): void {
    if (!this.failure || line < this.failure.line) this.failure = {line, error}
    this.abortOnFailure.abort()
  }

  /**
   * Skips an entry if another client has written its key, and otherwise sends it again.
   *
   * @param wasRepeated whether the publisher sent this message again, after a lost acknowledgement
   */
  private async resolveConflict(
    entry: SentEntry,
    conflict: CliError,
    wasRepeated = false,
  ): Promise<void> {
    const {key, isSentAfterConflict} = entry
    const ownRevision = this.ownRevisions.get(key)
    try {
      // The key need not be looked up if the second try has a conflict too, or if `existingKeys`
      // has it. But only a lookup shows whether a repeated message is stored.
      let isSurelyWrittenByOther = false
      if (!wasRepeated && isSentAfterConflict) {
        isSurelyWrittenByOther = true
      } else if (!wasRepeated && !ownRevision) {
        isSurelyWrittenByOther = await this.existingKeys.hasAfterConflict(key)
      }

      const newest = isSurelyWrittenByOther ? undefined : await newestEntry(this.bucket, key)
      const newestId = newest && getMessageId(newest)
      const isAlreadyStored = newestId && newestId === getMessageId(entry)
      if (isAlreadyStored) {
        // The server checks the revision before the ID, so a repeated entry conflicts with itself.
        this.noteStored(entry, newest.revision)
      } else if (
        !isSurelyWrittenByOther &&
        !isSentAfterConflict &&
        mayReplace(newest, ownRevision)
      ) {
        await this.sendAfterConflict(entry, newest?.revision ?? 0)
      } else {
        this.skipped++
        this.removePending(entry)
      }
    } catch (error) {
      this.noteRefused(entry, error instanceof CliError ? error : conflict)
    }
    this.pendingChanged.wake()
  }

  private async sendAfterConflict(entry: SentEntry, revision: Integer): Promise<void> {
    const {publisher} = this
    if (publisher.full) await publisher.ready()
    if (this.options.signal.aborted) return

    // The ID must be new, because a replicated stream also remembers that of a refused message.
    const [_oldRevisionHeader, ...otherHeaders] = entry.headers!
    const headers = otherHeaders.map(([name, value]): HeaderList[0] => [
      name,
      name === ID_HEADER ? `${value}.2` : value,
    ])
    publisher.send({
      ...entry,
      isSentAfterConflict: true,
      headers: [revisionHeader(revision), ...headers],
    })
  }

  /** The first line that is pending, has failed, or was not sent; undefined if all are done. */
  private get lineToContinueFrom(): number | undefined {
    const [firstPending] = this.pendingByLine.keys()
    const unfinished = [firstPending, this.failure?.line].filter((line) => line !== undefined)
    if (unfinished.length > 0) return minOfList(unfinished)
    return this.options.signal.aborted ? this.lastSentOrSkippedLine + 1 : undefined
  }

  /** Says where to continue, and returns the result only if every line was stored or skipped. */
  private reportOrThrow(): ImportResult {
    const {stored, skipped, refused, failure, lineToContinueFrom} = this
    const {signal, reporter} = this.options
    const result = {
      bucket: this.bucket.name,
      stored,
      skipped,
      refused,
      next_line: lineToContinueFrom,
    }
    if (refused > MAX_LISTED) {
      reporter.inform(`Not stored: ${counted(refused - MAX_LISTED, 'more line')}`)
    }

    if (lineToContinueFrom !== undefined) {
      const advice =
        lineToContinueFrom > 1 ? `; to continue, add --from-line ${lineToContinueFrom}` : ''
      reporter.inform(
        `Stopped at line ${lineToContinueFrom}, with ${countedEntries(stored)} stored${advice}`,
      )
      if (this.options.skipExisting && stored > 0) reporter.warn(SKIP_EXISTING_WARNING)
    }

    if (signal.aborted) throw signal.reason
    if (!failure && refused === 0) return result

    const isPartial = stored + skipped > 0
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
