// How exact a search is depends on the machine: benchmarks/find-rate.mjs measures that.
import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {ROOT} from '#support/program/build.ts'
import {splitWords} from '#support/run/shell-words.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const SHORT = '--find-rate --duration 200ms --rate 50'

async function search(words: string) {
  const {stdout, stderr, code} = await nats(`bench ${words} --json`)
  expect(code, stderr).toBe(0)
  return JSON.parse(stdout)
}

test.each([
  'pubsub core',
  'latency echo',
  'js pub sync sync --create --stream SYNC',
  'js pub async async --create --stream ASYNC',
  'js pub atomic atomic --create --stream ATOMIC',
  'js pub fast fast --create --stream FAST',
  'js pubsub both --create --stream BOTH',
  'kv put',
])('%s confirms a rate up to the ceiling', async (words) => {
  const {highest_rate: highest, steps, runs, warnings} = await search(`${words} ${SHORT}`)
  const rate = runs[0].wanted_rate
  expect(rate).toBeLessThanOrEqual(50)
  expect(highest).toBeGreaterThan(0)

  // If a run passes below its target, the result is the rate that it reached.
  if (warnings.join().includes('passed, but was not reached')) expect(highest).toBeLessThan(rate)
  else expect(highest).toBe(rate)

  // The search can end by trying a failed rate again.
  const confirmation = steps.findLast((step: {wanted_rate: number}) => step.wanted_rate === rate)
  expect(confirmation).toMatchObject({passed: true})
  expect(runs).toMatchObject([{messages: Math.ceil(rate * 0.6)}])
})

test('prints each step, the answer and its limit', async () => {
  const {stdout} = await nats(`bench pubsub printed ${SHORT}`)
  expect(stdout).toMatch(/^Step 1: 50 msgs\/sec for .*, p50 .*, p99 .*: (passed|failed)/)
  expect(stdout).toMatch(
    /: passed\n(Step .*\n)*\nHighest rate: [\d.]+ msgs\/sec .*\nLimited by .*\n$/,
  )
})

test('purges the stream of a benchmark before each step, and no other', async () => {
  const count = async (name: string) => (await nats.json(`stream info ${name}`)).state.messages
  await nats('bench js pub sync own --create --stream OWN --msgs 7')
  await nats.fails(
    `bench js pub sync own --stream OWN ${SHORT} --dry-run`,
    10,
    'deletes 7 messages',
  )
  const own = await search(`js pub sync own --stream OWN ${SHORT}`)
  expect(await count('OWN')).toBe(own.runs[0].messages)

  // The name is no proof.
  await nats.each(['stream add benchstream --subjects theirs --defaults', 'pub theirs x -J'])
  await search(`js pub sync theirs ${SHORT}`)
  expect((await nats.json('stream info benchstream')).state.first_seq).toBe(1)
})

test.each(['--max-bytes 20KB', '--max-msgs 15'])(
  'stops at a stream that is full by %s, and its result fails a gate',
  async (limit) => {
    await nats.each([
      'stream rm FULL --force',
      `stream add FULL --subjects full ${limit} --discard new --defaults`,
    ])
    const words = `bench js pub sync full --stream FULL --size 1KiB --find-rate --duration 100ms --json`
    const {code, stdout, stderr} = await nats(words)
    expect(code).toBe(9)
    expect(stderr).toContain('the stream is full')
    expect(JSON.parse(stdout).steps.length).toBeLessThan(4)

    const gate = await nats(`bench compare - --assert 'highest_rate >= 0'`, {stdin: stdout})
    expect(gate.code).toBe(10)
    expect(gate.stderr).toContain('the search did not finish')
  },
)

test('shortens the steps that would overfill its stream, and says so', async () => {
  const flags = '--create --stream SMALL --size 16KiB --maxbytes 100KiB'
  await nats(`bench js pub sync small ${flags} --msgs 1`)
  const {highest_rate, warnings, steps} = await search(
    `js pub sync small ${flags} --find-rate --duration 10s --rate 20`,
  )
  expect(highest_rate).toBeGreaterThan(0)
  expect(steps.filter(({limit}: {limit?: {by: string}}) => limit?.by === 'errors')).toEqual([])
  expect(warnings.join()).toContain('raise --maxbytes')
})

