import {hash} from 'node:crypto'
import {deferredRejection} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {CONCURRENCY} from '#core/base/limits.ts'
import {retry} from '#core/base/retry.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {ELECTION_MS, isWrongSequence} from '#core/jetstream/api/api.ts'
import {type Bucket, operationHeaders} from '#core/jetstream/bucket/keys.ts'
import {UnknownOutcomeError} from '#core/jetstream/publish/outcome.ts'
import {StreamPublisher} from '#core/jetstream/publish/stream-publisher.ts'
import type {ReadContext} from '#core/jetstream/read/slice.ts'
import {encodeHeaders, type HeaderList} from '#core/message/headers.ts'
import type {Outgoing} from '#core/message/outgoing.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {describesValue, type Entry, frameEntry} from '../entry.ts'
import {newestEntry} from '../read.ts'
import {readRevisions} from '../scan.ts'
import {revisionHeader} from '../write.ts'
import {createMark, readMark} from './marks.ts'
import {createTtlReader, type Lifetimes, readEntries, TTL} from './originals.ts'

const RETRY_MS = 20
/** The headers of two copies of one entry can differ by this much, in their digits. */
const DIGIT_BYTES = 30

/** The newest entry of a key under its new name. */
type Newest = {
  revision: Integer
  /** The revision of the original that it is a copy of. */
  original?: Integer
  /** Of an entry without a mark. */
  digest?: string
}

type Copy = Outgoing & {resolve(revision: Integer): void; reject(error: Error): void}

/**
 * Copies entries to the keys of their bucket. It continues a key only if that has no entry, or its
 * newest entry is a copy. Everything else was written by an application, and is newer.
 */
export class Copier {
  stored = 0
  allowsTtl: boolean
  private readonly bucket: Bucket
  private readonly context: ReadContext
  private readonly newest = new Map<string, Newest>()
  private publisher!: StreamPublisher<Copy>
  private readonly getSecondsLeft: ReturnType<typeof createTtlReader>
  /** The maximum size of a value with its headers. */
  private readonly limit: number

  constructor(bucket: Bucket, context: ReadContext) {
    const {max_msg_size: size = -1, allow_msg_ttl: allowsTtl = false} = bucket.info!.config
    const {max_payload: payload} = getServerInfo(bucket.api.connection)
    this.bucket = bucket
    this.context = context
    this.allowsTtl = allowsTtl
    this.getSecondsLeft = createTtlReader(bucket)
    this.limit = size > 0 ? Math.min(Number(size), payload) : payload
  }

  /** Reads what an earlier run or an application has written. */
  readKeys(): Promise<void> {
    return readEntries(this.bucket, this.context, (entry) => this.remember(entry))
  }

  /** Recognizes the copy of an original that had no room for a mark. */
  readonly recognize = (original: Entry): void => {
    const newest = this.newest.get(original.key)
    if (!newest?.digest || newest.digest !== digestOf(original)) return
    const marked = [...this.listHeaders(original), revisionHeader(0), createMark(original)]
    if (!this.fits(original, marked, DIGIT_BYTES)) newest.original = original.revision
  }

  /** The headers that a copy needs. */
  listHeaders(entry: Entry): HeaderList {
    const headers = [
      ...operationHeaders(entry.operation),
      ...(entry.headers ?? []).filter(describesValue),
    ]
    const left = this.allowsTtl ? this.getSecondsLeft(entry) : undefined
    if (left !== undefined) {
      headers.push([TTL, left === Infinity ? 'never' : `${Math.max(1, left)}s`])
    }
    return headers
  }

  /** The headers of a copy, with the condition and the mark if they fit. */
  completeHeaders(entry: Entry, expected: Integer): {headers: HeaderList; isConditional: boolean} {
    const needed = this.listHeaders(entry)
    const conditional = [...needed, revisionHeader(expected)]
    const marked = [...conditional, createMark(entry)]
    const headers = [marked, conditional].find((one) => this.fits(entry, one))
    return {headers: headers ?? needed, isConditional: headers !== undefined}
  }

  /** Without a history, a delete marker adds nothing. */
  isWanted(entry: Entry): boolean {
    const hasHistory = Number(this.bucket.info!.config.max_msgs_per_subject) !== 1
    return (hasHistory || entry.operation === 'PUT') && (this.getSecondsLeft(entry) ?? 1) > 0
  }

