import {isUtf8} from 'node:buffer'
import {fstatSync} from 'node:fs'
import {addAbortSignal} from 'node:stream'
import {decodeText, toUtf8} from '../base/decode-text.ts'
import {CliError, PAYLOAD_HINT} from '../base/errors.ts'
import {quote} from '../base/secrets.ts'
import {describeJsonError, MAX_DEPTH} from '../formats/json-file.ts'
import {type FileOptions, MAX_FILE_SIZE, readNamedBytes, tooLarge} from '../os/files.ts'
import {bytes, number} from '../output/human.ts'

/** Stdin, or chunks of a test. */
type Input = AsyncIterable<Uint8Array>

/**
 * Whether the body is read from stdin. This does not depend on whether stdin is a terminal or a
 * pipe, so that commands work the same in a `while read` loop.
 */
export const readsStdin = (body: string | undefined, forced: boolean | undefined): boolean =>
  forced === true || body === undefined || body === '-'

/** Opens stdin until `signal` is aborted. Nothing is read before this call. */
export function openStdin(signal?: AbortSignal): Input {
  // Node would treat a folder as empty input.
  if (fstatSync(0).isDirectory()) throw new CliError('stdin is a folder')
  return signal ? addAbortSignal(signal, process.stdin) : process.stdin
}

async function readAll(input: Input, limit: number, tooLarge: () => CliError): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of input) {
    size += chunk.length
    if (size > limit) throw tooLarge()
    chunks.push(chunk)
  }

  return Buffer.concat(chunks, size)
}

export const readBody = (input: Input, limit: number): Promise<Buffer> =>
  readAll(input, limit, () => inputTooLarge('the input is', limit))

/** Reads one body per line, without the newline. The lines of a chunk are returned together. */
export async function* readLines(input: Input, limit: number): AsyncGenerator<Buffer[]> {
  let begun: Uint8Array[] = []
  let size = 0
  let count = 0

  const take = () => {
    const line = Buffer.concat(begun, size)
    begun = []
    size = 0
    count++
    return line
  }

  for await (const chunk of input) {
    const lines: Buffer[] = []
    for (let from = 0; from < chunk.length; ) {
      const newline = chunk.indexOf(NEWLINE, from)
      const end = newline < 0 ? chunk.length : newline
      begun.push(chunk.subarray(from, end))
      size += end - from

      if (size > limit) {
        if (lines.length > 0) yield lines
        throw inputTooLarge(`line ${number(count + 1)} of the input is`, limit)
      }

      if (newline >= 0) lines.push(take())
      from = end + 1
    }
    if (lines.length > 0) yield lines
  }

  if (size > 0) yield [take()]
}

const NEWLINE = 0x0a
const QUOTE = 0x22
const BACKSLASH = 0x5c
const OPEN = 0x7b
const CLOSE = 0x7d
const OPEN_ARRAY = 0x5b
const CLOSE_ARRAY = 0x5d
const COMMA = 0x2c
const isSpace = (byte: number) => byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09

/**
 * Reads one text per JSON object: one per line, without separators, over several lines, or as items
 * of an array, in UTF-8 or UTF-16. It only finds the ends of the objects; the caller parses them.
 */
export async function* readObjects(input: Input, limit: number): AsyncGenerator<string[]> {
  let begun: Uint8Array[] = []
  let size = 0
  let depth = 0

  /** Number of open arrays in the current object. */
  let arrays = 0
  let isInArray = false
  let inString = false
  let escaped = false
  let count = 0
  const problem = (text: string) =>
    new CliError(`record ${number(count + 1)} of the input is ${text}`)

  const tooDeep = () => problem(`nested more than ${MAX_DEPTH} levels deep`)
  for await (const chunk of toUtf8(input)) {
    const objects: string[] = []
    let from = 0
    let fault: CliError | undefined

    for (let i = 0; i < chunk.length && !fault; i++) {
      const byte = chunk[i]!
      if (inString) {
        if (escaped) escaped = false
        else if (byte === BACKSLASH) escaped = true
        else if (byte === QUOTE) inString = false
      } else if (byte === OPEN) {
        if (depth++ === 0) from = i
        if (depth > MAX_DEPTH) fault = tooDeep()
      } else if (depth === 0) {
        if (isSpace(byte) || (isInArray && byte === COMMA)) continue
        if (byte === (isInArray ? CLOSE_ARRAY : OPEN_ARRAY) && (isInArray || count === 0)) {
          isInArray = !isInArray
          continue
        }
        const start = Buffer.from(chunk.subarray(i, i + 3)).toString('latin1')
        fault = problem(`not a JSON object: ${describeJsonError(start)}`)
      } else if (byte === OPEN_ARRAY) {
        if (++arrays > MAX_DEPTH) fault = tooDeep()
      } else if (byte === CLOSE_ARRAY) {
        arrays--
      } else if (byte === QUOTE) {
        inString = true
      } else if (byte === CLOSE && --depth === 0) {
        begun.push(chunk.subarray(from, i + 1))
        const object = Buffer.concat(begun)
        if (isUtf8(object)) objects.push(object.toString())
        else fault = problem('not valid UTF-8')

        begun = []
        size = 0
        arrays = 0
        count++
      }
    }

    if (objects.length > 0) yield objects
    if (fault) throw fault
    if (depth === 0) continue

    begun.push(chunk.subarray(from))
    size += chunk.length - from
    if (size > limit) throw inputTooLarge(`record ${number(count + 1)} of the input is`, limit)
  }

  if (depth > 0 || isInArray) throw problem('cut off')
}

const inputTooLarge = (what: string, limit: number): CliError =>
  new CliError(
    `${what} larger than ${number(limit)} bytes (${bytes(limit)}), the most that the server takes`,
    {
      hint: PAYLOAD_HINT,
    },
  )

type Options = FileOptions & {signal?: AbortSignal}

/** The name of a file, or `-`, in errors. */
export const inputName = (file: string): string => (file === '-' ? 'stdin' : quote(file))

/**
 * Reads a file of the command line; `-` is stdin.
 *
 * @throws CliError with the name of the file
 */
export async function readInputBytes(file: string, options: Options = {}): Promise<Buffer> {
  if (file !== '-') return readNamedBytes(file, options)
  const {signal, name = inputName(file), maxSize = MAX_FILE_SIZE} = options
  return readAll(openStdin(signal), maxSize, () => tooLarge(name, maxSize))
}

/** Reads text in UTF-8 or UTF-16, like readInputBytes. */
export const readInputText = async (file: string, options: Options = {}): Promise<string> =>
  decodeText(await readInputBytes(file, options), options.name ?? inputName(file))
