import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {createResult, createRun, tail} from '#support/fixtures/bench-results.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'

const requests = (rates: number[], median = 1) =>
  createResult(
    'service request',
    rates.map((messages) =>
      createRun([{role: 'requester', messages, latency: tail(2000, median)}]),
    ),
  )

/** Creates a folder with these files. Values other than text are written as JSON. */
function folderWith(files: Record<string, unknown>): string {
  const cwd = temporaryFolder()
  for (const [name, value] of Object.entries(files)) {
    writeFileSync(join(cwd, name), typeof value === 'string' ? value : JSON.stringify(value))
  }
  return cwd
}
const before = requests([1000, 1010, 1020])
const after = requests([900, 910, 920])

const rowsOf = (table: string) =>
  table
    .split('\n')
    .filter((line) => line.startsWith('│'))
    .map((line) =>
      line
        .split('│')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    )

describe('a comparison', () => {
  test('shows the figures side by side, and the significant differences', async () => {
    const {stdout, stderr, code} = await nats('bench compare a.json b.json', {
      cwd: folderWith({'a.json': before, 'b.json': after}),
    })
    expect({stderr, code}).toEqual({stderr: '', code: 0})

    const [title, head, rate, p50, , , lost] = rowsOf(stdout)
    expect(title).toEqual(['service request'])
    expect(head).toEqual(['Figure', 'a.json', 'b.json', 'Ratio'])
    expect(rate).toEqual(['Rate', '1,010 msgs/sec', '910 msgs/sec', '0.90x, worse'])
    expect(p50).toEqual(['P50', expect.stringMatching(/ms$/), expect.stringMatching(/ms$/), '='])
    expect(lost).toEqual(['Lost', 'not measured', 'not measured', ''])
  })

  test.for([
    ['js pub async', undefined, false],
    ['js consume', undefined, false],
    ['sub', undefined, false],
    ['latency', 'request', false],
    ['latency', 'publish', true],
    ['pubsub', undefined, true],
  ] as const)('asserts on loss only if it was measured: %s %s', async ([kind, way, isMeasured]) => {
    const result = createResult(kind)
    const cwd = folderWith({'a.json': {...result, plan: {...result.plan, way}}})
    const {stdout, stderr, code} = await nats(
      'bench compare a.json --assert lost==0 --json --html a.html',
      {cwd},
    )

    expect(code).toBe(isMeasured ? 0 : 10)
    expect(stderr.includes('lost was not measured')).toBe(!isMeasured)
    expect(JSON.parse(stdout).groups[0].results[0]).toMatchObject({
      loss_measured: isMeasured,
      figures: {lost: 0},
    })
    expect(readFileSync(join(cwd, 'a.html'), 'utf8').includes('not measured')).toBe(!isMeasured)
  })

  test.for([
    ['sub', undefined, false],
    ['js ordered', undefined, false],
    ['js pub async', undefined, false],
    ['js pub async', true, true],
    ['js consume', undefined, true],
    ['pubsub', undefined, true],
  ] as const)('asserts on duplicates only if counted: %s %s', async ([kind, dedup, isCounted]) => {
    const result = createResult(kind)
    const plan = dedup ? {...result.plan, stream: {name: 'S', dedup}} : result.plan
    const cwd = folderWith({'a.json': {...result, plan}})
    const {stderr, code} = await nats('bench compare a.json --assert duplicates==0', {cwd})

    expect(code).toBe(isCounted ? 0 : 10)
    expect(stderr.includes('duplicates was not measured')).toBe(!isCounted)
  })

  test('needs several runs for significance', async () => {
    const cwd = folderWith({'a.json': requests([1000]), 'b.json': after})
    const {stdout} = await nats('bench compare a.json b.json', {cwd})
    expect(rowsOf(stdout)[2]).toEqual(['Rate', '1,000 msgs/sec', '910 msgs/sec', '0.91x'])
    expect(stdout).toContain('Too few runs to judge significance')
  })

  test('reads stdin, and prints warnings', async () => {
    const other = {...after, server: {...after.server, version: '2.10.0'}}
    const {stdout, stderr, code} = await nats('bench compare a.json - --json', {
      cwd: folderWith({'a.json': before}),
      stdin: JSON.stringify(other),
    })
    const warning =
      'stdin ran in a different environment than a.json: server version 2.10.0 instead of 2.15.1'
    expect({stderr, code}).toEqual({
      stderr: expect.stringMatching(new RegExp(`^\\d\\d:\\d\\d:\\d\\d ${warning}\n$`)),
      code: 0,
    })

    expect(JSON.parse(stdout)).toMatchObject({
      groups: [
        {
          title: 'service request',
          results: [
            {label: 'a.json', runs: 3, figures: {rate: 1010, errors: 0}},
            {label: 'stdin', differences: {rate: {first: 1010, value: 910, verdict: 'worse'}}},
          ],
        },
      ],
      assertions: [],
      warnings: [warning],
    })
  })

  test('compares results of plans by name', async () => {
    const plan = (...results: BenchmarkResult[]) =>
      results.map((result, i) => ({...result, name: `job ${i}`}))
    const cwd = folderWith({'a.json': plan(before, after), 'b.json': plan(after, before)})
    const {stdout, code} = await nats('bench compare a.json b.json --html c.html', {cwd})
    expect(code).toBe(0)

    expect(rowsOf(stdout).filter(([name]) => name === 'Rate' || name?.startsWith('job'))).toEqual([
      ['job 0'],
      ['Rate', '1,010 msgs/sec', '910 msgs/sec', '0.90x, worse'],
      ['job 1'],
      ['Rate', '910 msgs/sec', '1,010 msgs/sec', '1.11x, better'],
    ])
    expect(readFileSync(join(cwd, 'c.html'), 'utf8')).toContain('job 1, b.json')
  })
})

