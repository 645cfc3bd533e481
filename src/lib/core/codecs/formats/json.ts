import {decodeText} from '#core/base/decode-text.ts'
import {parseJsonWith, parsePlainJson, toJson} from '#core/base/json.ts'
import {findEndOfNumber, findEndOfText} from '#core/base/json-parser.ts'
import {jsonProblem} from '#core/documents/json-file.ts'
import type {Codec} from '../codec.ts'
import {MAX_DEPTH, MAX_VALUES, tooDeep, tooManyValues} from '../limits.ts'
import {REPEATED_KEY, toPlainInteger} from '../plain.ts'
import {countJsonKeys} from '../print-json.ts'
import {Decimal} from './decimal.ts'
import {isKnownToFitDouble, toWholeNumber} from './json-numbers.ts'

export const json: Codec = {
  name: 'json',
  decode(body, note) {
    const text = readText(body)
    const {keys, allFitDoubles} = scanAndCheckLimits(text)
    try {
      if (allFitDoubles) {
        // This is several times as fast, but drops repeated keys: the value then has fewer keys
        // than the text.
        const value = parsePlainJson(text, 'brief')
        if (countJsonKeys(value) === keys) return value
      }

      return parseJsonWith(text, {
        parseNumber: (number) => parseNumber(number, note),
        onRepeatedKey: () => note?.(REPEATED_KEY),
      })
    } catch (error) {
      throw error instanceof SyntaxError ? new Error(jsonProblem(text)) : error
    }
  },
  encode: (value) => Buffer.from(toJson(value)),
}

/** decodeText is slower, and needed only for errors, UTF-16 and a byte order mark. */
function readText(body: Buffer): string {
  const text = body.toString()
  const isUtf8WithoutMark =
    body[0] !== 0 && body[1] !== 0 && body[0] !== 0xef && !text.includes('\ufffd')
  return isUtf8WithoutMark ? text : decodeText(body)
}

const isDigit = (code: number) => code >= 0x30 && code <= 0x39

/**
 * Counts the keys of a text and looks at its numbers, before any value takes up memory.
 *
 * @throws Error if it is above a limit
 */
function scanAndCheckLimits(text: string): {keys: number; allFitDoubles: boolean} {
  let depth = 0
  let keys = 0
  let values = 0
  let allFitDoubles = true

  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === 0x22) {
      // A quote begins a string, which is skipped up to its closing quote.
      at = findEndOfText(text, at)
      values++
    } else if (code === 0x3a) {
      // Outside of strings, a colon follows each key.
      keys++
    } else if (isDigit(code)) {
      const end = findEndOfNumber(text, at)
      allFitDoubles &&= isKnownToFitDouble(text, at, end)
      // `end` is after the number, and the loop adds 1.
      at = end - 1
      values++
    } else if (code === 0x7b || code === 0x5b) {
      // `{` or `[`
      if (++depth > MAX_DEPTH) throw tooDeep()
      values++
    } else if (code === 0x7d || code === 0x5d) {
      // `}` or `]`
      depth--
    } else if (code === 0x74 || code === 0x66 || code === 0x6e) {
      // The first letter of true, false or null.
      values++
    }
  }

  if (values > MAX_VALUES) throw tooManyValues()
  return {keys, allFitDoubles}
}

/**
 * Whole numbers are exact, others have the precision of a double.
 *
 * @throws Error if there is no such double
 */
function parseNumber(text: string, note?: (text: string) => void): number | bigint {
  const double = Number(text)
  const decimal = isKnownToFitDouble(text) ? undefined : Decimal.parse(text)
  if (!decimal) return double

  const whole = toWholeNumber(decimal)
  if (whole !== undefined) return toPlainInteger(whole)
  if (!Number.isFinite(double)) throw new Error('it has a number that is too large for a double')
  if (!decimal.hasDigitsOf(double)) {
    note?.('has a number that exceeds double precision, which is shown rounded')
  }
  return double
}
