import {UsageError} from '#core/base/errors.ts'
import {type Integer, MAX_UINT64, parseInteger} from '#core/base/integers.ts'
import {
  formatNanoTime,
  nowAsZero,
  parseMilliseconds,
  parseNanoTime,
  toRfc3339,
} from '#core/base/units.ts'
import {Flags} from '#core/flags/flags.ts'
import type {JetStreamApi} from '../api/api.ts'
import {readServerTime} from '../api/clock.ts'

/**
 * A sequence, or a time in milliseconds since the epoch. A sequence with a `flag` was given where a
 * time is possible too, and must pass `checkPosition`. A time that was given as an `age` in
 * milliseconds counts from the local clock, until `byServerClock` corrects it.
 */
export type Position = {sequence: Integer; flag?: string} | {time: number; age?: number}

/**
 * Where to start reading: at a position, with the last message, the last one of each subject, or
 * the next one.
 */
export type Start = Position | {last: true} | {lastPerSubject: true} | {new: true}

/**
 * Parses a sequence (`1042`), a time (`2026-11-21 21:16`, local without a zone) or an age (`2h`).
 *
 * @throws UsageError
 */
export function parsePosition(text: string, flag: string, now = Date.now()): Position {
  const sequence = parseInteger(text)
  if (sequence !== undefined && sequence >= 0 && sequence <= MAX_UINT64) return {sequence, flag}

  const ago = parseMilliseconds(nowAsZero(text))
  if (ago !== undefined && ago >= 0) return {time: now - ago, age: ago}

  const time = parseExactTime(text)
  if (time !== undefined) return {time}
  throw new UsageError(
    `${flag}: ${JSON.stringify(text)} is neither a sequence nor a time`,
    'give a sequence (1042), a time (2026-11-21T21:16:59Z, local without a zone), a Unix time in seconds (@1797709129), or how long ago (2h)',
  )
}

export const toAge = (age: number): Position => ({time: Date.now() - age, age})

/**
 * Makes an age count from the clock of the stream's server. Other positions are unchanged.
 *
 * @param state a recent one saves a request
 */
export async function byServerClock<T extends Start | undefined>(
  api: JetStreamApi,
  stream: string,
  position: T,
  state?: {ts?: string},
): Promise<T> {
  if (!position || !('age' in position) || position.age === undefined) return position
  return {time: (await readServerTime(api, stream, state)) - position.age} as T
}

/** Parses a time to milliseconds with microseconds, like the times of messages. */
export function parseExactTime(text: string): number | undefined {
  const nanoseconds = parseNanoTime(toRfc3339(text) ?? '')
  return nanoseconds === undefined ? undefined : Number(nanoseconds / 1000n) / 1000
}

/** The server counts nanoseconds in 64 bits, which end in the year 2262. */
const MAX_TIME = Date.UTC(2262, 0)

/** The time of a position, for a request. */
export function formatStartTime(time: number): string {
  const microseconds = Math.round(Math.min(Math.max(0, time), MAX_TIME) * 1000)
  return formatNanoTime(BigInt(microseconds) * 1000n)
}

export const positionFlag = Flags.custom<Position>({
  helpValue: 'SEQUENCE|TIME',
  parse: async (text, _context, {name}) => parsePosition(text, `--${name}`),
})
