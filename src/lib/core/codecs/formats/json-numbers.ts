import {truncate} from '#core/base/text.ts'
import {Decimal} from './decimal.ts'

/** A double keeps every number of 15 digits. */
const SAFE_LENGTH = 15

/** From 1e21 on, whole numbers are printed with an exponent. */
const WHOLE_DIGITS = 21

const SHOWN = 40

/** Whether the text of a number is known to mean the same as the double, without a closer look. */
export function isPlainNumber(json: string, start = 0, end = json.length): boolean {
  let isShort = end - start <= SAFE_LENGTH
  // Only the e of an exponent comes after the digits.
  for (let at = start; isShort && at < end; at++) isShort = json.charCodeAt(at) <= 0x39
  if (isShort) return true

  const text = json.slice(start, end)
  return String(Number(text)) === text
}

/**
 * The value of a whole number that is written with digits only, or that is printed so; otherwise
 * undefined.
 */
export function toWhole(decimal: Decimal): bigint | undefined {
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
  if (isPlainNumber(text) && Math.abs(double) <= Number.MAX_SAFE_INTEGER) return double

  const decimal = Decimal.parse(text)
  const whole = decimal && toWhole(decimal)
  if (whole !== undefined) return Number.isSafeInteger(double) ? double : whole
  if (decimal?.describes(double)) return double
  throw new Error(`${truncate(text, SHOWN)} does not fit a double, which would be ${double}`)
}
