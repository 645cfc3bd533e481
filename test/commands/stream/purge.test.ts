import {describe, expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

describe.each(['2.9', '2.10', 'newest'] as const)('server %s', (version) => {
  test.each(['file', 'memory'])('--keep counts only existing messages in %s', async (storage) => {
    const {nats, url} = await startServer({jetstream: true, version})
    const client = await connectTo(url)
    await client.createStream('ORDERS', {storage})
    await client.storeNumbers('orders.new', 8, 1)
    for (const seq of [6, 8]) await client.api('STREAM.MSG.DELETE.ORDERS', {seq})

    expect(await nats.json('stream purge ORDERS --keep 3 --force')).toMatchObject({purged: 3})
    expect((await nats('stream cat ORDERS --raw')).stdout).toBe('4\n5\n7\n')
  })
})
