// The JSON of a value can be far larger than its body, so a value is measured before it is printed.
import {toJsonWithBigInts} from '#core/base/json.ts'
import {bytes} from '#core/output/human.ts'
import {MAX_PRINTED} from './limits.ts'
import type {PlainObject} from './plain.ts'

/** The longest escape sequence: `\u0000`. */
const ESCAPE_LENGTH = 6

/**
 * The value that `countJsonKeys` has last counted. It is usually printed next, so
 * `measureAndCheckJson` takes its size from here instead of walking it again.
 */
let lastCounted: {value: unknown; size: JsonSize} | undefined

/**
 * Formats a decoded value as JSON of a limited size. It is on one line if it would be too large
 * with indentation.
 *
 * @throws Error if it is too large even then
 */
export function printJson(value: unknown, indent?: number): string {
  const {characters, lines, indentLevels, hasBigInt} = measureAndCheckJson(value)
  // Indentation adds a line break to each line, and `indent` spaces for each of its levels.
  const canIndent =
    indent !== undefined && characters + lines + indentLevels * indent <= MAX_PRINTED
  const step = canIndent ? ' '.repeat(indent) : ''
  if (hasBigInt) return toJsonWithBigInts(value, step.length)
  return step ? JSON.stringify(value, undefined, step) : JSON.stringify(value)
}

/**
 * Measures the texts and keys of a value. Numbers are left out, because they have other limits.
 *
 * @throws Error if its JSON would be too large
 */
export function measureAndCheckJson(value: unknown): JsonSize {
  let size =
    lastCounted && lastCounted.value === value ? lastCounted.size : new JsonSize(value, false)
  lastCounted = undefined
  // Counting escape sequences reads every character, so it is done only if they could matter.
  if (size.characters <= MAX_PRINTED && size.characters * ESCAPE_LENGTH > MAX_PRINTED) {
    size = new JsonSize(value, true)
  }

  if (size.characters > MAX_PRINTED) {
    throw new Error(`it has more than ${bytes(MAX_PRINTED)} as JSON`)
  }
  return size
}

/** The number of keys in all maps of a value. */
export function countJsonKeys(value: unknown): number {
  lastCounted = {value, size: new JsonSize(value, false)}
  return lastCounted.size.keys
}

/** The constructor walks a value, and adds up its size. */
class JsonSize {
  keys = 0
  /** The length of all texts and keys; as they are escaped in JSON if `countsEscapes` is true. */
  characters = 0
  lines = 0
  /** The sum of the levels of all lines. */
  indentLevels = 0
  hasBigInt = false
  private readonly countsEscapes: boolean

  constructor(value: unknown, countsEscapes: boolean) {
    this.countsEscapes = countsEscapes
    this.add(value, 0)
  }

  private add(value: unknown, level: number): void {
    if (typeof value === 'string') this.addText(value)
    else if (typeof value === 'bigint') this.hasBigInt = true
    else if (typeof value === 'object' && value !== null) this.addMembers(value, level + 1)
  }

  private addText(text: string): void {
    this.characters += this.countsEscapes ? measureEscaped(text) : text.length
  }

  private addMembers(value: object, level: number): void {
    // The closing bracket has a line, too.
    let lines = 1
    if (Array.isArray(value)) {
      lines += value.length
      for (let i = 0; i < value.length; i++) this.add(value[i], level)
    } else {
      for (const key in value) {
        lines++
        this.keys++
        this.addText(key)
        this.add((value as PlainObject)[key], level)
      }
    }

    this.lines += lines
    this.indentLevels += lines * level
  }
}

const SHORT_ESCAPES = new Set(Buffer.from('\b\t\n\f\r'))

function measureEscaped(text: string): number {
  let length = text.length
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code === 0x22 || code === 0x5c) length++
    else if (code < 0x20) length += SHORT_ESCAPES.has(code) ? 1 : ESCAPE_LENGTH - 1
  }
  return length
}
