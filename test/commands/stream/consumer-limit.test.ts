import {expect, test} from 'vitest'
import {startDisconnectingProxy} from '#support/proxies/disconnect.ts'
import {connectTo, numbers} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

test('a reader removes its lost consumer first, if the stream allows only one', async () => {
  // With the permission for gets, the reader would not need a second consumer.
  const server = await startServer({
    jetstream: true,
    config: `no_auth_user: reader, accounts { APP { jetstream: enabled, users: [
      {user: reader, password: p, permissions: {publish: {deny: "$JS.API.STREAM.MSG.GET.>"}}}
    ] } }`,
  })
  const client = await connectTo(server.url)
  await client.createStream('ORDERS', {max_consumers: 1})
  await client.storeNumbers('orders.new', 2000)

  const proxy = await startDisconnectingProxy(server, {bytes: 20_000})
  const result = await server.nats(`stream cat ORDERS --raw --server ${proxy.url}`)
  expect(result).toMatchObject({stdout: numbers(2000), code: 0})
  expect(proxy.cuts()).toBe(1)
})
