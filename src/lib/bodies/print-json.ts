import {bytes} from '../output/human.ts'
import {MAX_PRINTED} from './limits.ts'
import type {PlainMap} from './plain.ts'

/** The longest escape sequence: `\u0000`. */
const ESCAPE_LENGTH = 6

/**
 * Formats a decoded value as JSON of a limited size. It is on one line if it would be too large with indentation.
 *
 * @throws Error if it is too large even then
 */
export function printJson(value: unknown, indent?: number): string {
  const {characters, lines, levels, hasBigInt} = checkPrintedSize(value)
  const canIndent = indent !== undefined && characters + lines + levels * indent <= MAX_PRINTED
  const step = canIndent ? ' '.repeat(indent) : ''
  return hasBigInt ? stringify(value, step, step ? '\n' : '') : JSON.stringify(value, undefined, step)
}

/**
 * Like JSON.stringify, with bigints. toJson would print a map with the key `isLosslessNumber` as `[object Object]`.
 *
 * @param outer the line break and indentation of the value
 */
function stringify(value: unknown, step: string, outer: string): string {
  if (typeof value === 'bigint') return String(value)
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null'

  const inner = outer + step
  const isArray = Array.isArray(value)
  const colon = step ? ': ' : ':'
  let text = ''
  for (const [key, member] of isArray ? value.entries() : Object.entries(value)) {
    if (member === undefined && !isArray) continue
    const label = isArray ? '' : JSON.stringify(key) + colon
    text += (text ? ',' : '') + inner + label + stringify(member, step, inner)
  }
  if (text) text += outer
  return isArray ? `[${text}]` : `{${text}}`
}

/** @throws Error if the JSON of a value would be too large. Numbers are left out, because they have other limits. */
export function checkPrintedSize(value: unknown): Size {
  // Most values are so small that their texts need not be read.
  let size = new Size(value, (text) => text.length)
  if (size.characters <= MAX_PRINTED && size.characters * ESCAPE_LENGTH > MAX_PRINTED) {
    size = new Size(value, measureEscaped)
  }

  if (size.characters > MAX_PRINTED) throw new Error(`it has more than ${bytes(MAX_PRINTED)} as JSON`)
  return size
}

class Size {
  /** Of texts and keys. */
  characters = 0
  lines = 0
  /** The sum of the levels of all lines. */
  levels = 0
  hasBigInt = false
  private readonly measure: (text: string) => number

  constructor(value: unknown, measure: (text: string) => number) {
    this.measure = measure
    this.add(value, 0)
  }

  private add(value: unknown, level: number): void {
    this.lines++
    this.levels += level
    if (typeof value === 'bigint') this.hasBigInt = true
    if (typeof value === 'string') this.characters += this.measure(value)
    if (typeof value !== 'object' || value === null) return

    // The line with the closing bracket.
    this.lines++
    this.levels += level
    if (Array.isArray(value)) {
      for (const item of value) this.add(item, level + 1)
      return
    }
    for (const key in value) {
      this.characters += this.measure(key)
      this.add((value as PlainMap)[key], level + 1)
    }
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
