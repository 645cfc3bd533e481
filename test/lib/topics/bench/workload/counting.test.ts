import {describe, expect, test} from 'vitest'
import {CliError} from '#core/base/errors.ts'
import type {BenchmarkPlan} from '#topics/bench/kinds/index.ts'
import {Latencies, mergeLatencies, sharedCounters, Tally} from '#topics/bench/measure/tally.ts'
import {findFailure, isIncomplete} from '#topics/bench/result/failure.ts'
import type {Run} from '#topics/bench/result/result.ts'
import {TimelineRecorder} from '#topics/bench/result/timeline.ts'
import {combineRun, sumReports, toSpread} from '#topics/bench/result/totals.ts'
import {InFlightMessages} from '#topics/bench/workload/in-flight.ts'
import {
  isStamp,
  ReceivedNumbers,
  readIndex,
  readPublisher,
  readTime,
  toRunHash,
  writeStamp,
} from '#topics/bench/workload/messages.ts'
import {MessagePool} from '#topics/bench/workload/workload.ts'

const counters = (clients: number) => new Float64Array(sharedCounters(clients))
const PUBLISHER = {client: 0, role: 'publisher'} as const

describe('Tally', () => {
  test('counts, also for other threads', () => {
    const cells = counters(2)
    const tally = new Tally(cells, 1)
    tally.addMessages(3, 300)
    tally.addMessages(1, 100)
    tally.addErrors(2, new Error('no'))
    expect([...cells]).toEqual([0, 4, 0, 2])

    expect(tally.report({...PUBLISHER, client: 1}, 'x', 5)).toMatchObject({
      client: 1,
      messages: 4,
      bytes: 400,
      errors: 2,
      errorMessages: [['no', 2]],
      reconnects: 5,
      latency: undefined,
    })

    // The next run starts at 0.
    new Tally(cells, 1)
    expect([...cells]).toEqual([0, 0, 0, 0])
  })

  test('distinguishes a limited number of errors', () => {
    const tally = new Tally(counters(1), 0)
    for (let i = 0; i < 100; i++) tally.addErrors(1, new Error(`error ${i}`))
    tally.addErrors(3, new Error('error 0'))
    const {errors, errorMessages} = tally.report(PUBLISHER, 'x', 0)
    expect(errors).toBe(103)
    expect(errorMessages).toHaveLength(21)
    expect(errorMessages[0]).toEqual(['error 0', 4])
    expect(errorMessages.at(-1)).toEqual(['other errors', 80])
  })
})

describe('totals', () => {
  const report = (client: number, started: number, ended: number, messages: number) => {
    const tally = new Tally(counters(4), client)
    tally.addMessages(messages, 10 * messages)
    tally.started = started
    tally.ended = ended
    return tally.report({client, role: 'subscriber'}, 'x', 1)
  }

  test('span the time of all clients with messages', () => {
    const all = sumReports([
      report(0, 1000, 2000, 10),
      report(1, 1500, 3000, 20),
      report(2, 0, 9000, 0),
    ])
    expect(all).toMatchObject({
      messages: 30,
      bytes: 300,
      seconds: 2,
      rate: 15,
      byte_rate: 150,
      reconnects: 3,
    })
  })

  test('without duration have no rate', () => {
    expect(sumReports([report(0, 1000, 1000, 1)])).toMatchObject({
      messages: 1,
      seconds: 0,
      rate: 0,
      byte_rate: 0,
    })
    expect(sumReports([report(0, 2000, 1000, 0)])).toMatchObject({messages: 0, seconds: 0, rate: 0})
  })

  test('number clients from 1', () => {
    const crew = {clients: [report(1, 0, 1000, 5)], load: {utilization: 0, delay_p99: 0}}
    expect(combineRun({kind: 'sub'} as BenchmarkPlan, [crew], []).clients).toMatchObject([
      {client: 2, role: 'subscriber', rate: 5},
    ])
  })

  test('sort errors by frequency', () => {
    const tally = new Tally(counters(1), 0)
    tally.addErrors(1, new Error('a'))
    tally.addErrors(2, new Error('b'))
    const other = new Tally(counters(1), 0)
    other.addErrors(3, new Error('a'))

    const {error_messages: messages} = sumReports([
      tally.report(PUBLISHER, 'x', 0),
      other.report(PUBLISHER, 'x', 0),
    ])
    expect(messages).toEqual([
      {message: 'a', count: 4},
      {message: 'b', count: 2},
    ])
  })
})

