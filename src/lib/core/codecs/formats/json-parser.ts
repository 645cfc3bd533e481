import {type PlainMap, setKey} from '../plain.ts'

type Options = {
  parseNumber(text: string): unknown
  onRepeatedKey(key: string): void
  /** Called for each text and key with an escape sequence. */
  onEscapedText?(text: string): void
}

const QUOTE = 0x22
const BACKSLASH = 0x5c

/** The position of the quote that ends the text at `start`, or the end of the JSON. */
export function findEndOfText(json: string, start: number): number {
  for (let end = json.indexOf('"', start + 1); end >= 0; end = json.indexOf('"', end + 1)) {
    let before = end - 1
    while (json.charCodeAt(before) === BACKSLASH) before--
    if ((end - before) % 2 === 1) return end
  }
  return json.length
}

/** The position after the number at `start`. */
export function findEndOfNumber(json: string, start: number): number {
  let end = start + 1
  while (isInNumber(json.charCodeAt(end))) end++
  return end
}

/** Digits, and `.`, `e`, `E`, `+`, `-`. */
const isInNumber = (code: number) =>
  (code >= 0x30 && code <= 0x39) ||
  code === 0x2e ||
  (code | 0x20) === 0x65 ||
  code === 0x2b ||
  code === 0x2d

/**
 * Parses JSON that is known to be valid, with what JSON.parse hides: the digits of numbers, and
 * repeated keys. lossless-json would lose the key `__proto__`, and needs 30 bytes of memory for
 * each character of a text.
 */
export class JsonParser {
  private readonly json: string
  private readonly options: Options
  private at = 0

  constructor(json: string, options: Options) {
    this.json = json
    this.options = options
  }

  readValue(): unknown {
    switch (this.peek()) {
      case '{':
        return this.readObject()
      case '[':
        return this.readArray()
      case '"':
        return this.readText()
      case 't':
        return this.readWord(true)
      case 'f':
        return this.readWord(false)
      case 'n':
        return this.readWord(null)
      default:
        return this.readNumber()
    }
  }

  /**
   * The next character after white space, commas and colons, which valid JSON has only in the right
   * places.
   */
  private peek(): string | undefined {
    for (; ; this.at++) {
      const code = this.json.charCodeAt(this.at)
      if (!(code < QUOTE || code === 0x2c || code === 0x3a)) return this.json[this.at]
    }
  }

  private readObject(): PlainMap {
    const object: PlainMap = {}
    this.at++
    while (this.peek() !== '}') {
      const key = this.readText()
      if (Object.hasOwn(object, key)) this.options.onRepeatedKey(key)
      setKey(object, key, this.readValue())
    }

    this.at++
    return object
  }

  private readArray(): unknown[] {
    const array: unknown[] = []
    this.at++
    while (this.peek() !== ']') array.push(this.readValue())
    this.at++
    return array
  }

  private readText(): string {
    const start = this.at
    this.at = findEndOfText(this.json, start) + 1
    const written = this.json.slice(start + 1, this.at - 1)
    if (!written.includes('\\')) return written

    const text: string = JSON.parse(this.json.slice(start, this.at))
    this.options.onEscapedText?.(text)
    return text
  }

  private readWord(value: boolean | null): boolean | null {
    this.at += String(value).length
    return value
  }

  private readNumber(): unknown {
    const start = this.at
    this.at = findEndOfNumber(this.json, start)
    return this.options.parseNumber(this.json.slice(start, this.at))
  }
}
