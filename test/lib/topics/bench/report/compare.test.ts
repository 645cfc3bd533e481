import {describe, expect, test} from 'vitest'
import {
  createLatency,
  createResult,
  createRun,
  tail,
  totals,
} from '#support/fixtures/bench-results.ts'
import {KINDS} from '#topics/bench/kinds/index.ts'
import {
  computeDifference,
  groupResults,
  listComparisonWarnings,
} from '#topics/bench/report/compare/compare.ts'
import {findProblem} from '#topics/bench/report/compare/read.ts'
import {
  compareWithThreshold,
  describeAssertion,
  parseAssertion,
} from '#topics/bench/result/assertions.ts'
import {summarizeFigure} from '#topics/bench/result/figures.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'
import {medianRun} from '#topics/bench/result/selection.ts'

/** A result whose runs have these rates. */
const rated = (...rates: number[]) =>
  createResult(
    'pub',
    rates.map((messages) => createRun([{messages}])),
  )
const delayed = (...times: number[]) =>
  createResult(
    'latency',
    times.map((time) => createRun([{latency: createLatency([time, time])}])),
  )

describe('figures of a result', () => {
  test('are medians of the runs, and sums of faults', () => {
    const runs = [10, 30, 20, 40].map((messages) =>
      createRun([{messages, errors: 1, latency: tail(10, messages)}]),
    )
    const result = createResult('js pub sync', runs)
    expect(summarizeFigure(result, 'rate')).toEqual({value: 25, runs: [10, 30, 20, 40]})
    expect(summarizeFigure(result, 'errors')!.value).toBe(4)

    const {latency} = runs[0]!
    expect(summarizeFigure(result, 'min')!.value).toBe(latency!.min)
    expect(summarizeFigure(result, 'max')!.value).toBe(runs[3]!.latency!.max)
    expect(summarizeFigure(rated(1), 'p99')).toBeUndefined()
    expect(medianRun(result)!.index).toBe(2)
  })
})

describe('differences', () => {
  test('count if they exceed the variation between runs', () => {
    const verdict = (
      a: BenchmarkResult,
      b: BenchmarkResult,
      name: 'rate' | 'p99' | 'errors' = 'rate',
    ) => computeDifference(a, b, name)?.verdict
    expect(verdict(rated(10, 11, 12), rated(13, 14, 15))).toBe('better')
    expect(verdict(rated(10, 11, 12), rated(7, 8, 9))).toBe('worse')
    expect(verdict(rated(10, 11, 12), rated(12, 14, 15))).toBe('same')
    expect(verdict(rated(10, 11), rated(13, 14, 15))).toBe('unknown')
    expect(verdict(delayed(1, 1, 2), delayed(3, 4, 5), 'p99')).toBe('worse')
    expect(verdict(rated(1), delayed(1), 'p99')).toBeUndefined()
    expect(verdict(rated(1), createResult('pub', [createRun([{errors: 1}])]), 'errors')).toBe(
      'worse',
    )
  })

  test('have a ratio unless the first value is 0', () => {
    expect(computeDifference(rated(100), rated(95), 'rate')).toMatchObject({
      first: 100,
      value: 95,
      ratio: 0.95,
    })
    expect(computeDifference(rated(100), rated(95), 'errors')).toMatchObject({
      ratio: undefined,
      verdict: 'same',
    })
  })
})

describe('groups', () => {
  const named = (name: string | undefined, kind: 'pub' | 'sub' = 'pub') => ({
    ...createResult(kind),
    name,
  })
  const from = (file: string, ...results: BenchmarkResult[]) =>
    results.map((result) => ({file, result}))
  const shape = (files: {file: string; result: BenchmarkResult}[][]) =>
    groupResults(files).map(({title, entries}) => [title, ...entries.map(({label}) => label)])

  test('compare each file with the first one', () => {
    expect(shape([from('a', named('x')), from('b', named('y')), from('a', named('z'))])).toEqual([
      ['pub', 'a', 'b', 'a (2)'],
    ])
  })

  test('compare results of plans by name', () => {
    const plan = () => [named('one'), named('two', 'sub'), named('one')]
    expect(shape([from('a', ...plan()), from('b', ...plan(), named('three'))])).toEqual([
      ['one', 'a', 'b'],
      ['two', 'a', 'b'],
      ['one (2)', 'a', 'b'],
      ['three', 'b'],
    ])
  })

  test('compare results of a single plan with the first one of their kind', () => {
    expect(shape([from('a', named('one'), named('two', 'sub'), named('three'))])).toEqual([
      ['pub', 'one', 'three'],
      ['sub', 'two'],
    ])
  })
})

describe('warnings of a comparison', () => {
  const doubts = (a: BenchmarkResult, b: BenchmarkResult) =>
    listComparisonWarnings(
      groupResults([[{file: 'a', result: a}], [{file: 'b', result: b}]])[0]!,
      false,
    )

  test('report other plans, servers and machines, but not other names or numbers of runs', () => {
    const stream = {storage: 'file', num_replicas: 1, name: 'A'}
    const first = createResult('pub', undefined, {plan: {subject: 'a'}, stream})
    const same = createResult('pub', [createRun([{}]), createRun([{}])], {
      plan: {subject: 'b'},
      stream: {...stream, name: 'B'},
    })
    expect(doubts(first, same)).toEqual([])

    const other = createResult('pub', undefined, {
      plan: {size: 1024},
      stream: {...stream, num_replicas: 3},
    })
    other.server.version = '2.10.0'
    expect(doubts(first, other)).toEqual([
      "b is not comparable with a: msg-size 1.0 KiB instead of 128 B, stream's num_replicas 3 instead of 1",
      'b ran in a different environment than a: server version 2.10.0 instead of 2.15.1',
    ])
    expect(doubts(first, createResult('sub'))).toEqual([
      'b is not comparable with a: sub instead of pub',
    ])
  })

  test('include those of the results', () => {
    const result = createResult('pub', undefined, {warnings: ['busy'], incomplete: true})
    expect(doubts(result, createResult('pub'))).toEqual([
      'a: the benchmark is incomplete',
      'a: busy',
    ])
  })
})

