import {parseNanoTime} from '#core/base/units.ts'

const TIME = /^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d:?\d\d)?)?$/
/** Shorter numbers are more likely names. */
const UNIX_TIME = /^@\d{9,10}(?:\.\d{1,9})?$/
const ZONE = /(?:Z|[+-]\d\d:?\d\d)$/
const DATE_LENGTH = 'YYYY-MM-DD'.length

/** Whether a text has the form of a date or time. */
export const looksLikeTime = (text: string): boolean =>
  text[4] === '-' ? TIME.test(text) : isUnixTime(text)

const isUnixTime = (text: string): boolean => text[0] === '@' && UNIX_TIME.test(text)

export const isDate = (text: string): boolean => text.length === DATE_LENGTH && TIME.test(text)

/** A year, month or hour is the beginning of the text of a time, and has its order. */
export const isPartOfTime = (text: string): boolean => /^\d{4}(-\d\d(-\d\d[T ]\d\d)?)?$/.test(text)

const hasZone = (text: string): boolean => text.endsWith('Z') || ZONE.test(text) || isUnixTime(text)

/**
 * A time without a zone is in UTC, as in JSON. With a space instead of the T it is local time, as
 * in tables.
 */
function addZone(text: string): string {
  const needsZone = text[DATE_LENGTH] === 'T' && !hasZone(text)
  return needsZone ? `${text}Z` : text
}

/** Nanoseconds since the epoch; undefined if the value is no time. */
export function parseInstant(value: unknown): bigint | undefined {
  return typeof value === 'string' && looksLikeTime(value)
    ? parseNanoTime(addZone(value))
    : undefined
}

/**
 * Compares texts that look like times, whatever their zones and numbers of digits. NaN if one is
 * invalid.
 */
export function compareTimes(a: string, b: string): number {
  // Two times without a zone are in the same one.
  const isZoneless = !hasZone(a) && !hasZone(b)
  const left = isZoneless ? a.replace(' ', 'T') : a
  const right = isZoneless ? b.replace(' ', 'T') : b

  // Milliseconds are much faster, and nearly always differ.
  const difference = Date.parse(addZone(left)) - Date.parse(addZone(right))
  if (difference) return difference

  const one = parseInstant(left)
  const other = parseInstant(right)
  return one === undefined || other === undefined ? Number.NaN : Number(one - other)
}
