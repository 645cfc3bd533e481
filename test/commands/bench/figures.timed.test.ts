// Each figure has a known value in one job, and keeps it in every mode and report.

import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {toCsv} from '#topics/bench/report/files.ts'
import {FIGURES, type FigureName, getFigure, summarizeFigure} from '#topics/bench/result/figures.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'

const JOBS = {
  delivery: {kind: 'js pubsub', subject: 'news', stream: 'NEWS', create: true, rate: 50, msgs: 200},
  // The service needs 300 ms.
  service: {kind: 'latency', subject: 'work', request: true, rate: 10, msgs: 40},
  publisher: {
    kind: 'js pub async',
    subject: 'jobs',
    create: true,
    purge: true,
    rate: 20,
    duration: '4s',
  },
  // They finish half of the 80 jobs.
  workers: {kind: 'js consume', clients: 2, sleep: '200ms', duration: '4s'},
  search: {kind: 'latency', subject: 'echo', 'find-rate': true, rate: 50, duration: '1s'},
}

type Known = [job: keyof typeof JOBS, least: number, most: number, csvColumn?: string]

/** The ranges allow for a busy machine. Latencies are in microseconds. */
const KNOWN: Record<FigureName, Known> = {
  highest_rate: ['search', 25, 50],
  rate: ['delivery', 35, 51, 'MsgsPerSec'],
  byte_rate: ['delivery', 35 * 128, 51 * 256, 'BytesPerSec'],
  messages: ['delivery', 200, 200, 'MsgCount'],
  sent: ['delivery', 200, 200],
  seconds: ['delivery', 3.9, 6, 'DurationSecs'],
  errors: ['service', 0, 0],
  lost: ['delivery', 0, 0, 'Lost'],
  not_sent: ['delivery', 0, 0],
  unanswered: ['delivery', 0, 0],
  duplicates: ['delivery', 0, 0],
  redelivered: ['workers', 0, 0],
  backlog: ['workers', 30, 55, 'Backlog'],
  retries: ['service', 0, 0],
  reconnects: ['service', 0, 0],
  out_of_order: ['delivery', 0, 0],
  unknown: ['delivery', 0, 0],
  ack_pause: ['delivery', 0, 2e6],
  delivery_pause: ['delivery', 0, 2e6],
  min: ['service', 295e3, 500e3, 'MinLatencyMicroSecs'],
  mean: ['service', 295e3, 1e6, 'AvgLatencyMicroSecs'],
  p50: ['service', 295e3, 1e6, 'P50LatencyMicroSecs'],
  p90: ['service', 295e3, 2e6, 'P90LatencyMicroSecs'],
  p95: ['service', 295e3, 2e6],
  p99: ['service', 295e3, 2e6, 'P99LatencyMicroSecs'],
  p999: ['service', 295e3, 2e6, 'P99.9LatencyMicroSecs'],
  p9999: ['service', 295e3, 2e6],
  max: ['service', 295e3, 2e6, 'MaxLatencyMicroSecs'],
}
const NAMES = Object.keys(FIGURES) as FigureName[]

const MODES = {
  'a single run': {},
  repeat: {fields: {repeat: 3}},
  warmup: {fields: {warmup: '4s'}},
  'a sweep': {sweep: {size: [128, 130]}},
  agents: {flags: '--agents 1'},
}

function toAssertions(name: FigureName): string[] {
  const [, least, most] = KNOWN[name]
  const unit = getFigure(name).unit === 'latency' ? 'us' : ''
  return [`${name} >= ${least}${unit}`, `${name} <= ${most}${unit}`]
}

function toJob(job: keyof typeof JOBS, fields = {}) {
  const assert = NAMES.filter((name) => KNOWN[name][0] === job).flatMap(toAssertions)
  const own = job === 'search' ? {} : fields
  return {name: job, ...JOBS[job], ...own, ...(assert.length > 0 && {assert})}
}

