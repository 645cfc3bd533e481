// What the flags of benchmarks change in their traffic, as another client sees it.

import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {startStallingProxy} from '#support/proxies/stall.ts'
import {bench, counts} from '#support/run/bench.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats, url} = server
const client = await connectTo(url)
await client.createStream('READ', {allow_direct: true})
await client.storeNumbers('read.a', 20)
client.nc.subscribe('service', {callback: (_, request) => void request.respond()})

/** Runs a benchmark, and returns it with the messages on a subject. */
async function observe(subject: string, words: string) {
  const {messages} = await client.listen(subject)
  const {run, code, stderr} = await bench(nats, words)
  expect(code, stderr).toBe(0)
  await client.nc.flush()
  return {run, messages}
}

const toStream = (name: string) => `${name} --create --stream ${name}`

test.each([
  ['pub core', 'core'],
  ['pubsub core', 'core'],
  ['latency service --request', 'service'],
  ['service request service', 'service'],
  [`js pub sync ${toStream('sync')}`, 'sync'],
  [`js pub async ${toStream('async')}`, 'async'],
  [`js pubsub ${toStream('both')}`, 'both'],
])('%s sends --msgs of --size, with --header, at --throughput', async (kind, subject) => {
  const flags = '--msgs 6 --size 77 --header Team:shop --throughput 60'
  const {run, messages} = await observe(subject, `${kind} ${flags}`)
  const seen = messages.map(({data, headers}) => [data.length, headers?.get('Team')])
  expect(seen).toEqual(Array(6).fill([77, 'shop']))
  expect(run).toMatchObject({messages: 6, wanted_rate: 60})
  expect((run.publishers ?? run).seconds).toBeGreaterThan(0.099)
})

test.each([
  ['kv put --bucket SIZED', '$KV.SIZED.>'],
  [`js pub sync ${toStream('sync')}`, 'sync'],
  [`js pub async ${toStream('async')}`, 'async'],
  [`js pub atomic ${toStream('atomic')}`, 'atomic'],
  [`js pub fast ${toStream('fast')}`, 'fast'],
])('%s divides messages of --size among --clients', async (kind, subject) => {
  const {run, messages} = await observe(subject, `${kind} --msgs 5 --size 77 --clients 2`)
  expect(messages.filter(({data}) => data.length === 77)).toHaveLength(5)
  expect(counts(run)).toEqual([3, 2])
})

test('js pub creates its stream as the flags say, and --purge empties it', async () => {
  const words = `js pub sync ${toStream('made')} --storage memory --maxbytes 2MiB`
  const dedup = '--dedup --dedupwindow 45s'
  await observe('made', `${words} ${dedup} --msgs 5`)
  const {messages} = await observe('made', `${words} ${dedup} --msgs 3 --purge`)

  expect(new Set(messages.map(({headers}) => headers?.get('Nats-Msg-Id'))).size).toBe(3)
  expect(await client.api('STREAM.INFO.made')).toMatchObject({
    config: {storage: 'memory', max_bytes: 2_097_152, duplicate_window: 45e9},
    state: {messages: 3},
  })
})

test('js pubsub delivers the messages of --clients to all --subscribers', async () => {
  const words = `js pubsub ${toStream('shared')} --msgs 10 --clients 2 --subscribers 3`
  const {run} = await observe('shared', words)
  expect(counts(run)).toEqual([5, 5, 10, 10, 10])
  expect(run).toMatchObject({
    lost: 0,
    duplicates: 0,
    latency: {count: 30},
    delivery: {acknowledged: 10, conclusive: true, out_of_order: 0},
  })
})

test('js pubsub schedules messages for --duration', async () => {
  const words = `js pubsub ${toStream('timed')} --duration 200ms --throughput 50`
  const {run, messages} = await observe('timed', words)
  expect(messages.length + run.publishers!.not_sent!).toBe(10)
})

