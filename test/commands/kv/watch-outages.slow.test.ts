import {Kvm} from '@nats-io/kv'
import {beforeAll, expect, test} from 'vitest'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {startVersionProxy} from '#support/proxies/version.ts'
import {nats as program} from '#support/run/cli.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

const objects = (text: string) =>
  text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line))
let server: TestServer
let client: Client
let kvm: Kvm
beforeAll(async () => {
  server = await startServer({jetstream: true})
  client = await connectTo(server.url)
  kvm = new Kvm(client.nc)
})
const nats = program.on(() => server.url)
const consumers = async (bucket: string) => (await client.api(`CONSUMER.NAMES.KV_${bucket}`)).total

test('kv watch ends when its bucket is deleted', async () => {
  const kv = await kvm.create('GONE')
  await kv.put('a', '1')
  const watching = nats.start('kv watch GONE', {timeout: 40_000})
  await watching.waitFor('stdout', /a: 1\n/)
  await kv.destroy()

  const {code, stderr} = await watching.done
  expect({code, stderr}).toEqual({
    code: 3,
    stderr: expect.stringContaining('the bucket GONE was deleted'),
  })
})

test('kv watch shows the newest values when the connection is lost while it reads the initial values', async () => {
  await client.createStream('KV_MOVE', {subjects: ['$KV.MOVE.>'], max_msgs_per_subject: 1})
  const body = 'x'.repeat(10_000)
  await client.store(Array.from({length: 1000}, (_, i) => ({subject: `$KV.MOVE.k${i}`, body})))
  const cutter = await startDisconnectingProxy(server, {bytes: 3_000_000, times: 2})
  const watching = nats.start('kv watch MOVE --json', {
    env: {NATS_URL: cutter.url},
    timeout: 100_000,
  })
  await watching.waitFor('stdout', /"k100"/)
  await client.store(
    Array.from({length: 500}, (_, i) => ({subject: `$KV.MOVE.k${2 * i}`, body: `new ${i}`})),
  )
  await watching.waitFor('stdout', /new 499"/)
  watching.kill('SIGINT')
  expect((await watching.done).code).toBe(0)

  const entries: {key: string; revision: number; value: string}[] = objects(watching.stdout())
  const revisions = entries.map(({revision}) => revision)
  expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b))

  const newest = new Map(entries.map(({key, value}) => [key, value]))
  for (let i = 0; i < 1000; i++) {
    expect(newest.get(`k${i}`)).toBe(i % 2 === 0 ? `new ${i / 2}` : body)
  }

  expect(cutter.cuts()).toBe(2)
})

test('kv watch has one consumer after 15 reconnections, and none at the end', async () => {
  const kv = await kvm.create('OFTEN')
  await kv.put('a', '1')

  // The command reconnects to another URL at once, but waits before it reconnects to the same one.
  const cutters = await Promise.all(
    Array.from({length: 5}, () => startDisconnectingProxy(server, {bytes: 3_000, times: 15})),
  )
  const url = cutters.map((cutter) => cutter.url).join(',')
  const watching = nats.start('kv watch OFTEN --json', {env: {NATS_URL: url}, timeout: 110_000})
  let i = 0
  await until(async () => {
    await kv.put('a', `${++i} ${'x'.repeat(1000)}`)
    return cutters.reduce((sum, cutter) => sum + cutter.cuts(), 0) >= 15
  })
  for (const cutter of cutters) cutter.open()
  await kv.put('a', 'last')
  await watching.waitFor('stdout', /"value":"last"/)

  // A consumer that could not be deleted while disconnected is deleted by the server after 30
  // seconds.
  await until(async () => (await consumers('OFTEN')) === 1)
  const [name] = (await client.api('CONSUMER.NAMES.KV_OFTEN')).consumers
  const deletions = await client.listen(`$JS.API.CONSUMER.DELETE.KV_OFTEN.${name}`)
  watching.kill('SIGINT')
  expect((await watching.done).code).toBe(0)
  await deletions.until(1)

  const revisions: number[] = objects(watching.stdout()).map(({revision}) => revision)
  expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b))
})

test('kv watch continues after a restart while its output is not read', async () => {
  const own = await startServer({jetstream: true})
  const client = await connectTo(own.url)
  await client.createStream('KV_SLOW', {subjects: ['$KV.SLOW.>'], max_msgs_per_subject: 1})
  const body = 'x'.repeat(10_000)
  await client.store(Array.from({length: 600}, (_, i) => ({subject: `$KV.SLOW.k${i}`, body})))

  const watching = own.nats.start('kv watch SLOW --json', {timeout: 110_000, alone: true})
  await watching.waitFor('stdout', /\n/)
  watching.child.stdout!.pause()
  await own.restart()
  await watching.waitFor('stderr', /Reconnected/)
  watching.child.stdout!.resume()
  await watching.waitFor('stdout', /"k599"/)
  watching.kill('SIGINT')
  await watching.done
  expect(objects(watching.stdout()).map(({revision}) => revision)).toEqual(
    Array.from({length: 600}, (_, i) => i + 1),
  )
})

test('kv watch --updates does not start at the state of a replica without a leader', async () => {
  const kv = await kvm.create('BEHIND', {history: 5})
  await kv.put('key', 'earlier')
  let responses = 0
  const {url} = await startVersionProxy(server, '2.15.4', (text) => {
    if (!text.includes('stream_info_response') || ++responses > 1) return text
    const {config, state, ...info} = JSON.parse(text)
    return JSON.stringify({
      ...info,
      config: {...config, num_replicas: 3},
      state: {...state, messages: 0, first_seq: 0, last_seq: 0},
      cluster: {name: 'C1'},
    })
  })

  const watching = nats.start(`kv watch BEHIND --updates --server ${url}`)
  await until(async () => (await consumers('BEHIND')) > 0)
  await kv.put('key', 'later')
  await watching.waitFor('stdout', /later/)
  expect(watching.stdout()).not.toContain('earlier')
})
