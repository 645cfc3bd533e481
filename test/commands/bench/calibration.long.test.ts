// Compares the figures of benchmarks with what a proxy has done. Lower limits are exact. Upper
// limits come from the time that the command took, so that they hold on a busy machine.

import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startDelayingProxy} from '#support/proxies/delay.ts'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {bench} from '#support/run/bench.ts'
import {startServer} from '#support/servers/server.ts'
import {KINDS, kinds} from '#topics/bench/kinds/index.ts'

const server = await startServer({jetstream: true})
const {nats} = server

const DELAY_MS = 20
/** The histogram has three significant digits. */
const MIN_LATENCY = 0.999 * DELAY_MS * 1000

const delayed = await startDelayingProxy(server, (_, now) => now + DELAY_MS)

/** Runs a benchmark through a proxy. `elapsed` is in seconds. */
async function measure({url}: {url: string}, words: string) {
  const began = performance.now()
  const outcome = await bench(nats, `${words} --timeout 60s`, {env: {NATS_URL: url}})
  return {...outcome, elapsed: (performance.now() - began) / 1000}
}

async function expectDelay(words: string) {
  const {run, code, stderr, elapsed} = await measure(delayed, words)
  expect(code, stderr).toBe(0)
  expect(run.latency?.min).toBeGreaterThanOrEqual(MIN_LATENCY)
  expect(run.latency?.max).toBeLessThan(elapsed * 1e6)
  expect(run.seconds).toBeGreaterThanOrEqual(DELAY_MS / 1000)
  expect(run.seconds).toBeLessThan(elapsed)
  expect(run.rate / (run.messages / run.seconds)).toBeCloseTo(1, 2)
  return run
}

beforeAll(async () => {
  await bench(nats, 'js pub async read --create --stream READ --msgs 2000')
  await bench(nats, 'kv put --bucket KEYS --msgs 10')
  await bench(nats, 'object put --bucket OBJECTS --msgs 10 --size 10')
  const service = nats.start('reply service ok', {timeout: 600_000})
  await service.waitFor('stderr', /Listening/)
})

/** The kinds in which a client waits for each reply. */
const SEQUENTIAL = {
  'service request': 'service',
  'js pub sync': 'sync --create --stream SYNC',
  'js get sync': '--stream READ',
  'kv put': '--bucket KEYS',
  'kv get': '--bucket KEYS',
  'object put': '--bucket OBJECTS --size 10',
  'object get': '--bucket OBJECTS',
}

const PIPELINED = {
  pub: 'pub',
  pubsub: 'pubsub',
  latency: 'latency',
  'js pub async': 'async --create --stream ASYNC',
  'js pub atomic': 'atomic --create --stream ATOMIC',
  'js pub fast': 'fast --create --stream FAST',
  'js pubsub': 'both --create --stream BOTH',
  'js fetch': '--stream READ',
  'js get batch': '--stream READ',
}

describe('a known delay', () => {
  test('is tested for each kind that measures a latency', () => {
    const measuring = KINDS.filter((kind) => kinds[kind].clients.latencyOf)
    // `js consume` needs a publisher beside it: see workers.timed.test.ts.
    expect([...Object.keys({...SEQUENTIAL, ...PIPELINED}), 'js consume'].sort()).toEqual(
      measuring.sort(),
    )
  })

  test.each(Object.entries(SEQUENTIAL))('is in each latency of %s, once', async (kind, words) => {
    const {messages, seconds, latency} = await expectDelay(`${kind} ${words} --msgs 10`)
    expect([messages, latency?.count]).toEqual([10, 10])
    expect(10 * latency!.mean).toBeLessThanOrEqual(1.001 * seconds * 1e6)
  })

  test.each(Object.entries(PIPELINED))('is in each latency of %s', async (kind, words) => {
    expect((await expectDelay(`${kind} ${words} --msgs 10`)).messages).toBe(10)
  })

  test.each([
    'pubsub threads --clients 2 --subscribers 2',
    'js pubsub threads --create --stream THREADS --clients 2 --subscribers 2',
    'js pub async threads --stream THREADS --clients 4',
  ])('is in each latency of several threads: %s', async (words) => {
    const {seconds, clients} = await expectDelay(`${words} --msgs 200 --rate 1000`)
    expect(seconds).toBeGreaterThan(0.19)
    for (const {latency} of clients) expect(latency?.min).toBeGreaterThanOrEqual(MIN_LATENCY)
  })

  test('is in each latency of agents', async () => {
    const control = join(temporaryFolder(), 'control.json')
    writeFileSync(control, JSON.stringify({url: server.url}))
    const flags = `--control-context ${control}`
    for (const name of ['a', 'b']) {
      const agent = nats.start(`bench agent --name ${name} ${flags}`, {
        env: {NATS_URL: delayed.url},
      })
      await agent.waitFor('stderr', /is ready for/)
    }

    const {clients} = await expectDelay(
      `latency bench.agents --clients 4 --msgs 200 --agents 2 ${flags}`,
    )
    expect(new Set(clients.map(({agent}) => agent))).toEqual(new Set(['a', 'b']))
  })
})

