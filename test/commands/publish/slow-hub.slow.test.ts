import {test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startLeafNode} from '#support/servers/server.ts'

test('a leaf node does not deny that a slow hub stores the message', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  await (await connectTo(hub.url)).createStream('ORDERS')
  await (await connectTo(leaf.url)).storeNumbers('orders.new', 1)
  await hub.freeze()
  await leaf.nats.fails(
    'pub orders.new x --jetstream --timeout 3s',
    6,
    'may be stored in another domain',
  )
})