describe('latencies', () => {
  const record = (...milliseconds: number[]) => {
    const latencies = new Latencies()
    for (const each of milliseconds) latencies.record(each)
    return latencies
  }

  test('are in microseconds, with three significant digits', () => {
    const summary = record(1, 2, 3, 4).summary('request')!
    expect(summary).toMatchObject({of: 'request', count: 4})
    for (const [value, wanted] of [
      [summary.min, 1000],
      [summary.mean, 2500],
      [summary.max, 4000],
      [summary.p50, 2000],
      [summary.p9999, 4000],
    ]) {
      expect(Math.abs(value! - wanted!) / wanted!).toBeLessThan(2e-3)
    }
  })

  test('are undefined without values', () => {
    expect(new Latencies().summary('x')).toBeUndefined()
    expect(mergeLatencies([undefined])).toBeUndefined()
  })

  test('are limited to the maximum', () => {
    const {min, max, count} = record(0, 1e12).summary('x')!
    expect(count).toBe(2)
    expect(min).toBeLessThanOrEqual(max)
    expect(max).toBeGreaterThan(3.5e9)
  })

  test('are not measured if one is negative', () => {
    const latencies = record(1, -5, 2)
    expect(latencies.summary('x')).toBeUndefined()
    expect(latencies.notMeasuredReason).toContain('clocks')
  })

  test('can be merged', () => {
    const some = Array.from({length: 1000}, (_, i) => (i * 7919) % 1000)
    const parts = [some.slice(0, 300), some.slice(300)].map((part) => record(...part).summary('x'))
    const {histogram: _, ...merged} = mergeLatencies([...parts, undefined])!
    const {histogram: __, ...whole} = record(...some).summary('x')!
    const near = (value: number) => expect.closeTo(value, 6)
    expect(merged).toEqual({...whole, mean: near(whole.mean), stddev: near(whole.stddev)})
  })
})

describe('the timeline', () => {
  test('has a value for each interval, also if a timer is late', () => {
    const recorder = new TimelineRecorder()
    for (const [elapsed, messages] of [
      [10, 1],
      [110, 5],
      [340, 9],
    ]) {
      recorder.sample(elapsed!, messages!)
    }
    expect(recorder.timeline).toEqual({interval_ms: 100, messages: [0, 5, 7, 8, 9]})
  })

  test('doubles its interval when it is long', () => {
    const recorder = new TimelineRecorder()
    for (let elapsed = 0; elapsed <= 200_000; elapsed += 50) recorder.sample(elapsed, elapsed)
    const {interval_ms: interval, messages} = recorder.timeline
    expect(messages.length).toBeLessThanOrEqual(600)
    expect(messages.length * interval).toBeGreaterThanOrEqual(200_000)
    expect(messages).toEqual([...messages].sort((a, b) => a - b))
    expect(Math.abs(messages[100]! - 100 * interval)).toBeLessThanOrEqual(interval)
  })
})

describe('a pool', () => {
  test('gives out each message once', () => {
    const memory = new SharedArrayBuffer(8)
    const one = new MessagePool(memory)
    const two = new MessagePool(memory)
    one.fill(10)
    expect([one.take(6), two.take(6), one.take(1)]).toEqual([6, 4, 0])
    expect(two.isEmpty).toBe(true)
    one.giveBack(3)
    expect([two.isEmpty, two.take(5)]).toEqual([false, 3])
    one.fill(Infinity)
    expect(one.take(1e9)).toBe(1e9)
  })
})

describe('messages in flight', () => {
  test('are found by their numbers until they are answered', () => {
    const all = new InFlightMessages(4)
    for (let i = 0; i < 4; i++) all.add(10 + i, 20 + i)
    expect([all.waiting, all.freeSlots, all.has(3), all.has(4), all.has(-1)]).toEqual([
      4,
      4,
      true,
      false,
      false,
    ])
    expect([all.getLatencyStart(2), all.firstSent(2), all.lastSent(2)]).toEqual([12, 22, 22])
    all.setLastSent(2, 99)
    expect([all.firstSent(2), all.lastSent(2)]).toEqual([22, 99])
    expect([all.findByReplyNumber(1), all.findByReplyNumber(4), all.findByReplyNumber(9)]).toEqual([
      1,
      undefined,
      undefined,
    ])
    all.remove(1)
    all.skipAnswered()
    expect([all.oldest, all.waiting, all.has(1), all.findByReplyNumber(1)]).toEqual([
      0,
      3,
      false,
      undefined,
    ])
    all.remove(0)
    all.skipAnswered()
    expect([all.oldest, all.freeSlots]).toEqual([2, 6])
  })

  /** Sends and answers a message. Returns its number. */
  const exchange = (all: InFlightMessages, isRepeated = false) => {
    const index = all.next
    all.add(1, 1)
    const number = all.getReplyNumber(index)
    expect(all.findByReplyNumber(number)).toBe(index)
    if (isRepeated) all.setLastSent(index, 2)
    all.remove(index)
    all.skipAnswered()
    expect(all.findByReplyNumber(number)).toBeUndefined()
    return number
  }

  test('never have the number of an earlier message, which could be answered again', () => {
    const all = new InFlightMessages(2)
    const numbers = Array.from({length: 20}, () => exchange(all))
    expect(new Set(numbers).size).toBe(20)
  })

  test('use numbers again if there is only one answer, except after a repetition or another run', () => {
    const all = new InFlightMessages(2, true)
    expect([
      exchange(all),
      exchange(all),
      exchange(all, true),
      exchange(all),
      exchange(all),
    ]).toEqual([0, 1, 0, 1, 2])
    all.add(1, 1)
    all.reset()
    expect([all.next, all.waiting]).toEqual([0, 0])
    expect([exchange(all), exchange(all)]).toEqual([2, 3])
  })
})

