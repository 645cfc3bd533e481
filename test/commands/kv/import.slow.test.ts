import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {Kvm} from '@nats-io/kv'
import {beforeAll, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {testWithLinuxDevice} from '#support/linux.ts'
import {startRecordingProxy} from '#support/proxies/record.ts'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

const lines = (text: string) => text.split('\n').slice(0, -1)
const objects = (text: string) => lines(text).map((line) => JSON.parse(line))
const entry = (key: string, value = 'v') => `${JSON.stringify({key, value})}\n`
const entriesOf = (count: number, value = 'v') =>
  Array.from({length: count}, (_, i) => entry(`k${i}`, value)).join('')

let server: TestServer
let client: Client
let kvm: Kvm
beforeAll(async () => {
  server = await startServer({jetstream: true})
  client = await connectTo(server.url)
  kvm = new Kvm(client.nc)
})
const nats = program.on(() => server.url)
const values = async (bucket: string) =>
  Object.fromEntries(
    objects((await nats(`kv export ${bucket}`)).stdout).map(({key, value}) => [key, value]),
  )

test('kv import of 10,000 entries stores all that it reports', async () => {
  await kvm.create('MANY')
  const file = join(temporaryFolder(), 'in.ndjson')
  writeFileSync(file, entriesOf(10_000))
  const result = await nats.json(['kv', 'import', 'MANY', file])
  expect(result).toEqual({bucket: 'MANY', stored: 10_000, skipped: 0, refused: 0})
  expect((await client.api('STREAM.INFO.KV_MANY')).state.num_subjects).toBe(10_000)
})

test('kv import stores the last of several values of a key', async () => {
  await kvm.create('SAME')
  const stdin = Array.from({length: 2000}, (_, i) => entry(`k${i % 3}`, `${i}`)).join('')
  expect((await nats('kv import SAME -', {stdin})).code).toBe(0)
  expect(await values('SAME')).toEqual({k0: '1998', k1: '1999', k2: '1997'})
})

test('kv import --skip-existing keeps 998 of 1000 values, and creates deleted keys', async () => {
  const kv = await kvm.create('SKIP', {history: 5})
  // After 500 conflicts, the import reads all key names at once instead of one by one.
  await nats('kv import SKIP', {stdin: entriesOf(1000, 'old')})
  for (const key of ['k2', 'k999']) await kv.delete(key)
  const {url, published} = await startRecordingProxy(server, /\.GET\.KV_SKIP/)
  const stdin = entriesOf(1010)
  const {stdout, code} = await nats(`kv import SKIP --skip-existing -s ${url}`, {stdin})
  expect({stdout, code}).toEqual({
    stdout: 'Stored 12 entries in SKIP, skipped 998 that have a value\n',
    code: 0,
  })

  // A request can be repeated, so the keys are counted.
  const lookedUp = new Set(JSON.stringify(published).match(/\$KV\.SKIP\.k\d+/g))
  expect(lookedUp.size).toBeGreaterThanOrEqual(500)
  expect(lookedUp.size).toBeLessThan(1000)

  expect(await values('SKIP')).toMatchObject({
    k1: 'old',
    k2: 'v',
    k998: 'old',
    k999: 'v',
    k1000: 'v',
    k1009: 'v',
  })
})

test('kv import stops when the bucket is full, and reports the line to continue from', async () => {
  await client.createStream('KV_FULL', {
    subjects: ['$KV.FULL.>'],
    max_msgs_per_subject: 1,
    max_bytes: 100_000,
    discard: 'new',
  })

  const {stdout, stderr, code} = await nats('kv import FULL --json', {stdin: entriesOf(20_000)})
  const result = JSON.parse(stdout)
  expect({code, stderr}).toEqual({
    code: 9,
    stderr: expect.stringContaining('maximum bytes exceeded'),
  })
  expect(stderr).toContain(`to continue, add --from-line ${result.next_line}`)
  expect((await client.api('STREAM.INFO.KV_FULL')).state.messages).toBe(result.stored)

  const stored = new Set(Object.keys(await values('FULL')))
  for (let i = 0; i < result.next_line - 1; i++) expect(stored.has(`k${i}`)).toBe(true)
})

test('an interrupted kv import reports the stored entries and the line to continue from', async () => {
  await kvm.create('INT')
  const importing = nats.start('kv import INT', {stdin: entriesOf(50)})
  await until(async () => (await client.api('STREAM.INFO.KV_INT')).state.messages === 50)
  importing.kill('SIGINT')

  expect(await importing.done).toMatchObject({
    code: 130,
    stdout: '',
    stderr: expect.stringContaining(
      'Stopped at line 51, with 50 entries stored; to continue, add --from-line 51',
    ),
  })
})

test.each([1, 5])(
  'kv import stores each entry once although the server restarts, with history %s',
  async (history) => {
    const own = await startServer({jetstream: true})
    const client = await connectTo(own.url)
    const limits = {max_msgs_per_subject: history}
    await client.createStream('KV_R', {subjects: ['$KV.R.>'], ...limits})

    const importing = own.nats.start('kv import R', {stdin: entriesOf(12_000), timeout: 100_000})
    importing.end()
    await until(async () => (await client.api('STREAM.INFO.KV_R')).state.messages > 100)
    await own.restart()

    const {stdout, code} = await importing.done
    expect({stdout, code}).toEqual({stdout: 'Stored 12,000 entries in R\n', code: 0})
    const {state} = await client.api('STREAM.INFO.KV_R')
    expect(state).toMatchObject({messages: 12_000, num_subjects: 12_000})
  },
  60_000,
)

testWithLinuxDevice('kv export reports a full disk', async () => {
  const kv = await kvm.create('DISK')
  await kv.put('k', 'v')
  await nats.fails('kv export DISK --output /dev/full', 1, 'no space left')
})

testRefusals('kv import', [
  ['bad.name', 'is not a valid bucket name'],
  ['B --from-line x', 'is not a count'],
])