describe('assertions', () => {
  const cwd = folderWith({'a.json': before, 'b.json': after})

  test('succeed with exit code 0', async () => {
    const {code, stderr} = await nats(
      [
        'bench',
        'compare',
        'a.json',
        'b.json',
        '--assert',
        'rate >= 0.9k',
        '--assert',
        'rate >= 0.9x',
        '--assert',
        'errors == 0',
      ],
      {cwd},
    )
    expect({code, stderr}).toEqual({code: 0, stderr: ''})
  })

  test('fail with exit code 10 and the found values', async () => {
    const one = await nats(['bench', 'compare', 'a.json', 'b.json', '--assert', 'rate >= 0.95x'], {
      cwd,
    })
    expect(one).toMatchObject({
      code: 10,
      stderr: 'nats: error: 1 assertion failed: b.json: rate >= 0.95x: 910 msgs/sec (0.901x)\n',
    })

    const two = await nats(
      ['bench', 'compare', 'a.json', 'b.json', '--assert', 'p99 <= 1ms', '--json'],
      {cwd},
    )

    expect(two).toMatchObject({
      code: 10,
      stderr: expect.stringMatching(
        /^nats: error: 2 assertions failed:\n {2}a.json: p99 <= 1ms: 1\.\d+ms\n {2}b.json: .*\n$/,
      ),
    })

    expect(JSON.parse(two.stdout).assertions).toEqual(
      ['a.json', 'b.json'].map((label) => ({
        label,
        assertion: 'p99 <= 1ms',
        held: false,
        found: expect.any(Number),
        wanted: 1000,
      })),
    )
  })
})

describe('files', () => {
  test.each([
    ['no JSON', '{"a": ', ' is not JSON'],
    ['half a result', '{"format": "nats-bench/1"}', ' is not a benchmark result: id is missing'],
    ['an empty plan', '[]', ' has no results: it is an empty array'],
    ['empty', '', ' is empty'],
    [
      'a broken plan',
      [before, {...before, runs: 1}],
      ', result 2 is not a benchmark result: runs is not an array',
    ],
  ])('with a problem are reported: %s', async (_, content, message) => {
    const cwd = folderWith({'a.json': before, 'b.json': content})
    await nats.fails('bench compare a.json b.json', 1, `nats: error: "b.json"${message}`, {cwd})
  })

  test('that are missing or folders are reported', async () => {
    await nats.fails('bench compare no.json', 2, '"no.json": there is no such file')
    await nats.fails('bench compare /', 1, '"/" is a folder')
  })

  test('are not quoted in errors', async () => {
    const cwd = folderWith({'a.json': 'SECRET'})
    const {stderr} = await nats.fails('bench compare a.json', 1, 'is not JSON', {cwd})
    expect(stderr).not.toContain('SECRET')
  })
})

