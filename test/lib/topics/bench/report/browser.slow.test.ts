import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {pathToFileURL} from 'node:url'
import type {Page} from 'playwright-core'
import {describe, expect, test} from 'vitest'
import {evil, measured, searched} from '#support/fixtures/bench-pages.ts'
import {createResult} from '#support/fixtures/bench-results.ts'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {findChromium, NO_CHROMIUM, startBrowser} from '#support/tools/chromium.ts'
import {toHtml} from '#topics/bench/report/html/page.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'
import {labelResults} from '#topics/bench/result/selection.ts'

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
    writeFileSync(file, toHtml(labelResults(results)))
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

  test('shows searches and failures on a small screen', async () => {
    const {page, problems} = await open([searched(), evil(), searched('x'.repeat(200))])
    await page.setViewportSize({width: 320, height: 800})
    await page.getByText('Steps of result 3').click()

    expect(await page.locator('svg:visible > title').allTextContents()).toEqual([
      'Latency by rate',
      'Messages per second over time',
      'Latency over time',
      'Latency by percentile',
    ])
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(320)
    expect(problems).toEqual([])
  })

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