describe.each(Object.entries(MODES))('with %s', (_, mode) => {
  const {fields, sweep, flags = ''} = mode as {fields?: object; sweep?: object; flags?: string}

  test('each figure has its value in JSON, CSV, HTML and assertions', async () => {
    const server = await startServer({jetstream: true})
    const cwd = temporaryFolder()
    const nats = (words: string | string[]) => server.nats(words, {cwd, alone: true})
    const read = (file: string) => readFileSync(join(cwd, file), 'utf8')
    const {nc} = await connectTo(server.url)
    nc.subscribe('work', {callback: (_, request) => void setTimeout(() => request.respond(), 300)})
    const agents = flags
      ? [1, 2, 3, 4].map(() => server.nats.start('bench agent --subjects >', {timeout: 300_000}))
      : []
    await Promise.all(agents.map((agent) => agent.waitFor('stderr', /is ready/)))

    const together = (['delivery', 'service', 'publisher', 'workers'] as const).map((job) =>
      toJob(job, fields),
    )
    const stages = [
      {name: 'all', sweep, jobs: together},
      {name: 'rate', sweep, jobs: [toJob('search')]},
    ]
    writeFileSync(join(cwd, 'plan.yaml'), JSON.stringify({stages}))
    const run = await nats(`bench run plan.yaml --force --json --html r.html ${flags}`)
    expect(run.code, run.stderr).toBe(0)
    writeFileSync(join(cwd, 'r.json'), run.stdout)

    const results: BenchmarkResult[] = JSON.parse(run.stdout)
    const [head = [], ...rows] = toCsv(results)
      .trim()
      .split('\n')
      .map((line) => line.split(','))
    for (const name of NAMES) {
      const [job, least, most, column] = KNOWN[name]
      const own = results.filter((result) => result.name!.endsWith(`: ${job}`))
      const totals = rows.filter(([id, client]) => id!.includes(`: ${job}`) && client === 'total')
      const values = own.flatMap((result) => summarizeFigure(result, name)?.runs ?? Number.NaN)
      const cells = column ? totals.map((row) => Number(row[head.indexOf(column)])) : values
      expect(cells.length, name).toBe(own.flatMap(({runs}) => runs).length)
      for (const value of [...values, ...cells]) {
        expect(value, name).toSatisfy((found: number) => found >= least && found <= most)
      }
      expect(read('r.html'), name).toMatch(new RegExp(`passed</strong>[^<]* ${name} &\\S+= `))
    }

    // An assertion of a comparison is about all jobs that have its figure.
    const compare = (assertions: string[], file = 'r.json') =>
      nats([
        'bench',
        'compare',
        file,
        '--html=c.html',
        ...assertions.map((one) => `--assert=${one}`),
      ])
    // Each stage needs a search of its own for the highest rate.
    const searches = JSON.parse(read('r.json')).filter(({plan}: BenchmarkResult) => plan.findRate)
    writeFileSync(join(cwd, 'searches.json'), JSON.stringify(searches))
    expect(await compare(toAssertions('highest_rate'), 'searches.json')).toMatchObject({code: 0})

    const passed = await compare([
      ...NAMES.filter((name) => name !== 'highest_rate').map(
        (name) => `${name} >= 0${getFigure(name).unit === 'latency' ? 'us' : ''}`,
      ),
      ...toAssertions('backlog'),
    ])
    expect(passed.code, passed.stderr).toBe(0)
    expect(await compare(['backlog < 10'])).toMatchObject({code: 10})
    expect(read('c.html')).toContain(' in the saved runs</h2>')
    expect(read('c.html')).toMatch(/assertions? failed<\/h2><ul><li>.*?failed<[^<]*backlog/)
  })
})

test('an assertion fails if no job has its figure', async () => {
  const {nats} = await startServer()
  const {stdout} = await nats('bench pub a --msgs 10 --json')
  const stdin = `[${stdout}, ${stdout}]`
  await nats.fails('bench compare - --assert backlog==0', 10, 'not measured', {stdin})
})

test('an assertion in the defaults of a plan is about the jobs that have its figure', async () => {
  const {nats} = await startServer()
  const run = (assert: string, ...kinds: string[]) => {
    const stages = kinds.map((kind) => ({name: kind, jobs: [{kind, subject: 'a'}]}))
    return nats('bench run -', {stdin: JSON.stringify({defaults: {msgs: 10, assert}, stages})})
  }
  expect(await run('lost == 0', 'pub', 'pubsub')).toMatchObject({code: 0})
  expect(await run('lost > 0', 'pub', 'pubsub')).toMatchObject({code: 10})
  expect(await run('lost == 0', 'pub')).toMatchObject({code: 10})
})
