import {expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startDivisibleCluster} from '#support/servers/partition.ts'
import {startServer} from '#support/servers/server.ts'

const PENDING = '; the request may still be carried out, so check before you repeat it\n'

const server = await startServer({
  jetstream: true,
  config: `no_auth_user: app
    accounts {
      APP { jetstream: enabled, users: [{user: app, password: p}] }
      $SYS { users: [{user: sys, password: p}] }
    }`,
})
const client = await connectTo(server.url)
await client.createStream('ORDERS')
await client.api('CONSUMER.CREATE.ORDERS.C', {stream_name: 'ORDERS', config: {durable_name: 'C'}})
await client.store([{subject: 'orders.a', body: 'text'}])

/** The program, on a connection that loses a request, or is closed by it. */
async function losing(request: string, {closes = false} = {}) {
  const {url} = await startProxy(server, (near, far) => {
    far.pipe(near)
    near.on('data', (data) => {
      if (!data.includes(request)) far.write(data)
      else if (closes) near.destroy()
    })
  })
  return server.nats.on(() => url)
}

test.each([
  ['stream add NEW --subjects new --defaults', 'STREAM.CREATE'],
  ['stream edit ORDERS --description text --force', 'STREAM.UPDATE'],
  ['stream purge ORDERS --force', 'STREAM.PURGE'],
  ['stream rmm ORDERS 1 --force', 'STREAM.MSG.DELETE'],
  ['stream rm ORDERS --force', 'STREAM.DELETE'],
  ['consumer add ORDERS NEW --pull --defaults', 'CONSUMER.CREATE'],
  ['consumer rm ORDERS C --force', 'CONSUMER.DELETE'],
  ['kv add NEW', 'STREAM.CREATE'],
  ['server config reload ID --force --user sys --password p', '.RELOAD'],
])('`%s` says that a request without an answer may be carried out', async (line, request) => {
  const words = `${line.replace('ID', client.nc.info!.server_id)} --timeout 2s`
  await (await losing(request)).fails(words, 6, PENDING)
})

test('so does a change whose connection is lost', async () => {
  const nats = await losing('STREAM.PURGE', {closes: true})
  await nats.fails('stream purge ORDERS --force --timeout 2s', 6, PENDING)
})

test.each([
  ['stream info ORDERS', 'STREAM.INFO'],
  ['stream ls', 'STREAM.LIST'],
  ['stream get ORDERS 1', 'STREAM.MSG.GET'],
  ['consumer info ORDERS C', 'CONSUMER.INFO'],
  ['stream purge ORDERS --force', 'STREAM.INFO'],
])('`%s` does not say it of %s', async (line, request) => {
  const {stderr} = await (await losing(request)).fails(`${line} --timeout 1s`, 6, 'no answer')
  expect(stderr).not.toContain('carried out')
})

test('a reader does not say it of its temporary consumer', async () => {
  const reader = (await losing('CONSUMER.CREATE')).start('sub --stream ORDERS --all --timeout 1s')
  await until(() => reader.stderr().includes('no answer'))
  expect(reader.stderr()).not.toContain('carried out')
})

test('a refused change does not say it', async () => {
  const line = 'stream add OTHER --subjects orders.a --defaults'
  expect((await server.nats.fails(line, 8, '10065')).stderr).not.toContain('carried out')
})

test('a purge on a server that is cut off says it', async () => {
  const cluster = await startDivisibleCluster(3)
  const {createStream, leaderOf} = await connectTo(cluster[0]!.url)
  await createStream('ORDERS', {num_replicas: 3})
  const name = await leaderOf('ORDERS')
  const leader = cluster.find((server) => server.name === name)!
  expect(await leader.nats('stream purge ORDERS --force')).toMatchObject({code: 0})

  cluster.cutOff([leader], 'hold')
  await leader.nats.fails('stream purge ORDERS --force --timeout 2s', 6, PENDING)

  await until(async () => (await leader.nats('stream ls --timeout 1s')).stderr.includes('10008'))
  await leader.nats.fails(
    'stream add A --subjects a --defaults --timeout 2s',
    1,
    `(10008)${PENDING}`,
  )
})