describe('stamps', () => {
  test('can be written and read at any position', () => {
    const bytes = Buffer.alloc(64)
    const run = toRunHash('id', 3)
    writeStamp(bytes, 5, {runHash: run, publisher: 7, index: 2 ** 40 + 1, time: 123456.789})
    expect(isStamp(bytes, 5, 33, run)).toBe(true)

    expect([readPublisher(bytes, 5), readIndex(bytes, 5), readTime(bytes, 5)]).toEqual([
      7,
      2 ** 40 + 1,
      123456.789,
    ])
    expect(isStamp(bytes, 5, 32, run)).toBe(false)
    expect(isStamp(bytes, 5, 33, toRunHash('id', 4))).toBe(false)
    expect(isStamp(bytes, 5, 33, toRunHash('other', 3))).toBe(false)
    expect(isStamp(bytes, 4, 33, run)).toBe(false)
  })

  test('are counted once, in any order', () => {
    const received = new ReceivedNumbers()
    expect([
      received.add(100_000),
      received.add(0),
      received.add(7),
      received.add(8),
      received.add(7),
    ]).toEqual([true, true, true, true, false])
    expect(received.count).toBe(4)
    expect(received.add(100_000)).toBe(false)
  })
})

describe('the verdict', () => {
  const plan: BenchmarkPlan = {
    kind: 'pub',
    clients: 1,
    messages: 100,
    repeat: 1,
    idleTimeout: 1000,
    size: 1,
  }

  const run = (more: Partial<Run>): Run =>
    ({
      messages: 100,
      errors: 0,
      lost: 0,
      error_messages: [],
      rate: 10,
      seconds: 10,
      client_load: {utilization: 0.5, delay_p99: 1},
      ...more,
    }) as Run

  const verdict = (runs: Run[], ending?: Parameters<typeof findFailure>[1], own = plan) =>
    findFailure({runs, plan: own} as Parameters<typeof findFailure>[0], ending)

  test('is undefined for a successful run', () => {
    expect(verdict([run({}), run({})])).toBeUndefined()
  })

  test('failed and lost messages are a partial failure', () => {
    const failed = verdict([run({}), run({errors: 2, error_messages: [{message: 'no', count: 2}]})])
    expect([failed!.message, failed!.exitCode]).toEqual(['2 messages failed: no', 9])
    const lost = verdict([run({lost: 1}), run({})])
    expect([lost!.message, lost!.exitCode]).toEqual(['1 message lost', 9])
    expect(lost!.result).toBeDefined()
    const both = verdict([run({lost: 3, errors: 2, error_messages: [{message: 'no', count: 2}]})])
    expect(both!.message).toBe('2 messages failed: no; 3 messages lost')
  })

  test('messages that publishers of pubsub could not send are a partial failure, too', () => {
    const publishers = run({messages: 98, errors: 2, error_messages: [{message: 'no', count: 2}]})
    const failed = verdict([run({messages: 98, publishers})], undefined, {...plan, kind: 'pubsub'})
    expect([failed!.message, failed!.exitCode]).toEqual(['2 messages failed: no', 9])
  })

  test('the reason for an early end has priority', () => {
    const runs = [run({messages: 5, errors: 1, error_messages: [{message: 'no', count: 1}]})]
    const idle = verdict(runs, {idle: '1s'})!
    expect([idle.message, idle.exitCode]).toEqual([
      'nothing happened for 1s after 5 of 100 messages',
      6,
    ])

    const denied = verdict(runs, {failed: {message: 'permission denied', exitCode: 4}})!
    expect([denied.message, denied.exitCode]).toEqual(['permission denied', 4])
    expect(verdict(runs, {failed: {message: 'odd', exitCode: 1}})!.exitCode).toBe(9)
    expect(verdict([run({messages: 0})], {failed: {message: 'odd', exitCode: 1}})!.exitCode).toBe(1)
  })

  test('an interrupted responder is successful', () => {
    const interrupted = new CliError('interrupted', {exitCode: 130})
    const serve: BenchmarkPlan = {...plan, kind: 'service serve', messages: undefined}
    expect(verdict([run({})], {interrupted}, serve)).toBeUndefined()
    expect(isIncomplete(serve, {interrupted})).toBe(false)
    expect(verdict([run({})], {interrupted}, {...serve, messages: 5})!.exitCode).toBe(130)
    expect(verdict([run({})], {interrupted})!.exitCode).toBe(130)
    expect(isIncomplete(plan, undefined)).toBe(false)
  })

  test('spread returns the minimum, median and maximum', () => {
    expect(toSpread([3])).toEqual({min: 3, median: 3, max: 3})
    expect(toSpread([3, 1])).toEqual({min: 1, median: 2, max: 3})
    expect(toSpread([10, 9, 100])).toEqual({min: 9, median: 10, max: 100})
  })
})
