// `kv import` reads one JSON object for each entry, as `kv export` writes them. An object from
// `kv get --json --decode` also has a readable form of its value, in the field `decoded`. That
// field is not imported, so it is an error if the user has edited it instead of `value`.
import {isUtf8} from 'node:buffer'
import {toUtf8} from '#core/base/decode-text.ts'
import {CliError, ExitCode} from '#core/base/errors.ts'
import {parseJson} from '#core/base/json.ts'
import {getServerInfo} from '#core/connection/settings/servers.ts'
import {type Bucket, type KeyOperation, operationHeaders} from '#core/jetstream/bucket/keys.ts'
import type {DecodedCheck} from '#core/message/composer.ts'
import {decodeRecordBody, parseObject, readHeaders} from '#core/message/decode-record.ts'
import type {HeaderList} from '#core/message/headers.ts'
import {readObjects} from '#core/message/read-objects.ts'
import {readLines} from '#core/message/stdin.ts'
import {checkSubject} from '#core/message/subject.ts'
import {formatNumber} from '#core/output/human.ts'
import type {Reporter} from '#core/output/reporter.ts'
import {isEntryHeader} from './entry.ts'

export type NewEntry = {key: string; operation: KeyOperation; value: Buffer; headers: HeaderList}

const LINE_FORMAT =
  'each line needs one entry, such as {"key":"theme","value":"dark"}; `jq -c .` converts indented JSON, and `jq -c ".[]"` an array'

/**
 * Reads a line of an export, or of another program: `key` and `value` are enough. Keys that only
 * other clients can write are accepted, so that copies are complete.
 *
 * @throws CliError that describes the problem
 */
export function parseEntry(line: string): NewEntry {
  const {
    key,
    operation = 'PUT',
    value,
    encoding,
    headers,
    hdrs,
  } = parseObject(line, LINE_FORMAT) as Record<string, unknown>
  if (typeof key !== 'string') {
    throw new CliError(key === undefined ? '"key" is missing' : '"key" is not a string', {
      hint: LINE_FORMAT,
    })
  }

  checkSubject(key, 'key')
  if (operation !== 'PUT' && operation !== 'DELETE' && operation !== 'PURGE') {
    throw new CliError('"operation" must be "PUT", "DELETE" or "PURGE"')
  }

  // `hdrs` is the header block in base64, for headers that JSON cannot represent exactly.
  const entryHeaders = (readHeaders(headers, hdrs) ?? []).filter(isEntryHeader)
  if (operation !== 'PUT') return {key, operation, value: Buffer.alloc(0), headers: entryHeaders}
  if (value === undefined) throw new CliError('"value" is missing')
  return {key, operation, value: decodeRecordBody('value', value, encoding), headers: entryHeaders}
}

export const createEntryHeaders = ({operation, headers}: NewEntry): HeaderList => [
  ...operationHeaders(operation),
  ...headers,
]

/**
 * The lines of an input in UTF-8, in batches and not yet parsed. In a JSON array, each object
 * counts as a line.
 *
 * @param fromLine earlier lines are yielded too, but their `decoded` is not checked
 * @throws CliError for a line that is too long, or whose `decoded` was edited
 */
export async function* readLineBatches(
  bucket: Bucket,
  input: AsyncIterable<Uint8Array>,
  fromLine: number,
  reporter: Reporter,
): AsyncGenerator<Buffer[]> {
  let linesToSkip = fromLine - 1
  let checkUnedited: DecodedCheck | undefined
  for await (const lines of splitInput(bucket, input)) {
    const linesToCheck = linesToSkip > 0 ? lines.slice(linesToSkip) : lines
    linesToSkip -= lines.length

    // The check has to load the codecs, which few inputs need. It runs here, so that the callers
    // can parse each line without an `await`.
    for (const line of linesToCheck.filter((one) => one.includes('"decoded"'))) {
      checkUnedited ??= await (await import('#core/codecs/edited.ts')).openDecodedCheck(
        {},
        EDIT_HINT,
        reporter,
      )
      checkDecoded(bucket, line.toString(), checkUnedited)
    }
    yield lines
  }
}

