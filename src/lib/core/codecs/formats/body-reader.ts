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
  protected advance(length: number): number {
    if (length > this.remaining) throw truncated()
    this.at += length
    return this.at - length
  }

  protected readByte(): number {
    const byte = this.body[this.at++]
    if (byte === undefined) throw truncated()
    return byte
  }

  // Here and in `readBase64`, `advance` is evaluated first, so `this.at` is the end of the bytes.
  readBytes(length: number): Buffer {
    return this.body.subarray(this.advance(length), this.at)
  }

  protected readBase64(length: number): string {
    return this.body.toString('base64', this.advance(length), this.at)
  }

  protected readText(length: number): string {
    const start = this.advance(length)
    const text = this.body.toString('utf8', start, this.at)
    // toString replaces invalid bytes with this character.
    if (text.includes('\ufffd') && !isUtf8(this.body.subarray(start, this.at))) {
      throw new Error(`the text at byte ${start} is not UTF-8`)
    }
    return text
  }

  /** Counts towards MAX_VALUES. Call it before reading, so that a wrong count fails at once. */
  protected countValues(count: number): void {
    this.values += count
    if (this.values > MAX_VALUES) throw tooManyValues()
  }

  /** Like `countValues`, and also refuses more values than there are bytes left. */
  protected countNonEmptyValues(count: number): void {
    if (count > this.remaining) {
      throw new Error(
        `it declares ${counted(count, 'value')} in the last ${counted(this.remaining, 'byte')}`,
      )
    }
    this.countValues(count)
  }

  /** Counts a level of the printed JSON towards MAX_DEPTH, until `leaveLevel`. */
  protected enterLevel(): void {
    if (++this.depth > MAX_DEPTH) throw tooDeep()
  }

  protected leaveLevel(): void {
    this.depth--
  }

  /**
   * MessagePack and CBOR allow any value as the key of a map, but JSON only text. This reads a key
   * of another type, and returns its JSON as the text.
   *
   * @param isTime whether a key that is decoded to a string is a time. That gets no quotes, unlike
   *   the base64 of bytes
   */
  protected readNonTextKey(readValue: () => unknown, isTime: boolean): string {
    const isInOuterKey = this.isInKey
    this.isInKey = true
    const key = readValue()
    this.isInKey = isInOuterKey
    if (typeof key === 'string') return isTime ? key : printJson(key)
    if (typeof key !== 'object' || key === null) return String(key)

    // The JSON of a key inside of a key is escaped again, which doubles its backslashes each time.
    if (isInOuterKey) throw new Error('a key of a map has a list or map as a key')
    return printJson(key)
  }

  /**
   * Adds an entry, and counts its key. A repeated key replaces the earlier value, with a note.
   *
   * @param hasNonTextKeys makes a repeated key an error, because the two may be different keys
   *   that are printed alike, such as 1 and "1"
   */
  protected addEntry(map: PlainObject, key: string, value: unknown, hasNonTextKeys = false): void {
    this.countValues(1)
    if (Object.hasOwn(map, key)) {
      if (hasNonTextKeys) throw new Error('two keys of a map are the same as text')
      this.note(REPEATED_KEY)
    }
    setKey(map, key, value)
  }
}
