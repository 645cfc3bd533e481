import {Kvm} from '@nats-io/kv'
import {expect, test} from 'vitest'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {startRecordingProxy} from '#support/proxies/record.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const kvm = new Kvm((await connectTo(server.url)).nc)

const entry = (key: string, value: string) => `${JSON.stringify({key, value})}\n`
const entries = (prefix: string, count: number, value: string) =>
  Array.from({length: count}, (_, i) => entry(prefix + i, value)).join('')
const values = async (bucket: string) =>
  (await nats(`kv get ${bucket} > --format {{Key}}={{Value}}`)).stdout.trim().split('\n').sort()

test('a history ends with the newest values, and without its deleted keys', async () => {
  const old = await kvm.create('OLD', {history: 5})
  for (const key of ['changed', 'deleted', 'back', 'kept']) await old.put(key, 'first')
  for (const key of ['deleted', 'back', 'kept']) await old.delete(key)
  for (const key of ['changed', 'back']) await old.put(key, 'newest')
  await (await kvm.create('NEW')).put('kept', 'mine')

  const {stdout: stdin} = await nats('kv export OLD --history')
  for (const _run of ['first', 'second']) {
    expect((await nats('kv import NEW --skip-existing', {stdin})).code).toBe(0)
    expect(await values('NEW')).toEqual(['back=newest', 'changed=newest', 'kept=mine'])
  }
})

test('the write of another client stays, also on a key that the import has created', async () => {
  const kv = await kvm.create('SHARED')
  const importing = nats.start('kv import SHARED --skip-existing', {stdin: entries('k', 3, 'a')})
  await until(async () => (await kv.get('k2')) !== null)
  await kv.put('k0', 'theirs')
  await kv.delete('k1')
  importing.write(entries('k', 3, 'b') + entries('k', 3, 'c'))

  expect((await importing.whole()).code).toBe(0)
  expect(await values('SHARED')).toEqual(['k0=theirs', 'k2=c'])
})

test('its own keys do not count as existing after it has listed all keys', async () => {
  const kv = await kvm.create('LISTED')
  await nats('kv import LISTED', {stdin: entries('k', 1000, 'old')})
  // The second line of k999 waits for the first, and so for the list.
  const stdin =
    entry('own', 'a') + entries('k', 1000, 'new') + entry('k999', 'new') + entry('own', 'b')
  const {url, published} = await startRecordingProxy(server, /CONSUMER\.CREATE\.KV_LISTED/)
  const {stdout} = await nats(`kv import LISTED --skip-existing --json -s ${url}`, {stdin})

  expect(published, 'requests to list the keys').not.toEqual([])
  expect(JSON.parse(stdout)).toMatchObject({stored: 2, skipped: 1001})
  expect((await kv.get('own'))?.string()).toBe('b')
})

test('a few existing keys are looked up without listing all keys', async () => {
  await kvm.create('FEW')
  await nats('kv import FEW', {stdin: entries('k', 500, 'old')})
  const {url, published} = await startRecordingProxy(server, /CONSUMER\.CREATE\.KV_FEW/)
  const stdin = entries('k', 500, 'new')
  const {stdout} = await nats(`kv import FEW --skip-existing --json -s ${url}`, {stdin})

  expect(published, 'requests to list the keys').toEqual([])
  expect(JSON.parse(stdout)).toMatchObject({stored: 0, skipped: 500})
})

test('lost acknowledgements leave no key with an old value', async () => {
  await kvm.create('CUT')
  const proxy = await startDisconnectingProxy(server, {bytes: 10_000})
  const stdin = entries('k', 1000, 'old') + entries('k', 1000, 'new')
  const {stdout} = await nats(`kv import CUT --skip-existing --json -s ${proxy.url}`, {stdin})

  expect(proxy.cuts()).toBe(1)
  expect(JSON.parse(stdout)).toMatchObject({stored: 2000, skipped: 0})
  expect((await values('CUT')).filter((line) => line.endsWith('=new'))).toHaveLength(1000)
})

test('an import that stops says that another run can leave old values', async () => {
  await kvm.create('STOPPED')
  const stdin = `${entry('k', 'a')}broken\n`
  await nats.fails('kv import STOPPED --skip-existing', 9, 'they keep an old value', {stdin})
  expect((await nats('kv import STOPPED', {stdin})).stderr).not.toContain('old value')
})
