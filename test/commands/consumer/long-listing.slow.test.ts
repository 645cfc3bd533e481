import {expect, test} from 'vitest'
import {startVersionProxy} from '#support/proxies/version.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'

test('a cluster lists all consumers that were created without a name', async () => {
  const cluster = await startCluster(3, {jetstream: true})
  const client = await connectTo(cluster.url.split(',')[0]!)
  await client.createStream('ORDERS', {storage: 'memory'})
  const request = {stream_name: 'ORDERS', config: {ack_policy: 'none', inactive_threshold: 600e9}}
  for (let created = 0; created < 400; created += 20) {
    await Promise.all(Array.from({length: 20}, () => client.api('CONSUMER.CREATE.ORDERS', request)))
  }
  expect(await cluster.nats.json('consumer find ORDERS --timeout 1m')).toHaveLength(400)
})

test('a consumer that is deleted or created during a listing is not unreachable', async () => {
  const server = await startServer({jetstream: true})
  await server.nats.each([
    'stream add ORDERS --subjects orders --defaults',
    'consumer add ORDERS NEW --pull --defaults',
  ])
  const {url} = await startVersionProxy(server, '2.15.0', (text) =>
    text.includes('consumer_list_response')
      ? JSON.stringify({...JSON.parse(text), consumers: [], missing: ['GONE', 'NEW']})
      : text,
  )
  expect(await server.nats(`export ORDERS --server ${url}`)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('NEW'),
  })
})
