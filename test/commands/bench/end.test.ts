// Compares runs of the same kind that end differently, which needs no expected figures.

import {expect, test} from 'vitest'
import {KINDS} from '../../../src/lib/topics/bench/kinds/index.ts'
import {startSlowProxy} from '../../support/proxies/slow.ts'
import {startStallingProxy} from '../../support/proxies/stall.ts'
import {bench} from '../../support/run/bench.ts'
import {startServer} from '../../support/servers/server.ts'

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

await Promise.all([
  bench(nats, `js pub async ${toStream('read')} --msgs 500`),
  bench(nats, `js pub async ${toStream('fetch')} --msgs 500`),
  bench(nats, `kv put --bucket GET ${SIZE} --msgs 100`),
  bench(nats, `object put --bucket GET ${SIZE} --msgs 100`),
  nats.start('reply service ok', {timeout: 600_000}).waitFor('stderr', /Listening/),
])

async function measure(kind: string, {url}: {url: string}, end: string) {
  const words = `${kind} ${WORDS[kind]} ${end} --timeout 60s`
  const {run, code, stderr} = await bench(nats, words, {env: {NATS_URL: url}})
  expect(code, `${kind}: ${stderr}`).toBe(0)
  return run
}

test('each kind that causes its own load is tested', () => {
  expect([...Object.keys(WORDS), 'sub', 'service serve'].sort()).toEqual([...KINDS].sort())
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
  await Promise.all(Object.keys(WORDS).map(compare))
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
