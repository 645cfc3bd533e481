import {NANOSECONDS, parseNanoTime} from '#core/base/units.ts'
import {canFormatTime, toTime} from '../../plain.ts'
import type {LogicalType} from './types.ts'

type TimeType = LogicalType & {kind: 'int' | 'long'}

/** The calendar repeats after this many years and days. */
const CYCLE_YEARS = 400
const CYCLE_DAYS = 146_097n

/**
 * Like parseNanoTime, and also for the years before 0 and after 9999 as they are printed:
 * `+010000-01-01`.
 */
function parseInstant(text: string): bigint | undefined {
  const [, year, rest] = /^([+-]\d{6})(-.*)$/.exec(text) ?? []
  if (year === undefined) return parseNanoTime(text)

  // Move the year by whole cycles to between 2000 and 2399, and add their days again afterwards.
  const cycles = Math.floor((Number(year) - 2000) / CYCLE_YEARS)
  const time = parseNanoTime(`${Number(year) - cycles * CYCLE_YEARS}${rest}`)
  return time === undefined ? undefined : time + BigInt(cycles) * CYCLE_DAYS * NANOSECONDS.d
}

/**
 * Reads a date and time without a zone as UTC, not in the zone of this machine. A date alone, which
 * has no colon, is read as UTC already.
 */
const parseLocal = (text: string) => parseInstant(text.includes(':') ? `${text}Z` : text)

function parseTimeOfDay(text: string): bigint | undefined {
  const time = parseNanoTime(`1970-01-01T${text}Z`)
  return time !== undefined && time < NANOSECONDS.d ? time : undefined
}

/**
 * A type that is printed as its number of units, each of `unit` nanoseconds. It also accepts text,
 * unless that is more precise than the unit.
 */
function createNumericTimeType(
  name: string,
  unit: bigint,
  example: string,
  parse: (text: string) => bigint | undefined,
): TimeType {
  return {
    name,
    kind: name === 'date' || name === 'time-millis' ? 'int' : 'long',
    expects: `a whole number, or a string such as "${example}"`,
    parse(value) {
      const nanoseconds = typeof value === 'string' ? parse(value) : undefined
      return nanoseconds === undefined || nanoseconds % unit !== 0n ? undefined : nanoseconds / unit
    },
  }
}

/** A type that is printed as text, if its value is one that dates can have. */
function createTextTimeType(name: string, unit: bigint, example: string): TimeType {
  return {
    ...createNumericTimeType(name, unit, example, parseInstant),
    format(value) {
      // The reader returns a number above 2^53 only if it prints as the exact digits of the long.
      // Its binary value can differ from these, so it is converted through text.
      const nanoseconds = BigInt(Number.isSafeInteger(value) ? Number(value) : String(value)) * unit
      if (!canFormatTime(nanoseconds)) return undefined
      const text = toTime(nanoseconds)
      return unit === NANOSECONDS.d ? text.slice(0, text.indexOf('T')) : text
    },
  }
}

export const TIME_TYPES: TimeType[] = [
  createTextTimeType('date', NANOSECONDS.d, '2026-01-31'),
  createTextTimeType('timestamp-millis', NANOSECONDS.ms, '2026-01-31T08:15:00.123Z'),
  createTextTimeType('timestamp-micros', NANOSECONDS.us, '2026-01-31T08:15:00.123456Z'),
  createTextTimeType('timestamp-nanos', 1n, '2026-01-31T08:15:00.123456789Z'),
  createNumericTimeType(
    'local-timestamp-millis',
    NANOSECONDS.ms,
    '2026-01-31T08:15:00.123',
    parseLocal,
  ),
  createNumericTimeType(
    'local-timestamp-micros',
    NANOSECONDS.us,
    '2026-01-31T08:15:00.123456',
    parseLocal,
  ),
  createNumericTimeType('local-timestamp-nanos', 1n, '2026-01-31T08:15:00.123456789', parseLocal),
  createNumericTimeType('time-millis', NANOSECONDS.ms, '08:15:00.123', parseTimeOfDay),
  createNumericTimeType('time-micros', NANOSECONDS.us, '08:15:00.123456', parseTimeOfDay),
]
