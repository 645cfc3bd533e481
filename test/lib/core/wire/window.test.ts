import {beforeEach, expect, onTestFinished, test, vi} from 'vitest'
import {Window} from '#core/wire/window.ts'

const KIB = 1024
const MIB = 1024 * KIB

beforeEach(() => {
  vi.useFakeTimers({toFake: ['performance']})
  onTestFinished(() => void vi.useRealTimers())
})

/** Sends one window after the other over a link, and returns their sizes. */
function transfer(window: Window, bytesPerMs: number, roundTrip: number, rounds: number) {
  return Array.from({length: rounds}, () => {
    const size = window.size(roundTrip)
    const sentAt = performance.now()
    vi.advanceTimersByTime(roundTrip + size / bytesPerMs)
    window.add(size, performance.now(), sentAt)
    return size
  })
}

test.each([32, 125, 500, 2500])('takes only seconds on a link of %i kB/s', (rate) => {
  for (const roundTrip of [1, 100, 700]) {
    for (const size of transfer(new Window(), rate, roundTrip, 20)) {
      expect(size).toBeLessThanOrEqual(Math.max(256 * KIB, 3600 * rate))
    }
  }
})

test('keeps a distant link busy most of the time', () => {
  const [rate, roundTrip] = [1250, 700]
  const size = transfer(new Window(), rate, roundTrip, 20).at(-1)!
  expect(size / (size + rate * roundTrip)).toBeGreaterThan(0.75)
})

test('is open after two round trips of a fast, distant link, also after an idle time', () => {
  const window = new Window()
  vi.advanceTimersByTime(60_000)
  const [first, , third] = transfer(window, 1_000_000, 60, 3)
  expect([first, third]).toEqual([256 * KIB, 32 * MIB])
})

test('stays small in memory on a local network', () => {
  expect(transfer(new Window(), 1_000_000, 0.2, 10).at(-1)).toBe(4 * MIB)
})

test('shrinks when the link becomes slow', () => {
  const window = new Window()
  transfer(window, 100_000, 50, 10)
  expect(transfer(window, 32, 50, 3).at(-1)).toBe(256 * KIB)
})
