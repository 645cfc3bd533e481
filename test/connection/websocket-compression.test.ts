import {expect, test} from 'vitest'
import {bench} from '#support/run/bench.ts'
import {freePorts, startServer} from '#support/servers/server.ts'

const [port] = await freePorts(1)
const server = await startServer({
  jetstream: true,
  config: `websocket { port: ${port}, no_tls: true, compression: true }\n`,
})

test('large writes to a websocket that offers compression arrive once', async () => {
  const words = 'js pub async s --create --stream S --msgs 3000 --size 4KB'
  const {run, code} = await bench(server.nats, `${words} --server ${server.websocketUrl}`)
  expect([code, run.retries]).toEqual([0, 0])
  expect(server.log()).not.toContain('maximum payload exceeded')
  expect(await server.nats.json('stream info S')).toMatchObject({state: {messages: 3000}})
})
