import {expect, test} from 'vitest'
import {Viewer} from '#support/run/screen.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

test('browse --read-only refuses to purge a stream', async () => {
  const {nats, url} = await startServer({jetstream: true})
  const client = await connectTo(url)
  await client.createStream('ORDERS')
  await client.storeNumbers('orders.new', 3)

  const viewer = new Viewer(nats.inTerminal('browse --read-only'))
  await viewer.sees(/❯ ORDERS/)
  viewer.press('x')
  await viewer.sees(/can\s+delete\s+data/)
  expect((await client.api('STREAM.INFO.ORDERS')).state.messages).toBe(3)
})
