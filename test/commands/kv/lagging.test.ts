import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
await server.nats.each([
  'kv add K --history 5',
  'kv put K revoked yes',
  'kv del K current --force',
  'kv put K changed old',
  'kv del K revoked --force',
  'kv put K current yes',
  'kv put K changed new',
])

// A replica that is behind delivers the old entries, and then the newer ones as they arrive.
const {url} = await startProxy(server, (client, upstream) => {
  splitOperations(client, (_, bytes) => {
    upstream.write(bytes.toString().replace('"last_per_subject"', '"all"'.padEnd(18)))
  })
  upstream.pipe(client)
})
const nats = server.nats.on(() => url)

test('tables and diff take the last entry of each key', async () => {
  const {stdout, code} = await nats('kv ls K --verbose --display-value')
  expect(stdout).toMatch(/current.*yes.*\n.*changed.*new/)
  expect(stdout).not.toMatch(/revoked|old/)
  expect(code).toBe(0)

  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'k.yaml'), 'buckets: [{name: K, history: 5, keys: {revoked: "yes"}}]')
  expect((await nats('diff k.yaml', {cwd})).code).toBe(10)
})

test.each([
  ['kv ls K', 'outdated or deleted: revoked\n'],
  ['kv export K', 'outdated or deleted: revoked, changed\n'],
  ["kv get K '>'", 'outdated or deleted: revoked, changed\n'],
])('%s fails if it has printed a wrong entry', async (line, error) => {
  expect((await nats.fails(line, 9, error)).stdout).toContain('current')
})

test('an outdated value does not matter for a list of names', async () => {
  expect(await nats('kv ls K changed')).toMatchObject({stdout: 'changed\n', code: 0})
})

test('a busy, healthy bucket does not fail', async () => {
  await server.nats('kv add BUSY --history 5')
  const {store} = await connectTo(server.url)
  const write = () => store(Array.from({length: 500}, (_, i) => ({subject: `$KV.BUSY.k${i}`})))
  await write()

  let isReading = true
  const writing = (async () => {
    while (isReading) await write()
  })()
  const results = await server.nats.each(Array(5).fill('kv export BUSY'))
  isReading = false
  await writing
  for (const {stdout, code} of results) expect([code, stdout.split('\n').length]).toEqual([0, 501])
})