test.each(['js ordered', 'js consume', 'js fetch', 'js get batch'])(
  'the rate of %s is that of a slow link',
  async (kind) => {
    let next = 0
    const limited = await startDelayingProxy(server, (line, now) => {
      if (!/^H?MSG /.test(line)) return now
      next = Math.max(next, now) + 2
      return next
    })

    const {run, elapsed} = await measure(limited, `${kind} --stream READ --msgs 200`)
    expect(run.messages).toBe(200)
    expect(run.rate).toBeLessThanOrEqual(500)
    expect(run.rate).toBeGreaterThan(200 / elapsed)
  },
)

test('answers that arrive after --duration are counted', async () => {
  const LATE_MS = 500
  const late = await startDelayingProxy(server, (_, now) => now + LATE_MS)
  const expected = {
    'pub late.pub': 10,
    'pubsub late.pubsub': 10,
    'service request service': 1,
    'js pub sync late.sync --create --stream LATE_SYNC': 1,
    'js pub async late.async --create --stream LATE_ASYNC': 10,
    'js pub atomic late.atomic --create --stream LATE_ATOMIC': 10,
    'js get sync --stream READ': 1,
  }

  const check = async ([words, messages]: [string, number]) => {
    const {run, code, stderr} = await measure(late, `${words} --msgs 10 --duration 100ms`)
    expect([code, run.errors, run.lost], `${words}: ${stderr}`).toEqual([0, 0, 0])
    // A busy client notices late that its time is up.
    expect(run.messages, words).toBeGreaterThanOrEqual(messages)
    expect(run.latency?.max, words).toBeGreaterThanOrEqual(0.999 * LATE_MS * 1000)
  }
  await Promise.all(Object.entries(expected).map(check))
})

test('a slow link loses no message of bench latency', async () => {
  const late = await startDelayingProxy(server, (_, now) => now + 500)
  const {run, code} = await measure(late, 'latency late.latency --rate 100 --duration 500ms')
  expect([code, run.lost]).toEqual([0, 0])
})

test('the load of a client that publishes at full speed is measured', async () => {
  const {run} = await measure(server, 'pub busy --size 16 --msgs 200k')
  expect(run.client_load.utilization).toBeGreaterThan(0)
  expect(run.client_load.utilization).toBeLessThanOrEqual(1)
})

test('a known stall is the longest pause', async () => {
  const INTERVAL_MS = 5
  let deliveries = 0
  const stalling = await startDelayingProxy(server, (line, now) =>
    line.startsWith('MSG stall ') && ++deliveries === 100 ? now + 500 : now,
  )

  const words = 'js pubsub stall --create --stream STALL --msgs 100 --rate 200'
  const {run, elapsed} = await measure(stalling, words)
  expect(run.latency?.max).toBeGreaterThanOrEqual(499_000)

  // A pause begins when the previous message is read, which a busy subscriber does late.
  const before = run.latency!.p99 / 1000
  const longest = Math.max(...run.delivery!.delivery_pauses.map(({duration}) => duration))
  expect(longest).toBeGreaterThanOrEqual(499 - INTERVAL_MS - before)
  expect(longest).toBeLessThan(elapsed * 1000)
})

test.each([
  {copies: 0, lost: 3, duplicates: 0},
  {copies: 2, lost: 0, duplicates: 3},
])('$lost lost and $duplicates duplicate messages are counted', async ({copies, ...expected}) => {
  let messages = 0
  const faulty = await startProxy(server, (client, upstream) => {
    client.pipe(upstream)
    splitOperations(upstream, (line, bytes) => {
      const isChosen = line.startsWith('MSG counted ') && [5, 6, 70].includes(++messages)
      for (let i = 0; i < (isChosen ? copies : 1); i++) client.write(bytes)
    })
  })

  const {run} = await measure(faulty, 'pubsub counted --msgs 100')
  expect(run).toMatchObject(expected)
})
