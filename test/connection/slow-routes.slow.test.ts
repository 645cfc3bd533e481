import {randomBytes} from 'node:crypto'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, numbers} from '#support/servers/client.ts'
import {startClusterWithSlowRoutes} from '#support/servers/slow-routes.ts'

const config = `
accounts {
  APP {
    jetstream: enabled
    users: [
      {user: app, password: p}
      {user: push-only, password: p, permissions: {publish: {deny: "$JS.API.CONSUMER.MSG.NEXT.>"}}}
    ]
  }
}
no_auth_user: app`

const servers = await startClusterWithSlowRoutes(200, config)
const client = await connectTo(servers[0]!.url)

// The streams are on the first server, and the commands connect to the second.
const placement = {tags: ['0']}
const {nats} = servers[1]!
await client.createStream('S', {placement})
await client.storeNumbers('s.a', 5)

test('stream cat reads with a consumer that our server does not know at first', async () => {
  const result = await nats('stream cat S --raw')
  expect(result).toMatchObject({stdout: numbers(5), stderr: '', code: 0})
})

test('a user who may not send pull requests reads with a push consumer', async () => {
  const result = await nats('stream cat S --raw --user push-only --password p')
  expect(result).toMatchObject({stdout: numbers(5), code: 0})
})

test('subscribe --stream reads without losing a consumer', async () => {
  const {stdout, stderr, code} = await nats('subscribe --stream S --all --count 5 --raw')
  expect({stdout, code}).toEqual({stdout: numbers(5), code: 0})
  expect(stderr).not.toContain('is unreachable')
})

test('bench js ordered reads all messages', async () => {
  expect((await nats('bench js ordered --stream S --msgs 5')).code).toBe(0)
})

test('a restore waits until our server knows where to send the archive', async () => {
  await client.createStream('LARGE', {placement})
  const bodies = Array.from({length: 4}, () => randomBytes(500_000))
  await client.store(bodies.map((body) => ({subject: 'large.a', body})))
  const folder = join(temporaryFolder(), 'backup')
  await nats(['backup', 'stream', 'LARGE', folder])

  const restore = ['backup', 'restore', 'stream', folder, '--name', 'T', '--subjects', 't']
  expect((await nats.json(restore)).state.messages).toBe(4)
  const {message} = await client.api('STREAM.MSG.GET.T', {seq: 1})
  expect(message.data).toBe(bodies[0]!.toString('base64'))
})

test.each([
  ['kv add K1 --tags 0', 'kv put K1 key value', 'kv get K1 key'],
  ['kv add K3 --replicas 3', 'kv create K3 key value', 'kv get K3 key'],
  ['stream add J1 --subjects j1 --tag 0 --defaults', 'pub -J j1 text'],
  ['stream add J2 --subjects j2 --tag 0 --defaults', 'pub -J j2 text --count 5'],
  ['stream add N --subjects n --tag 0 --allow-counter --defaults', 'counter increment n 1'],
  ['object add O --tags 0', 'object put O --name a'],
  ['consumer add S C --pull --defaults', 'consumer next S C'],
])('%s && %s', async (...lines) => {
  for (const {code, stderr} of await nats.each(lines, {stdin: 'text'})) expect(code, stderr).toBe(0)
})

test('every server reaches a stream that a test has created', async () => {
  const other = await connectTo(servers[2]!.url)
  await client.createStream('REACHED', {placement})
  expect((await other.nc.request('reached.a')).json()).toMatchObject({seq: 1})
})
