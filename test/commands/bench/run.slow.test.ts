import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import type {Options} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

/** A folder with a plan in plan.yaml. */
function folderWith(plan: string): string {
  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'plan.yaml'), plan)
  return cwd
}

const TWO = `
name: two
stages:
  - name: sizes
    sweep: {size: [16, 1KiB]}
    jobs: [{kind: pub, subject: plan.a, msgs: 100}]
  - name: mix
    jobs:
      - {kind: pub, subject: plan.a, msgs: 100, duration: 1.5s}
      - {name: other, kind: pub, subject: plan.b, msgs: 1k, clients: 2}
`

describe('a dry run', () => {
  test('shows stages and jobs, from a file or stdin', async () => {
    const {stdout, stderr, code} = await nats('bench run plan.yaml --dry-run', {
      cwd: folderWith(TWO),
    })
    expect({stderr, code}).toEqual({stderr: '', code: 0})

    const rows = stdout.split('\n').map((line) =>
      line
        .replaceAll(/[│╭╮╰╯├┤┬┴┼─]/g, ' ')
        .trim()
        .split(/\s{2,}/),
    )

    expect(
      rows.filter((cells) => cells.length > 1 || cells[0] === 'two: 3 stages, 4 jobs'),
    ).toEqual([
      ['two: 3 stages, 4 jobs'],
      ['Stage', 'Job', 'Kind', 'On', 'Clients', 'Messages', 'Size', 'Rate', 'Duration'],
      ['sizes size=16', 'pub', 'pub', 'plan.a', '1', '100', '16 B'],
      ['sizes size=1KiB', 'pub', 'pub', 'plan.a', '1', '100', '1.0 KiB'],
      ['mix', 'pub', 'pub', 'plan.a', '1', '100', '128 B', '1.50s'],
      ['other', 'pub', 'plan.b', '2', '1,000', '128 B'],
    ])
    expect((await nats('bench run - --dry-run', {stdin: TWO})).stdout).toBe(stdout)
  })

  test('prints the plans with --json', async () => {
    const plan = await nats.json('bench run plan.yaml --dry-run --stage mix', {
      cwd: folderWith(TWO),
    })
    expect(plan).toMatchObject({
      name: 'two',
      stages: [
        {
          name: 'mix',
          jobs: [
            {
              name: 'pub',
              plan: {kind: 'pub', subject: 'plan.a', messages: 100, duration: 1500, clients: 1},
            },
            {name: 'other', plan: {kind: 'pub', subject: 'plan.b', messages: 1000, clients: 2}},
          ],
        },
      ],
    })
  })

  test('selects stages by name', async () => {
    const cwd = folderWith(TWO)
    const names = async (flags: string) =>
      (await nats.json(`bench run plan.yaml --dry-run ${flags}`, {cwd})).stages.map(
        ({name}: {name: string}) => name,
      )
    expect(await names('--stage sizes')).toEqual(['sizes size=16', 'sizes size=1KiB'])
    expect(await names('--stage mix --stage "sizes size=1KiB"')).toEqual(['sizes size=1KiB', 'mix'])
  })
})

describe('an invalid plan', () => {
  const plan = (jobs: string) => `'{stages: [{name: s, jobs: [${jobs}]}]}'`
  testRefusals('bench run', [
    ['', "required argument 'plan' not provided"],
    [plan('{kind: pub}'), 'PLAN:1:28: a job of kind pub needs a subject'],
    [
      plan('{kind: pub, subject: a, sise: 1}'),
      'PLAN:1:52: a job has no "sise"; did you mean size?',
    ],
    [plan('{kind: pub, subject: a, size: 1x}'), 'PLAN:1:58: size: "1x" is not a size'],
    [plan('{kind: pub, subject: a, clients: 0}'), 'PLAN:1:61: clients'],
    ["'{}'", 'PLAN:1:1: a plan needs stages'],
    ["'{'", 'PLAN:1:2: not YAML'],
    [
      `${plan('{kind: pub, subject: a}')} --stage t`,
      '--stage: there is no stage "t"\nnats: hint: there are s',
    ],
  ])

  test('causes an error with all positions', async () => {
    const cwd = folderWith(
      'stages:\n  - name: a\n    jobs:\n      - kind: pubb\n      - {kind: pub, subject: x, rate: fast}\n',
    )
    const {stderr, stdout, code} = await nats('bench run plan.yaml', {cwd})
    expect({stdout, code}).toEqual({stdout: '', code: 2})

    expect(stderr.split('\n')).toEqual([
      'nats: error: plan.yaml:4:15: kind: "pubb" is not valid; did you mean pub?',
      expect.stringMatching(/^plan.yaml:5:39: rate: "fast" is not /),
      'nats: hint: nats help bench-plans describes plan files',
      '',
    ])
  })

  test('can be a missing file, a folder, or too large', async () => {
    const cwd = folderWith('')
    await nats.fails('bench run nothere.yaml', 3, '"nothere.yaml": there is no such file', {cwd})
    await nats.fails('bench run .', 1, '"." is a folder', {cwd})
    const long = await nats.shell('head -c 50000000 /dev/zero | nats bench run /dev/stdin', {cwd})
    expect(long).toMatchObject({code: 1, stderr: expect.stringContaining('is too large')})

    await nats.fails(
      'bench run plan.yaml',
      2,
      'plan.yaml:1:1: a plan must be a mapping, with lines of NAME: VALUE',
      {cwd},
    )
  })
})

