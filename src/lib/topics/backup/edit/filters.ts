import {UsageError} from '#core/base/errors.ts'
import {quote} from '#core/base/text.ts'
import {nowAsZero, parseNanoseconds, parseNanoTime, toRfc3339} from '#core/base/units.ts'
import {readPattern} from '#core/flags/pattern.ts'
import {decodeHeaders, type HeaderList, headerProblem} from '#core/message/headers.ts'
import {checkSubject, matcher} from '#core/message/subject.ts'
import {type ArchivedMessage, toExact} from '../archive/format.ts'
import type {EditFlags} from './flags.ts'

export type FilterKind = 'sequence' | 'time' | 'subject' | 'header' | 'payload'

type Test<T = ArchivedMessage> = (value: T) => boolean

export type MessageFilter = {kind: FilterKind; keeps: Test}

/** @throws UsageError for invalid values, and ranges that cannot contain anything */
export function createFilters(flags: EditFlags): MessageFilter[] {
  const tests: [FilterKind, Test | undefined][] = [
    ['sequence', createSequenceTest(flags)],
    ['time', createTimeTest(flags)],
    ['subject', createTest(flags, 'subject', parseSubject, ({subject}) => subject)],
    ['header', createTest(flags, 'header', parseHeader, ({headers}) => decodeHeaders(headers))],
    ['payload', createTest(flags, 'payload-match', parsePayload, ({body}) => body.toString())],
  ]
  return tests.flatMap(([kind, keeps]) => (keeps ? {kind, keeps} : []))
}

function createSequenceTest(flags: EditFlags): Test {
  const first = toExact(flags['first-seq'] ?? 0)
  if (flags['last-seq'] === undefined) return ({sequence}) => sequence >= first

  const last = toExact(flags['last-seq'])
  if (last === 0) throw new UsageError('--last-seq must be at least 1')
  if (first > last) throw new UsageError(`--first-seq ${first} is after --last-seq ${last}`)
  return ({sequence}) => sequence >= first && sequence <= last
}

function createTimeTest(flags: EditFlags): Test {
  const now = BigInt(Date.now()) * 1_000_000n
  const after = flags.after === undefined ? -Infinity : parseMoment('--after', flags.after, now)
  const before = flags.before === undefined ? Infinity : parseMoment('--before', flags.before, now)
  if (after >= before) {
    throw new UsageError(
      `--after ${flags.after} is not earlier than --before ${flags.before}`,
      'durations count back from now: --after 2h --before 1h',
    )
  }
  return ({time}) => time >= after && time < before
}

/** Returns nanoseconds since 1970, for a time or for a duration before `now`. */
function parseMoment(flag: string, text: string, now: bigint): bigint {
  const time = parseNanoTime(toRfc3339(text) ?? '')
  if (time !== undefined) return time

  const age = parseNanoseconds(nowAsZero(text))
  if (age !== undefined && age >= 0) return now - BigInt(age)
  throw new UsageError(
    `${flag}: ${quote(text)} is not a time or a duration`,
    'give a time such as 2026-01-02T15:04:05Z, or a duration such as 12h',
  )
}

/**
 * A message passes if it matches any value of --NAME (if given), and none of --exclude-NAME.
 * Returns undefined if neither flag is given.
 */
function createTest<T>(
  flags: EditFlags,
  name: 'subject' | 'header' | 'payload-match',
  parse: (flag: string, text: string) => Test<T>,
  select: (message: ArchivedMessage) => T,
): Test | undefined {
  const wanted = (flags[name] ?? []).map((text) => parse(`--${name}`, text))
  const excluded = (flags[`exclude-${name}`] ?? []).map((text) => parse(`--exclude-${name}`, text))
  if (wanted.length + excluded.length === 0) return undefined

  return (message) => {
    const value = select(message)
    if (excluded.some((matches) => matches(value))) return false
    return wanted.length === 0 || wanted.some((matches) => matches(value))
  }
}

const parseSubject = (flag: string, text: string): Test<string> =>
  matcher([checkSubject(text, flag, {wildcards: true})])

function parseHeader(flag: string, text: string): Test<HeaderList> {
  const [name = '', ...rest] = text.split(':')
  const value = rest.length > 0 ? rest.join(':').trim() : undefined
  const problem = headerProblem(name, value ?? '')
  if (problem) throw new UsageError(`${flag}: ${problem}`, 'write it as NAME or NAME:VALUE')

  const wantedName = name.toLowerCase()
  return (headers) =>
    headers.some(
      ([name, found]) =>
        name.toLowerCase() === wantedName && (value === undefined || found === value),
    )
}

function parsePayload(flag: string, text: string): Test<string> {
  const pattern = readPattern(flag, text)
  return (body) => pattern.test(body)
}