const EDIT_HINT = 'to store "decoded", use nats kv put --encode FORMAT'

/**
 * Lets `checkUnedited` decode `value` again, and compare the result with `decoded`.
 *
 * @throws CliError if only `decoded` was edited
 */
function checkDecoded({name}: Bucket, line: string, checkUnedited: DecodedCheck): void {
  let entry: NewEntry
  try {
    entry = parseEntry(line)
  } catch {
    // The import reports this line when it gets there.
    return
  }

  const {decoded} = parseJson(line) as {decoded?: unknown}
  try {
    if (decoded !== undefined) {
      checkUnedited(
        {subject: `$KV.${name}.${entry.key}`, headers: entry.headers, data: entry.value},
        decoded,
      )
    }
  } catch (error) {
    if (error instanceof CliError) error.message = `key ${entry.key}: ${error.message}`
    throw error
  }
}

async function* splitInput(
  bucket: Bucket,
  input: AsyncIterable<Uint8Array>,
): AsyncGenerator<Buffer[]> {
  // JSON needs up to six characters for a byte, plus the names of the members.
  const maxLength = 6 * getServerInfo(bucket.api.connection).max_payload + 64 * 1024
  const {firstCharacter, wholeInput} = await peekFirstCharacter(toUtf8(input))

  if (firstCharacter !== '[') {
    yield* readLines(wholeInput, maxLength)
  } else {
    for await (const texts of readObjects(wholeInput, maxLength)) {
      yield texts.map((text) => Buffer.from(text))
    }
  }
}

/** The first character that is not white space, or '', and the input with nothing consumed. */
async function peekFirstCharacter(chunks: AsyncGenerator<Uint8Array>) {
  const peeked: Uint8Array[] = []
  let firstCharacter = ''

  while (firstCharacter === '') {
    const {value, done} = await chunks.next()
    if (done) break
    peeked.push(value)
    firstCharacter = Buffer.from(value).toString('latin1').trimStart().slice(0, 1)
  }

  const wholeInput = (async function* () {
    yield* peeked
    yield* chunks
  })()
  return {firstCharacter, wholeInput}
}

/**
 * Like `parseEntry`, for a line that may not be valid UTF-8.
 *
 * @throws CliError that describes the problem
 */
export function parseEntryBytes(line: Buffer): NewEntry {
  if (!isUtf8(line)) throw new CliError('it is not valid UTF-8', {hint: 'save the file as UTF-8'})
  return parseEntry(line.toString())
}

/**
 * Checks a whole input without storing anything, and returns the number of entries.
 *
 * @throws CliError (2) with the invalid line
 */
export async function checkEntries(
  bucket: Bucket,
  input: AsyncIterable<Uint8Array>,
  fromLine: number,
  reporter: Reporter,
  onEntry: (entry: NewEntry) => void,
) {
  let lineNumber = 0
  let entryCount = 0
  for await (const lines of readLineBatches(bucket, input, fromLine, reporter)) {
    for (const bytes of lines) {
      lineNumber++
      if (lineNumber < fromLine || isBlank(bytes)) continue

      entryCount++
      let entry: NewEntry
      try {
        entry = parseEntryBytes(bytes)
      } catch (error) {
        if (!(error instanceof CliError)) throw error
        throw new CliError(`line ${formatNumber(lineNumber)}: ${error.message}`, {
          exitCode: ExitCode.Usage,
          hint: error.hint,
        })
      }
      onEntry(entry)
    }
  }

  return entryCount
}

const SPACE = 0x20

/** Tests the first byte first, so that ordinary lines are not decoded. */
export const isBlank = (line: Buffer) =>
  line.length === 0 || (line[0]! <= SPACE && line.toString().trim() === '')

export const countedEntries = (count: number): string =>
  count === 1 ? '1 entry' : `${formatNumber(count)} entries`
