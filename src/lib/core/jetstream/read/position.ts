import {UsageError} from '../../base/errors.ts'
import {type Integer, MAX_UINT64, parseInteger} from '../../base/integers.ts'
import {parseDuration, parseTime} from '../../base/units.ts'
import {Flags} from '../../flags/flags.ts'

/** A sequence, or a time in milliseconds since the epoch. */
export type Position = {sequence: Integer} | {time: number}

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
  if (sequence !== undefined && sequence >= 0 && sequence <= MAX_UINT64) return {sequence}

  const ago = parseDuration(text)
  if (ago !== undefined && ago >= 0) return {time: now - ago}

  const time = parseTime(text)
  if (time) return {time: time.getTime()}
  throw new UsageError(
    `${flag}: ${JSON.stringify(text)} is neither a sequence nor a time`,
    'give a sequence (1042), a time (2026-11-21T21:16:59Z, local without a zone), or how long ago (2h)',
  )
}

export const positionFlag = Flags.custom<Position>({
  helpValue: 'SEQUENCE|TIME',
  parse: async (text, _context, {name}) => parsePosition(text, `--${name}`),
})
