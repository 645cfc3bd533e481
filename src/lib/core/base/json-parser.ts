import {setKey} from './objects.ts'

export type ParserOptions = {
  parseNumber(text: string): unknown
  /** Without it, or if it returns, the last value counts. */
  onRepeatedKey?(key: string): void
  /** Called for each text and key with an escape sequence. */
  onEscapedText?(text: string): void
}

type Container = unknown[] | {[key: string]: unknown}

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
 * repeated keys. Like JSON.parse, it reads any number of levels. Use it through json.ts.
 */
export class JsonParser {
  private readonly json: string
  private readonly options: ParserOptions
  private readonly parseText: (quoted: string) => string
  /** The lists and objects that have not ended, from the outermost. */
  private readonly open: Container[] = []
  private at = 0

  /** @param parseText reads a text with escape sequences */
  constructor(json: string, options: ParserOptions, parseText: (quoted: string) => string) {
    this.json = json
    this.options = options
    this.parseText = parseText
  }

  parse(): unknown {
    const root = this.readValue()
    const {open} = this
    while (open.length > 0) this.readEntry(open[open.length - 1]!)
    return root
  }

  private readEntry(parent: Container): void {
    const next = this.peek()
    if (next === '}' || next === ']') {
      this.at++
      this.open.pop()
    } else if (Array.isArray(parent)) {
      parent.push(this.readValue())
    } else {
      const key = this.readText()
      const {onRepeatedKey} = this.options
      if (onRepeatedKey && Object.hasOwn(parent, key)) onRepeatedKey(key)
      setKey(parent, key, this.readValue())
    }
  }

  /** A list or object is returned before its entries are read. */
  private readValue(): unknown {
    switch (this.peek()) {
      case '{':
        return this.enter({})
      case '[':
        return this.enter([])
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

  private enter(container: Container): Container {
    this.at++
    this.open.push(container)
    return container
  }

  private readText(): string {
    const start = this.at
    this.at = findEndOfText(this.json, start) + 1
    const written = this.json.slice(start + 1, this.at - 1)
    if (!written.includes('\\')) return written

    const text = this.parseText(this.json.slice(start, this.at))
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
