import {describe, expect, test} from 'vitest'
import {createLatency, createResult, createRun} from '#support/fixtures/bench-results.ts'
import type {BenchmarkPlan} from '#topics/bench/kinds/index.ts'
import type {AgentFacts, ClientResult, Run} from '#topics/bench/result/result.ts'
import {listWarnings} from '#topics/bench/result/warnings.ts'

const warnings = (plan: Partial<BenchmarkPlan>, runs: Run[], agents?: AgentFacts[]) =>
  listWarnings(createResult('pub', runs, {plan}).plan, runs, agents)

describe('the target rate', () => {
  /** `latencies` are in milliseconds. */
  const run = (messages: number, seconds: number, latencies = [0.2]) =>
    createRun([{messages, seconds, latency: createLatency(latencies)}])

  test.each<[what: string, rate: number, run: Run]>([
    ['a long run within 1 %', 1000, run(60_000, 60.5)],
    ['a single message', 10_000, run(1, 0.002)],
    ['a short run', 1000, run(10, 0.015)],
    ['a slow last answer', 1000, run(200, 0.215, [0.2, 15])],
    ['a long round trip', 100, run(300, 3.7, [700])],
    ['a time that ends between two messages', 1, run(2, 2.9)],
    ['a time that ends before the first message', 1, createRun([{messages: 0, seconds: 0.5}])],
    ['several clients', 1000, createRun([{messages: 500}, {messages: 500}])],
  ])('is reached in %s', (_, rate, given) => {
    expect(warnings({rate}, [given])).toEqual([])
  })

  test.each<[what: string, rate: number, run: Run, reached: string]>([
    ['a long run that is 2 % slower', 1000, run(60_000, 61.2, [0.2, 600, 1200]), '980'],
    ['a short run at a fraction of the rate', 1_000_000, run(5000, 0.04, [1, 35]), '125,000'],
    ['a round trip that limits the rate', 100, run(40, 2, [50, 1600]), '20'],
    ['a second that is 5 % slower', 1000, run(950, 1, [0.2, 25, 50]), '950'],
    ['a low rate', 10, run(96, 10), '9'],
    ['a run without any answer', 100, createRun([{messages: 0, seconds: 2}]), '0'],
  ])('is missed in %s', (_, rate, given, reached) => {
    expect(warnings({rate}, [given])).toEqual([
      expect.stringContaining(`was not reached: ${reached} (`),
    ])
  })

  test('is missed if one of several runs is too slow', () => {
    expect(warnings({rate: 100}, [run(1000, 10), run(900, 10)])).toEqual([
      'The target rate of 100 messages per second was not reached: 90 (client CPU 50 %)',
    ])
  })

  test('applies to each subscriber', () => {
    const withSubscribers = (seconds: number) => {
      const subscriber: Partial<ClientResult> = {role: 'subscriber', messages: 1000, seconds}
      const runs = [createRun([subscriber, subscriber, subscriber])]
      return warnings({kind: 'pubsub', rate: 1000, subscribers: 3}, runs)
    }

    expect(withSubscribers(1)).toEqual([])
    expect(withSubscribers(2)).toEqual([expect.stringContaining('was not reached: 500 (')])
  })
})

describe('a busy client', () => {
  const run = (utilization: number, seconds = 1) =>
    createRun([{seconds}], {client_load: {utilization, delay_p99: 1}})

  test('is CPU-bound at full speed', () => {
    expect(warnings({}, [run(0.98)])).toEqual([
      'The benchmark client is CPU-bound (98 %); try more --clients',
    ])
  })

  test.each<[what: string, plan: Partial<BenchmarkPlan>, run: Run]>([
    ['with time to spare', {}, run(0.9)],
    ['in a short run', {}, run(1, 0.5)],
    ['if it reaches its rate', {rate: 1000}, run(1)],
    ['with --sleep', {sleep: 1}, run(1)],
  ])('is not CPU-bound %s', (_, plan, given) => {
    expect(warnings(plan, [given])).toEqual([])
  })
})

test('a size other than --size is reported for kinds that only receive', () => {
  const runs = [createRun([{messages: 10, bytes: 1000}])]
  expect(warnings({kind: 'sub', size: 10}, runs)).toEqual([
    'Messages have 100 bytes on average, including headers, not 10 (--size)',
  ])
  expect(warnings({kind: 'sub', size: 100}, runs)).toEqual([])
  expect(warnings({kind: 'sub', size: 0}, runs)).toEqual([])
  expect(warnings({kind: 'sub', size: 10}, [createRun([{messages: 0}])])).toEqual([])
  expect(warnings({kind: 'pub', size: 10}, runs)).toEqual([])
})

test('a latency that could not be measured is reported', () => {
  const failed = createRun([{}], {latency_not_measured: 'the clocks differ'})
  expect(warnings({}, [createRun([{}]), failed])).toEqual([
    'The latency is not measured: the clocks differ',
  ])
  expect(warnings({}, [createRun([{}])])).toEqual([])
})

describe('agents', () => {
  const agent = (host: string, more: Partial<AgentFacts> = {}) =>
    ({host, uncertainty: 0.1, ...more}) as AgentFacts
  const runs = [createRun([{latency: createLatency([5])}])]
  const pubsub = {kind: 'pubsub', subscribers: 1} as const

  test('are reported if they start late', () => {
    expect(warnings(pubsub, runs, [agent('a', {late: 12})])).toEqual(['Agent a started 12ms late'])
    expect(warnings(pubsub, runs, [agent('a')])).toEqual([])
  })

  test('are reported if the error of their clocks affects the latencies', () => {
    const inexact = agent('a', {uncertainty: 2})
    expect(warnings(pubsub, runs, [inexact, agent('b')])).toEqual([
      expect.stringMatching(/^Latencies between agents are inaccurate by up to 4ms/),
    ])
    expect(warnings(pubsub, runs, [agent('a'), agent('b')])).toEqual([])
    expect(warnings(pubsub, runs, [inexact])).toEqual([])
    expect(warnings({kind: 'latency'}, runs, [inexact, agent('b')])).toEqual([])
  })
})
