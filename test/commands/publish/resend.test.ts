import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const COUNT = 50
const server = await startServer({jetstream: true})
const client = await connectTo(server.url)

test('when the oldest of the lost messages is acknowledged, the others are sent together', async () => {
  await client.createStream('ORDERS')
  const sent = new Set<string>()
  const repeated = new Set<string>()

  // Acknowledgements pass only for the first repeated message, and when all were repeated.
  const {url} = await startProxy(server, (socket, upstream) => {
    splitOperations(socket, (_line, bytes) => {
      const [id] = /Nats-Msg-Id: \S+/.exec(bytes.toString()) ?? []
      if (id && sent.has(id)) repeated.add(id)
      if (id) sent.add(id)
      upstream.write(bytes)
    })

    const held: Buffer[] = []
    splitOperations(upstream, (_line, bytes) => {
      if (!bytes.includes('"seq"') || repeated.size === 1) socket.write(bytes)
      else if (repeated.size > 1) held.push(bytes)
      if (repeated.size === COUNT) socket.write(Buffer.concat(held.splice(0)))
    })
  })

  const line = `pub orders.new a -J --count ${COUNT} --keep-going -H 'Nats-Msg-Id:{{ID}}'`
  expect(await server.nats(`${line} --timeout 2s -s ${url}`)).toMatchObject({code: 0})
  expect(repeated.size).toBe(COUNT)
  expect(await client.api('STREAM.INFO.ORDERS')).toMatchObject({state: {messages: COUNT}})
})
