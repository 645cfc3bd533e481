import {type Integer, toInteger} from '#core/base/integers.ts'
import {formatNanoTime, NANOSECONDS} from '#core/base/units.ts'
import {MAX_DIGITS, tooManyDigits} from './limits.ts'

// The parts of decoded values, in the form that JSON can represent. docs/reference/output.md describes them.

export type PlainObject = {[key: string]: unknown}

/**
 * The note for a body with a key that replaces another. Without the key, so that a run reports it
 * once.
 */
export const REPEATED_KEY = 'has a duplicate key in a map, and is shown with the last value'

/** NaN and the infinities become text. */
export const toPlainNumber = (value: number): number | string =>
  Number.isFinite(value) ? value : String(value)

/** Dates reach 100,000,000 days from 1970. */
const MAX_TIME = 8_640_000_000_000_000_000_000n

export const canFormatTime = (nanoseconds: bigint): boolean =>
  nanoseconds <= MAX_TIME && nanoseconds >= -MAX_TIME

/** Formats nanoseconds since the epoch as RFC 3339, without a fraction of zeros. */
export function toTime(nanoseconds: bigint): string {
  if (nanoseconds % NANOSECONDS.ms !== 0n) return formatNanoTime(nanoseconds).replace(/000Z$/, 'Z')
  const text = new Date(Number(nanoseconds / NANOSECONDS.ms)).toISOString()
  return text.endsWith('.000Z') ? `${text.slice(0, -'.000Z'.length)}Z` : text
}

const MAX_NUMBER_BYTES = Math.floor(MAX_DIGITS / Math.log10(256))

/**
 * Reads a whole number without a sign, with its highest byte first.
 *
 * @throws Error if it has too many digits
 */
export function readUnsigned(bytes: Buffer): bigint {
  if (bytes.length > MAX_NUMBER_BYTES) throw tooManyDigits()
  return BigInt(`0x0${bytes.toString('hex')}`)
}

/** Like toInteger, and faster for small numbers. */
export function toPlainInteger(value: bigint): Integer {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : toInteger(value)
}
