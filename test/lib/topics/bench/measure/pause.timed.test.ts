import {expect, test} from 'vitest'
import {clock, waitExactly} from '#topics/bench/measure/clock.ts'

const {signal} = new AbortController()

test.each([0.05, 1, 1.5, 2, 7.25])('a pause of %d ms is never shorter', async (ms) => {
  for (let i = 0; i < 50; i++) {
    const start = clock()
    await waitExactly(ms, signal)
    expect(clock()).toBeGreaterThanOrEqual(start + ms)
  }
})

test('whole milliseconds leave the processor idle', async () => {
  const before = performance.eventLoopUtilization()
  for (let i = 0; i < 200; i++) await waitExactly(2, signal)
  expect(performance.eventLoopUtilization(before).utilization).toBeLessThan(0.5)
})
