import {expect, test} from 'vitest'
import type {Pace} from '#topics/bench/measure/clock.ts'
import {LatencyStarts} from '#topics/bench/measure/latency-starts.ts'

test('a message never gets the start of a later one', () => {
  const pace = {dueTime: (index) => index, latencyStart: (index) => index + 0.5} as Pace
  const starts = new LatencyStarts()
  const sent = 100_000
  for (let first = 0; first < sent; first += 50) starts.noteSent(pace, first, 50)

  const oldest = sent - 65_536
  const found = [0, oldest - 1, oldest, sent - 1].map((index) => starts.get(pace, index))
  expect(found).toEqual([0, oldest - 1, oldest + 0.5, sent - 0.5])
})
