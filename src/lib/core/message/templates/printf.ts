// The function `printf` of templates, with the formats of Go.

import type {TemplateValue, ValueKind} from './functions.ts'

/** The limit of Go. */
const MAX_WIDTH = 1_000_000
/** `%-05.2d`: the groups are the flags, the width, the precision and the letter of the verb. */
const DIRECTIVE = /%([-+ 0]*)(\d*)(?:\.(\d*))?(.|$)/gsu

type Flags = {
  minus: boolean
  plus: boolean
  space: boolean
  zero: boolean
  precision: number | undefined
}
type Verb = {kinds: ValueKind[]; write: (value: TemplateValue, flags: Flags) => string}

const upper = (text: string) => text.toUpperCase()
const hex = (change: (digits: string) => string): Verb => ({
  kinds: ['number', 'text'],
  write: (value, flags) =>
    change(
      typeof value === 'string'
        ? Buffer.from(value).toString('hex')
        : digits(BigInt(value), 16, flags),
    ),
})

const DECIMAL: Verb = {kinds: ['number'], write: (value, flags) => digits(BigInt(value), 10, flags)}
const STRING: Verb = {
  kinds: ['text'],
  write: (value, {precision}) => [...String(value)].slice(0, precision).join(''),
}

/** Verbs of Go's fmt package (https://pkg.go.dev/fmt) for whole numbers and texts. */
const VERBS: Record<string, Verb> = {
  d: DECIMAL,
  x: hex((text) => text),
  X: hex(upper),
  s: STRING,
  t: {kinds: ['boolean'], write: String},
  q: {kinds: ['text'], write: (value) => quote(String(value))},
  v: {
    kinds: ['number', 'text', 'boolean', 'mixed'],
    write(value, flags) {
      if (typeof value === 'boolean') return String(value)
      return (typeof value === 'string' ? STRING : DECIMAL).write(value, flags)
    },
  },
}

/** The text around the verbs of a format, and the letter of the verb for each argument. */
export const splitFormat = (format: string) => ({
  text: format.replace(DIRECTIVE, ''),
  verbs: [...format.matchAll(DIRECTIVE)].map((match) => match[4]).filter((verb) => verb !== '%'),
})

/**
 * Compiles a format of Go's Printf for arguments of these kinds.
 *
 * @throws Error
 */
export function compileFormat(
  format: string,
  kinds: ValueKind[],
): (args: TemplateValue[]) => string {
  const parts: (string | ((args: TemplateValue[]) => string))[] = []
  let usedArguments = 0
  let literalStart = 0

  for (const match of format.matchAll(DIRECTIVE)) {
    const [directive, marks = '', width = '', precision, letter = ''] = match
    parts.push(format.slice(literalStart, match.index))
    literalStart = match.index + directive.length

    if (letter === '%') {
      parts.push('%')
      continue
    }

    const verb = Object.hasOwn(VERBS, letter) ? VERBS[letter] : undefined
    if (!verb) throw new Error(`printf has no ${directive}`)
    if (Math.max(Number(width), Number(precision ?? 0)) > MAX_WIDTH) {
      throw new Error(`printf: ${directive} is too wide`)
    }

    const at = usedArguments++
    const kind = kinds[at]
    if (!kind) throw new Error(`printf has no argument for ${directive}`)
    if (!verb.kinds.includes(kind)) throw new Error(`printf: ${directive} does not suit a ${kind}`)

    const flags: Flags = {
      minus: marks.includes('-'),
      plus: marks.includes('+'),
      space: marks.includes(' '),
      zero: marks.includes('0') && !marks.includes('-') && precision === undefined,
      precision: precision === undefined ? undefined : Number(precision),
    }
    parts.push((args) => pad(verb.write(args[at]!, flags), Number(width), kind, flags))
  }

  parts.push(format.slice(literalStart))
  if (usedArguments < kinds.length) {
    throw new Error(`printf has ${kinds.length} arguments, and its format takes ${usedArguments}`)
  }

  return (args) => parts.map((part) => (typeof part === 'string' ? part : part(args))).join('')
}

function digits(value: bigint, base: number, {plus, space, precision = 1}: Flags): string {
  const text = (value < 0n ? -value : value).toString(base).padStart(precision, '0')
  if (value < 0n) return `-${text}`
  if (plus) return `+${text}`
  return space ? ` ${text}` : text
}

function pad(text: string, width: number, kind: ValueKind, {minus, zero}: Flags): string {
  const missing = width - [...text].length
  if (missing <= 0) return text
  if (minus) return text + ' '.repeat(missing)
  const sign = zero && kind === 'number' && /^[-+ ]/.test(text) ? text.charAt(0) : ''
  return sign + (zero ? '0' : ' ').repeat(missing) + text.slice(sign.length)
}

const ESCAPES: Record<string, string> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '"': '\\"',
  '\\': '\\\\',
}

/** A text as a string of Go source. */
function quote(text: string): string {
  const quoted = text.replace(/["\\]|\p{C}|(?! )\p{Z}/gu, (character) => {
    const code = character.codePointAt(0)!
    if (ESCAPES[character]) return ESCAPES[character]
    if (code < 0x80) return `\\x${code.toString(16).padStart(2, '0')}`
    return code < 0x10000
      ? `\\u${code.toString(16).padStart(4, '0')}`
      : `\\U${code.toString(16).padStart(8, '0')}`
  })
  return `"${quoted}"`
}