test.each([
  ['js consume', 'CONSUMER.MSG.NEXT'],
  ['js fetch', 'CONSUMER.MSG.NEXT'],
  ['js ordered', 'CONSUMER.MSG.NEXT'],
  ['js get batch', 'DIRECT.GET'],
])('%s asks for --batch messages at a time', async (kind, request) => {
  const words = `${kind} --stream READ --msgs 20 --batch 4`
  const {messages} = await observe(`$JS.API.${request}.>`, words)
  const batches = messages.map((message) => message.json<{batch?: number}>().batch ?? 1)
  expect(Math.max(...batches)).toBe(4)
})

test('js consume sends one request for a small batch that arrives at once', async () => {
  const link = await startProxy(server, (socket, upstream) => {
    const held: Buffer[] = []
    socket.pipe(upstream)
    splitOperations(upstream, (line, bytes) => {
      if (!line.includes('$JS.ACK.READ')) socket.write(bytes)
      else if (held.push(bytes) === 10) socket.write(Buffer.concat(held.splice(0)))
    })
  })
  const words = `js consume --stream READ --msgs 20 --batch 10 --server ${link.url}`
  const {messages} = await observe('$JS.API.CONSUMER.MSG.NEXT.>', words)
  expect(messages.map((message) => message.json<{batch: number}>().batch)).toEqual([10, 10])
})

test('js fetch measures the latency of each fetch', async () => {
  const {run} = await bench(nats, 'js fetch --stream READ --msgs 20 --batch 1')
  expect(run.latency!.count).toBe(20)
})

test('js pub atomic commits after each --batch', async () => {
  const words = `js pub atomic ${toStream('atomic')} --msgs 5 --batch 2`
  const {messages} = await observe('atomic', words)
  const commits = messages.map(({headers}) => headers?.has('Nats-Batch-Commit'))
  expect(commits).toEqual([false, true, false, true, true])
})

test('js pub fast asks for an acknowledgement after each --batch', async () => {
  const {messages} = await observe('fast', `js pub fast ${toStream('fast')} --msgs 9 --batch 3`)
  expect(messages[0]!.reply).toMatch(/\.0*3\.fail\./)
})

test('js pub async stops at --batch unacknowledged messages', async () => {
  const link = await startStallingProxy(server, {pattern: /^H?PUB stalled /, at: 1})
  const words = `js pub async ${toStream('stalled')} --msgs 30 --batch 4 --idle-timeout 1s`
  const {run, code} = await bench(nats, words, {env: {NATS_URL: link.url}})
  expect({code, ...run}).toMatchObject({code: 6, sent: 4, unanswered: 4, not_sent: 26})
})

test.each([
  ['js consume', 'explicit', 20],
  ['js consume', 'none', 0],
  ['js fetch', 'explicit', 20],
  ['js fetch', 'none', 0],
])('%s --acks %s sends %i acknowledgements', async (kind, acks, count) => {
  const words = `${kind} --stream READ --msgs 20 --clients 2 --acks ${acks}`
  const {run, messages} = await observe('$JS.ACK.>', words)
  expect([messages.length, run.clients.length]).toEqual([count, 2])
})

test('latency saves its samples with --hgrm', async () => {
  const {stdout} = await nats('bench latency core --msgs 7 --hgrm -')
  expect(stdout).toMatch(/Total count\s*=\s*7\]/)
})

test('service serve replies with --size bytes after --sleep', async () => {
  const serving = nats.start('bench service serve served --size 77 --sleep 200ms')
  await serving.waitFor('stderr', /Starting/)
  const started = performance.now()
  const {data} = await client.nc.request('served', '', {timeout: 60_000})
  expect(data).toHaveLength(77)
  expect(performance.now() - started).toBeGreaterThan(195)
})

test('service serve ends after --duration', async () => {
  expect(await bench(nats, 'service serve unused --duration 100ms')).toMatchObject({code: 0})
})
