import {afterEach, describe, expect, test} from 'vitest'
import {parseTime, toRfc3339} from '#core/base/units.ts'

const zone = process.env.TZ
afterEach(() => {
  // Assigning undefined would set the variable to the text 'undefined'.
  if (zone === undefined) delete process.env.TZ
  else process.env.TZ = zone
})

/** For each time zone, 03:04:05 local time in UTC: on 2 January, and on 2 July. */
const ZONES = [
  ['America/New_York', '2026-01-02T08:04:05Z', '2026-07-02T07:04:05Z'],
  ['Asia/Kolkata', '2026-01-01T21:34:05Z', '2026-07-01T21:34:05Z'],
  ['UTC', '2026-01-02T03:04:05Z', '2026-07-02T03:04:05Z'],
]

describe.each(ZONES)('in %s', (tz, winter, summer) => {
  test.each([
    ['2026-01-02 03:04:05', winter],
    ['2026-01-02T03:04:05', winter],
    ['2026:01:02 03:04:05', winter],
    ['2026-07-02 03:04:05', summer],
    ['2026-01-02 03:04:05.123456789', winter.replace('Z', '.123456789Z')],
    ['2026-01-02 03:04', winter.replace(':05Z', ':00Z')],
  ])('%s is local time', (text, expected) => {
    process.env.TZ = tz
    expect(toRfc3339(text)).toBe(expected)
    expect(parseTime(text)).toEqual(new Date(expected))
  })

  test.each([
    ['2026-01-02T03:04:05Z', '2026-01-02T03:04:05Z'],
    ['2026-01-02t03:04:05z', '2026-01-02T03:04:05Z'],
    ['2026-01-02 03:04:05.5+01:00', '2026-01-02T02:04:05.5Z'],
    ['2026-01-01T23:04:05-0500', '2026-01-02T04:04:05Z'],
  ])('%s has its own zone', (text, expected) => {
    process.env.TZ = tz
    expect(toRfc3339(text)).toBe(expected)
  })

  test('a date without a time is midnight in this zone', () => {
    process.env.TZ = tz
    expect(parseTime('2026-01-02')).toEqual(new Date(2026, 0, 2))
  })
})

test.each([
  '',
  'now',
  '5',
  '1h',
  '2026',
  '2026-02-30',
  '2026-13-01',
  '2026-01-02T25:00:00Z',
  '2026-01-02 03',
  ' 2026-01-02',
])('%j is no time', (text) => expect(toRfc3339(text)).toBeUndefined())
