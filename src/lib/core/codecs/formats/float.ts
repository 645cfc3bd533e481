/** The powers of ten that a double has exactly. */
const POWERS = Array.from({length: 23}, (_, exponent) => Number(`1e${exponent}`))

/** The smallest float with all its bits. Above it, 6 digits survive the conversion. */
const MIN_NORMAL = 2 ** -126
const MAX_FLOAT_DIGITS = 9

/**
 * The number with the fewest digits that becomes this float of 32 bits: 0.1 for
 * 0.10000000149011612. A whole number keeps all its digits.
 */
export function shortenFloat(float: number): number {
  if (Number.isSafeInteger(float) || !Number.isFinite(float)) return float

  const wholeDigits = Math.floor(Math.log10(Math.abs(float))) + 1
  for (let digits = Math.abs(float) < MIN_NORMAL ? 1 : 6; digits <= MAX_FLOAT_DIGITS; digits++) {
    // Dividing gives the same as toPrecision, and is much faster.
    const power = POWERS[digits - wholeDigits]
    const short = power ? Math.round(float * power) / power : Number(float.toPrecision(digits))
    if (Math.fround(short) === float) return short
  }
  return float
}
