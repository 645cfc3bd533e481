import {shortenFloat} from '../float.ts'

/** A decimal number. JSON may have any number as text. */
const DECIMAL = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i

/** Above that of the largest double. */
const MAX_EXPONENT = 400

export const NOT_FINITE = ['NaN', 'Infinity', '-Infinity']

/**
 * The value of a decimal text is `digits` times 10 to the `exponent`. The digits have no zeros at
 * either end.
 */
type Decimal = {sign: string; digits: string; exponent: number}

function parseDecimal(value: unknown): Decimal | undefined {
  const canBeNumber =
    typeof value === 'number' || typeof value === 'bigint' || typeof value === 'string'
  const match = canBeNumber && DECIMAL.exec(String(value))
  if (!match) return undefined

  const [, sign = '', whole = '', fraction = '', exponent = '0'] = match
  const all = (whole + fraction).replace(/^0+/, '')
  let length = all.length
  while (all[length - 1] === '0') length--
  if (length === 0) return {sign, digits: '0', exponent: 0}
  return {
    sign,
    digits: all.slice(0, length),
    exponent: Number(exponent) - fraction.length + all.length - length,
  }
}

/** Reads a whole number in any spelling, such as `"1.5e3"`. Undefined for all other values. */
export function parseWholeNumber(value: unknown): bigint | undefined {
  if (Number.isSafeInteger(value)) return BigInt(value as number)
  const decimal = parseDecimal(value)
  if (!decimal || decimal.exponent < 0) return undefined
  // A huge exponent would take long to compute, so it is cut. The result is then wrong, but still
  // beyond the range of every type, which the caller checks.
  return (
    BigInt(decimal.sign + decimal.digits) * 10n ** BigInt(Math.min(decimal.exponent, MAX_EXPONENT))
  )
}

/**
 * Reads a float or double. Few fractions are exact in binary, so one fits if the nearest value has
 * the same digits.
 *
 * @returns the number; a string is an error, as the end of a sentence about the value
 */
export function parseFloatingPoint(value: unknown, kind: 'float' | 'double'): number | string {
  if (NOT_FINITE.includes(value as string)) return Number(value)
  // JSON.parse returns an infinity for 1e999.
  if (value === Infinity || value === -Infinity) return `is out of range for ${kind}`
  if (typeof value === 'number' && kind === 'double') return value
  const decimal = parseDecimal(value)
  if (!decimal) return 'is not a number'

  const double = Number(value)
  const nearest = kind === 'float' ? Math.fround(double) : double
  if (!Number.isFinite(nearest)) return `is out of range for ${kind}`

  const printed = kind === 'float' ? shortenFloat(nearest) : nearest
  if (printed === value) return nearest

  // Programs print a float in three ways: with the fewest digits (0.1), as a double
  // (0.10000000149011612), or with a fixed number of digits. `toPrecision` allows at most 100.
  const rounded = nearest.toPrecision(Math.min(decimal.digits.length, 100))
  const equalsGiven = (other?: Decimal) =>
    other?.digits === decimal.digits && other.exponent === decimal.exponent
  if ([printed, nearest, rounded].map(parseDecimal).some(equalsGiven)) return nearest
  return `does not fit a ${kind}; the nearest value is ${printed}`
}
