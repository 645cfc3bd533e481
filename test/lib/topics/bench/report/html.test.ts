import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {pathToFileURL} from 'node:url'
import type {Page} from 'playwright-core'
import {describe, expect, test} from 'vitest'
import {labelled} from '../../../../../src/lib/topics/bench/report/figures.ts'
import {
  linearAxis,
  logAxis,
  percentileAxis,
  short,
  timeAxis,
} from '../../../../../src/lib/topics/bench/report/html/chart.ts'
import {listRates} from '../../../../../src/lib/topics/bench/report/html/charts.ts'
import {html} from '../../../../../src/lib/topics/bench/report/html/markup.ts'
import {toHtml} from '../../../../../src/lib/topics/bench/report/html/page.ts'
import type {BenchmarkResult} from '../../../../../src/lib/topics/bench/result.ts'
import {
  createLatency,
  createResult,
  createRun,
  tail,
} from '../../../../support/fixtures/bench-results.ts'
import {atEnd, temporaryFolder} from '../../../../support/lifetime.ts'
import {findChromium, NO_CHROMIUM, startBrowser} from '../../../../support/tools/chromium.ts'

const EVIL = `</script></style></pre><img src=x onerror=alert(1)>"'&\u202e\u0007`

const two = (median: number) =>
  [1, 2].map((n) => ({
    role: 'requester' as const,
    messages: 1000 * n,
    seconds: 2,
    latency: tail(1000, median),
  }))
const measured = (kind: 'service request' | 'js pub sync' = 'service request') =>
  createResult(kind, [createRun(two(1)), createRun(two(2)), createRun(two(3))], {
    plan: {rate: 2000},
  })

/** A result with hostile markup in every text that other users or machines can set. */
function evil(): BenchmarkResult {
  const client = {...two(1)[0]!, agent: EVIL}
  const errors = {errors: 1, error_messages: [{message: EVIL, count: 1}]}
  const result = createResult('js pub sync', [createRun([client], errors)], {
    name: EVIL,
    id: EVIL,
    timed: EVIL,
    warnings: [EVIL],
  })

  const texts = <T extends object>(value: T): T =>
    Object.fromEntries(
      Object.entries(value).map(([name, member]) => [
        name,
        typeof member === 'string' ? EVIL : member,
      ]),
    ) as T

  return {
    ...result,
    environment: texts(result.environment),
    server: {...texts(result.server), cluster: EVIL},
    stream: {name: EVIL, subjects: [EVIL]},
    plan: {
      ...result.plan,
      subject: EVIL,
      payload: EVIL,
      stream: {name: EVIL},
      consumer: {name: EVIL, filter: [EVIL]},
    },
    agents: [
      {
        host: EVIL,
        id: EVIL,
        clock_offset: 0,
        uncertainty: 1,
        clients: [1],
        lost: EVIL,
        environment: texts(result.environment),
      },
    ],
  }
}

