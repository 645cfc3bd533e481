import {toTextOrBase64} from '#core/base/decode-text.ts'
import {NotFoundError} from '#core/base/errors.ts'
import type {Integer} from '#core/base/integers.ts'
import {toJson} from '#core/base/json.ts'
import {truncate} from '#core/base/text.ts'
import type {Printing} from '#core/codecs/printing.ts'
import {toStreamSummary} from '#core/jetstream/api/stream-state.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {localSecond, writeMessages} from '#core/jetstream/read/output.ts'
import type {Start} from '#core/jetstream/read/position.ts'
import {readSlice} from '#core/jetstream/read/reader.ts'
import type {ReadContext} from '#core/jetstream/read/slice.ts'
import {dateTime, formatNumber} from '#core/output/human.ts'
import {type Cell, renderTable} from '#core/output/layout/table.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {type Span, styled} from '#core/output/sanitize.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {
  type Entry,
  frameEntry,
  keyFilter,
  renderEntry,
  toJsonLine,
  toRecord,
  valueSize,
} from './entry.ts'
import {decodeEntry, formatEntry} from './print.ts'
import {scanKeys, withBucketErrors} from './scan.ts'

/** A row of `kv history`. Long values are shortened, so that they need little memory. */
export type HistoryRow = string[]

/** Characters that are shown of each end of a long value. */
const SHOWN_AT_EACH_END = 15

/** Characters that are shown of a value with --decode. */
const MAX_DECODED_LENGTH = 200

/** Shortens a text without splitting characters that consist of two UTF-16 units. */
function shorten(text: string): string {
  if (text.length <= 40) return text
  // A character has at most two units, so the rest of a long text need not be split.
  const start = [...text.slice(0, 2 * SHOWN_AT_EACH_END)].slice(0, SHOWN_AT_EACH_END)
  const end = [...text.slice(-2 * SHOWN_AT_EACH_END)].slice(-SHOWN_AT_EACH_END)
  return `${start.join('')}...${end.join('')}`
}

/** @param decoded the entry with its decoded value, which is shown as far as it fits */
export function historyRow(
  {key, revision, operation, marker, created, value}: Entry,
  decoded?: Entry,
): HistoryRow {
  return [
    key,
    String(revision),
    marker ? `${operation} (${marker})` : operation,
    dateTime(new Date(created)),
    formatNumber(value.length),
    decoded
      ? truncate(toTextOrBase64(decoded.value), MAX_DECODED_LENGTH)
      : shorten(toTextOrBase64(value)),
  ]
}

export function renderHistory(bucket: string, key: string, rows: HistoryRow[]): Span {
  const head = ['Key', 'Revision', 'Op', 'Created', 'Length', 'Value']
  return styled`${renderTable(`History for ${bucket} > ${key}`, head, rows, {shorten: ['Value'], drop: ['Length', 'Created']})}\n`
}

/**
 * Writes the newest value of each matching key to stdout.
 *
 * @throws NotFoundError (3) if no key matches; as scanKeys
 */
export async function writeValues(
  bucket: Bucket,
  pattern: string,
  printing: Printing,
  reporter: Reporter,
) {
  // `format` is the template of --format. Without one, `form` says whether to print JSON.
  const {form, format, decoder} = printing
  const output = new OutputStream()
  const message: Receiver['message'] = (frame, delivered) => {
    const entry = decodeEntry(frameEntry(bucket, frame, delivered)!, decoder)
    if (format) output.write(formatEntry(format, entry))
    else output.writeText(form === 'json' ? toJsonLine(entry) : `${renderEntry(entry)}\n`)
  }

  const options = {keys: [pattern], reporter}
  const count = await writeMessages(output, message, (receiver) =>
    scanKeys(bucket, receiver, options),
  )
  if (count === 0) throw new NotFoundError(`no key of bucket ${bucket.name} matches ${pattern}`)
  decoder?.finish()
}

type ListOptions = {keys: string[]; values: boolean; reporter: Reporter}

