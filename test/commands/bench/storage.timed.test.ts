import {readFileSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {bench} from '#support/run/bench.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'
import type {BenchmarkResult} from '#topics/bench/result/result.ts'
import {toOfferedPlan} from '#topics/bench/run/agent/offer.ts'
import {createPlan} from '#topics/bench/run/create-plan.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
const SMALL = '--msgs 5 --maxbytes 10MB'

const countMessages = async (stream: string) =>
  (await client.api(`STREAM.INFO.${stream}`)).state.messages

test.each([
  ['js pub async two --create --stream TWO', 'stream TWO', 5],
  ['kv put --bucket TWO', 'bucket TWO', 5],
  ['object put --size 1KB --bucket TWO', 'bucket TWO', 10],
])('two runs compare file with memory: %s', async (words, what, messages) => {
  const file = await bench(nats, `${words} ${SMALL} --storage file`)
  const dryRun = await nats(`bench ${words} ${SMALL} --storage memory --dry-run`)
  expect(dryRun.stderr).toContain(`deletes ${messages} messages`)

  const memory = await bench(nats, `${words} ${SMALL} --storage memory`)
  expect([memory.code, memory.result.stream?.storage]).toEqual([0, 'memory'])
  expect(memory.stderr).toContain(
    `Deleting ${what} from an earlier benchmark (${messages} messages`,
  )

  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'file.json'), JSON.stringify(file.result))
  writeFileSync(join(cwd, 'memory.json'), JSON.stringify(memory.result))
  const {stdout, stderr} = await nats('bench compare file.json memory.json', {cwd})
  expect(stderr).not.toContain('not comparable')
  expect(stdout).toContain("memory.json: stream's storage memory instead of file")
})

test.each(['js pub async, subject: sweep, create: true', 'kv put'])(
  'a sweep changes storage and replicas, and saves a report: %s',
  async (kind) => {
    const cluster = await startCluster(3)
    const cwd = temporaryFolder()
    const sweep = '{storage: [file, memory], replicas: [1, 3]}'
    const plan = `{stages: [{name: s, sweep: ${sweep}, jobs: [{kind: ${kind}, msgs: 5, maxbytes: 10MB}]}]}`
    const {stdout, code} = await cluster.nats(
      ['bench', 'run', plan, '--json', '--html', 'a.html'],
      {cwd},
    )

    expect(code).toBe(0)
    // A run that starts before the new replicas have a leader loses its first message.
    expect(JSON.parse(stdout)).toMatchObject(Array(4).fill({runs: [{retries: 0}]}))
    expect(
      (JSON.parse(stdout) as BenchmarkResult[]).map(
        ({stream}) => `${stream?.storage} ${stream?.num_replicas}`,
      ),
    ).toEqual(['file 1', 'file 3', 'memory 1', 'memory 3'])
    expect(readFileSync(join(cwd, 'a.html'), 'utf8')).toContain('storage=memory replicas=3')
  },
)

test('a stream of the user is not deleted, even if it is named benchstream and was used', async () => {
  await client.createStream('benchstream', {subjects: ['mine']})
  await bench(nats, `js pub sync mine --create ${SMALL}`)
  await nats.fails(
    `bench js pub sync mine --create ${SMALL} --storage memory --force`,
    8,
    'no benchmark created it',
  )
  expect(await countMessages('benchstream')).toBe(5)
})

test('a stream with a consumer of the user is not deleted', async () => {
  const words = `js pub sync read --create --stream READ ${SMALL}`
  await bench(nats, words)
  await nats('consumer add READ MINE --pull --defaults')
  await nats.fails(
    `bench ${words} --storage memory`,
    8,
    'consumers that no benchmark created: MINE',
  )
  expect(await countMessages('READ')).toBe(5)
})

test('a bucket is kept without --storage, or if the user created it', async () => {
  await nats('kv add USER --storage memory')
  await bench(nats, `kv put --bucket OWN ${SMALL} --storage memory`)

  for (const words of ['--bucket OWN', '--bucket USER --storage file']) {
    const {result, stderr} = await bench(nats, `kv put --msgs 1 ${words}`)
    expect(result.stream?.storage).toBe('memory')
    expect(stderr).toContain('unchanged: storage memory')
  }
})

test.each([
  [
    'kv put --bucket LOWER --history 5',
    'kv put --bucket LOWER --history 2',
    'the new history of 2',
  ],
  [
    'js pub sync lower --create --stream LOWER --size 10KB',
    'js pub sync lower --create --stream LOWER --maxbytes 15KB',
    'the new maximum of 15 KiB',
  ],
])('a lower limit is announced: %s', async (first, second, limit) => {
  await bench(nats, `${first} ${SMALL}`)
  expect((await bench(nats, `${second} --msgs 1`)).stderr).toContain(`that exceed ${limit}`)
})

test('a plan is checked before it runs', async () => {
  const job = (storage: string) =>
    `{name: ${storage}, kind: kv put, bucket: BOTH, storage: ${storage}}`
  const plan = (...jobs: string[]) => `{stages: [{name: s, jobs: [${jobs.join(', ')}]}]}`

  await nats.fails(
    ['bench', 'run', plan(job('file'), job('memory'))],
    2,
    'need bucket BOTH with different storage',
  )
  await nats.fails(
    ['bench', 'run', plan(job('file')), '--html', 'nowhere/a.html'],
    2,
    '--html: cannot write',
  )
  await nats.fails('kv info BOTH', 3, 'BOTH')
})

test('agents get the same plan whether or not a default was given', () => {
  const given = createPlan('kv put', {storage: 'file', replicas: 1}, undefined)
  expect(toOfferedPlan(given)).toEqual(createPlan('kv put', {}, undefined))
})
