import {expect, test} from 'vitest'
import {startStallingProxy} from '../proxies/stall.ts'
import {connectTo} from './client.ts'
import {startServer} from './server.ts'

const server = await startServer({jetstream: true})

test('a command starts after a late subscription has reached the server', async () => {
  const {url} = await startStallingProxy(server, {pattern: /^SUB late/, at: 1, ms: 1000})
  const {nc} = await connectTo(url)
  nc.subscribe('late', {callback: (_, request) => void request.respond('here')})

  const running = server.nats.start('request late x --raw')
  expect(await running.done).toMatchObject({stdout: 'here\n', code: 0})
})

test('the API is read after a stream has stored what was published', async () => {
  const client = await connectTo(server.url)
  await client.createStream('S')
  for (let i = 0; i < 3000; i++) client.nc.publish('s.a')
  expect((await client.api('STREAM.INFO.S')).state.messages).toBe(3000)

  await server.nats('pub s.a x --count 3000')
  expect((await client.api('STREAM.INFO.S')).state.messages).toBe(6000)
})

test('a client that stalls for good does not keep a command from starting', async () => {
  const {url} = await startStallingProxy(server, {pattern: /^SUB never/, at: 1})
  const {nc} = await connectTo(url)
  nc.subscribe('never')
  await server.nats.fails('request never x', 7, 'responders')
})
