import {truncate} from '#core/base/text.ts'
import {Decimal} from './decimal.ts'

/** A double keeps every number of 15 digits. */
const SAFE_LENGTH = 15

/** From 1e21 on, whole numbers are printed with an exponent. */
const WHOLE_DIGITS = 21

const MAX_SHOWN_LENGTH = 40

/**
 * A fast test of whether a double keeps all digits of the number between `start` and `end`. False
 * means that this is unknown, and that `Decimal` has to decide.
 */
export function isKnownToFitDouble(json: string, start = 0, end = json.length): boolean {
  let isShortWithoutExponent = end - start <= SAFE_LENGTH
  // Of the characters in a number, only `e` and `E` have a higher code than `9` (0x39).
  for (let at = start; isShortWithoutExponent && at < end; at++) {
    isShortWithoutExponent = json.charCodeAt(at) <= 0x39
  }
  if (isShortWithoutExponent) return true

  const text = json.slice(start, end)
  return String(Number(text)) === text
}

/**
 * The exact value of a whole number; undefined for a fraction. A number with a point or an exponent
 * (`1.0`, `1e18`) counts only below 1e21, so that `1e300` stays a double.
 */
export function toWholeNumber(decimal: Decimal): bigint | undefined {
  return /^-?\d+$/.test(decimal.text) ? BigInt(decimal.text) : decimal.toUnscaled(0, WHOLE_DIGITS)
}

/**
 * Converts a number of JSON for `--encode`. Whole numbers above 2^53 become bigints, because
 * formats write other numbers as doubles.
 *
 * @throws Error if that would change it
 */
export function parseExactNumber(text: string): number | bigint {
  const double = Number(text)
  if (isKnownToFitDouble(text) && Math.abs(double) <= Number.MAX_SAFE_INTEGER) return double

  const decimal = Decimal.parse(text)
  const whole = decimal && toWholeNumber(decimal)
  if (whole !== undefined) return Number.isSafeInteger(double) ? double : whole
  if (decimal?.hasDigitsOf(double)) return double
  throw new Error(
    `${truncate(text, MAX_SHOWN_LENGTH)} does not fit a double, which would be ${double}`,
  )
}
