import {describe, expect, test} from 'vitest'
import type {Text} from '#core/output/sanitize.ts'
import {Span} from '#core/output/sanitize.ts'
import {
  createLatency,
  createResult,
  createRun,
  tail,
  totals,
} from '#support/fixtures/bench-results.ts'
import {renderDistribution, renderLines, renderResult} from '#topics/bench/report/text.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'

const linesOf = ({plan, runs}: BenchmarkResult) => String(renderLines(plan, runs[0]!))
const on = (columns: number, text: Text) =>
  text instanceof Span
    ? [...text.renderPieces({terminal: true, colors: false, columns})].join('')
    : text

describe('the lines of the Go client', () => {
  test('one client has one line', () => {
    expect(
      linesOf(createResult('sub', [createRun([{role: 'subscriber', messages: 749_226}])])),
    ).toBe('\nNATS Core NATS subscriber stats: 749,226 msgs/sec ~ 92 MiB/sec\n')
  })

  test('latencies have up to two decimals', () => {
    const latency = {
      ...createLatency([1]),
      min: 0.07,
      mean: 4.143,
      max: 5410.6,
      p50: 9,
      p90: 1234.567,
      p99: 1,
      p999: 2,
    }
    expect(linesOf(createResult('js pub sync', [createRun([{latency}], {latency})]))).toBe(
      '\nNATS JetStream synchronous publisher stats: 1,000 msgs/sec ~ 125 KiB/sec ~ min: 0.07us ~ avg: 4.14us ~ max: 5,410.6us ~ P50: 9us ~ P90: 1,234.57us ~ P99: 1us ~ P99.9: 2us\n',
    )
  })

  test('terminals show latencies only in the chart', () => {
    const latency = createLatency([489_160])
    const {plan, runs} = createResult('pub', [createRun([{latency}], {latency})])
    expect(on(80, renderLines(plan, runs[0]!))).toBe(
      '\nCore NATS publisher stats: 1,000 msgs/sec ~ 125 KiB/sec\n',
    )
  })

  test('several clients have a line each, and totals', () => {
    const latency = {
      ...createLatency([1]),
      min: 1,
      mean: 2,
      max: 5,
      stddev: 3,
      p50: 4,
      p90: 5,
      p99: 5,
      p999: 5,
    }

    const clients = [4, 3, 3].map((messages, i) => ({messages, seconds: [0.5, 0.4, 0.6][i]!}))
    const [, ...lines] = linesOf(createResult('pub', [createRun(clients, {latency})])).split('\n')
    expect(lines).toEqual([
      '  [1] 8 msgs/sec ~ 1.0 KiB/sec (4 msgs)',
      '  [2] 7.5 msgs/sec ~ 960 B/sec (3 msgs)',
      '  [3] 5 msgs/sec ~ 640 B/sec (3 msgs)',
      '',
      ' NATS Core NATS publisher aggregated stats: 17 msgs/sec ~ 2.1 KiB/sec',
      ' message rates min 5 | avg 6.83 | max 8 | stddev 1.31 msgs',
      ' latencies per operation min 1us | avg 2us | max 5us | stddev 3us | P50 4us | P90 5us | P99 5us | P99.9: 5us',
      '',
    ])
  })

  test('publishers and subscribers have separate lines', () => {
    const clients = [
      {role: 'publisher' as const},
      {role: 'subscriber' as const, messages: 900, lost: 100},
    ]
    const run = createRun(clients, {publishers: totals(), ...totals({messages: 900, lost: 100})})

    expect(linesOf(createResult('pubsub', [run])).split('\n')).toEqual([
      '',
      'NATS Core NATS publisher stats: 1,000 msgs/sec ~ 125 KiB/sec',
      '',
      'NATS Core NATS subscriber stats: 900 msgs/sec ~ 112 KiB/sec',
      '',
    ])
  })

  test('only the first 100 clients have a line', () => {
    const lines = linesOf(createResult('pub', [createRun(Array(1000).fill({messages: 1}))])).split(
      '\n',
    )
    expect(lines).toHaveLength(106)
    expect(lines).toContain('  … and 900 clients more')
  })
})