/**
 * Writes the names of keys to stdout, or JSON lines, and returns their number.
 *
 * @throws as scanKeys
 */
export function writeKeys(
  bucket: Bucket,
  {keys, json, values, reporter}: ListOptions & {json: boolean},
): Promise<number> {
  const output = new OutputStream()
  const prefixLength = Buffer.byteLength(bucket.prefix)
  const message: Receiver['message'] = json
    ? (frame, delivered) => {
        const {value, encoding, headers, hdrs, ...record} = toRecord(
          frameEntry(bucket, frame, delivered)!,
        )
        const body = values ? {value, encoding, headers, hdrs} : {}
        output.writeText(`${toJson({...record, size: valueSize(frame), ...body})}\n`)
      }
    : // The key is copied from the socket to the output without decoding.
      ({chunk, subjectStart, subjectEnd}) =>
        output.write(chunk, subjectStart + prefixLength, subjectEnd, true)

  const options = {keys, headersOnly: !(json && values), namesOnly: !json, reporter}
  return writeMessages(output, message, (receiver) => scanKeys(bucket, receiver, options))
}

/**
 * Renders a table of keys in the order in which they were set.
 *
 * @throws as scanKeys
 */
export async function renderKeys(bucket: Bucket, {keys, values, reporter}: ListOptions) {
  const rows = new Map<string, Cell[]>()
  const message: Receiver['message'] = (frame, delivered) => {
    const {key, revision, created, value} = frameEntry(bucket, frame, delivered)!
    // Only newest values are listed, so the delta to the newest one is always 0.
    const row = [key, localSecond(created), 0, String(revision)]
    rows.set(key, values ? [...row, toTextOrBase64(value)] : row)
  }

  // Called for a key that changes during the scan. If it has a new value, its row moves to the end.
  const withdraw = (key: string) => rows.delete(key)
  const count = await scanKeys(bucket, {message}, {keys, headersOnly: !values, withdraw, reporter})
  const head = ['Key', 'Created', 'Delta', 'Revision', ...(values ? ['Value'] : [])]
  const table = renderTable(`Contents for bucket '${bucket.name}'`, head, [...rows.values()], {
    shorten: ['Value'],
    preferredWidth: 32,
    drop: ['Delta', 'Created'],
    key: 'Key',
  })
  return {table, count}
}

const WATCH_STARTS = {
  newest: {lastPerSubject: true},
  history: {sequence: 1},
  updates: {new: true},
} satisfies Record<string, Start>

type WatchOptions = ReadContext & {
  keys: string[]
  /** Begin with the newest value of each key, all revisions, new changes only, or a revision. */
  from: 'newest' | 'history' | 'updates' | Integer
}

/**
 * Writes existing values to `output` with `show`, and then every change until interrupted. Nothing
 * is lost or repeated if the connection is lost.
 *
 * @throws as readSlice; NotFoundError (3) if the bucket is deleted
 */
export async function watchKeys(
  bucket: Bucket,
  output: OutputStream,
  show: (entry: Entry) => void,
  options: WatchOptions,
): Promise<void> {
  const {from, keys, reporter} = options
  const {api, stream, info} = bucket

  const {subjects, wanted} = keyFilter(bucket, keys)
  const message: Receiver['message'] = (frame, delivered) => {
    const entry = frameEntry(bucket, frame, delivered)
    if (entry && wanted?.(entry.key) !== false) show(entry)
  }

  const state = info && toStreamSummary(info)
  const start = typeof from === 'string' ? WATCH_STARTS[from] : {sequence: from}
  if (state && typeof from !== 'string' && from < state.firstSequence) {
    reporter.inform(
      `Revision ${from} is no longer stored: the oldest revision is ${state.firstSequence}`,
    )
  }

  const read = (receiver: Receiver) =>
    withBucketErrors(bucket, readSlice(api, {stream, subjects, start, state}, receiver, options))
  // With `follow`, the watch also ends if the reader of stdout exits while nothing is written.
  await writeMessages(output, message, read, {follow: true})
}
