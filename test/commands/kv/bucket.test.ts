import {Kvm} from '@nats-io/kv'
import {beforeAll, expect, test} from 'vitest'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer
let client: Client

beforeAll(async () => {
  server = await startServer({jetstream: true})
  client = await connectTo(server.url)
})
const nats = program.on(() => server.url)
const configOf = async (bucket: string) => (await client.api(`STREAM.INFO.KV_${bucket}`)).config

test('kv add accepts a bucket of another client with the same settings', async () => {
  const kvm = new Kvm(client.nc)
  await kvm.create('THEIRS', {history: 3, ttl: 30_000, markerTTL: 5000, description: 'd'})
  await kvm.create('THEIRMIRROR', {mirror: {name: 'THEIRS'}})

  // The Go client also sets a duplicate window for mirrors.
  await client.api('STREAM.CREATE.KV_GOMIRROR', {
    name: 'KV_GOMIRROR',
    mirror: {name: 'KV_THEIRS'},
    mirror_direct: true,
    max_msgs_per_subject: 1,
    discard: 'new',
    duplicate_window: 120e9,
    deny_delete: true,
    allow_rollup_hdrs: true,
    allow_direct: true,
  })

  for (const line of [
    'THEIRS --history 3 --ttl 30s --marker-ttl 5s --description d',
    'THEIRMIRROR --mirror THEIRS',
    'GOMIRROR --mirror THEIRS',
  ]) {
    expect(await nats(`kv add ${line}`), line).toMatchObject({stderr: '', code: 0})
  }

  expect(await configOf('THEIRS')).toMatchObject({deny_delete: false})
  expect((await nats.json('kv add OURMIRROR --mirror THEIRS')).config.duplicate_window).toBe(0)
  await nats.fails('kv add THEIRMIRROR --mirror CFG', 8, 'with other settings: mirror.name\n')
})

testRefusals('kv add', [
  [['a.b'], '"a.b" is not a valid bucket name'],
  [['bad name'], 'is not a valid bucket name'],
  [['a"b'], 'is not a valid bucket name'],
  [['X', '--history', '0'], '--history: "0" is not a number from 1 to 64'],
  [['X', '--history', '65'], '--history: "65" is not a number from 1 to 64'],
  [['X', '--history', 'x'], '--history: "x" is not a number from 1 to 64'],
  [['X', '--ttl=-1h'], '--ttl: "-1h" is not a duration'],
  [['X', '--ttl', '10'], '--ttl: "10" is not a duration'],
  [['X', '--max-value-size', '3G'], '--max-value-size must be at most 2147483647 bytes'],
  [['X', '--max-bucket-size', '1X'], '--max-bucket-size: "1X" is not a size'],
  [['X', '--max-bucket-size=-5'], '--max-bucket-size: "-5" is not a size'],
  [['X', '--metadata', 'novalue'], '--metadata: "novalue" is not KEY=VALUE'],
  [['X', '--storage', 'tape'], '--storage'],
  [['X', '--republish-source', '>'], 'needs --republish-destination'],
  [['X', '--republish-headers'], 'needs --republish-destination'],
  [['X', '--mirror', 'A', '--source', 'B'], '--mirror and --source contradict each other'],
  [['X', '--mirror-domain', 'hub'], '--mirror-domain needs --mirror'],
  [['X', '--mirror', 'a.b'], '"a.b" is not a valid bucket name'],
  [[], "required argument 'bucket' not provided"],
])

test('kv edit sends nothing when nothing changes', async () => {
  await nats('kv add SAME --history 3 --ttl 1h')
  const changes = await client.listen('$JS.API.STREAM.UPDATE.KV_SAME')
  expect((await nats('kv edit SAME')).stdout).toContain('History Kept: 3\n')
  expect((await nats('kv edit SAME --history 3 --ttl 60m')).code).toBe(0)
  await client.nc.flush()
  expect(changes.messages).toEqual([])
})

test('nats and other clients read the same settings of a bucket', async () => {
  const kv = await new Kvm(client.nc).create('OTHER', {
    history: 3,
    ttl: 60_000,
    description: 'theirs',
  })
  expect((await nats('kv edit OTHER --description ours')).stdout).toContain('Maximum Age: 1m0s\n')
  expect(await kv.status()).toMatchObject({history: 3, ttl: 60_000, description: 'ours'})
  await nats('kv add OURS --history 4 --ttl 1h --max-value-size 10')

  const ours = await new Kvm(client.nc).open('OURS')
  expect(await ours.status()).toMatchObject({history: 4, ttl: 3_600_000, maxValueSize: 10})
})

