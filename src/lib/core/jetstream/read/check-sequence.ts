import {UsageError} from '#core/base/errors.ts'
import {type Integer, plus} from '#core/base/integers.ts'
import {parseTime} from '#core/base/units.ts'
import type {Reporter} from '#core/output/reporter.ts'
import type {JetStreamApi} from '../api/api.ts'
import {ifFound} from '../api/api-error.ts'
import {stateIfPermitted} from './method.ts'
import type {Position} from './position.ts'

/** Older and later times are unlikely, and limits such as 2147483647 are common. */
const EARLIEST = Date.UTC(2000, 0)
const MAX_AHEAD_MS = 10 * 365 * 24 * 3600 * 1000
/** Scripts pass these for "no limit". */
const ROUND = /^(9+|10+)$/
const DATE = /^(\d{4})(\d\d)(\d\d)(?:(\d\d)(\d\d)?(\d\d)?)?$/
/** Digits after the seconds of a Unix time in s, ms, µs and ns. */
const FRACTION_DIGITS = [0, 3, 6, 9]

/** The end of a stream or backup. `last` is undefined if the user may not ask for it. */
export type StreamEnd = {stream: string; last: Integer | undefined}

/**
 * Decides whether a number that the user gave as a position is meant as a sequence. It is, up to
 * the sequence of the next message.
 *
 * @throws UsageError if it is beyond the end, and looks like a time
 */
export function checkPosition(
  position: Position | undefined,
  end: StreamEnd,
  reporter: Reporter,
): void {
  if (!position || !('sequence' in position) || position.flag === undefined) return
  const {sequence, flag} = position
  const time = readAsTime(String(sequence))
  if (time === undefined) {
    warnIfBeyond(flag, sequence, end, reporter)
  } else if (end.last === undefined) {
    reporter.warn(`${flag} ${sequence} is read as a sequence; for a time, write ${flag} ${time}`)
  } else if (isBeyond(sequence, end)) {
    throw new UsageError(
      `${describeBeyond(flag, sequence, end)}, and looks like a time`,
      `a number is read as a sequence; for a time, write ${flag} ${time}`,
    )
  }
}

/** Warns if the value of a flag that takes only a sequence is beyond the end. */
export async function checkSequence(
  api: JetStreamApi,
  stream: string,
  flag: string,
  sequence: Integer,
  reporter: Reporter,
): Promise<void> {
  const state = await ifFound(stateIfPermitted(api, stream))
  warnIfBeyond(flag, sequence, {stream, last: state?.lastSequence}, reporter)
}

/** As checkSequence, for a known end. */
export function warnIfBeyond(
  flag: string,
  sequence: Integer,
  end: StreamEnd,
  reporter: Reporter,
): void {
  if (isBeyond(sequence, end)) reporter.warn(describeBeyond(flag, sequence, end))
}

const isBeyond = (sequence: Integer, {last}: StreamEnd): boolean =>
  last !== undefined && sequence > plus(last, 1)

const describeBeyond = (flag: string, sequence: Integer, {stream, last}: StreamEnd): string =>
  `${flag} ${sequence} is beyond the last sequence of ${stream} (${last})`

/** How to write the date (20261121) or Unix time that the digits probably are. */
export function readAsTime(digits: string, now = Date.now()): string | undefined {
  if (ROUND.test(digits)) return undefined
  const unixTimes = FRACTION_DIGITS.map((length) => readUnixTime(digits, length))
  return [readDate(digits), ...unixTimes].find((text) => {
    const time = parseTime(text ?? '')?.getTime() ?? 0
    return time >= EARLIEST && time <= now + MAX_AHEAD_MS
  })
}

function readDate(digits: string): string | undefined {
  const [, year, month, day, hour, minute = '00', second] = DATE.exec(digits) ?? []
  if (year === undefined) return undefined
  const date = `${year}-${month}-${day}`
  if (hour === undefined) return date
  return second === undefined ? `${date}T${hour}:${minute}` : `${date}T${hour}:${minute}:${second}`
}

const readUnixTime = (digits: string, fraction: number): string =>
  fraction === 0 ? `@${digits}` : `@${digits.slice(0, -fraction)}.${digits.slice(-fraction)}`
