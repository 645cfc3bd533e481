import {isUtf8} from 'node:buffer'
import {setKey} from '#core/base/objects.ts'
import {counted} from '#core/output/human.ts'
import {MAX_DEPTH, MAX_VALUES, tooDeep, tooManyValues} from '../limits.ts'
import {type PlainObject, REPEATED_KEY} from '../plain.ts'
import {printJson} from '../print-json.ts'

const truncated = () => new Error('it ends too early')

/** The base of the readers of binary formats: it keeps the position, and enforces the limits. */
export class BodyReader {
  protected body: Buffer
  protected at = 0
  protected readonly note: (text: string) => void
  private values = 0
  private depth = 0
  private isInKey = false

  constructor(body: Buffer, note: (text: string) => void = () => {}) {
    this.body = body
    this.note = note
  }

  get remaining(): number {
    return this.body.length - this.at
  }

  /** @throws Error if the body has more bytes */
  finish(): void {
    if (this.remaining > 0) {
      throw new Error(`it has ${counted(this.remaining, 'byte')} after its value`)
    }
  }

  /** Moves over bytes, and returns the position of the first. */
  protected take(length: number): number {
    if (length > this.remaining) throw truncated()
    this.at += length
    return this.at - length
  }

  protected readByte(): number {
    const byte = this.body[this.at++]
    if (byte === undefined) throw truncated()
    return byte
  }

  readBytes(length: number): Buffer {
    return this.body.subarray(this.take(length), this.at)
  }

  protected readBase64(length: number): string {
    return this.body.toString('base64', this.take(length), this.at)
  }

  protected readText(length: number): string {
    const start = this.take(length)
    const text = this.body.toString('utf8', start, this.at)
    // toString replaces invalid bytes with this character.
    if (text.includes('\ufffd') && !isUtf8(this.body.subarray(start, this.at))) {
      throw new Error(`the text at byte ${start} is not UTF-8`)
    }
    return text
  }

  /** To be called before values are read, so that a wrong count is refused at once. */
  protected countValues(count: number): void {
    this.values += count
    if (this.values > MAX_VALUES) throw tooManyValues()
  }

  /** Like countValues, for values that need at least a byte each. */
  protected expectValues(count: number): void {
    if (count > this.remaining) {
      throw new Error(
        `it declares ${counted(count, 'value')} in the last ${counted(this.remaining, 'byte')}`,
      )
    }
    this.countValues(count)
  }

  protected enter(): void {
    if (++this.depth > MAX_DEPTH) throw tooDeep()
  }

  protected leave(): void {
    this.depth--
  }

  /**
   * Reads a key that is no text, and returns its JSON.
   *
   * @param isBare whether a text needs no quotes
   */
  protected readOtherKey(readValue: () => unknown, isBare: boolean): string {
    const wasInKey = this.isInKey
    this.isInKey = true
    const key = readValue()
    this.isInKey = wasInKey
    if (typeof key === 'string') return isBare ? key : printJson(key)
    if (typeof key !== 'object' || key === null) return String(key)

    // Each further level would double the number of backslashes.
    if (wasInKey) throw new Error('a key of a map has a list or map as a key')
    return printJson(key)
  }

  /**
   * Adds an entry, and counts its key.
   *
   * @param hasOtherKeys whether the map has keys that were no text, such as 1, which is printed
   *   like "1"
   */
  protected addEntry(map: PlainObject, key: string, value: unknown, hasOtherKeys = false): void {
    this.countValues(1)
    if (Object.hasOwn(map, key)) {
      if (hasOtherKeys) throw new Error('two keys of a map are the same as text')
      this.note(REPEATED_KEY)
    }
    setKey(map, key, value)
  }
}
