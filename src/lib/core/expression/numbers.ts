// A number is a double, a bigint if it is whole and too large for that, or an `ExactNumber`. The
// type `Integer` is only `number | bigint`: in this file it also holds fractions and NaN.

import {type Integer, isInteger, parseInteger, toInteger} from '#core/base/integers.ts'

/**
 * A number with a fraction and more digits than a double has. Comparisons use all of its digits,
 * but calculations use the nearest double.
 */
export class ExactNumber {
  private readonly text: string

  constructor(text: string) {
    this.text = text
  }

  toString(): string {
    return this.text
  }

  toJSON(): number {
    return Number(this.text)
  }
}

export type Numeric = Integer | ExactNumber

const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d{1,3})?$/i
/** A double has every number with this many digits. */
const DOUBLE_DIGITS = 15
/** Longer numbers are read as doubles, because exact calculations with them are slow. */
const MAX_DIGITS = 400

/** Bodies are printed with these texts, because JSON has no such numbers. */
const NOT_FINITE = new Map(['NaN', 'Infinity', '-Infinity'].map((text) => [text, Number(text)]))

/** Reads a decimal number exactly; undefined for any other text. */
export function parseNumber(text: string): Numeric | undefined {
  if (!NUMBER.test(text)) return NOT_FINITE.get(text)
  const double = Number(text)
  const isExactAsDouble = text.length <= DOUBLE_DIGITS
  if (isExactAsDouble || text.length > MAX_DIGITS) return double
  // A longer text can still be exactly how a double is printed.
  if (String(double) === text) return double
  return parseInteger(text) ?? new ExactNumber(text)
}

/** Reads a number of an expression: `1_000`, `0xff`, `1.5e3`. */
export function parseLiteral(text: string): Numeric {
  const digits = text.replaceAll('_', '')
  if (/^0x/i.test(digits)) return toInteger(BigInt(digits))
  return parseNumber(digits) ?? Number(digits)
}

export const isNumeric = (value: unknown): value is Numeric =>
  typeof value === 'number' || typeof value === 'bigint' || value instanceof ExactNumber

/**
 * A finite number as `digits * 10 ** exponent`. A double counts as it is printed, not by its bits.
 */
function toDigitsAndExponent(value: Numeric): {digits: bigint; exponent: number} {
  const [mantissa = '', exponent = '0'] = String(value).toLowerCase().split('e')
  const [whole = '', fraction = ''] = mantissa.split('.')
  return {digits: BigInt(whole + fraction), exponent: Number(exponent) - fraction.length}
}

/** Omits the fraction of a finite number. */
export function toBigInt(value: Numeric): bigint {
  if (typeof value === 'bigint') return value
  const {digits, exponent} = toDigitsAndExponent(value)
  const scale = 10n ** BigInt(Math.abs(exponent))
  return exponent < 0 ? digits / scale : digits * scale
}

/** Below 0 if `a` is less than `b`, 0 if they are equal, and NaN if one is NaN. */
export function compareNumbers(a: Numeric, b: Numeric): number {
  const left = Number(a)
  const right = Number(b)
  if (left !== right) return left - right
  if (a === b || !Number.isFinite(left)) return 0

  // Different numbers can have the same nearest double.
  const one = toDigitsAndExponent(a)
  const other = toDigitsAndExponent(b)
  const exponent = Math.min(one.exponent, other.exponent)
  const scale = (part: typeof one) => part.digits * 10n ** BigInt(part.exponent - exponent)
  return Number(scale(one) - scale(other))
}

type Calculate = (a: Numeric, b: Numeric) => Integer

/** Calculations with up to this many decimal places are exact. */
const MAX_SCALE = 1e9

/** The least power of ten that makes both numbers whole; undefined if they have too many digits. */
function findScale(a: number, b: number): number | undefined {
  for (let scale = 10; scale <= MAX_SCALE; scale *= 10) {
    if (isWholeAt(a, scale) && isWholeAt(b, scale)) return scale
  }
  return undefined
}

const isWholeAt = (value: number, scale: number): boolean =>
  Math.abs(value * scale) < 10 ** DOUBLE_DIGITS && Math.round(value * scale) / scale === value

type Operation = {
  withDoubles(a: number, b: number): number
  /** Undefined if the result is no whole number. */
  withBigInts(a: bigint, b: bigint): bigint | undefined
  /**
   * By what factor the result grows if both operands are multiplied by `factor`. Absent if that
   * depends on the operands, as for a power.
   */
  resultScale?(factor: number): number
}

/**
 * Creates an operator that is exact for whole numbers and for short decimals: `0.1 + 0.2` is `0.3`.
 * Decimals are scaled to whole numbers (1 + 2), and the result is scaled back (3 / 10).
 */
function arithmetic({withDoubles, withBigInts, resultScale}: Operation): Calculate {
  return (a, b) => {
    const left = Number(a)
    const right = Number(b)
    const result = withDoubles(left, right)
    if (!Number.isFinite(result)) return result

    if (isInteger(a) && isInteger(b)) {
      if (isSafe(left) && isSafe(right) && isSafe(result)) return result
      const exact = withBigInts(toBigInt(a), toBigInt(b))
      return exact === undefined ? result : toInteger(exact)
    }

    const scale = findScale(left, right)
    if (!resultScale || scale === undefined) return result
    const scaled = withDoubles(Math.round(left * scale), Math.round(right * scale))
    return isSafe(scaled) ? scaled / resultScale(scale) : result
  }
}

const isSafe = (value: number): boolean => Math.abs(value) <= Number.MAX_SAFE_INTEGER

export const add = arithmetic({
  withDoubles: (a, b) => a + b,
  withBigInts: (a, b) => a + b,
  resultScale: (factor) => factor,
})
export const subtract = arithmetic({
  withDoubles: (a, b) => a - b,
  withBigInts: (a, b) => a - b,
  resultScale: (factor) => factor,
})
export const multiply = arithmetic({
  withDoubles: (a, b) => a * b,
  withBigInts: (a, b) => a * b,
  resultScale: (factor) => factor * factor,
})
export const divide = arithmetic({
  withDoubles: (a, b) => a / b,
  withBigInts: (a, b) => (a % b === 0n ? a / b : undefined),
  resultScale: () => 1,
})
export const remainder = arithmetic({
  withDoubles: (a, b) => a % b,
  withBigInts: (a, b) => a % b,
  resultScale: (factor) => factor,
})
export const power = arithmetic({
  withDoubles: (a, b) => a ** b,
  withBigInts: (a, b) => (b >= 0n ? a ** b : undefined),
})

export function negate(value: Numeric): Numeric {
  if (!(value instanceof ExactNumber)) return -value
  const text = String(value)
  return new ExactNumber(text.startsWith('-') ? text.slice(1) : `-${text.replace(/^\+/, '')}`)
}