  /**
   * Copies the entries in order, with many keys in flight.
   *
   * @returns the revision of the last original
   */
  async copyAll(originals: Bucket, {expired}: Lifetimes): Promise<Integer> {
    const {failed, fail} = deferredRejection()
    const waiting: Entry[] = []
    let last: Integer = 0
    let working: Promise<void> | undefined

    const message: Receiver['message'] = (frame, delivered) => {
      const entry = frameEntry(originals, frame, delivered)!
      last = entry.revision
      if (entry.revision <= (expired.get(entry.key) ?? 0) || !this.isWanted(entry)) return
      waiting.push({...entry, value: Buffer.from(entry.value)})
    }
    const work = async () => {
      while (waiting.length > 0) await this.copyBatch(waiting.splice(0))
      working = undefined
    }
    const chunk = () => {
      if (waiting.length > 0) working ??= work()
      working?.catch(fail)
    }

    const receiver = {
      message,
      chunk,
      get busy() {
        return working
      },
    }
    this.publisher = new StreamPublisher<Copy>(this.bucket.api, {
      outOfOrder: true,
      onStored: (copy, ack) => copy.resolve(ack!.seq),
      onRefused: (copy, error) => copy.reject(error),
    })
    try {
      await Promise.race([readRevisions(originals, [], receiver, this.context), failed])
      chunk()
      await working
    } finally {
      this.publisher.close()
    }

    this.context.interrupt?.throwIfAborted()
    return last
  }

  private async copyBatch(entries: Entry[]): Promise<void> {
    const inFlight = new Map<string, Promise<unknown>>()
    for (const entry of entries) {
      await inFlight.get(entry.key)
      if (inFlight.size >= CONCURRENCY.messages) await inFlight.values().next().value

      // A failed copy stays in the map, and its error is thrown when it is awaited.
      const copying = this.copy(entry).then(() => inFlight.delete(entry.key))
      copying.catch(() => {})
      inFlight.set(entry.key, copying)
    }
    await Promise.all(inFlight.values())
  }

  /** After a conflict or a lost acknowledgement, the newest entry shows who has written it. */
  private copy(entry: Entry): Promise<void> {
    const {interrupt} = this.context
    interrupt?.throwIfAborted()
    return retry((attempt) => this.write(entry, attempt > 1), {
      timeout: ELECTION_MS,
      interval: RETRY_MS,
      minAttempts: 2,
      signal: interrupt,
      shouldRetry: (error) => isWrongSequence(error) || error instanceof UnknownOutcomeError,
    })
  }

  private async write(entry: Entry, readsFirst: boolean): Promise<void> {
    const {bucket, newest, publisher} = this
    const {key, revision, value} = entry
    if (readsFirst) await this.readAgain(entry)

    const {revision: expected = 0, original} = newest.get(key) ?? {original: 0}
    if (original === undefined || original >= revision) return
    const {headers, isConditional} = this.completeHeaders(entry, expected)
    if (!isConditional && !readsFirst) return this.write(entry, true)

    while (publisher.full) await publisher.ready()
    const seq = await new Promise<Integer>((resolve, reject) =>
      publisher.send({subject: bucket.targetSubject(key), headers, data: value, resolve, reject}),
    )
    newest.set(key, {revision: seq, original: revision})
    this.stored++
  }

  private async readAgain(original: Entry): Promise<void> {
    const {key} = original
    const found = await newestEntry(this.bucket, key)
    if (!found) {
      this.newest.delete(key)
    } else if (found.revision !== this.newest.get(key)?.revision) {
      this.remember(found)
      this.recognize(original)
    }
  }

  private remember(entry: Entry): void {
    const original = readMark(entry)
    const digest = original === undefined ? digestOf(entry) : undefined
    this.newest.set(entry.key, {revision: entry.revision, original, digest})
  }

  private fits({value}: Entry, headers: HeaderList, spare = 0): boolean {
    return value.length + (encodeHeaders(headers)?.length ?? 0) + spare <= this.limit
  }
}

const digestOf = ({operation, value}: Entry): string => operation + hash('sha256', value, 'base64')
