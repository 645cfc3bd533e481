import {expect, onTestFinished, test, vi} from 'vitest'
import {
  bytes,
  dateTime,
  duration,
  formatNumber,
  formatTimeOfDay,
  goDuration,
  shortList,
} from '#core/output/human.ts'

test.each([
  [0, '0s'],
  [0.0004, '400ns'],
  [0.0005, '1µs'],
  [0.088, '88µs'],
  [0.26749, '267µs'],
  [0.9996, '1ms'],
  [1.405, '1ms'],
  [123.4, '123ms'],
  [999.4, '999ms'],
  [999.6, '1.00s'],
  [1500, '1.50s'],
  [30_000, '30.00s'],
  [55_140, '55.14s'],
  [59_994, '59.99s'],
  [59_996, '1m0s'],
  [60_000, '1m0s'],
  [119_999.9, '1m59s'],
  [308_000, '5m8s'],
  [3_600_000, '1h0m0s'],
  [93_784_000, '1d2h3m4s'],
  [90_000 * 86_400, '90d0h0m0s'],
  [366 * 86_400_000, '1y1d0h0m0s'],
  [-1500, '-1.50s'],
])('duration %d ms is %s', (value, expected) => expect(duration(value)).toBe(expected))

test.each([
  [0, '0s'],
  [0.00005, '50ns'],
  [0.19542, '195.42µs'],
  [1.30098, '1.30098ms'],
  [986.832714, '986.832714ms'],
  [1000, '1s'],
  [20_667, '20.667s'],
  [75_000, '1m15s'],
  [3_600_000, '1h0m0s'],
  [93_600_000, '26h0m0s'],
  [98_159_557_000, '27266h32m37s'],
  [-2500, '-2.5s'],
])('as Go writes it, %d ms is %s', (value, expected) => expect(goDuration(value)).toBe(expected))

test.each([
  [0, '0 B'],
  [142, '142 B'],
  [1023, '1023 B'],
  [1024, '1.0 KiB'],
  [1_048_576, '1.0 MiB'],
  [10_485_760, '10 MiB'],
  [1_048_575, '1.0 MiB'],
  [2662, '2.6 KiB'],
  [10_188, '9.9 KiB'],
  [10_199, '10 KiB'],
  [10_752, '10 KiB'],
  [11_776, '12 KiB'],
  [33_000, '32 KiB'],
  [256_000_000, '244 MiB'],
  [2_147_483_648, '2.0 GiB'],
  [2n ** 63n - 1n, '8.0 EiB'],
  [-1, '-1 B'],
  [-1536, '-1.5 KiB'],
])('%d bytes is %s', (value, expected) => expect(bytes(value)).toBe(expected))

test('numbers have thousands separators', () => expect(formatNumber(1234567)).toBe('1,234,567'))

test('clock and dateTime are local', () => {
  const date = new Date(2026, 10, 21, 9, 3, 5)
  expect(formatTimeOfDay(date)).toBe('09:03:05')
  expect(dateTime(date)).toBe('2026-11-21 09:03:05')
})

test('shortList shows 40 items, and the number of the others', () => {
  const items = Array.from({length: 1041}, (_, i) => `w${i}`)
  expect(shortList(items)).toEqual([...items.slice(0, 40), 'and 1,001 more'])
  expect(shortList(items.slice(0, 40))).toEqual(items.slice(0, 40))
})

test.each([
  ['UTC', '2026-07-01 23:30:05'],
  ['Etc/UTC', '2026-07-01 23:30:05'],
  ['Europe/Berlin', '2026-07-02 01:30:05'],
  ['America/St_Johns', '2026-07-01 21:00:05'],
])('times are local in %s', (zone, text) => {
  vi.stubEnv('TZ', zone)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(dateTime(new Date('2026-07-01T23:30:05Z'))).toBe(text)
})