test('kv del asks in a terminal, and no is the default', async () => {
  await nats('kv add ASK')
  const asked = nats.inTerminal('kv del ASK')
  await asked.waitFor('stdout', /Delete bucket ASK \(0 keys\)\?/)
  asked.write('\r')
  expect((await asked.done).code).toBe(1)

  const again = nats.inTerminal('kv del ASK')
  await again.waitFor('stdout', /Delete bucket ASK \(0 keys\)\?/)
  again.write('y\r')
  expect((await again.done).code).toBe(0)
  await nats.fails('kv info ASK', 3, 'bucket not found')
})

test('kv info offers the buckets in a terminal', async () => {
  await nats('kv add A')
  const asked = nats.inTerminal('kv view')
  await asked.waitFor('stdout', /❯ A/)
  asked.write('\r')
  expect((await asked.done).stdout).toContain('Information for Key-Value Store Bucket A')
})

test('unreachable buckets are reported, but no other streams', async () => {
  const answer = {
    total: 3,
    offset: 0,
    limit: 256,
    streams: [],
    missing: ['ORDERS', 'KV_AWAY', 'OBJ_AWAY'],
  }
  client.nc.subscribe('AWAY.STREAM.LIST', {
    callback: (_, request) => void request.respond(JSON.stringify(answer)),
  })

  const {stdout, stderr} = await nats.fails(
    'kv ls --js-api-prefix AWAY',
    9,
    'AWAY cannot be reached',
  )
  expect(stdout).toBe('')
  expect(stderr).not.toMatch(/ORDERS|OBJ_/)
})

test('features that older servers lack are reported', async () => {
  const {nats: old} = await startServer({jetstream: true, version: '2.9'})
  await old.fails('kv add C --compress', 1, 'is too old for: --compress (2.10.0)')
  await old.fails('kv add S --source C', 1, 'is too old for: --source (2.10.0)')
  await old.fails('kv add M --marker-ttl 1m', 1, 'is too old for: --marker-ttl (2.11.0)')
  expect((await old('kv add OLD --history 5 --ttl 1h')).code).toBe(0)
  expect((await old('kv put OLD k v')).code).toBe(0)
  expect((await old('kv create OLD k w')).code).toBe(8)
  expect((await old('kv history OLD k')).stdout).toContain('│ v     │')
  expect((await old('kv purge OLD k -f')).code).toBe(0)
  expect((await old('kv compact OLD -f --older-than 0s')).code).toBe(0)
})

test('a setting that the server ignores is an error, and no bucket is left', async () => {
  const requests: string[] = []
  const answer = (subject: string, body: object) =>
    client.nc.subscribe(`DROPS.${subject}`, {
      callback: (_, request) => {
        requests.push(request.subject)
        request.respond(JSON.stringify(body))
      },
    })
  answer('INFO', {api: {level: 5}})
  answer('STREAM.CREATE.*', {config: {name: 'KV_D'}, did_create: true})
  answer('STREAM.DELETE.*', {success: true})

  const line = 'kv add D --marker-ttl 1m --js-api-prefix DROPS'
  await nats.fails(line, 1, 'could not create Stream: the server ignored --marker-ttl')
  expect(requests).toEqual(['DROPS.INFO', 'DROPS.STREAM.CREATE.KV_D', 'DROPS.STREAM.DELETE.KV_D'])
})

test('the duplicate window is no longer than the server allows', async () => {
  const limited = await startServer({
    jetstream: true,
    config: 'jetstream { limits: { duplicate_window: "30s" } }',
  })
  for (const line of ['kv add B', 'kv add S --source B', 'object add B']) {
    expect((await limited.nats.json(line)).config.duplicate_window, line).toBe(30e9)
  }
})

test('edit asks on a terminal before it deletes values', async () => {
  await nats.each(['kv add SHORTER --history 2', 'kv put SHORTER k 1', 'kv put SHORTER k 2'])
  const asked = nats.inTerminal('kv edit SHORTER --history 1')
  await asked.waitFor('stdout', /deletes 1 message[\s\S]*Really edit bucket SHORTER\?/)
  asked.write('n\r')
  expect((await asked.done).code).toBe(1)
  expect((await nats.json('stream info KV_SHORTER')).state.messages).toBe(2)
})
