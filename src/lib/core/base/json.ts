// The only reader of JSON from outside. It avoids two problems of JSON.parse. `parseJson` uses the
// slower JsonParser only for a text that has one of them:
// - Whole numbers above 2^53 are rounded, but the server's sequences and limits have 64 bits.
// - Bun, the runtime of the executable, allocates up to 12 KB for an object with a key such as
//   "999". Such keys and objects are called costly: a small text with many could exhaust memory.
import {parseInteger} from './integers.ts'
import {JsonParser, type ParserOptions} from './json-parser.ts'

/** An object as it was sent, including fields that are unknown here. */
export type Json = {[field: string]: unknown}

/** Numbers with this many digits may lose precision. */
const LONG_NUMBERS = /\d{16,}/g

const isDigit = (code: number) => code >= 48 && code <= 57

/**
 * Whether LONG_NUMBERS matches, but much faster. It examines only every 16th character until it
 * finds a digit, because 16 digits in a row cannot fit between two of these characters. The 15 and
 * 16 here follow from that pattern.
 */
function hasLongNumber(text: string): boolean {
  for (let i = 15; i < text.length; i += 16) {
    if (!isDigit(text.charCodeAt(i))) continue
    let first = i
    let last = i
    while (isDigit(text.charCodeAt(first - 1))) first--
    while (isDigit(text.charCodeAt(last + 1))) last++
    if (last - first >= 15) return true
  }
  return false
}

/** The opening quote of a costly key: "10" to "999", whose digits may be escaped. */
const COSTLY_KEYS = /"(?=(?:\d|\\u003\d){2,3}"\s*:)/g
/** The end of any key that may be costly. This search is three times as fast. */
const DIGIT_IN_KEY = /\d"\s*:/

/** A few such objects are common, and need no more memory than other JSON of that size can. */
const CHARACTERS_PER_COSTLY_OBJECT = 256
const MAX_COSTLY_OBJECTS = 1000

/**
 * How long the caller holds a parsed value. Pass `brief` if it is dropped before the next text is
 * parsed. Then even a short text may have MAX_COSTLY_OBJECTS (12 MB), so that most messages need no
 * search for costly keys. For `kept` values, which add up, the limit depends on the size.
 */
type Lifetime = 'kept' | 'brief'

/** Whether JSON.parse may need far more memory than the size of a text explains. */
export function isCostly(text: string, lifetime: Lifetime = 'kept'): boolean {
  const allowedBySize = lifetime === 'kept' ? text.length / CHARACTERS_PER_COSTLY_OBJECT : Infinity
  const allowedObjects = Math.min(allowedBySize, MAX_COSTLY_OBJECTS)
  // Each test is slower and more exact than the one before it.
  return (
    hasMoreBraces(text, allowedObjects) &&
    DIGIT_IN_KEY.test(text) &&
    hasMoreCostlyKeys(text, allowedObjects)
  )
}

function hasMoreBraces(text: string, limit: number): boolean {
  if (text.length <= limit) return false
  let count = 0
  for (let at = text.indexOf('{'); at >= 0; at = text.indexOf('{', at + 1)) {
    if (++count > limit) return true
  }
  return false
}

function hasMoreCostlyKeys(text: string, limit: number): boolean {
  let count = 0
  for (const _ of text.matchAll(COSTLY_KEYS)) if (++count > limit) return true
  return false
}

/**
 * Parses JSON with a choice of how numbers and repeated keys are read. It is several times as slow
 * as JSON.parse.
 *
 * @throws SyntaxError for invalid JSON, before any option is called
 */
export function parseJsonWith(text: string, options: ParserOptions): unknown {
  // JSON.parse is called only for its SyntaxError. A `k` before each costly key makes that cheap.
  JSON.parse(DIGIT_IN_KEY.test(text) ? text.replace(COSTLY_KEYS, '"k') : text)
  return new JsonParser(text, options, JSON.parse).parse()
}

/**
 * Returns the same as JSON.parse, so large whole numbers are rounded.
 *
 * @throws SyntaxError for invalid JSON
 */
export function parsePlainJson(text: string, lifetime?: Lifetime): unknown {
  return isCostly(text, lifetime) ? parseJsonWith(text, {parseNumber: Number}) : JSON.parse(text)
}

/**
 * Parses JSON like JSON.parse, but keeps large whole numbers exact as bigints (see Integer). Texts
 * without them are parsed at the speed of JSON.parse.
 *
 * @throws SyntaxError for invalid JSON
 */
export function parseJson(text: string, lifetime?: Lifetime): unknown {
  const isExact = (digits: string) => typeof parseInteger(digits) === 'number'
  if (!hasLongNumber(text) || text.match(LONG_NUMBERS)!.every(isExact)) {
    return parsePlainJson(text, lifetime)
  }
  return parseJsonWith(text, {parseNumber: (number) => parseInteger(number) ?? Number(number)})
}

/** Parses JSON; undefined if it is not valid. */
export function tryJson(text: string, lifetime?: Lifetime): unknown {
  try {
    return parseJson(text, lifetime)
  } catch {
    return undefined
  }
}

/** Like JSON.stringify, but writes bigints as numbers. */
export function toJson(value: unknown, indent?: number): string {
  try {
    return JSON.stringify(value, undefined, indent)
  } catch (error) {
    // The value contains a bigint. Looking for them at once would take five times as long.
    if (!(error instanceof TypeError)) throw error
    return toJsonWithBigInts(value, indent)
  }
}

/** Like toJson, and faster for a value that is known to have a bigint. */
export function toJsonWithBigInts(value: unknown, indent?: number): string {
  return JSON.stringify(value, writeBigInt, indent)
}

const writeBigInt = (_key: string, value: unknown) =>
  typeof value === 'bigint' ? JSON.rawJSON(String(value)) : value

export function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
