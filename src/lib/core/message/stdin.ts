import {isUtf8} from 'node:buffer'
import {fstatSync} from 'node:fs'
import {followsGoClient} from '#core/base/compat.ts'
import {decodeText, toUtf8} from '#core/base/decode-text.ts'
import {CliError, PAYLOAD_HINT} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {describeJsonError, MAX_DEPTH} from '#core/documents/json-file.ts'
import {type FileOptions, MAX_FILE_SIZE, readNamedBytes, tooLarge} from '#core/os/files.ts'
import {bytes, number} from '#core/output/human.ts'
import {NO_RECORD} from './decode-record.ts'

/** Stdin, or chunks of a test. */
type Input = AsyncIterable<Uint8Array>

/**
 * Whether the body is read from stdin. This does not depend on whether stdin is a terminal or a
 * pipe, so that commands work the same in a `while read` loop.
 */
export const readsStdin = (body: string | undefined, forced: boolean | undefined): boolean =>
  body === undefined || body === '-' || (forced === true && !(body && followsGoClient()))

/** Opens stdin until `signal` is aborted. Nothing is read before this call. */
export function openStdin(signal?: AbortSignal): Input {
  // Node would treat a folder as empty input.
  if (fstatSync(0).isDirectory()) throw new CliError('stdin is a folder')
  const {addAbortSignal} = process.getBuiltinModule('node:stream')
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
  readAll(input, limit, () => inputTooLarge('the input is', limit, 'maximum payload'))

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
  const scanner = new ObjectScanner(limit)
  for await (const chunk of toUtf8(input)) {
    const objects: string[] = []
    try {
      scanner.scan(chunk, objects)
    } finally {
      // The objects before an error are valid.
      if (objects.length > 0) yield objects
    }
  }

  scanner.end()
}

/** Finds JSON objects in chunks of UTF-8. An object may span several chunks. */
class ObjectScanner {
  private readonly limit: number
  /** Number of complete objects. */
  private count = 0
  /** Whether the objects are items of an array that is still open. */
  private isInList = false

  /** The parts of the current object that earlier chunks had, and their total size. */
  private parts: Uint8Array[] = []
  private size = 0
  private openObjects = 0
  private openArrays = 0
  private isInString = false
  private isEscaped = false

  constructor(limit: number) {
    this.limit = limit
  }

  /**
   * Adds the objects that end in a chunk to `objects`.
   *
   * @throws CliError
   */
  scan(chunk: Uint8Array, objects: string[]): void {
    let at = 0
    while (at < chunk.length) {
      const from = this.openObjects > 0 ? at : this.findStart(chunk, at)
      if (from < 0) return

      at = this.findEnd(chunk, from)
      if (at < 0) {
        this.keepPart(chunk.subarray(from))
        return
      }

      objects.push(this.takeObject(chunk.subarray(from, at)))
    }
  }

  /** @throws CliError if the input ends in an object or array */
  end(): void {
    if (this.openObjects > 0 || this.isInList) throw this.invalid('cut off')
  }

  /** The position of the next object, or -1 if the chunk has none. */
  private findStart(chunk: Uint8Array, from: number): number {
    for (let at = from; at < chunk.length; at++) {
      const byte = chunk[at]!
      if (byte === OPEN) return at
      if (isSpace(byte) || (this.isInList && byte === COMMA)) continue

      if (this.isInList && byte === CLOSE_ARRAY) {
        this.isInList = false
      } else if (!this.isInList && byte === OPEN_ARRAY && this.count === 0) {
        this.isInList = true
      } else {
        const start = Buffer.from(chunk.subarray(at, at + 3)).toString('latin1')
        throw this.invalid(`not a JSON object: ${describeJsonError(start)}`, NO_RECORD)
      }
    }

    return -1
  }

  /** The position after the current object, or -1 if it continues in the next chunk. */
  private findEnd(chunk: Uint8Array, from: number): number {
    let at = this.isInString ? this.skipString(chunk, from) : from
    while (at < chunk.length) {
      switch (chunk[at++]) {
        case QUOTE:
          at = this.skipString(chunk, at)
          break
        case OPEN:
          this.checkDepth(++this.openObjects)
          break
        case CLOSE:
          if (--this.openObjects === 0) return at
          break
        case OPEN_ARRAY:
          this.checkDepth(++this.openArrays)
          break
        case CLOSE_ARRAY:
          this.openArrays--
          break
      }
    }

    return -1
  }

  /** The position after the closing quote, or the end of the chunk if the string continues. */
  private skipString(chunk: Uint8Array, from: number): number {
    let at = this.isEscaped ? from + 1 : from
    let isClosed = false
    while (!isClosed && at < chunk.length) {
      const byte = chunk[at]
      isClosed = byte === QUOTE
      at += byte === BACKSLASH ? 2 : 1
    }

    this.isInString = !isClosed
    // A backslash at the end of the chunk escapes the first byte of the next one.
    this.isEscaped = at > chunk.length
    return Math.min(at, chunk.length)
  }

  private keepPart(part: Uint8Array): void {
    this.parts.push(part)
    this.size += part.length
    if (this.size > this.limit) throw inputTooLarge(this.errorPrefix(), this.limit)
  }

  private takeObject(lastPart: Uint8Array): string {
    this.parts.push(lastPart)
    const object = Buffer.concat(this.parts)
    if (!isUtf8(object)) throw this.invalid('not valid UTF-8')

    this.parts = []
    this.size = 0
    this.openArrays = 0
    this.count++
    return object.toString()
  }

  private checkDepth(depth: number): void {
    if (depth > MAX_DEPTH) throw this.invalid(`nested more than ${MAX_DEPTH} levels deep`)
  }

  private invalid(problem: string, hint?: string): CliError {
    return new CliError(`${this.errorPrefix()} ${problem}`, {hint})
  }

  private errorPrefix(): string {
    return `record ${number(this.count + 1)} of the input is`
  }
}

const inputTooLarge = (what: string, limit: number, limitName = 'maximum'): CliError =>
  new CliError(`${what} larger than the ${limitName} of ${number(limit)} bytes (${bytes(limit)})`, {
    hint: PAYLOAD_HINT,
  })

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
