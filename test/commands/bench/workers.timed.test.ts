// Workers whose true figures are known.
import {describe, expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

async function start() {
  const server = await startServer({jetstream: true})
  const client = await connectTo(server.url)
  await client.createStream('JOBS')
  async function bench(words: string[]) {
    const {stdout, stderr, code} = await server.nats(['bench', ...words, '--json'], {alone: true})
    return {result: JSON.parse(stdout), stderr, code}
  }
  return {nats: server.nats, bench}
}

const toPlan = (...jobs: object[]) => JSON.stringify({stages: [{name: 'work', jobs}]})
const PUBLISHER = {
  kind: 'js pub async',
  subject: 'jobs.a',
  stream: 'JOBS',
  rate: 20,
  duration: '10s',
}
const WORKERS = {kind: 'js consume', stream: 'JOBS', sleep: '200ms', duration: '10s'}
const near = (value: number, share: number) =>
  expect.toSatisfy((found: number) => Math.abs(found / value - 1) <= share)

describe('20 jobs a second, of 200 ms each', () => {
  async function run(workers: object) {
    const {nats, bench} = await start()
    await nats('consumer add JOBS LIMITED --pull --max-pending 3 --defaults')
    const {result, code} = await bench([
      'run',
      toPlan(PUBLISHER, {...WORKERS, assert: 'backlog < 25', ...workers}),
      '--force',
    ])
    return {...result[1].runs[0], code}
  }

  test('five workers keep up', async () => {
    expect(await run({clients: 5})).toMatchObject({latency: {p50: near(200_000, 0.15)}, code: 0})
  })

  test('two workers fall behind', async () => {
    expect(await run({clients: 2})).toMatchObject({
      backlog: near(100, 0.15),
      latency: {max: near(5e6, 0.15)},
      redelivered: 0,
      code: 10,
    })
  })

  test('max ack pending limits eight workers', async () => {
    expect(await run({clients: 8, consumer: 'LIMITED'})).toMatchObject({rate: near(15, 0.2)})
  })
})

test.each([
  ['500ms', true],
  ['1ms', false],
])('beside a search, workers that need %s get a warning: %s', async (sleep, warns) => {
  const {bench} = await start()
  const search = {...PUBLISHER, 'find-rate': true, duration: '1s'}
  const load = {kind: 'pub', subject: 'other', msgs: 5, rate: 50}
  const {result, stderr} = await bench([
    'run',
    toPlan(search, {...WORKERS, sleep}, load),
    '--force',
  ])
  expect(stderr.includes('fell behind')).toBe(warns)
  expect(result[2].runs[0].messages).toBe(5)
})

test.each([
  [{sleep: '1ms'}, 0],
  [{sleep: '500ms'}, 10],
  [{sleep: '500ms', acks: 'none'}, 10],
])('beside a search, the assertion of workers with %o exits with %i', async (settings, code) => {
  const {bench} = await start()
  const search = {...PUBLISHER, 'find-rate': true, duration: '1s'}
  const workers = {...WORKERS, ...settings, assert: 'backlog < 20'}
  expect(await bench(['run', toPlan(search, workers), '--force'])).toMatchObject({code})
})
