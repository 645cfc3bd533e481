// The output of `kv ls`, and of `kv get` with a pattern.
import {toTextOrBase64} from '#core/base/decode-text.ts'
import {NotFoundError} from '#core/base/errors.ts'
import {toJson} from '#core/base/json.ts'
import type {Printing} from '#core/codecs/printing.ts'
import type {Bucket} from '#core/jetstream/bucket/keys.ts'
import {localSecond, writeMessages} from '#core/jetstream/read/output.ts'
import {type Cell, renderTable} from '#core/output/layout/table.ts'
import {OutputStream} from '#core/output/pipe/stream.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {Receiver} from '#core/wire/receiver.ts'
import {entryFromFrame, renderEntry, toJsonLine, toRecord, valueSize} from './entry.ts'
import {decodeEntry, formatEntry} from './print.ts'
import {scanKeys} from './scan.ts'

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
    const entry = decodeEntry(entryFromFrame(bucket, frame, delivered)!, decoder)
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
  const writeRecord: Receiver['message'] = (frame, delivered) => {
    const entry = entryFromFrame(bucket, frame, delivered)!
    const {value, encoding, headers, hdrs, ...record} = toRecord(entry)
    const body = values ? {value, encoding, headers, hdrs} : {}
    // Without `values`, the server omits the body, so the size in `record` is 0.
    output.writeText(`${toJson({...record, size: valueSize(frame), ...body})}\n`)
  }
  // The key is copied from the socket to the output without decoding. `true` appends a newline.
  const writeName: Receiver['message'] = ({chunk, subjectStart, subjectEnd}) =>
    output.write(chunk, subjectStart + prefixLength, subjectEnd, true)

  const message = json ? writeRecord : writeName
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
    const {key, revision, created, value} = entryFromFrame(bucket, frame, delivered)!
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
