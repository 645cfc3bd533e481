import {describe, expect, test} from 'vitest'
import {EVIL, evil, measured, searched} from '#support/fixtures/bench-pages.ts'
import {createLatency, createResult, createRun, totals} from '#support/fixtures/bench-results.ts'
import {
  abbreviateNumber,
  linearAxis,
  logAxis,
  percentileAxis,
  timeAxis,
} from '#topics/bench/report/html/chart.ts'
import {listRates, splitAtGaps} from '#topics/bench/report/html/charts.ts'
import {html} from '#topics/bench/report/html/markup.ts'
import {toHtml} from '#topics/bench/report/html/page.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'
import {labelResults} from '#topics/bench/result/selection.ts'

describe('markup', () => {
  test('shows the command line, sizes with units, and the warnings of a comparison instead of those of results', () => {
    const result = createResult('js pub sync', undefined, {
      command: 'nats bench js pub sync x --create',
      plan: {stream: {name: 'S', create: true, maxBytes: 1024 ** 3}},
      warnings: ['own'],
    })

    const page = toHtml(labelResults([result]))
    expect(page).toContain('<pre>nats bench js pub sync x --create</pre>')
    expect(page).toContain('<span>max-bytes</span>1.0 GiB<')
    expect(page).toContain('<li>own</li>')

    const comparison = toHtml(labelResults([result, result]), {
      warnings: ['b ran elsewhere than a'],
    })
    expect(comparison).toContain('<li>b ran elsewhere than a</li>')
    expect(comparison).not.toContain('<li>result 1: own</li>')
  })

  test('says in the headline which rate was asked for', () => {
    const headline = (result: BenchmarkResult) =>
      /Messages per second<.*?Bytes per second/s.exec(toHtml(labelResults([result])))![0]

    expect(headline(createResult('pub', undefined, {plan: {rate: 1000}}))).toContain(
      '1,000 messages in 1 s, with --rate 1,000',
    )
    expect(headline(measured())).toContain('in 3 runs, with --rate 2,000')
    expect(headline(createResult('pub'))).not.toContain('--rate')
  })

  test('folds the details of each result only if there are several', () => {
    const result = createResult('pub')
    const countFolded = (results: BenchmarkResult[]) =>
      toHtml(labelResults(results)).split('<summary>Runs, clients, server and machine').length - 1
    expect([countFolded([result]), countFolded([result, result])]).toEqual([0, 2])
  })

  test('names the runtime', () => {
    const result = createResult('pub')
    const withNode = toHtml(labelResults([result]))
    expect(withNode).toContain('<dt>Node.js</dt><dd>v20.19.0</dd>')
    expect(withNode).not.toContain('<dt>Bun</dt>')

    result.environment.bun = '1.3.0'
    const withBun = toHtml(labelResults([result]))
    expect(withBun).toContain('<dt>Bun</dt><dd>1.3.0</dd>')
    expect(withBun).not.toContain('Node.js')
  })

  test('escapes values once, and shows invisible characters', () => {
    const text = `<a href="x">'&`
    expect(
      String(
        html`<p title="${text}">${html`<b>${text}</b>`}${[1, undefined, false, '\u202e']}</p>`,
      ),
    ).toBe(
      `<p title="&lt;a href=&quot;x&quot;&gt;&#39;&amp;"><b>&lt;a href=&quot;x&quot;&gt;&#39;&amp;</b>1\\u202e</p>`,
    )
  })

  test('contains no foreign markup', () => {
    const page = toHtml(labelResults([evil(), evil(), {...searched(EVIL), name: EVIL}]))
    expect(page).not.toMatch(/<(img|script|link|iframe)/i)
    expect(page).not.toMatch(/[\u202e\u0007]/)
    expect(page).toContain('&lt;/script&gt;')
  })

  test('contains the results as JSON', () => {
    const results = [evil(), measured()]
    const data = (page: string) =>
      JSON.parse(Buffer.from(/base64,([^"]+)"/.exec(page)![1]!, 'base64').toString())
    expect(data(toHtml(labelResults(results)))).toEqual(JSON.parse(JSON.stringify(results)))
    expect(data(toHtml(labelResults([results[1]!]))).rate).toEqual(results[1]!.rate)
  })
})

describe('axes', () => {
  const labels = ({ticks}: {ticks: {label: string}[]}) => ticks.map(({label}) => label)

  test('have marks at round numbers', () => {
    expect(labels(linearAxis(4_833_507, 5, abbreviateNumber))).toEqual([
      '0',
      '1M',
      '2M',
      '3M',
      '4M',
      '5M',
    ])
    expect(labels(linearAxis(0, 4, abbreviateNumber))).toEqual(['0', '0.25', '0.5', '0.75', '1'])
    expect(labels(timeAxis(3.2, 4))).toEqual(['0 s', '1 s', '2 s', '3 s'])
    expect(labels(logAxis(30, 700, 10, abbreviateNumber))).toEqual([
      '20',
      '50',
      '100',
      '200',
      '500',
      '1k',
    ])
    expect(labels(logAxis(3, 70_000, 8, abbreviateNumber))).toEqual([
      '1',
      '10',
      '100',
      '1k',
      '10k',
      '100k',
    ])
    expect(labels(logAxis(10, 10, 8, abbreviateNumber))).toEqual(['10', '100'])
    expect(labels(percentileAxis(1000))).toEqual(['0%', '50%', '90%', '99%', '99.9%'])
  })

  test('return positions from 0 to 1', () => {
    expect(linearAxis(50, 5, abbreviateNumber).at(25)).toBe(0.5)
    expect(logAxis(1, 100, 8, abbreviateNumber).at(10)).toBeCloseTo(0.5)
    expect(percentileAxis(10_000).at(100)).toBeCloseTo(0.5)
    expect(percentileAxis(1).at(1)).toBe(0)
  })
})

describe('the rate over time', () => {
  const of = (messages: number[], seconds: number) =>
    listRates({...createRun([{}]), seconds, timeline: {interval_ms: 100, messages}}).map(
      ([x, y]) => [Number(x.toFixed(3)), Math.round(y)],
    )

  test('is the mean of each interval; the last one ends with the run', () => {
    expect(of([0, 10, 30, 35], 0.25)).toEqual([
      [0, 100],
      [0.1, 100],
      [0.2, 200],
      [0.25, 100],
    ])
  })

  test('ends with the last message', () => {
    expect(of([0, 10, 20, 20, 20], 0.2001)).toEqual([
      [0, 100],
      [0.1, 100],
      [0.2, 100],
    ])
  })

  test('goes on to the end of a run in which nothing happens any more', () => {
    expect(of([0, 10, 10, 10], 0.3).slice(2)).toEqual([
      [0.2, 0],
      [0.3, 0],
    ])
  })

  test('starts with the first message', () => {
    expect(of([0, 0, 0, 0, 10, 20], 0.2)).toEqual([
      [0, 100],
      [0.1, 100],
      [0.2, 100],
    ])
  })

  test('is empty without messages', () => {
    expect(of([0, 0, 0], 0)).toEqual([])
    expect(of([], 0)).toEqual([])
  })
})

const render = (...results: BenchmarkResult[]) => toHtml(labelResults(results))
const listHeadings = (page: string) => [...page.matchAll(/<h2>(.*?)</g)].map(([, title]) => title)
const findCard = (page: string, title: string) =>
  new RegExp(`<h2>${title}</h2>(.*?)</section>`, 's').exec(page)![1]!
const toText = (markup: string) => markup.replace(/<\/(li|p|div)>/g, '\n').replace(/<.*?>/g, '')

test('a result without failures, steps and latencies over time has no cards for them', () => {
  expect(listHeadings(render(measured()))).toEqual([
    'Messages per second over time',
    'Latency by percentile',
    'Runs',
    'Clients',
    'Environment',
  ])
})

test('failed messages come first, with those of publishers and of all runs', () => {
  const errors = (message: string, count: number) => ({
    errors: count,
    error_messages: [{message, count}],
  })
  const publishers = totals({...errors('stream is full', 2), not_sent: 1000, unanswered: 4})
  const runs = [
    createRun([{lost: 5}], {publishers, unanswered: 0}),
    createRun([{}], {publishers, unanswered: 0, ...errors('timeout', 3)}),
  ]
  const failed = createResult('pubsub', runs, {loss_measured: true, warnings: ['late']})
  const text =
    '7 errors, 5 lost, 2,000 not sent, 8 unanswered in 2 runs. Most frequent error: stream is full\n'

  expect(listHeadings(render(failed))[0]).toBe('Failed messages')
  expect(toText(findCard(render(failed), 'Failed messages'))).toBe(text)
  expect(toText(findCard(render(measured(), failed), 'Failed messages'))).toBe(`result 2: ${text}`)
})

test('the publishers and the subscribers each have a row that is marked as a total', () => {
  const run = createRun([{role: 'publisher'}, {role: 'subscriber'}], {publishers: totals()})
  const page = render(createResult('pubsub', [run]))
  const rows = page.matchAll(/<tr class="total"><th scope="row">All<\/th><td>(\w+)/g)
  expect([...rows].map(([, role]) => role)).toEqual(['publishers', 'subscribers'])
})

describe('the latency over time', () => {
  test('has a gap where nothing was answered', () => {
    expect(splitAtGaps([null, 5, 6, null, 7, null], 2)).toEqual([
      [
        [2, 5],
        [4, 5],
        [6, 6],
      ],
      [
        [8, 7],
        [10, 7],
      ],
    ])
  })

  test('shows P99 and P50 of the results that have them', () => {
    const card = findCard(render(measured(), searched()), 'Latency over time')
    expect(toText(card)).toContain('P99 result 2400msP50 result 24.00ms')
    expect(card).not.toContain('result 1')
  })
})

describe('a search for the highest rate', () => {
  test('begins with its answer and its limit', () => {
    expect(listHeadings(render(searched()))[0]).toBe('Highest rate')

    const page = render(searched(), measured(), {...searched('slow'), highest_rate: 0})
    expect(toText(findCard(page, 'Highest rate')).split('\n')).toEqual([
      'result 1: 24,000 msgs/sec',
      'Limited by an assertion: p99 &lt; 20ms: 31.5ms',
      'result 3: No rate passed',
      'Limited by an assertion: slow',
      '',
    ])
  })

  test('draws failed steps as crosses, and a line through the last step of each rate', () => {
    const [chart = ''] = findCard(render(searched('slow')), 'Latency by rate').split('</svg>')
    const markers = [...chart.matchAll(/translate\((.*?)\)"><title>([^<]*P99[^<]*)<.*?\/><(\w+)/g)]
    expect(markers.map(([, , title, shape]) => `${shape} ${title}`)).toEqual([
      'circle 100/s, P99 800µs, passed',
      'circle 1,000/s, P99 900µs, passed',
      'circle 8,000/s, P99 2.00ms, passed',
      'circle 24,000/s, P99 9.00ms, passed',
      'path 8,000/s, P99 45.0ms, failed: slow',
      'path 32,000/s, P99 31.5ms, failed: slow',
    ])
    expect(chart).toContain(`d="M${[0, 1, 2, 3, 5].map((i) => markers[i]![1]).join('L')}"`)
  })

  test.each([undefined, 0, 500])('can have a single step, with the latency %s', (latency) => {
    const step = {wanted_rate: 100, rate: 0, seconds: 1, p50: latency, p99: latency, passed: false}
    const card = findCard(render({...searched(), steps: [step]}), 'Latency by rate')
    expect(card).toContain('<td>failed</td>')
    expect(card.includes('<svg')).toBe(latency !== undefined)
    expect(card).not.toMatch(/NaN|Infinity|undefined/)
  })
})

test('a page can show runs without messages', () => {
  const empty = createResult('sub', [
    createRun([{messages: 0, seconds: 0, rate: 0, byte_rate: 0}], {
      timeline: {interval_ms: 100, messages: []},
    }),
  ])

  const page = toHtml(labelResults([empty]))
  expect(page).toContain('The runs were too short')
  expect(page).not.toMatch(/NaN|Infinity|undefined/)
  const one = createResult('latency', [createRun([{latency: createLatency([0])}])])
  expect(toHtml(labelResults([one, empty]))).not.toMatch(/NaN|Infinity|undefined/)
})
