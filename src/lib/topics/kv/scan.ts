import {CliError, ExitCode, NotFoundError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {isNotFound} from '#core/jetstream/api/api.ts'
import {currentEnd, toSequenceRange, waitForLeader} from '#core/jetstream/api/stream-state.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {KV, noBucket} from '#core/jetstream/bucket/kind.ts'
import {intercept, readNewest} from '#core/jetstream/read/newest.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import type {ReadContext} from '#core/jetstream/read/slice.ts'
import {shortList} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {type Entry, frameEntry, isValue, keyFilter} from './entry.ts'
import {noKey} from './read.ts'

export type ScanOptions = ReadContext & {
  /** Keys, wildcards allowed; all if empty. */
  keys: string[]
  headersOnly?: boolean
  /** The receiver uses only the names, so an outdated value does not matter. */
  namesOnly?: boolean
  /**
   * For a receiver that collects its results: takes back the value of a key, because it has a newer
   * entry. If that is a value, the receiver gets it next.
   */
  withdraw?(key: string): void
}

/**
 * Reads one value of each key: the newest at some moment of the scan. Every key that had a value
 * when the scan began is read exactly once, even if the bucket changes meanwhile, unless the key is
 * deleted first.
 *
 * @returns the number of keys
 * @throws as readSlice; NotFoundError (3) if the bucket is deleted during the scan; CliError (9)
 *   without `withdraw`, if the receiver got an outdated value from a replica that was catching up
 */
export async function scanKeys(
  bucket: Bucket,
  receiver: Receiver,
  {keys, headersOnly, namesOnly, withdraw, ...context}: ScanOptions,
): Promise<number> {
  const {api, stream} = bucket
  const info = await currentInfo(bucket, context)
  const {subjects, wanted} = keyFilter(bucket, keys)
  const seen = new KeyIndex()
  const initialEnd = info?.state.last_seq ?? 0
  /** By the number of each key: whether the receiver has a value of it. */
  const hasValue: boolean[] = []
  const outdated = new Set<string>()
  let highest: Integer = 0
  let isLagging = false

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: runs for every key
  const inner = intercept(receiver, (frame, delivered) => {
    const {chunk, subjectStart, subjectEnd} = frame
    const isNewer = delivered.sequence > highest
    if (isNewer) highest = delivered.sequence

    let number = seen.add(chunk, subjectStart, subjectEnd)
    if (number < 0) {
      // Only a replica that is behind sends two entries of a key that are older than the scan.
      isLagging ||= isNewer && delivered.sequence <= initialEnd
      if (!isNewer || !(isLagging || withdraw)) return
      number = seen.find(chunk, subjectStart, subjectEnd)
    }

    if (hasValue[number]) {
      const key = bucket.keyOf(frame.subject)!
      if (!withdraw) {
        if (namesOnly && isValue(frame)) outdated.delete(key)
        else outdated.add(key)
        return
      }
      withdraw(key)
    }

    hasValue[number] = wanted?.(bucket.keyOf(frame.subject)!) !== false && isValue(frame)
    if (hasValue[number]) receiver.message(frame, delivered)
  })

  const isKnown = (subject: string) => seen.find(Buffer.from(subject)) >= 0
  const source = {stream, subjects, headersOnly, state: info && toSequenceRange(info)}
  await withBucketErrors(bucket, readNewest(api, source, inner, isKnown, context))
  if (outdated.size > 0) throw createOutdatedError(bucket, [...outdated])
  return hasValue.reduce((count, isSet) => count + Number(isSet), 0)
}

function currentInfo(bucket: Bucket, {interrupt}: ReadContext) {
  const api = interrupt ? bucket.api.until(interrupt) : bucket.api
  return bucket.info && withBucketErrors(bucket, waitForLeader(api, bucket.info))
}

const createOutdatedError = ({name}: Bucket, keys: string[]) =>
  new CliError(
    `a replica of ${name} was catching up, so these keys are outdated or deleted: ${shortList(keys).join(', ')}`,
    {exitCode: ExitCode.Partial, hint: 'run the command again'},
  )

/** Replaces errors about a missing stream with errors about the bucket. */
export function withBucketErrors<T>(bucket: Bucket, reading: Promise<T>): Promise<T> {
  return reading.catch((error) => {
    if (isNotFound(error)) throw noBucket(KV, bucket.name, error)
    if (!(error instanceof NotFoundError)) throw error
    throw new NotFoundError(
      `the bucket ${bucket.name} was deleted while it was being read`,
      error.hint,
    )
  })
}

/**
 * The number of keys with a value; undefined without the permission to read them.
 *
 * @throws as scanKeys
 */
export const countKeys = (bucket: Bucket, reporter: Reporter): Promise<number | undefined> =>
  bucket.api.optional((api) =>
    scanKeys(
      {...bucket, api},
      {message() {}},
      {keys: [], headersOnly: true, withdraw() {}, reporter},
    ),
  )

/**
 * Reads all revisions of some keys (wildcards allowed; all if empty) in order, as they were when
 * the bucket was opened.
 *
 * @throws as readSlice; NotFoundError (3) if the bucket is deleted meanwhile
 */
export async function readRevisions(
  bucket: Bucket,
  keys: string[],
  receiver: Receiver,
  context: ReadContext,
) {
  const {api, stream} = bucket
  const info = await currentInfo(bucket, context)
  const {subjects} = keyFilter(bucket, keys)
  const end =
    info?.state.last_seq ??
    (await withBucketErrors(bucket, currentEnd(api, stream, context.reporter))).end
  if (end === 0) return
  const slice = {stream, subjects, start: {sequence: 1}, end, state: info && toSequenceRange(info)}
  await withBucketErrors(bucket, readSlice(api, slice, receiver, context))
}

/**
 * Reads all revisions of a key or pattern. The value of an entry is only valid during the call.
 *
 * @throws NotFoundError (3) if there are none; as readRevisions
 */
export async function readHistory(
  bucket: Bucket,
  key: string,
  {entry: show, reporter}: {entry: (entry: Entry) => void; reporter: Reporter},
): Promise<void> {
  let isFound = false
  const message: Receiver['message'] = (frame, delivered) => {
    const entry = frameEntry(bucket, frame, delivered)
    if (!entry) return
    isFound = true
    show(entry)
  }

  await readRevisions(bucket, [key], {message}, {reporter})
  if (!isFound) throw noKey(bucket, key)
}

/**
 * A large table costs little, because the operating system provides its memory only when it is
 * used.
 */
const INITIAL_SLOTS = 1 << 18
const MAX_LOAD = 0.6

/**
 * A set of keys that numbers them from 0 in the order in which they are added. It stores only a
 * fingerprint of 64 bits per key, 16 to 20 bytes in all. The probability that two of n keys are
 * confused is n²/2^65: 1 in 10^8 for 500,000 keys, 1 in 40,000 for 30 million. The seeds are
 * random, so that nobody can choose colliding keys.
 */
export class KeyIndex {
  size = 0
  private readonly seeds = [Math.random() * 2 ** 32, Math.random() * 2 ** 32]
  /** A hash table with open addressing: the number of a key plus 1, or 0. */
  private slots = new Int32Array(INITIAL_SLOTS)
  /** The halves of the fingerprints, by the numbers of the keys. */
  private first = new Uint32Array(INITIAL_SLOTS * MAX_LOAD)
  private second = new Uint32Array(INITIAL_SLOTS * MAX_LOAD)
  /** The fingerprint that was computed last. */
  private one = 0
  private two = 0

  /** Returns the number of a key, or -1 if it is missing. */
  find(bytes: Uint8Array, start = 0, end = bytes.length): number {
    return this.slots[this.slotOf(bytes, start, end)]! - 1
  }

  /** Adds a key and returns its number, or -1 if it already exists. */
  add(bytes: Uint8Array, start = 0, end = bytes.length): number {
    const slot = this.slotOf(bytes, start, end)
    if (this.slots[slot] !== 0) return -1

    const number = this.size++
    this.slots[slot] = number + 1
    this.first[number] = this.one
    this.second[number] = this.two
    if (this.size >= this.first.length) this.grow()
    return number
  }

  /** The slot of a key, or the free slot where it belongs. */
  private slotOf(bytes: Uint8Array, start: number, end: number): number {
    this.hash(bytes, start, end)
    const {slots, first, second, one, two} = this
    const mask = slots.length - 1
    for (let slot = one & mask; ; slot = (slot + 1) & mask) {
      const number = slots[slot]! - 1
      if (number < 0 || (first[number] === one && second[number] === two)) return slot
    }
  }

  /**
   * Computes two hashes of 32 bits, which are mixed with each other at the end (as in MurmurHash3).
   */
  private hash(bytes: Uint8Array, start: number, end: number): void {
    let one = this.seeds[0]! ^ (end - start)
    let two = this.seeds[1]!
    for (let i = start; i < end; i++) {
      const byte = bytes[i]!
      one = Math.imul(one ^ byte, 0x85ebca6b)
      one = (one << 13) | (one >>> 19)
      two = Math.imul(two ^ byte, 0xc2b2ae35)
      two = (two << 15) | (two >>> 17)
    }

    one = Math.imul(one ^ (one >>> 16), 0x85ebca6b) ^ Math.imul(two ^ (two >>> 13), 0xc2b2ae35)
    two = Math.imul(two ^ (two >>> 16), 0x85ebca6b) ^ Math.imul(one ^ (one >>> 13), 0xc2b2ae35)
    this.one = one >>> 0
    this.two = two >>> 0
  }

  private grow(): void {
    const length = 2 * this.slots.length
    const enlarge = (old: Uint32Array<ArrayBuffer>) => {
      const larger = new Uint32Array(length * MAX_LOAD)
      larger.set(old)
      return larger
    }

    this.first = enlarge(this.first)
    this.second = enlarge(this.second)
    this.slots = new Int32Array(length)

    const mask = length - 1
    for (let number = 0; number < this.size; number++) {
      let slot = this.first[number]! & mask
      while (this.slots[slot] !== 0) slot = (slot + 1) & mask
      this.slots[slot] = number + 1
    }
  }
}
