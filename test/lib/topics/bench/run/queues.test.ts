// The search against simulated queues. queues.long.test.ts tries 200 random ones.

import {expect, test} from 'vitest'
import {createRun} from '#support/fixtures/bench-results.ts'
import {getCapacity, type System, searchSystem} from '#support/random/queues.ts'
import {limitToReached} from '#topics/bench/run/search/judge.ts'

const QUICK: System = {workers: 40, time: 5}
const LATENCY = ['p99 < 50ms']

test.each<[string, System]>([
  ['50 workers with random times', {workers: 50, time: 100, shape: 'random'}],
  ['a long tail', {workers: 10, time: 24.5, shape: 'tail'}],
  ['a distant client', {workers: 1, time: 4, distances: [0.2, 600]}],
  ['a link with burst credit', {...QUICK, link: {rate: 490, burst: 1000}}],
  ['the newest request first', {workers: 1, time: 10 / 3, order: 'newest'}],
  ['the newest first, at 40 a second', {workers: 2, time: 50, order: 'newest'}],
  ['a random order', {workers: 1, time: 8, order: 'random'}],
  ['10 requests a second', {workers: 1, time: 100}],
  ['two seconds for each request', {workers: 60, time: 2000}],
  ['stalls', {workers: 1, time: 4, stall: {first: 1000, every: 4000, length: 150}}],
])('the capacity is found with %s', async (_, system) => {
  const {rate, limit, unsteady, seconds, steps} = await searchSystem(system)
  expect(Math.abs(rate / getCapacity(system) - 1), steps.join()).toBeLessThan(0.1)
  expect({by: limit.by, unsteady}).toEqual({by: 'system', unsteady: undefined})
  expect(seconds).toBeLessThan(120)
})

test.each([0, 1500, 7000])(
  'a disturbance after %i ms does not decide, but is named',
  async (first) => {
    const system = {...QUICK, stall: {first, every: 1e9, length: 5500}}
    const found = await searchSystem(system, {ceiling: 800, assertions: LATENCY})
    expect(found).toMatchObject({rate: 800, limit: {by: 'ceiling'}})
    if (first < 7000) expect(found.unsteady).toMatchObject({max: 800})
  },
)

test.each([0, 2000, 4000])('no rate holds with a stall every 5 s, from %i ms on', async (first) => {
  const system = {...QUICK, stall: {first, every: 5000, length: 500}}
  const {rate, limit, seconds} = await searchSystem(system, {assertions: LATENCY})
  expect({rate, by: limit.by}).toEqual({rate: 0, by: 'assertion'})
  expect(seconds).toBeLessThan(90)
})

test('a rate that passes only by chance is called unsteady', async () => {
  const system = {...QUICK, stall: {first: 4000, every: 5000, length: 100}}
  const {rate, unsteady} = await searchSystem(system, {assertions: LATENCY})
  expect(rate === 0 || unsteady !== undefined).toBe(true)
})

test.each([20, 200])('a client that waits %i ms for each response is the limit', async (time) => {
  const {limit} = await searchSystem({workers: 100, time, shape: 'random', window: 1})
  expect(limit).toMatchObject({by: 'client', reason: expect.stringContaining('--clients')})
})

test('a search does not report a target that has passed, but was not reached', () => {
  const at = (rate: number) => {
    const messages = Array.from({length: 91}, (_, i) => (rate * i) / 10)
    return {
      ...createRun([{}]),
      messages: 9 * rate,
      seconds: 9,
      timeline: {interval_ms: 100, messages},
    }
  }
  expect([60, 97, 100].map((rate) => limitToReached(100, at(rate)))).toEqual([60, 100, 100])
})