test('exits with 10 if no rate passes, or if the answer is too low', async () => {
  const none = `bench pubsub none --find-rate --duration 100ms --rate 4 --assert 'p99 < 1ns' --json`
  const {stdout} = await nats.fails(none, 10, 'no rate passed: p99 < 1ns')
  expect(JSON.parse(stdout)).toMatchObject({highest_rate: 0, limit: {by: 'assertion'}})
  await nats.fails(
    `bench pubsub low ${SHORT} --assert 'highest_rate > 50'`,
    10,
    'highest_rate > 50',
  )
})

test('ends at once with an error that no rate avoids', async () => {
  const {stdout} = await nats.fails('bench service request nobody --find-rate', 7, 'no responders')
  expect(stdout).toBe('')
})

test('waits for the backlog of a failed step', async () => {
  const {nc} = await connectTo(url)
  // The service answers neither the 10 requests of the first step, nor the two after them.
  let requests = 0
  nc.subscribe('queue', {callback: (_, request) => void (++requests > 12 && request.respond())})
  const {steps} = await search(`latency queue --request ${SHORT} --timeout 1s --idle-timeout 1s`)
  expect(steps[0].passed).toBe(false)
  expect(steps[1].limit?.by).not.toBe('errors')
})

test('the other jobs of a stage run for as long as its search', async () => {
  const jobs = `[{kind: pubsub, subject: a, rate: 50, find-rate: true}, {kind: js pub async, subject: logs, stream: LOGS, create: true, rate: 50}]`
  const [{steps}, load] = await search(
    `run '{defaults: {duration: 200ms}, stages: [{name: mix, jobs: ${jobs}}]}'`,
  )
  const searched = steps.reduce((sum: number, {seconds}: {seconds: number}) => sum + seconds, 0)
  expect(load.runs[0].seconds).toBeGreaterThan(0.9 * searched)
  expect(load.incomplete).toBeUndefined()
})

test('Ctrl+C prints what is known', async () => {
  const running = nats.start('bench pubsub stopped --find-rate --duration 500ms', {alone: true})
  await running.waitFor('stdout', /: passed\n/)
  running.kill('SIGINT')
  const {stdout, code} = await running.done
  expect(stdout).toMatch(/Highest rate so far, not confirmed: [\d,]+ msgs/)
  expect(code).toBe(130)
})

test('works with agents, which also record the latencies over time', async () => {
  const agent = nats.start('bench agent --name one --subjects far')
  await agent.waitFor('stderr', /is ready for/)
  const {highest_rate, runs} = await search(
    `js pub async far --create --purge --stream FAR ${SHORT} --assert 'p99 < 1m' --agents one --timeout 1m`,
  )
  expect(highest_rate).toBeGreaterThan(0)
  expect(runs[0].clients).toMatchObject([{agent: 'one'}])
  expect(runs[0].latency_timeline.p99.some(Boolean)).toBe(true)
})

test('a short form of the recipe in the guide works', async () => {
  const guide = readFileSync(join(ROOT, 'docs', 'guides', 'bench.md'), 'utf8')
  const [, plan] = /```yaml\n([^`]*)```/.exec(guide)!
  const cwd = temporaryFolder()
  const short = `defaults: {duration: 200ms, rate: 50}\n${plan!.replace('20ms', '20s')}`
  writeFileSync(join(cwd, 'sizing.yaml'), short)

  const cluster = await startCluster(3)
  const [run, gate] = guide.match(/(?<=^ {4})nats bench \w+ sizing\..*/gm)!
  expect(await cluster.nats.shell(run!, {cwd})).toMatchObject({code: 0})
  const results = JSON.parse(readFileSync(join(cwd, 'sizing.json'), 'utf8'))
  expect(results.map(({stream}: {stream: {num_replicas: number}}) => stream.num_replicas)).toEqual([
    1, 1, 1, 3, 3, 3,
  ])

  const check = (line: string) => cluster.nats(splitWords(line).slice(1), {cwd})
  expect((await check(gate!)).code).toBe(10)
  expect((await check(gate!.replace('1k', '1'))).code).toBe(0)
})