describe('a result', () => {
  test('shows faults only if there are any', () => {
    expect(String(renderResult(createResult('sub')))).not.toMatch(/Errors|Retries/)
    expect(String(renderResult(createResult('sub')))).toContain('Lost: not measured')
    const errors = Array.from({length: 7}, (_, i) => ({message: `fault ${i}`, count: 7 - i}))
    const run = createRun([{}], {
      errors: 28,
      error_messages: errors,
      retries: 2000,
      reconnects: 1,
      interrupted: true,
    })

    const text = String(renderResult(createResult('js pub async', [run], {plan: {rate: 2000}})))
    expect(text).toContain(`
    Target Rate: 2,000 msgs/sec
  Achieved Rate: 1,000 msgs/sec (50.0%)
    Interrupted: after 1,000 messages
        Retries: 2,000
     Reconnects: 1
         Errors: 28
                 7 x fault 0
                 6 x fault 1
                 5 x fault 2
                 4 x fault 3
                 3 x fault 4
                 and 2 other messages
`)
  })

  test('compares the target rate with the publishers', () => {
    const clients = [
      {role: 'publisher' as const},
      {role: 'subscriber' as const},
      {role: 'subscriber' as const},
    ]

    const run = createRun(clients, {publishers: totals(), ...totals({messages: 2000})})
    const text = String(renderResult(createResult('pubsub', [run], {plan: {rate: 1000}})))
    expect(text).toContain('Achieved Rate: 1,000 msgs/sec (100.0%)')
  })

  test('shows the run with the median rate, and a table of all runs', () => {
    const runs = [300, 100, 200].map((messages) =>
      createRun([{messages, latency: tail(1000, messages / 100)}]),
    )
    const text = String(renderResult(createResult('service request', runs)))
    expect(text).toContain('NATS Core NATS service requester stats: 200 msgs/sec')
    expect(text).toContain('Run 3 of 3, with the median rate.')

    const rows = text.split('\n').filter((line) => line.startsWith('│'))
    const cells = rows.map((line) =>
      line
        .split('│')
        .slice(1, 3)
        .map((cell) => cell.trim()),
    )

    expect(cells.slice(1)).toEqual([
      ['Run', 'Messages/s'],
      ['1', '300'],
      ['2', '100'],
      ['3', '200'],
      ['min', '100'],
      ['median', '200'],
      ['max', '300'],
    ])
    expect(text).not.toMatch(/│ +Lost/)
  })
})

describe('the distribution', () => {
  test('has a bar for each percentile, on a logarithmic scale', () => {
    expect(on(60, renderDistribution(createLatency([0.01, 0.1, 1, 10])))).toMatchInlineSnapshot(`
      "Latency of request: 4 samples, mean 2.78ms, standard deviation 4.19ms

                     1µs        10µs       100µs      1ms     10ms
          log scale  ├──────────┼──────────┼──────────┼──────────┤
        min  10.0µs  ───────────●
        P50   100µs  ──────────────────────●
        P75  1.00ms  ─────────────────────────────────●
        max  10.0ms  ────────────────────────────────────────────●"
    `)
  })

  test.each([40, 80, 200])('fits a terminal of %i columns', (columns) => {
    const lines = on(columns, renderDistribution(tail(20_000, 3)))
      .split('\n')
      .slice(1)
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(
      Math.min(columns, 100),
    )
    expect(lines.filter((line) => line.includes('●'))).toHaveLength(8)
  })

  test('omits percentiles with too few samples', () => {
    const names = (count: number) =>
      [...on(80, renderDistribution(tail(count, 1))).matchAll(/^ +(min|max|P[\d.]+) /gm)].map(
        (match) => match[1],
      )
    expect(names(1)).toEqual(['min', 'P50', 'max'])
    expect(names(999)).toEqual(['min', 'P50', 'P75', 'P90', 'P99', 'max'])
    expect(names(10_000)).toEqual(['min', 'P50', 'P75', 'P90', 'P99', 'P99.9', 'P99.99', 'max'])
  })

  test('limits percentiles to the extremes', () => {
    const latency = {...createLatency(Array(100).fill(1.2345)), max: 1230, min: 1230}
    expect(on(80, renderDistribution(latency)).match(/1\.\d\dms/g)).toEqual(Array(7).fill('1.23ms'))
  })

  test('accepts latencies of 0', () => {
    expect(on(80, renderDistribution(createLatency([0, 0])))).toContain('  min  0s')
  })
})
