// Compares runs of the same kind that end differently, which needs no expected figures.

import {expect, test} from 'vitest'
import {startSlowProxy} from '#support/proxies/slow.ts'
import {startStallingProxy} from '#support/proxies/stall.ts'
import {bench} from '#support/run/bench.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {KINDS} from '#topics/bench/kinds/index.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const SIZE = '--size 16KiB'
const LINK_BYTES = 125_000

const toStream = (name: string) => `${name} --create --stream ${name} ${SIZE}`
const WORDS: Record<string, string> = {
  pub: `pub ${SIZE} --rate 1000`,
  pubsub: `pubsub ${SIZE}`,
  latency: `latency ${SIZE}`,
  'service request': `service ${SIZE}`,
  'js pub sync': toStream('sync'),
  'js pub async': toStream('async'),
  'js pub atomic': toStream('atomic'),
  'js pub fast': toStream('fast'),
  'js pubsub': toStream('both'),
  'js ordered': '--stream read',
  'js consume': '--stream read',
  'js fetch': '--stream fetch',
  'js get sync': '--stream read',
  'js get batch': '--stream read',
  'kv put': `--bucket PUT ${SIZE}`,
  'kv get': '--bucket GET',
  'object put': `--bucket PUT ${SIZE}`,
  'object get': '--bucket GET',
}
/** The kinds that get their load from others. */
const LISTENERS = ['sub', 'service serve']

const {nc} = await connectTo(server.url)
await Promise.all([
  bench(nats, `js pub async ${toStream('read')} --msgs 500`),
  bench(nats, `js pub async ${toStream('fetch')} --msgs 500`),
  bench(nats, `kv put --bucket GET ${SIZE} --msgs 100`),
  bench(nats, `object put --bucket GET ${SIZE} --msgs 100`),
  nats.start('reply service ok', {timeout: 600_000}).waitFor('stderr', /Listening/),
])

async function measure(kind: string, {url}: {url: string}, end: string, own = WORDS[kind]) {
  const words = `${kind} ${own} ${end} --timeout 60s`
  const {run, code, stderr} = await bench(nats, words, {env: {NATS_URL: url}})
  expect(code, `${kind}: ${stderr}`).toBe(0)
  return run
}

let subjects = 0

/** Runs a listener, for which the server has 40 messages at once: 5 seconds of the limited link. */
async function listen(kind: string, {url}: {url: string}, end: string) {
  const subject = `listen.${subjects++}`
  // With --json, nothing would say when the run begins.
  const words = `bench ${kind} ${subject} ${end} --timeout 60s --csv -`
  const running = nats.start(words, {env: {NATS_URL: url}})
  await running.waitFor('stderr', /Starting/)
  for (let i = 0; i < 40; i++) nc.publish(subject, new Uint8Array(16 * 1024), {reply: 'reply'})

  const {stdout, code, stderr} = await running.done
  expect(code, `${kind}: ${stderr}`).toBe(0)
  const [heads, cells] = stdout.split('\n').map((line) => line.split(','))
  const read = (head: string) => Number(cells![heads!.indexOf(head)])
  return {messages: read('MsgCount'), rate: read('MsgsPerSec'), seconds: read('DurationSecs')}
}

test('each kind is tested', () => {
  expect([...Object.keys(WORDS), ...LISTENERS].sort()).toEqual([...KINDS].sort())
})

test('on a limited link, --duration agrees with --msgs, and little is queued', async () => {
  const link = await startSlowProxy(server, LINK_BYTES)
  const compare = async (kind: string) => {
    const timed = await measure(kind, link, '--duration 2s')
    const counted = await measure(kind, link, `--msgs ${timed.messages}`)
    expect.soft(timed.bytes / LINK_BYTES, kind).toBeLessThan(10)
    expect.soft(timed.rate / counted.rate, kind).toBeGreaterThan(0.5)
    expect.soft(timed.rate / counted.rate, kind).toBeLessThan(2)
  }

  // If all kinds started at once, the processor would limit their first runs more than the link.
  const remaining = Object.keys(WORDS).values()
  const compareRemaining = async () => {
    for (const kind of remaining) await compare(kind)
  }
  await Promise.all(Array.from({length: 5}, compareRemaining))
})

// sums.test.ts has the stalls of the kinds that send.
test.each(['--duration 1s', '--msgs 20'])(
  'with %s, a stall is in the time of readers',
  async (end) => {
    const check = async (kind: string) => {
      const link = await startStallingProxy(server, {
        pattern: /^MSG (read|fetch) /,
        at: 9,
        ms: 1500,
      })
      const {seconds} = await measure(kind, link, end)
      if (link.hasStalled()) expect(seconds, kind).toBeGreaterThan(1.49)
    }
    await Promise.all(['js ordered', 'js consume', 'js fetch'].map(check))
  },
)

test('in a short run, no kind queues seconds of data', async () => {
  const link = await startSlowProxy(server, LINK_BYTES)
  const check = async (kind: string) => {
    // The first window grows with the rate and the round trip, which is long on a busy machine.
    // This rate still schedules 5 seconds of data.
    const words = /^(pub|latency)$/.test(kind) ? `${kind} ${SIZE} --rate 200` : WORDS[kind]
    const {bytes} = await measure(kind, link, '--duration 200ms', words)
    expect.soft(bytes / LINK_BYTES, kind).toBeLessThan(2)
  }
  await Promise.all(['pub', 'latency', 'js pub async', 'js get batch'].map(check))
})

test('on a limited link, --duration agrees with --msgs for listeners', async () => {
  const link = await startSlowProxy(server, LINK_BYTES)
  const compare = async (kind: string) => {
    const [timed, counted] = await Promise.all([
      listen(kind, link, '--duration 4s'),
      listen(kind, link, '--msgs 30'),
    ])
    expect.soft(timed.rate / counted.rate, kind).toBeGreaterThan(0.5)
    expect.soft(timed.rate / counted.rate, kind).toBeLessThan(2)
  }
  await Promise.all(LISTENERS.map(compare))
})

test('a stall is in the time of listeners, at the end as in the middle', async () => {
  const check = async (kind: string, end: string) => {
    const link = await startStallingProxy(server, {pattern: /^MSG listen\./, at: 9, ms: 6000})
    const {seconds, messages} = await listen(kind, link, end)
    expect(messages, `${kind} ${end}`).toBeGreaterThanOrEqual(9)
    // The time begins when the first message is read, which a busy machine delays.
    expect(seconds, `${kind} ${end}`).toBeGreaterThan(4)
  }
  await Promise.all(
    LISTENERS.flatMap((kind) => [check(kind, '--duration 3s'), check(kind, '--msgs 20')]),
  )
})

test('a reader whose server hangs says why it waits, and what to check', async () => {
  const {url} = await startStallingProxy(server, {pattern: /^MSG read /, at: 9})
  const words = 'js consume --stream read --msgs 20 --timeout 3s --idle-timeout 5s'
  const {code, stderr} = await bench(nats, words, {env: {NATS_URL: url}})
  expect(code).toBe(6)
  expect(stderr).toContain('after the timeout of 3s: a benchmark waits up to 5s (--idle-timeout)')
  expect(stderr).toContain('hint: check that the server responds and has messages')
})

test('a message that needs longer than --timeout on its link is reported', async () => {
  const {url} = await startSlowProxy(server, LINK_BYTES)
  const words = 'service request service --size 640KiB --msgs 1 --timeout 3s'
  const {run, stderr} = await bench(nats, words, {env: {NATS_URL: url}})
  expect(run).toMatchObject({messages: 1})
  expect(stderr).toContain('after the timeout of 3s: the link or the server is slow')
})
