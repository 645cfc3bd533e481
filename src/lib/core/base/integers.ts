/**
 * A whole number of any size: a number if that is exact, otherwise a bigint. The server's sequences
 * and limits have 64 bits, numbers only 53. Each value has a single representation, so `===` works;
 * `<` and `>` work between both types.
 */
export type Integer = number | bigint

/** Limits of Go's int64 and uint64. */
export const MAX_INT64: Integer = 9223372036854775807n
export const MAX_UINT64: Integer = 18446744073709551615n

export function toInteger(value: bigint): Integer {
  const number = Number(value)
  // Above 2^53, a number can be printed with these digits although it has another value.
  return String(number) === String(value) && BigInt(number) === value ? number : value
}

/** Parses decimal digits with an optional minus sign. */
export function parseInteger(text: string): Integer | undefined {
  if (!/^-?\d+$/.test(text)) return undefined
  const number = Number(text)
  return Number.isSafeInteger(number) ? number : toInteger(BigInt(text))
}

export const isInteger = (value: unknown): value is Integer =>
  typeof value === 'bigint' || Number.isInteger(value)

/** The value of a numeric field in a response, or 0. */
export const integerOrZero = (value: unknown): Integer => (isInteger(value) ? value : 0)

export function plus(a: Integer, b: Integer): Integer {
  // Numbers are much faster than bigints, and this runs for every message read.
  const sum =
    Number.isSafeInteger(a) && Number.isSafeInteger(b) ? Number(a) + Number(b) : Number.NaN
  return Number.isSafeInteger(sum) ? sum : toInteger(BigInt(a) + BigInt(b))
}

export const minus = (a: Integer, b: Integer): Integer => plus(a, -b)

export const times = (a: Integer, b: Integer): Integer => toInteger(BigInt(a) * BigInt(b))

/** Rounded down. */
export const half = (a: Integer): Integer => toInteger(BigInt(a) >> 1n)

export const minInteger = (a: Integer, b: Integer): Integer => (b < a ? b : a)

export const maxInteger = (a: Integer, b: Integer): Integer => (b > a ? b : a)

/** Orders integers, or texts by their code units, for Array.sort. */
export function compareValues<T>(a: T, b: T): number {
  if (a < b) return -1
  return a > b ? 1 : 0
}

/** The largest value, at least `least`. Math.max fails for very long lists. */
export function maxOfList(values: Iterable<number>, least = 0): number {
  let most = least
  for (const value of values) if (value > most) most = value
  return most
}

/** The smallest value; Infinity without any. */
export function minOfList(values: Iterable<number>): number {
  let least = Infinity
  for (const value of values) if (value < least) least = value
  return least
}

/** The growth of a counter per second; undefined if the counter was reset or no time passed. */
export function perSecond(
  count: Integer,
  before: Integer,
  milliseconds: number,
): number | undefined {
  const grown = Number(minus(count, before))
  return grown >= 0 && milliseconds > 0 ? grown / (milliseconds / 1000) : undefined
}

/**
 * Returns a function that takes the current value of a counter and returns its growth per second
 * since the last call.
 */
export function growth(): (count: Integer, now?: number) => number | undefined {
  let last: {count: Integer; at: number} | undefined
  return (count, now = performance.now()) => {
    const before = last
    last = {count, at: now}
    return before && perSecond(count, before.count, now - before.at)
  }
}
