import {toJsonWithBigInts} from '#core/base/json.ts'
import {bytes} from '#core/output/human.ts'
import {MAX_PRINTED} from './limits.ts'
import type {PlainObject} from './plain.ts'

/** The longest escape sequence: `\u0000`. */
const ESCAPE_LENGTH = 6

/**
 * Formats a decoded value as JSON of a limited size. It is on one line if it would be too large
 * with indentation.
 *
 * @throws Error if it is too large even then
 */
export function printJson(value: unknown, indent?: number): string {
  const {characters, lines, levels, hasBigInt} = checkPrintedSize(value)
  const canIndent = indent !== undefined && characters + lines + levels * indent <= MAX_PRINTED
  const step = canIndent ? ' '.repeat(indent) : ''
  if (hasBigInt) return toJsonWithBigInts(value, step.length)
  return step ? JSON.stringify(value, undefined, step) : JSON.stringify(value)
}

/**
 * @throws Error if the JSON of a value would be too large. Numbers are left out, because they have
 *   other limits.
 */
export function checkPrintedSize(value: unknown): Size {
  // Most values are so small that their texts need not be read.
  let size = counted && counted.value === value ? counted.size : new Size(value, false)
  counted = undefined
  if (size.characters <= MAX_PRINTED && size.characters * ESCAPE_LENGTH > MAX_PRINTED) {
    size = new Size(value, true)
  }

  if (size.characters > MAX_PRINTED) {
    throw new Error(`it has more than ${bytes(MAX_PRINTED)} as JSON`)
  }
  return size
}

/** A value whose keys were counted is usually printed next, so that one walk serves for both. */
let counted: {value: unknown; size: Size} | undefined

/** The number of keys in all maps of a value. */
export function countJsonKeys(value: unknown): number {
  counted = {value, size: new Size(value, false)}
  return counted.size.keys
}

class Size {
  keys = 0
  /** Of texts and keys. */
  characters = 0
  lines = 0
  /** The sum of the levels of all lines. */
  levels = 0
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
    this.levels += lines * level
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