testRefusals('bench compare', [
  ['', "required argument 'files' not provided"],
  ['- -', 'stdin (-) can be given only once'],
  ['a.json --assert "rate > "', '--assert: "rate > " is not a valid assertion'],
  ['a.json --assert "rat > 1"', '--assert: unknown figure "rat"'],
  ['a.json --html no/such/folder.html', '--html: cannot write "no/such/folder.html": folder '],
])

test('a ratio needs a second result', async () => {
  const cwd = folderWith({'a.json': before})
  await nats.fails(
    ['bench', 'compare', 'a.json', '--assert', 'rate > 1x'],
    2,
    'needs at least two results to compare',
    {cwd},
  )
})

describe('a sweep', () => {
  /** Searches over a link with this many bytes per second. */
  const sweep = (bandwidth: number) =>
    [1, 3].flatMap((replicas) =>
      [128, 16_384].map((size) => ({
        ...requests([100]),
        name: `sizing replicas=${replicas} size=${size}B: js pub async`,
        plan: {...before.plan, findRate: true, assertions: ['p99 < 20ms']},
        highest_rate: Math.floor(bandwidth / size),
        limit: {by: 'assertion', reason: 'p99 < 20ms: 31ms', wanted_rate: 1e6},
        steps: [],
      })),
    )
  const cwd = folderWith({'a.json': sweep(2e7), 'b.json': sweep(1e7).slice(1)})

  test('has a row for each result, without ratios, and fits 80 columns', async () => {
    const {stdout, code} = await nats('bench compare a.json --html a.html', {cwd})
    expect(stdout).toMatch(/│ replicas │ +size │ Messages\/s │ +P50 │ +P99 │ Limited By │/)
    expect(stdout).toMatch(/│ +3 │ 16384B │ +1,220 │.*│ assertion +│/)
    expect(stdout).toContain('Highest rates with p99 < 20ms')
    expect(stdout).not.toMatch(/\dx|worse/)
    expect(stdout.split('\n').filter((line) => line.length > 80)).toEqual([])
    expect(code).toBe(0)

    const page = readFileSync(join(cwd, 'a.html'), 'utf8')
    expect(/<h2>(.*?)</.exec(page)![1]).toBe('sizing')
    expect(page.match(/class="bar"/g)).toHaveLength(4)
    expect(page).not.toContain('over time')
  })

  test('is compared with another one row by row', async () => {
    const line = `bench compare a.json b.json --assert 'highest_rate >= 0.9x'`
    const {stdout, stderr, code} = await nats(line, {cwd})
    expect(stdout.match(/0.50x, worse/g)).toHaveLength(3)
    expect(stderr).toContain('size=128B: js pub async is missing in b.json')
    expect(code).toBe(10)
  })

  test('keeps its rows at 80 columns with long file names, and marks doubtful rates', async () => {
    const [before, after] = ['results-before-the-upgrade.json', 'results-after-the-upgrade.json']
    const unsteady = sweep(2e7).map((result) => ({...result, unsteady: {min: 1, max: 2}}))
    const cwd = folderWith({[before]: sweep(2e7), [after]: unsteady})
    const {stdout} = await nats.shownInTerminal(['bench', 'compare', before, after], {
      cwd,
      cols: 80,
    })
    expect(stdout).toMatch(/│ +3 │ 16384B │ +1,220 │ +~1,220 │/)
    expect(stdout).toContain('~ the system was unsteady')
  })

  test('asserts the highest rate only for searches, not for the load beside them', async () => {
    const load = (stage: string) => ({...requests([100]), name: `${stage}: load`})
    const cwd = folderWith({
      'beside.json': [...sweep(2e7), load('sizing replicas=1 size=128B')],
      'apart.json': [...sweep(2e7), load('other')],
    })
    const check = (file: string) => nats(`bench compare ${file} --assert highest_rate>=10`, {cwd})
    expect([(await check('beside.json')).code, (await check('apart.json')).code]).toEqual([0, 10])
  })
})
