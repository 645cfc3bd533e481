import {mkdirSync, writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {Kvm} from '@nats-io/kv'
import {beforeAll, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer
let kvm: Kvm
beforeAll(async () => {
  server = await startServer({jetstream: true})
  kvm = new Kvm((await connectTo(server.url)).nc)
})
const nats = program.on(() => server.url)

const createBucket = async (on: Kvm, name: string, entries: Record<string, string>) => {
  const kv = await on.create(name, {history: 5})
  for (const [key, value] of Object.entries(entries)) await kv.put(key, value)
  return kv
}

test('kv diff compares buckets of two contexts; connection flags apply to a bucket without a context', async () => {
  const second = await startServer({jetstream: true})
  await createBucket(kvm, 'E', {k: '1', here: 'x'})
  await createBucket(new Kvm((await connectTo(second.url)).nc), 'E', {k: '1', there: 'x'})
  const home = temporaryFolder()
  mkdirSync(join(home, '.config/nats/context'), {recursive: true})
  writeFileSync(join(home, '.config/nats/context/prod.json'), JSON.stringify({url: second.url}))

  const {stdout, stderr, code} = await nats(`kv diff -s ${server.url} E prod/E`, {home})
  expect({stdout, code}).toEqual({stdout: 'only in prod/E: there\nonly in E: here\n', code: 10})
  expect(stderr).toContain('1 key the same')
  expect((await nats('kv diff prod/E prod/E', {home, env: {NATS_URL: NOWHERE}})).code).toBe(0)
  await nats.fails('kv diff E none/E', 3, 'none', {home})
  await nats.fails('kv diff E prod/NOSUCH', 3, 'bucket not found: NOSUCH', {home})
})

testRefusals('kv diff', [
  ['A', "required argument 'second' not provided"],
  ['A b.c', 'is not a valid bucket name'],
  ['prod/ A', 'is not a valid bucket name'],
  ['A B "a b"', 'contains whitespace'],
])
