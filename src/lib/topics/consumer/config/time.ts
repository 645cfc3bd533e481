import {UsageError} from '#core/base/errors.ts'
import {parseInteger} from '#core/base/integers.ts'
import {isNow, parseMilliseconds, parseTime, toRfc3339} from '#core/base/units.ts'
import type {ConsumerConfig} from '#core/jetstream/api/consumers.ts'

/** Values of --deliver, of the Go client and of the API. */
const POLICIES: Record<string, string> = {
  all: 'all',
  new: 'new',
  next: 'new',
  last: 'last',
  subject: 'last_per_subject',
  lastpersubject: 'last_per_subject',
}

/** The milliseconds of a --deliver such as `1h` or `now`. `0` may be meant as a sequence. */
export function parseStartAge(text = ''): number | undefined {
  if (isNow(text)) return 0
  const ago = parseMilliseconds(text) ?? 0
  return ago > 0 ? ago : undefined
}

/**
 * Parses --deliver: a policy, a sequence, a time or an age, also as `consumer info` prints them.
 *
 * @throws UsageError
 */
export function startPolicy(given: string, now: Date): Partial<ConsumerConfig> {
  const word = given.toLowerCase().replaceAll(/[\s_-]/g, '')
  if (Object.hasOwn(POLICIES, word)) return {deliver_policy: POLICIES[word]}

  const text = given.replace(/^(From Sequence|Since) /i, '').replace(/ \+0000 UTC$/, 'Z')
  if (/^[1-9]\d*$/.test(text)) {
    return {deliver_policy: 'by_start_sequence', opt_start_seq: parseInteger(text)}
  }

  const ago = parseStartAge(text)
  const start = ago === undefined ? toRfc3339(text) : new Date(now.getTime() - ago).toISOString()
  if (start) return {deliver_policy: 'by_start_time', opt_start_time: start}
  throw new UsageError(
    `--deliver: ${JSON.stringify(given)} is not a valid start position`,
    'give all, new, last, subject, a sequence from 1 up, how long ago (1h), a time (2026-01-02T03:04:05Z, local without a zone), or a Unix time in seconds (@1797709129)',
  )
}

/**
 * Parses the end of a pause: a duration or a time.
 *
 * @throws UsageError
 */
export function pauseUntil(text: string, now: Date): Date {
  // `consumer info` prints a remark after the time.
  const time = text.replace(/ \((\S+ remaining|passed)\)$/, '')
  const ahead = parseMilliseconds(text)
  const until =
    ahead !== undefined && ahead >= 0 ? new Date(now.getTime() + ahead) : parseTime(time)
  if (until) return until
  throw new UsageError(
    `${JSON.stringify(text)} is not a valid duration or time for the pause`,
    'give a duration (1h) or a time (2026-01-02T03:04:05Z, local without a zone)',
  )
}

/**
 * The fields whose flags have a duration, which gives another time in each run. An existing consumer
 * keeps the time that the same duration gave it, so that repeating the command changes nothing.
 */
export function listRelativeTimes(
  {deliver, pause = ''}: {deliver?: string; pause?: string},
  {withPause}: {withPause?: boolean},
) {
  const fields: ('opt_start_time' | 'pause_until')[] = []
  if (parseStartAge(deliver) !== undefined) fields.push('opt_start_time')
  if (withPause && parseMilliseconds(pause)) fields.push('pause_until')
  return fields
}