/** The name of each result, and the messages of its runs. */
const figures = (list: BenchmarkResult[]) =>
  list.map(({name, runs}) => [name, runs.map(({messages}) => messages)])

/** Returns the results of a run, which may have warnings on a busy machine. */
async function results(words: string, options?: Options): Promise<BenchmarkResult[]> {
  const {stdout, stderr, code} = await nats(`${words} --json`, options)
  expect({code, stderr}).toEqual({code: 0, stderr: expect.not.stringContaining('nats: ')})
  return JSON.parse(stdout)
}

describe('a run', () => {
  test('prints stages on stderr, and a table of results', async () => {
    const {stdout, stderr, code} = await nats('bench run plan.yaml', {cwd: folderWith(TWO)})
    expect(code).toBe(0)
    expect(stderr.replaceAll(/^[\d:]+ /gm, '')).toMatch(
      /^Stage 3 of 3: mix \(pub, other\)\nmix: pub: [\d,]+ msgs\/sec\nmix: other: [\d,]+ msgs\/sec\n/m,
    )

    expect(stdout).toMatch(/mix: pub .*mix: other .* sizes .*│ size │.*│ +16 │.*│ 1KiB │/s)
  })

  test('shows its progress in a terminal, also with --json', async () => {
    const options = {cwd: folderWith(TWO)}
    const {stdout} = await nats.shellInTerminal('nats bench run plan.yaml --json >out', options)
      .done
    expect(stdout).toContain('Stage 3 of 3')
    expect((await nats('bench run plan.yaml --json', options)).stderr).not.toContain('Stage')
  })

  test('prints the results of all jobs with --json', async () => {
    const found = await results('bench run plan.yaml', {cwd: folderWith(TWO)})
    expect(figures(found)).toEqual([
      ['sizes size=16: pub', [100]],
      ['sizes size=1KiB: pub', [100]],
      ['mix: pub', [100]],
      ['mix: other', [1000]],
    ])
    expect(found[1]).toMatchObject({format: 'nats-bench/1', plan: {kind: 'pub', size: 1024}})
    expect(found[1]).not.toHaveProperty('incomplete')
  })

  test('starts the runs of all jobs of a stage together', async () => {
    const found = await results(
      `bench run '{stages: [{name: s, jobs: [
        {kind: sub, subject: plan.together, msgs: 600},
        {kind: pub, subject: plan.together, msgs: 300, repeat: 2},
        {kind: js pub sync, subject: plan.js, stream: TOGETHER, create: true, msgs: 50, repeat: 2}]}]}'`,
    )

    expect(figures(found)).toEqual([
      ['s: sub', [600]],
      ['s: pub', [300, 300]],
      ['s: js pub sync', [50, 50]],
    ])

    const times = found.slice(1).flatMap(({runs}) =>
      runs.map(({started, seconds}, i) => {
        const start = Date.parse(started)
        return {i, start, end: start + 1000 * seconds}
      }),
    )

    const [first, second] = [0, 1].map((i) => times.filter((time) => time.i === i))
    // A start is rounded down to milliseconds twice.
    expect(Math.min(...second!.map(({start}) => start))).toBeGreaterThanOrEqual(
      Math.max(...first!.map(({end}) => end)) - 2,
    )
  })

  test('reads a stream with a consumer for each job', async () => {
    const found = await results(
      `bench run '{defaults: {stream: READERS, msgs: 1000}, stages: [
        {name: fill, jobs: [{kind: js pub async, subject: plan.readers, create: true, storage: memory}]},
        {name: read, jobs: [{kind: js consume}, {kind: js fetch}]}]}'`,
    )
    expect(figures(found)).toEqual([
      ['fill: js pub async', [1000]],
      ['read: js consume', [1000]],
      ['read: js fetch', [1000]],
    ])
  })

  test('ends responders with the other jobs of their stage', async () => {
    const found = await results(
      `bench run '{stages: [{name: s, jobs: [
        {kind: service serve, subject: plan.svc, clients: 2},
        {kind: service request, subject: plan.svc, msgs: 100, repeat: 2}]}]}'`,
    )
    expect(figures(found)).toEqual([
      ['s: service serve', [200]],
      ['s: service request', [100, 100]],
    ])
    expect(found.map(({incomplete}) => incomplete)).toEqual([undefined, undefined])
  })

  test('ends after a stage with a failed job, and prints the previous results', async () => {
    const plan = `'{stages: [
      {name: a, jobs: [{kind: pub, subject: plan.a, msgs: 100}]},
      {name: b, jobs: [{kind: service serve, subject: plan.svc}, {kind: js pub sync, subject: plan.none, stream: NONE}, {kind: pub, subject: plan.a}]},
      {name: c, jobs: [{kind: pub, subject: plan.a, msgs: 100}]}]}'`
    const {stdout, stderr, code} = await nats(`bench run ${plan} --json`)
    expect(stderr).toMatch(/^nats: error: b: js pub sync: stream NONE does not exist\n/)
    expect(code).toBe(3)
    expect(figures(JSON.parse(stdout))).toEqual([
      ['a: pub', [100]],
      ['b: service serve', [0]],
    ])
  })

  test('continues after failed messages', async () => {
    await client.createStream('FULL', {subjects: ['full'], max_msgs: 5, discard: 'new'})
    const plan = `'{stages: [
      {name: a, jobs: [{kind: js pub sync, subject: full, stream: FULL, msgs: 8}]},
      {name: b, jobs: [{kind: pub, subject: plan.a, msgs: 100}]}]}'`
    const {stdout, stderr, code} = await nats(`bench run ${plan} --json`)
    expect({stderr, code}).toEqual({
      stderr: expect.stringContaining('nats: error: a: js pub sync: 3 messages failed: '),
      code: 9,
    })
    expect(figures(JSON.parse(stdout))).toEqual([
      ['a: js pub sync', [5]],
      ['b: pub', [100]],
    ])
  })

  test('reports results after an interruption', async () => {
    const published = await client.listen('plan.long')
    const running = nats.start(
      `bench run '{stages: [{name: a, jobs: [{kind: pub, subject: plan.long, rate: 100, duration: 1h}]}, {name: b, jobs: [{kind: pub, subject: plan.a}]}]}' --json`,
    )
    await published.until(10)
    running.kill('SIGINT')

    const {stdout, stderr, code} = await running.done
    expect({stderr, code}).toEqual({
      stderr: expect.stringMatching(/^nats: error: interrupted$/m),
      code: 130,
    })
    expect(JSON.parse(stdout)).toMatchObject([
      {name: 'a: pub', incomplete: true, runs: [{interrupted: true}]},
    ])
  })

  test('asks before it purges a stream that no benchmark created', async () => {
    await client.createStream('FOREIGN', {subjects: ['foreign']})
    await client.storeNumbers('foreign', 1)
    const plan =
      "'{stages: [{name: a, jobs: [{kind: js pub sync, subject: foreign, stream: FOREIGN, purge: true, msgs: 10}]}]}'"
    await nats.fails(`bench run ${plan}`, 2, '--force')
    expect(await results(`bench run ${plan} --force`)).toMatchObject([{runs: [{messages: 10}]}])
  })
})

describe('docs/reference/bench-plans.md', () => {
  const text = readFileSync(join(ROOT, 'docs/reference/bench-plans.md'), 'utf8')
  const plans = [...text.matchAll(/```yaml\n([\s\S]*?)```/g)].map((match) => match[1]!)

  test('contains examples', () => expect(plans.length).toBe(3))

  test.each(plans)('%s', async (plan) => {
    const {stages} = await nats.json('bench run - --dry-run', {stdin: plan})
    const found = await results('bench run -', {stdin: plan})
    const names = stages.flatMap(({name, jobs}: {name: string; jobs: {name: string}[]}) =>
      jobs.map((job) => `${name}: ${job.name}`),
    )
    expect(found.map(({name}) => name)).toEqual(names)
  })
})
