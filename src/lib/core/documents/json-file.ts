import {CliError} from '#core/base/errors.ts'
import {parseJson} from '#core/base/json.ts'

/**
 * Parses a JSON document named on the command line.
 *
 * @param name names it in errors
 * @throws CliError with the position and kind of the error
 */
export function parseJsonDocument(
  name: string,
  text: string,
  hint?: string,
  exitCode?: number,
): unknown {
  const createError = (problem: string) => new CliError(`${name} ${problem}`, {hint, exitCode})
  if (text.trim() === '') throw createError('is empty')
  // JSON.parse takes seconds for millions of levels.
  if (isTooDeep(text)) throw createError(`is not JSON: ${jsonProblem(text)}`)

  try {
    return parseJson(text)
  } catch {
    throw createError(`is not JSON: ${jsonProblem(text)}`)
  }
}

const SPACE = /[\t\n\r ]*/y
/** Inside a string: a limited run of plain characters, or one escape. */
const STRING_PART = /[^"\\\u0000-\u001f]{1,65536}|\\(?:["\\/bfnrt]|u[\dA-Fa-f]{4})/y
const SCALAR = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[Ee][+-]?\d+)?|true|false|null/y

/**
 * Finds the position where a text stops being JSON (RFC 8259), and whether a complete value
 * precedes it. Each `consume…` function advances `at` over what it accepts, and returns false if
 * that is missing or incomplete. Nothing is undone, so `at` ends at the error.
 */
function findEndOfValidJson(text: string): {at: number; isComplete: boolean} {
  let at = 0
  const consumeMatch = (pattern: RegExp) => {
    pattern.lastIndex = at
    const length = pattern.exec(text)?.[0].length
    at += length ?? 0
    return length !== undefined
  }

  /** Skips white space also if the sign does not follow. */
  const consumeSign = (wanted: string) => {
    consumeMatch(SPACE)
    const isFound = text[at] === wanted
    if (isFound) at++
    return isFound
  }

  const consumeString = () => {
    if (!consumeSign('"')) return false
    while (consumeMatch(STRING_PART)) {
      // The match has advanced `at`.
    }
    return text[at] === '"' && consumeSign('"')
  }

  /** The items of an array or object after its opening sign, with their commas. */
  const consumeItems = (closingSign: string, consumeItem: () => boolean) => {
    if (consumeSign(closingSign)) return true
    do {
      if (!consumeItem()) return false
    } while (consumeSign(','))
    return consumeSign(closingSign)
  }

  const consumeValue = (): boolean => {
    if (consumeSign('{')) {
      return consumeItems('}', () => consumeString() && consumeSign(':') && consumeValue())
    }
    if (consumeSign('[')) return consumeItems(']', consumeValue)
    // The attempts above have skipped the white space before the value.
    return text[at] === '"' ? consumeString() : consumeMatch(SCALAR)
  }

  const isComplete = consumeValue()
  if (isComplete) consumeMatch(SPACE)
  return {at, isComplete}
}

/**
 * Describes a JSON error with its position. It quotes at most one character, because the text may
 * be a secret.
 */
export function jsonProblem(text: string): string {
  if (isTooDeep(text)) return `it is nested more than ${MAX_DEPTH} levels deep`

  const {at, isComplete} = findEndOfValidJson(text)
  // Splitting would take gigabytes for a body of line breaks.
  let line = 1
  let lineStart = 0

  for (let i = 0; i < at; i++) {
    if (text[i] !== '\n') continue
    line++
    lineStart = i + 1
  }

  return `line ${line}, column ${at - lineStart + 1}: ${describeJsonError(text, at, isComplete)}`
}

/**
 * Describes the error at an offset.
 *
 * @param isComplete whether a complete document precedes it
 */
export function describeJsonError(text: string, at = 0, isComplete = false): string {
  const found = text[at]
  if (found === undefined) return 'the text ends unexpectedly'
  if (text.startsWith('```', at)) return 'remove the lines with ``` around the JSON'
  if (/^(\/[/*]|#)/.test(text.slice(at, at + 2))) {
    return 'remove the comment; JSON does not allow comments'
  }
  if (/[}\]]/.test(found) && /,\s*$/.test(text.slice(Math.max(0, at - 1000), at))) {
    return `remove the comma before the ${found}`
  }
  if (found === "'") return 'use double quotes'
  if (isComplete && /[{[]/.test(found)) return 'there is more than one JSON document'
  return `unexpected ${showCharacter(found)}`
}

/** A character in quotes, or its code point if it is not printable. */
const showCharacter = (character: string) =>
  /^[\x21-\x7e]/.test(character)
    ? JSON.stringify(character)
    : `U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`

/**
 * Parsers recurse for each level, and some take minutes for millions of them. Real documents have
 * far fewer.
 */
export const MAX_DEPTH = 200

const QUOTE = 0x22
const BACKSLASH = 0x5c

/**
 * Whether JSON has more than MAX_DEPTH levels of objects and arrays. For other text, the result may
 * be wrong.
 */
export function isTooDeep(json: string): boolean {
  let depth = 0
  for (let i = 0; i < json.length; i++) {
    const code = json.charCodeAt(i)
    if (code === QUOTE) {
      // Skips the string, whose brackets do not count.
      while (++i < json.length && json.charCodeAt(i) !== QUOTE) {
        if (json.charCodeAt(i) === BACKSLASH) i++
      }
    } else if ((code | 0x20) === 0x7b) {
      // { or [, which differ only in the bit 0x20
      if (++depth > MAX_DEPTH) return true
    } else if ((code | 0x20) === 0x7d) {
      // } or ]
      depth--
    }
  }
  return false
}
