import {isUtf8} from 'node:buffer'
import {toUtf8} from '#core/base/decode-text.ts'
import {CliError} from '#core/base/errors.ts'
import {describeJsonError, MAX_DEPTH} from '#core/documents/json-file.ts'
import {formatNumber} from '#core/output/human.ts'
import {NOT_A_RECORD_HINT} from './decode-record.ts'
import {type Input, inputTooLarge} from './stdin.ts'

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
        throw this.invalid(`not a JSON object: ${describeJsonError(start)}`, NOT_A_RECORD_HINT)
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
    return `record ${formatNumber(this.count + 1)} of the input is`
  }
}
