// The measured time of a run, with a given clock.

import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest'
import {clock} from '#topics/bench/measure/clock.ts'
import {Tally} from '#topics/bench/measure/tally.ts'
import {sumReports} from '#topics/bench/result/totals.ts'
import {ClientRun} from '#topics/bench/workload/client.ts'

beforeEach(() => void vi.useFakeTimers({toFake: ['setTimeout', 'clearTimeout', 'performance']}))
afterEach(() => void vi.useRealTimers())

type Limits = {
  duration?: number
  count?: number
  rate?: number
}

/** A run that has counted 10 messages of 50 bytes in its first second. */
function runOneSecond({duration, count = Infinity, rate}: Limits) {
  const tally = new Tally(new Float64Array(2), 0)
  const interrupt = new AbortController()
  const run = new ClientRun({
    tally,
    share: {first: 0, count, rate},
    number: 0,
    cancelled: interrupt.signal,
    published: Promise.resolve(new Map()),
  })

  run.begin({start: clock(), duration}, 1)
  for (let sent = 1; sent <= 10; sent++) {
    tally.sentUpTo(sent)
    vi.advanceTimersByTime(100)
    tally.addMessages(1, 50)
  }
  return {run, tally, interrupt}
}

function finish(run: ClientRun, {wasWaiting = false} = {}) {
  run.finish(wasWaiting)
  return sumReports([run.tally.report({client: 0, role: 'publisher'}, 'request', 0)])
}

const exactly = (value: number) => expect.closeTo(value, 5)

describe.each([
  ['--msgs', {count: 20}],
  ['--duration', {duration: 1200}],
])('with %s, the time', (_, limits) => {
  test('ends with the last counted message', () => {
    const {run} = runOneSecond(limits)
    vi.advanceTimersByTime(500)
    expect(finish(run)).toMatchObject({
      seconds: exactly(1),
      rate: exactly(10),
      byte_rate: exactly(500),
    })
  })

  test('includes a late message, which is counted', () => {
    const {run, tally} = runOneSecond(limits)
    vi.advanceTimersByTime(1000)
    tally.addMessages(1, 50)
    vi.advanceTimersByTime(500)
    expect(finish(run)).toMatchObject({seconds: exactly(2), rate: exactly(5.5)})
  })

  test('includes a late error, which is not in the rate', () => {
    const {run, tally} = runOneSecond(limits)
    vi.advanceTimersByTime(1000)
    tally.addErrors(1, new Error('refused'))
    vi.advanceTimersByTime(500)
    expect(finish(run)).toMatchObject({seconds: exactly(2), rate: exactly(5)})
  })

  test.each([
    ['an answer', {sent: 11}, false],
    ['a retry', {retries: 1}, false],
    ['a connection', {}, true],
  ])('includes the wait for %s at the end', (_, counts, wasWaiting) => {
    const {run, tally} = runOneSecond(limits)
    Object.assign(tally, counts)
    vi.advanceTimersByTime(1500)
    expect(finish(run, {wasWaiting})).toMatchObject({seconds: exactly(2.5), rate: exactly(4)})
  })

  test('is not extended by a retry that succeeded', () => {
    const {run, tally} = runOneSecond(limits)
    tally.retries++
    tally.addMessages(1, 50)
    vi.advanceTimersByTime(500)
    expect(finish(run).seconds).toEqual(exactly(1))
  })
})

test.each([
  [{duration: 3000}, 3000],
  [{duration: 3000, rate: 10}, 3100],
])('a run with %o is over after %i ms', (limits, end) => {
  const {run} = runOneSecond(limits)
  vi.advanceTimersByTime(end - 1000 - 2)
  expect(run.isOver).toBe(false)
  vi.advanceTimersByTime(4)
  expect(run.isOver).toBe(true)
})

test.each([
  [{count: 25}, 15],
  [{count: 25, duration: 5000}, 0],
  [{count: 25, rate: 10}, 5],
  [{count: 12, rate: 10}, 2],
  [{}, 0],
])('a run with %o that is interrupted has not sent %i messages', (limits, notSent) => {
  const {run, tally, interrupt} = runOneSecond(limits)
  vi.advanceTimersByTime(550)
  interrupt.abort()
  vi.advanceTimersByTime(300)
  run.finish(false)
  expect(tally.summarizeSending(run.dueMessages)).toEqual({
    sent: 10,
    not_sent: notSent,
    unanswered: 0,
  })
})

test('messages that were not sent have waited since they were due', () => {
  const {run} = runOneSecond({count: 15, rate: 10})
  vi.advanceTimersByTime(1000)
  expect(run.finish(false)).toEqual({count: 5, longest: exactly(900), shortest: exactly(400)})
})
