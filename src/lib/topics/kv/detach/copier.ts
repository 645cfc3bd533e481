// An original is an entry that a former mirror still stores under the prefix of its origin. Its
// copy is the same entry under the bucket's own prefix. A copy has two extra headers: a condition
// (the expected revision), so that it does not replace what an application writes meanwhile, and a
// mark with the revision of its original, so that a second run knows where to continue. If the size
// limit leaves no room for these, the mark is omitted first, and then the condition. The mark has
// nothing to do with a delete or purge marker, which is an entry.
//
// Servers also store a key such as `a.*`. Its copy has no condition and no rollup, and it is never
// looked up, because all three would apply to the keys that it matches.
import {hash} from 'node:crypto'
import {deferredRejection} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {retry} from '#core/base/retry.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {ELECTION_MS} from '#core/jetstream/api/api.ts'
import {isWrongSequence} from '#core/jetstream/api/api-error.ts'
import {type Bucket, operationHeaders} from '#core/jetstream/bucket/keys.ts'
import {UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import type {ReadContext} from '#core/jetstream/read/slice.ts'
import {encodeHeaders, type HeaderList} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import {hasWildcard} from '#core/message/subject.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {describesValue, type Entry, entryFromFrame} from '../entry.ts'
import {newestEntry} from '../read.ts'
import {readRevisions} from '../scan.ts'
import {revisionHeader} from '../write.ts'
import {createMark, readMark} from './marks.ts'
import {createTtlReader, type Lifetimes, readEntries, TTL} from './originals.ts'

const RETRY_MS = 20
/** How much longer the headers of a copy can be in another run, with other revisions and TTLs. */
const HEADER_VARIATION_BYTES = 30

/** The newest entry of a key under its new name. */
type NewestEntry = {
  revision: Integer
  /** The revision of the original that it is a copy of; undefined if it is not known as a copy. */
  originalRevision?: Integer
  /** Only for an entry without a mark, to compare it with the originals. */
  digest?: string
}

type Copy = Outgoing & {resolve(revision: Integer): void; reject(error: Error): void}

/**
 * Copies originals. It writes to a key only if that has no entry yet, or its newest entry is a
 * copy. Any other entry was written by an application, and is newer than all originals.
 *
 * Call `readExistingEntries`, then `recognizeUnmarkedCopy` for each original, and then `copyAll`.
 */
export class Copier {
  storedCopies = 0
  /** Whether copies get a TTL. A caller that enables TTLs in the bucket must set this. */
  allowsTtl: boolean
  private readonly bucket: Bucket
  private readonly context: ReadContext
  /** Filled by `readExistingEntries`, and updated after each copy and each lookup of a key. */
  private readonly newestByKey = new Map<string, NewestEntry>()
  /** Open only during `copyAll`. */
  private publisher!: StreamPublisher<Copy>
  private readonly getSecondsLeft: ReturnType<typeof createTtlReader>
  /** The maximum size of a value with its headers. */
  private readonly maxMessageBytes: number

  constructor(bucket: Bucket, context: ReadContext) {
    const {max_msg_size: maxValueSize = -1, allow_msg_ttl: allowsTtl = false} = bucket.info!.config
    const {max_payload: maxPayload} = getServerInfo(bucket.api.connection)
    this.bucket = bucket
    this.context = context
    this.allowsTtl = allowsTtl
    this.getSecondsLeft = createTtlReader(bucket)
    this.maxMessageBytes =
      maxValueSize > 0 ? Math.min(Number(maxValueSize), maxPayload) : maxPayload
  }

  /** Reads what an earlier run or an application has written. */
  readExistingEntries(): Promise<void> {
    return readEntries(this.bucket, this.context, (entry) => this.rememberAsNewest(entry))
  }

  /**
   * An earlier run may have had no room for the mark of this original. In that case, the newest
   * entry of its key counts as its copy if both have the same content.
   */
  readonly recognizeUnmarkedCopy = (original: Entry): void => {
    const newest = this.newestByKey.get(original.key)
    if (!newest?.digest || newest.digest !== digestOf(original)) return
    const marked = [...this.listRequiredHeaders(original), revisionHeader(0), createMark(original)]
    if (!this.fits(original, marked, HEADER_VARIATION_BYTES)) {
      newest.originalRevision = original.revision
    }
  }

  /** The headers that every copy needs: its operation, those of its value, and the TTL left. */
  listRequiredHeaders(entry: Entry): HeaderList {
    const {key, operation} = entry
    const headers = [
      ...operationHeaders(operation === 'PURGE' && hasWildcard(key) ? 'DELETE' : operation),
      ...(entry.headers ?? []).filter(describesValue),
    ]
    const secondsLeft = this.allowsTtl ? this.getSecondsLeft(entry) : undefined
    if (secondsLeft !== undefined) {
      headers.push([TTL, secondsLeft === Infinity ? 'never' : `${Math.max(1, secondsLeft)}s`])
    }
    return headers
  }

  /** All headers of a copy: the required ones, with the condition and the mark if they fit. */
  chooseHeaders(
    entry: Entry,
    expectedRevision: Integer,
  ): {headers: HeaderList; isConditional: boolean} {
    const required = this.listRequiredHeaders(entry)
    const condition = hasWildcard(entry.key) ? [] : [revisionHeader(expectedRevision)]
    const conditional = [...required, ...condition]
    const marked = [...conditional, createMark(entry)]
    const headers = [marked, conditional].find((one) => this.fits(entry, one))
    return {headers: headers ?? required, isConditional: headers !== undefined}
  }

  /** False for an expired entry, and for a delete or purge marker in a bucket without a history. */
  isWorthCopying(entry: Entry): boolean {
    const hasHistory = Number(this.bucket.info!.config.max_msgs_per_subject) !== 1
    if (!hasHistory && entry.operation !== 'PUT') return false
    const secondsLeft = this.getSecondsLeft(entry)
    return secondsLeft === undefined || secondsLeft > 0
  }

  /**
   * Copies the entries in order, with many keys in flight. The entries from one read of the socket
   * are queued, and reading pauses until they are copied.
   *
   * @returns the revision of the last original
   */
  async copyAll(originals: Bucket, {expired}: Lifetimes): Promise<Integer> {
    const {failed, fail} = deferredRejection()
    const queue: Entry[] = []
    let lastReadRevision: Integer = 0
    /** The running `drainQueue`, or undefined. Reading pauses while it is set. */
    let draining: Promise<void> | undefined

    const message: Receiver['message'] = (frame, delivered) => {
      const entry = entryFromFrame(originals, frame, delivered)!
      lastReadRevision = entry.revision
      const hasKeyExpired = entry.revision <= (expired.get(entry.key) ?? 0)
      if (hasKeyExpired || !this.isWorthCopying(entry)) return
      // The value is only valid during this call.
      queue.push({...entry, value: Buffer.from(entry.value)})
    }
    const drainQueue = async () => {
      while (queue.length > 0) await this.copyBatch(queue.splice(0))
      draining = undefined
    }
    const startDraining = () => {
      if (queue.length > 0) draining ??= drainQueue()
      draining?.catch(fail)
    }

    const receiver = {
      message,
      chunk: startDraining,
      get busy() {
        return draining
      },
    }
    this.publisher = new StreamPublisher<Copy>(this.bucket.api, {
      outOfOrder: true,
      onStored: (copy, ack) => copy.resolve(ack!.seq),
      onRefused: (copy, error) => copy.reject(error),
    })
    try {
      await Promise.race([readRevisions(originals, [], receiver, this.context), failed])
      startDraining()
      await draining
    } finally {
      this.publisher.close()
    }

    this.context.interrupt?.throwIfAborted()
    return lastReadRevision
  }

  /** Keeps the order within each key: an entry waits until the one before it is stored. */
  private async copyBatch(entries: Entry[]): Promise<void> {
    const inFlight = new Map<string, Promise<unknown>>()
    for (const entry of entries) {
      await inFlight.get(entry.key)
      if (inFlight.size >= CONCURRENCY.messages) {
        const oldest = inFlight.values().next().value
        await oldest
      }

      // A failed copy stays in the map, and its error is thrown when it is awaited.
      const copying = this.copyWithRetries(entry).then(() => inFlight.delete(entry.key))
      copying.catch(() => {})
      inFlight.set(entry.key, copying)
    }
    await Promise.all(inFlight.values())
  }

  /** After a conflict or a lost acknowledgement, the newest entry shows who has written it. */
  private copyWithRetries(entry: Entry): Promise<void> {
    const {interrupt} = this.context
    interrupt?.throwIfAborted()
    return retry((attempt) => this.copyOnce(entry, attempt > 1 ? 'server' : 'memory'), {
      timeout: ELECTION_MS,
      interval: RETRY_MS,
      minAttempts: 2,
      signal: interrupt,
      shouldRetry: (error) => isWrongSequence(error) || error instanceof UnknownOutcomeError,
    })
  }

  /** @param newestFrom where to look up the newest entry of the key */
  private async copyOnce(entry: Entry, newestFrom: 'memory' | 'server'): Promise<void> {
    const {bucket, newestByKey, publisher} = this
    const {key, revision, value} = entry
    if (newestFrom === 'server') await this.refreshNewest(entry)

    const current = newestByKey.get(key)
    const isOlderCopy =
      current?.originalRevision !== undefined && current.originalRevision < revision
    // The key has the entry of an application, or a copy of this original or a later one.
    if (current && !isOlderCopy) return

    const {headers, isConditional} = this.chooseHeaders(entry, current?.revision ?? 0)
    // Without the condition, only a new lookup shows that no application has written the key.
    if (!isConditional && newestFrom === 'memory') return this.copyOnce(entry, 'server')

    while (publisher.full) await publisher.ready()
    const seq = await new Promise<Integer>((resolve, reject) =>
      publisher.send({subject: bucket.targetSubject(key), headers, data: value, resolve, reject}),
    )
    newestByKey.set(key, {revision: seq, originalRevision: revision})
    this.storedCopies++
  }

  private async refreshNewest(original: Entry): Promise<void> {
    const {key} = original
    if (hasWildcard(key)) return
    const found = await newestEntry(this.bucket, key)
    if (!found) {
      this.newestByKey.delete(key)
    } else if (found.revision !== this.newestByKey.get(key)?.revision) {
      this.rememberAsNewest(found)
      this.recognizeUnmarkedCopy(original)
    }
  }

  private rememberAsNewest(entry: Entry): void {
    const originalRevision = readMark(entry)
    const digest = originalRevision === undefined ? digestOf(entry) : undefined
    this.newestByKey.set(entry.key, {revision: entry.revision, originalRevision, digest})
  }

  private fits({value}: Entry, headers: HeaderList, spareBytes = 0): boolean {
    return value.length + (encodeHeaders(headers)?.length ?? 0) + spareBytes <= this.maxMessageBytes
  }
}

const digestOf = ({operation, value}: Entry): string => operation + hash('sha256', value, 'base64')