describe('assertions', () => {
  const holds = (text: string, result: BenchmarkResult, first = result) =>
    compareWithThreshold(parseAssertion(text), result, first)

  test('compare a figure with a value and its unit', () => {
    for (const text of [
      'rate >= 1k',
      'rate>=1e3',
      'rate == 1000',
      'rate > 999.5',
      'rate < 1.1k',
      'byte_rate >= 125KiB',
      'byte_rate <= 1e6',
      'seconds <= 1s',
      'seconds == 1',
      'errors == 0',
    ]) {
      expect(holds(text, rated(1000)), text).toMatchObject({held: true, found: expect.any(Number)})
    }

    for (const text of [
      'p99 <= 5.01ms',
      'p50 > 4000us',
      'max < 1h',
      'min >= 4ms',
      'p9999 <= 0.00501s',
    ]) {
      expect(holds(text, delayed(5)), text).toMatchObject({held: true})
    }

    expect(holds('rate >= 1M', rated(1000))).toMatchObject({held: false, found: 1000, wanted: 1e6})
  })

  test('compare a figure with a multiple of the first result', () => {
    expect(holds('rate >= 0.95x', rated(960), rated(1000))).toMatchObject({
      held: true,
      ratio: 0.96,
      wanted: 950,
    })
    expect(holds('p99 <= 1.5x', delayed(2), delayed(1))).toMatchObject({held: false})
    expect(holds('errors <= 2x', rated(1), rated(1))).toMatchObject({held: true, wanted: 0})
  })

  test('fail if the figure was not measured', () => {
    const finding = holds('p99 <= 1h', rated(1))
    expect(finding).toMatchObject({held: false, found: undefined})
    expect(describeAssertion(finding, 'p99')).toBe('p99 <= 1h: p99 was not measured')
    expect(holds('p99 <= 2x', delayed(1), rated(1)).held).toBe(false)
  })

  test('report the found value', () => {
    expect(describeAssertion(holds('p99 <= 1ms', delayed(5)), 'p99')).toBe('p99 <= 1ms: 5.00ms')
    expect(describeAssertion(holds('rate >= 0.9x', rated(800), rated(1000)), 'rate')).toBe(
      'rate >= 0.9x: 800 msgs/sec (0.800x)',
    )
  })

  test.each([
    ['rate', 'is not a valid assertion'],
    ['rate => 1', 'is not a valid assertion'],
    ['rate = 1', 'is not a valid assertion'],
    ['rate >= 1 2', 'is not a valid assertion'],
    ['ratte >= 1', 'unknown figure "ratte"'],
    ['toString >= 1', 'unknown figure "toString"'],
    ['p99 <= 5', '"5" is not valid for p99; give a duration, for example 5ms'],
    ['p99 <= -5ms', 'is not valid for p99; give a duration'],
    ['rate >= fast', '"fast" is not valid for rate; give a rate'],
    ['errors == -1', 'is not valid for errors; give a count'],
    ['byte_rate >= 1q', 'is not valid for byte_rate; give a size'],
  ])('%s is refused', (text, message) => {
    expect(() => parseAssertion(text)).toThrow(message)
  })
})

describe('validation of results', () => {
  test('accepts the results of all kinds', () => {
    for (const kind of KINDS) {
      expect(
        findProblem(
          JSON.parse(JSON.stringify(createResult(kind, [createRun([{latency: tail(10, 1)}])]))),
        ),
        kind,
      ).toBeUndefined()
    }
  })

  test('reports the problem and its path', () => {
    const good = createResult('pubsub', [createRun([{latency: tail(10, 1)}])])
    // biome-ignore lint/suspicious/noExplicitAny: broken results have no type
    const broken = (change: (result: any) => void) => {
      const copy = structuredClone(good)
      change(copy)
      return findProblem(copy)
    }

    expect(findProblem(null)).toBe('it is not an object')
    expect(findProblem([])).toBe('it is not an object')
    expect(findProblem({})).toBe('format is missing')
    expect(broken((result) => (result.format = 'other/1'))).toBe(
      'format is not one of nats-bench/1',
    )
    expect(broken((result) => (result.plan.kind = '__proto__'))).toMatch(
      /^plan.kind is not one of pub, /,
    )
    expect(broken((result) => (result.runs = []))).toBe('runs is empty')
    expect(broken((result) => (result.runs[0].rate = '<b>'))).toBe(
      'runs[0].rate is not a number from 0 up',
    )
    expect(broken((result) => delete result.runs[0].clients[0].role)).toBe(
      'runs[0].clients[0].role is missing',
    )
    expect(broken((result) => (result.runs[0].latency.histogram = 'x'))).toBe(
      'runs[0].latency.histogram is not an HdrHistogram',
    )
    expect(broken((result) => (result.runs[0].timeline.messages = [0, null]))).toBe(
      'runs[0].timeline.messages[1] is not a number from 0 up',
    )
    expect(broken((result) => (result.started = 'yesterday'))).toBe('started is not a time')
  })
})

test('the errors of a run include those of its publishers', () => {
  const run = createRun([{errors: 2}], {publishers: totals({errors: 1155})})
  expect(summarizeFigure(createResult('pubsub', [run]), 'errors')?.value).toBe(1157)
})