describe('markup', () => {
  test('shows the command line, sizes with units, and the warnings of a comparison instead of those of results', () => {
    const result = createResult('js pub sync', undefined, {
      command: 'nats bench js pub sync x --create',
      plan: {stream: {name: 'S', create: true, maxBytes: 1024 ** 3}},
      warnings: ['own'],
    })

    const page = toHtml(labelled([result]))
    expect(page).toContain('<pre>nats bench js pub sync x --create</pre>')
    expect(page).toContain('<span>max-bytes</span>1.0 GiB<')
    expect(page).toContain('<li>own</li>')

    const comparison = toHtml(labelled([result, result]), ['b ran elsewhere than a'])
    expect(comparison).toContain('<li>b ran elsewhere than a</li>')
    expect(comparison).not.toContain('<li>result 1: own</li>')
  })

  test('says in the headline which rate was asked for', () => {
    const headline = (result: BenchmarkResult) =>
      /Messages per second<.*?Bytes per second/s.exec(toHtml(labelled([result])))![0]

    expect(headline(createResult('pub', undefined, {plan: {rate: 1000}}))).toContain(
      '1,000 messages in 1 s, with --rate 1,000',
    )
    expect(headline(measured())).toContain('in 3 runs, with --rate 2,000')
    expect(headline(createResult('pub'))).not.toContain('--rate')
  })

  test('names the runtime', () => {
    const result = createResult('pub')
    const withNode = toHtml(labelled([result]))
    expect(withNode).toContain('<dt>Node.js</dt><dd>v20.19.0</dd>')
    expect(withNode).not.toContain('<dt>Bun</dt>')

    result.environment.bun = '1.3.0'
    const withBun = toHtml(labelled([result]))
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
    const page = toHtml(labelled([evil(), evil()]))
    expect(page).not.toMatch(/<(img|script|link|iframe)/i)
    expect(page).not.toMatch(/[\u202e\u0007]/)
    expect(page).toContain('&lt;/script&gt;')
  })

  test('contains the results as JSON', () => {
    const results = [evil(), measured()]
    const data = (page: string) =>
      JSON.parse(Buffer.from(/base64,([^"]+)"/.exec(page)![1]!, 'base64').toString())
    expect(data(toHtml(labelled(results)))).toEqual(JSON.parse(JSON.stringify(results)))
    expect(data(toHtml(labelled([results[1]!]))).rate).toEqual(results[1]!.rate)
  })
})

describe('axes', () => {
  const labels = ({ticks}: {ticks: {label: string}[]}) => ticks.map(({label}) => label)

  test('have marks at round numbers', () => {
    expect(labels(linearAxis(4_833_507, 5, short))).toEqual(['0', '1M', '2M', '3M', '4M', '5M'])
    expect(labels(linearAxis(0, 4, short))).toEqual(['0', '0.25', '0.5', '0.75', '1'])
    expect(labels(timeAxis(3.2, 4))).toEqual(['0 s', '1 s', '2 s', '3 s'])
    expect(labels(logAxis(30, 700, 10, short))).toEqual(['20', '50', '100', '200', '500', '1k'])
    expect(labels(logAxis(3, 70_000, 8, short))).toEqual(['1', '10', '100', '1k', '10k', '100k'])
    expect(labels(logAxis(10, 10, 8, short))).toEqual(['10', '100'])
    expect(labels(percentileAxis(1000))).toEqual(['0%', '50%', '90%', '99%', '99.9%'])
  })

  test('return positions from 0 to 1', () => {
    expect(linearAxis(50, 5, short).at(25)).toBe(0.5)
    expect(logAxis(1, 100, 8, short).at(10)).toBeCloseTo(0.5)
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

test('a page can show runs without messages', () => {
  const empty = createResult('sub', [
    createRun([{messages: 0, seconds: 0, rate: 0, byte_rate: 0}], {
      timeline: {interval_ms: 100, messages: []},
    }),
  ])

  const page = toHtml(labelled([empty]))
  expect(page).toContain('The runs were too short')
  expect(page).not.toMatch(/NaN|Infinity|undefined/)
  const one = createResult('latency', [createRun([{latency: createLatency([0])}])])
  expect(toHtml(labelled([one, empty]))).not.toMatch(/NaN|Infinity|undefined/)
})

const program = findChromium()
describe.skipIf(!program)(program ? 'in Chromium' : `in Chromium (${NO_CHROMIUM})`, async () => {
  const browser = program ? await startBrowser(program) : undefined
  const pages: Record<string, BenchmarkResult[]> = {
    one: [measured()],
    several: [measured(), measured('js pub sync'), createResult('sub')],
    evil: [evil()],
  }

  /** Opens a page from a file. `problems` lists its requests, errors and dialogs. */
  async function open(results: BenchmarkResult[]) {
    const page = await browser!.newPage({viewport: {width: 1280, height: 800}})
    atEnd(() => page.close())
    const problems: string[] = []
    page.on('console', (message) => problems.push(message.text()))
    page.on('pageerror', (error) => problems.push(String(error)))
    page.on('dialog', (dialog) => void dialog.dismiss().then(() => problems.push('dialog')))
    page.on('request', (request) => {
      if (!request.url().startsWith('file:')) problems.push(request.url())
    })

    const file = join(temporaryFolder(), 'report.html')
    writeFileSync(file, toHtml(labelled(results)))
    await page.goto(pathToFileURL(file).href)
    return {page, problems}
  }

  test.each(Object.keys(pages))(
    '%s: draws its charts on small and wide screens, without requests or errors',
    async (name) => {
      const {page, problems} = await open(pages[name]!)
      const charts = await page.evaluate<{role: string; title: string; lines: Drawn[]}[]>(CHARTS)
      expect(charts.map(({title}) => title)).toEqual([
        'Messages per second over time',
        'Latency by percentile',
      ])

      for (const {role, lines} of charts) {
        expect(role).toBe('img')
        expect(lines.length).toBeGreaterThan(0)
        for (const {points, length, color} of lines) {
          expect(points).toBeGreaterThan(2)
          expect(length).toBeGreaterThan(100)
          expect(color).toMatch(/^rgb/)
        }
      }

      await page.evaluate(
        "document.querySelectorAll('details').forEach((details) => { details.open = true })",
      )

      for (const width of [320, 768, 1280]) {
        await page.setViewportSize({width, height: 800})
        const overflow =
          'document.documentElement.scrollWidth - document.documentElement.clientWidth'
        expect(await page.evaluate(overflow), `${width} px`).toBe(0)
        expect(await page.evaluate(SMALLEST_TEXT), `${width} px`).toBeGreaterThan(9)
      }

      expect(problems).toEqual([])
    },
  )

  test('follows the colour scheme, with enough contrast', async () => {
    const grounds: unknown[] = []
    const {page} = await open([{...measured(), warnings: ['late']}])
    for (const scheme of ['light', 'dark'] as const) {
      await page.emulateMedia({colorScheme: scheme})
      grounds.push(await page.evaluate('getComputedStyle(document.body).backgroundColor'))
      for (const selector of 'h1|.eyebrow|.facts span|.tile .name|.warn li|.warn h2|a|td|thead th'.split(
        '|',
      )) {
        expect(await contrast(page, selector), `${selector}, ${scheme}`).toBeGreaterThanOrEqual(4.5)
      }
    }

    expect(grounds[0]).not.toBe(grounds[1])
  })

  test('shows exact values at the pointer', async () => {
    const {page} = await open(pages.several!)
    const chart = page.locator('svg:visible').nth(1)
    const tip = chart.locator('.tip:visible')
    expect(await tip.count()).toBe(0)
    await chart.locator('.catch').nth(40).hover({force: true})
    expect(await tip.count()).toBe(1)
    expect(await tip.locator('.head').textContent()).toMatch(/^P\d/)

    const value = expect.stringMatching(/^[\d.]+(µs|ms|s)$/)
    expect(await tip.locator('.value').allTextContents()).toEqual([value, value])
  })
})

/** A line of a chart: its corners, length and colour. */
type Drawn = {points: number; length: number; color: string}

const SHOWN =
  "[...document.querySelectorAll('svg')].filter((svg) => svg.getBoundingClientRect().width > 0)"
const CHARTS = `${SHOWN}.map((svg) => ({
  role: svg.getAttribute('role'),
  title: svg.querySelector('title').textContent,
  lines: [...svg.querySelectorAll('path.line')].map((path) => ({
    points: path.getAttribute('d').match(/[MLHV]/g).length,
    length: path.getTotalLength(),
    color: getComputedStyle(path).stroke,
  })),
}))`
const SMALLEST_TEXT = `Math.min(...${SHOWN}.flatMap((svg) => [...svg.querySelectorAll(':scope > text')].map((text) =>
  text.getBoundingClientRect().height)))`

/** The contrast between a text and its background (WCAG 2, 1.4.3). */
async function contrast(page: Page, selector: string): Promise<number> {
  const colors = await page.evaluate<string[]>(`(() => {
    const element = document.querySelector(${JSON.stringify(selector)})
    let ground = element
    while (getComputedStyle(ground).backgroundColor === 'rgba(0, 0, 0, 0)') ground = ground.parentElement
    return [getComputedStyle(element).color, getComputedStyle(ground).backgroundColor]
  })()`)

  const [darker, brighter] = colors.map(luminance).sort((a, b) => a - b)
  return (brighter! + 0.05) / (darker! + 0.05)
}

function luminance(color: string): number {
  const linear = color.match(/\d+/g)!.map((part) => {
    const value = Number(part) / 255
    return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4
  })
  return 0.2126 * linear[0]! + 0.7152 * linear[1]! + 0.0722 * linear[2]!
}
