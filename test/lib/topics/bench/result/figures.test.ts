// Follows known samples into each report. The figures differ, so that none can pass for another.

import {describe, expect, test} from 'vitest'
import {createLatency, createResult, createRun} from '#support/fixtures/bench-results.ts'
import {type ClientReport, includeUnsent, mergeLatencies} from '#topics/bench/measure/tally.ts'
import {computeDifference} from '#topics/bench/report/compare/compare.ts'
import {toCsv, toHgrm} from '#topics/bench/report/files.ts'
import {toHtml} from '#topics/bench/report/html/page.ts'
import {renderResult} from '#topics/bench/report/text.ts'
import {compareWithThreshold, parseAssertion} from '#topics/bench/result/assertions.ts'
import {FIGURES, type FigureName, summarizeFigure} from '#topics/bench/result/figures.ts'
import type {Run} from '#topics/bench/result/result.ts'
import {labelResults} from '#topics/bench/result/selection.ts'
import {sumReports, toSpread} from '#topics/bench/result/totals.ts'

/** The number of samples of 1 ms, 2 ms and so on. Only 3 have the value of a percentile. */
const COUNTS = [49_998, 3, 39_997, 3, 8997, 3, 897, 3, 87, 3, 8, 1]
const SAMPLES = COUNTS.flatMap((count, i) => Array<number>(count).fill(i + 1))
const LATENCY = {
  min: 1000,
  p50: 2000,
  p90: 4000,
  p99: 6000,
  p999: 8000,
  p9999: 10_000,
  max: 12_000,
  mean: 2222.3,
  stddev: 1392.2,
}

/** The histogram keeps three significant digits. */
const about = (wanted: number) =>
  expect.toSatisfy((value) => Math.abs(value - wanted) <= wanted / 1000, `about ${wanted}`)
const allAbout = (figures: Record<string, number>) =>
  Object.fromEntries(Object.entries(figures).map(([name, value]) => [name, about(value)]))

const createReport = (factor: number, samples: number[]): ClientReport => ({
  client: factor - 1,
  role: 'requester',
  started: 1000 * factor,
  ended: 1000 + 2000 * factor,
  messages: samples.length,
  bytes: 1024 * samples.length,
  sent: samples.length + 100,
  errors: 2 * factor,
  errorMessages: [['refused', 2 * factor]],
  retries: 3 * factor,
  reconnects: 4 * factor,
  lost: 5 * factor,
  duplicates: 6 * factor,
  redelivered: 7 * factor,
  not_sent: 8 * factor,
  unanswered: 9 * factor,
  latency: createLatency(samples),
})

const reports = [createReport(1, SAMPLES.slice(0, 70_000)), createReport(2, SAMPLES.slice(70_000))]
const clients = reports.map((report) => sumReports([report]))
const run = createRun(clients, sumReports(reports))
const result = createResult('service request', [run], {plan: {rate: 40_000}})

const createRuns = (...rates: number[]) =>
  createResult(
    'pub',
    rates.map((messages) => createRun([{messages, errors: 1, latency: createLatency([messages])}])),
  )

describe('latencies', () => {
  test.each([
    ['one client', createLatency(SAMPLES)],
    ['unequal clients', run.latency],
  ])('of %s are those of the samples', (_, latency) => {
    expect(latency).toMatchObject({count: 100_000, ...allAbout(LATENCY)})
  })

  test('have the standard deviation of a population', () => {
    const parts = [createLatency([2, 4, 4, 4, 5]), createLatency([5, 7, 9])]
    expect(mergeLatencies(parts)).toMatchObject(allAbout({mean: 5000, stddev: 2000}))
  })

  test.each([
    ['each message', 2, {count: 6, mean: 170_000}],
    ['every second message', 4, {count: 4, mean: 155_000}],
  ])('of %s include as many of those that were not sent', (_, messages, figures) => {
    const report = {...createReport(1, [10, 10]), messages}
    const latency = includeUnsent(report, [{count: 4, longest: 400, shortest: 0}])
    expect(latency).toMatchObject(allAbout({...figures, max: 400_000}))
  })
})

test('each figure of a run has its known value', () => {
  const delivery = {
    out_of_order: 31,
    unknown: 32,
    ack_pauses: [
      {start: 0, duration: 120},
      {start: 500, duration: 330},
    ],
    delivery_pauses: [{start: 0, duration: 340}],
  } as Run['delivery']
  const checked = createResult('js pubsub', [{...run, delivery}])
  const names = Object.keys(FIGURES) as FigureName[]
  const figures = names.map((name) => [name, summarizeFigure(checked, name)?.value])
  const {stddev: _, ...latency} = LATENCY

  expect(Object.fromEntries(figures)).toEqual({
    messages: 100_000,
    sent: 100_200,
    seconds: 4,
    rate: 25_000,
    byte_rate: 25_600_000,
    errors: 6,
    retries: 9,
    reconnects: 12,
    lost: 15,
    duplicates: 18,
    redelivered: 21,
    not_sent: 24,
    unanswered: 27,
    out_of_order: 31,
    unknown: 32,
    ack_pause: 330_000,
    delivery_pause: 340_000,
    ...allAbout({...latency, p95: 5000}),
  })
})

