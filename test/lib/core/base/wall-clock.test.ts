import {afterEach, expect, test, vi} from 'vitest'
import {readWallClock} from '#core/base/wall-clock.ts'

const DAY = 86_400_000
const {now} = Date

afterEach(() => void vi.restoreAllMocks())

test.each([3 * DAY, -DAY, 5, 0])('follows a calendar clock that has moved by %d ms', (shift) => {
  readWallClock()
  vi.spyOn(Date, 'now').mockImplementation(() => now() + shift)
  const before = Date.now()
  const time = readWallClock()
  expect(time).toBeGreaterThanOrEqual(before)
  expect(Date.now()).toBeGreaterThanOrEqual(Math.floor(time))
})

test.each([
  ['is exact', (ms: number) => ms],
  ['is slow', (ms: number) => 0.9 * ms],
  ['is fast', (ms: number) => 1.1 * ms],
  ['has steps of 16 ms', (ms: number) => ms - (ms % 16)],
])('has fractions, and never goes backwards, if the calendar clock %s', (_, toCalendar) => {
  const start = now()
  const calendar = vi.spyOn(Date, 'now')
  const steady = vi.spyOn(performance, 'now')
  const times = Array.from({length: 2000}, (_, step) => {
    steady.mockReturnValue(step * 0.13)
    calendar.mockReturnValue(start + Math.floor(toCalendar(step * 0.13)))
    return readWallClock()
  })
  expect(times).toEqual(times.toSorted((a, b) => a - b))
  expect(times.some((time) => time % 1 > 0.1 && time % 1 < 0.9)).toBe(true)
})
