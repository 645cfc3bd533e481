import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {createLatency, createResult, createRun} from '#support/fixtures/bench-results.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {startServer} from '#support/servers/server.ts'

const {nats} = await startServer({jetstream: true})

testRefusals('bench', [
  ["pub x --assert 'rate >= 0.9x'", 'needs another result to compare with'],
  ["pub x --assert 'highest_rate > 1'", 'needs --find-rate'],
  ["pub x --assert 'p98 < 1s'", 'unknown figure'],
  ['pub x --find-rate', 'use nats bench pubsub'],
  ['js consume --find-rate', 'use nats bench js pubsub'],
  ['pubsub x --find-rate --msgs 5', '--find-rate and --msgs cannot be combined'],
])

describe('a benchmark', () => {
  test('exits with 10 if an assertion fails, and has the findings in its result', async () => {
    const line = "bench kv put --msgs 20 --json --assert 'messages == 20' --assert"
    expect((await nats(`${line} 'p95 < 1h'`)).code).toBe(0)

    const {stdout} = await nats.fails(`${line} 'p95 < 1ns'`, 10, '1 assertion failed: p95 < 1ns')
    const {assertions, runs} = JSON.parse(stdout)
    expect(assertions).toMatchObject([{held: true}, {held: false, found: runs[0].latency.p95}])
  })

  test('passes with failed messages only if an assertion allows them', async () => {
    await nats('stream add FEW --subjects few --max-msgs 1 --discard new --defaults')
    const line = 'bench js pub sync few --stream FEW --msgs 5'
    await nats.fails(`${line} --assert 'messages >= 0'`, 9, 'messages failed')
    await nats.fails(`${line} --assert 'rate >= 0'`, 10, 'but 5 messages failed')
    await nats.fails(`${line} --assert 'errors < 5'`, 10, 'errors < 5')
    expect((await nats(`${line} --assert 'rate >= 0' --assert 'errors <= 5'`)).code).toBe(0)
  })

  test('in a plan runs all stages, and exits with 10', async () => {
    const job = "{kind: pub, subject: x, msgs: 5, assert: ['messages == 6']}"
    const plan = `{stages: [{name: a, sweep: {size: [1, 2]}, jobs: [${job}]}]}`
    const {stdout} = await nats.fails(
      ['bench', 'run', plan, '--json'],
      10,
      'a size=2: pub: 1 assert',
    )
    expect(JSON.parse(stdout)).toHaveLength(2)
  })
})

describe('bench compare', () => {
  const latency = createLatency(Array.from({length: 100}, (_, i) => i + 1))
  const create = (client = {}, more = {}) =>
    createResult('service request', [createRun([{role: 'requester', latency, ...client}])], more)
  const compare = (files: object[], ...assertions: string[]) => {
    const cwd = temporaryFolder()
    for (const [i, file] of files.entries()) writeFileSync(join(cwd, `${i}`), JSON.stringify(file))
    const flags = assertions.flatMap((assertion) => ['--assert', assertion])
    return nats(['bench', 'compare', ...Object.keys(files), ...flags], {cwd})
  }
  const agent = {host: 'a1', id: 'A', clock_offset: 0, uncertainty: 0, clients: [1]}
  const {environment} = create()

  test('reads p95 from the histogram of an older result', async () => {
    const old = create({latency: {...latency, p95: undefined}})
    expect((await compare([old], 'p95 > 94.5ms', 'p95 < 95.5ms')).code).toBe(0)
    expect((await compare([old], 'p95 > 96ms')).code).toBe(10)
  })

  test.each([
    ['3 messages failed', create({errors: 3})],
    ['the agent a1 was lost', create({}, {agents: [{...agent, environment, lost: 'silent'}]})],
  ])('does not pass a rate or latency if %s', async (reason, result) => {
    for (const assertions of [['rate > 1'], ['p99 < 1h'], ['rate > 1', 'errors == 0']]) {
      const {code, stderr} = await compare([result], ...assertions)
      expect({code, stderr}).toEqual({code: 10, stderr: expect.stringContaining(`but ${reason}`)})
    }
    expect((await compare([result, create()], 'rate >= 0.5x')).code).toBe(10)
    expect((await compare([result], 'rate > 1', 'errors < 4')).code).toBe(0)
    expect((await compare([result], 'messages > 1')).code).toBe(0)
  })

  test('warns of a job that one of the files lacks', async () => {
    const [a, b] = ['a: pub', 'b: pub'].map((name) => create({}, {name}))
    expect((await compare([[a, b], [a]])).stderr).toContain('b: pub is missing in 1\n')
    expect((await compare([[a], [a, b]])).stderr).toContain('b: pub is missing in 0\n')
    expect(
      (
        await compare([
          [a, b],
          [b, a],
        ])
      ).stderr,
    ).toBe('')
    expect((await compare([[a, b]])).stderr).toBe('')
  })

  test('compares the highest rates of searches', async () => {
    const [first, close, lower] = [1000, 950, 800].map((rate) =>
      create({}, {highest_rate: rate, plan: {findRate: true}}),
    )
    const {stdout, code} = await compare([first!, close!, lower!], 'highest_rate >= 0.9x')
    expect(stdout).toMatch(/Highest Rate .* 0\.95x, within noise .* 0\.80x, worse/)
    expect(stdout).not.toContain('--repeat')
    expect(code).toBe(10)
  })

  test('does not judge a search that stopped at its ceiling', async () => {
    const search = (rate: number, by: string) =>
      create({}, {highest_rate: rate, limit: {by, reason: ''}, plan: {findRate: true}})
    const {stdout} = await compare([search(400, 'system'), search(200, 'ceiling')])
    expect(stdout).toMatch(/Highest Rate .* 0\.50x(?!, worse)/)
    expect(stdout).toMatch(/Limited By .* system .* ceiling/)
  })
})