describe('the known figures', () => {
  test('are in the text', () => {
    expect(String(renderResult(result))).toMatchInlineSnapshot(`
      "
        [1] 35,000 msgs/sec ~ 34 MiB/sec ~ min: 1,000us ~ avg: 1,571.44us ~ max: 3,000us ~ P50: 1,000.45us ~ P90: 3,000us ~ P99: 3,000us ~ P99.9: 3,000us (70,000 msgs)
        [2] 10,000 msgs/sec ~ 9.8 MiB/sec ~ min: 3,000us ~ avg: 3,740.83us ~ max: 12,000us ~ P50: 3,000.32us ~ P90: 5,001.22us ~ P99: 7,000.06us ~ P99.9: 9,003.01us (30,000 msgs)

       NATS Core NATS service requester aggregated stats: 25,000 msgs/sec ~ 24 MiB/sec
       message rates min 10,000 | avg 22,500 | max 35,000 | stddev 12,500 msgs
       latencies per operation min 1,000us | avg 2,222.26us | max 12,000us | stddev 1,392.21us | P50 2,000.89us | P90 4,001.79us | P99 6,000.64us | P99.9: 8,003.58us
      Lost: not measured

      Core NATS service requester

          Target Rate: 40,000 msgs/sec
        Achieved Rate: 25,000 msgs/sec (62.5%)
             Not Sent: 24
           Unanswered: 27
                 Lost: 15
           Duplicates: 18
          Redelivered: 21
              Retries: 9
           Reconnects: 12
               Errors: 6
                       6 x refused

      Latency of request: 100,000 samples, mean 2.22ms, standard deviation 1.39ms

                        100µs               1ms                  10ms            100ms
             log scale  ├───────────────────┼────────────────────┼───────────────────┤
           min  1.00ms  ────────────────────●
           P50  2.00ms  ──────────────────────────●
           P75  3.00ms  ──────────────────────────────●
           P90  4.00ms  ─────────────────────────────────●
           P99  6.00ms  ────────────────────────────────────●
         P99.9  8.00ms  ───────────────────────────────────────●
        P99.99  10.0ms  ─────────────────────────────────────────●
           max  12.0ms  ──────────────────────────────────────────●
      "
    `)
  })

  test('are in the CSV', () => {
    const lines = toCsv([result]).trimEnd().split('\n')
    const [heads, , , total] = lines.map((line) => line.split(','))
    const cells = heads!.map((head, i) => [head, Number(total![i])])

    expect(Object.fromEntries(cells)).toMatchObject({
      MsgCount: 100_000,
      MsgBytes: 102_400_000,
      MsgsPerSec: 25_000,
      BytesPerSec: 25_600_000,
      DurationSecs: 4,
      MinLatencyMicroSecs: about(LATENCY.min),
      AvgLatencyMicroSecs: about(LATENCY.mean),
      MaxLatencyMicroSecs: about(LATENCY.max),
      P50LatencyMicroSecs: about(LATENCY.p50),
      P90LatencyMicroSecs: about(LATENCY.p90),
      P99LatencyMicroSecs: about(LATENCY.p99),
      'P99.9LatencyMicroSecs': about(LATENCY.p999),
      StdDevLatencyMicroSecs: about(LATENCY.stddev),
      Errors: 6,
      NotSent: 24,
      Unanswered: 27,
    })
  })

  test('are in the HTML', () => {
    const text = toHtml(labelResults([result])).replace(/(<[^>]*>|\s)+/g, ' ')
    expect(text).toContain('Messages per second 25,000 100,000 messages in 4 s')
    expect(text).toContain('Bytes per second 24 MiB')
    expect(text).toContain('P50 latency 2.00 ms request P99 latency 6.00 ms')
    expect(text).toContain('100,000 1.00ms 2.00ms 3.00ms 4.00ms 5.00ms 6.00ms 8.00ms 10.0ms')
  })

  test('are in the distribution', () => {
    const rows = [...toHgrm([result])!.matchAll(/^ *([\d.]+) (?:0\.5|0\.9|1\.)0+ /gm)]
    const {p50, p90, max} = LATENCY
    expect(rows.map(([, value]) => Number(value))).toEqual([p50, p90, max].map(about))
  })
})

describe('several runs', () => {
  test.each([
    ['rate', 25],
    ['p99', 25_000],
    ['min', 9000],
    ['max', 100_000],
    ['errors', 4],
  ] as const)('have the %s %i', (name, value) => {
    expect(summarizeFigure(createRuns(30, 100, 9, 20), name)?.value).toEqual(about(value))
  })

  test('have a spread', () => {
    expect(toSpread([30, 100, 9])).toEqual({min: 9, median: 30, max: 100})
  })

  test.each([
    [[31, 40, 50], 2, 'better'],
    [[30, 40, 50], 2, 'same'],
    [[1, 5, 10], 0.25, 'same'],
    [[1, 5, 9], 0.25, 'worse'],
    [[70, 90], 4, 'unknown'],
  ])('with the rates %j are compared with 10, 20 and 30', (rates, ratio, verdict) => {
    const difference = computeDifference(createRuns(10, 20, 30), createRuns(...rates), 'rate')
    expect(difference).toMatchObject({ratio, verdict})
  })
})

test.each([
  ['<', [false, false, true]],
  ['<=', [false, true, true]],
  ['==', [false, true, false]],
  ['>=', [true, true, false]],
  ['>', [true, false, false]],
])('an assertion with %s is exact in each unit', (operator, expected) => {
  const answered = createResult('pub', [
    {...run, unanswered: 0, latency: {...run.latency!, ...LATENCY}},
  ])
  const limits = {
    rate: ['24999', '25k', '25001'],
    byte_rate: ['24999KiB', '25000KiB', '25001KiB'],
    seconds: ['3999ms', '4s', '4.001'],
    p99: ['5999us', '6ms', '6001us'],
    errors: ['5', '6', '7'],
    messages: ['0.99x', '1x', '1.01x'],
  }

  for (const [name, values] of Object.entries(limits)) {
    const holds = (value: string) =>
      compareWithThreshold(parseAssertion(`${name} ${operator} ${value}`), answered, answered).held
    expect(values.map(holds), name).toEqual(expected)
  }
})
