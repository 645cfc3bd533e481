import {expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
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

test('a list has the streams that move to an earlier page while others are deleted', async () => {
  const server = await startServer({jetstream: true})
  const client = await connectTo(server.url)
  const names = Array.from({length: 400}, (_, i) => `S${String(i).padStart(3, '0')}`)
  for (const name of names) await client.createStream(name, {storage: 'memory'})

  // Each request for a later page follows the deletion of more streams than the pages overlap.
  let deleted = 0
  const {url} = await startProxy(server, async (socket, upstream) => {
    upstream.pipe(socket)
    for await (const data of socket.iterator({destroyOnReturn: false})) {
      if (/STREAM\.LIST.*"offset":[1-9]/s.test(data) && deleted < 120) {
        for (let i = 0; i < 40; i++) await client.api(`STREAM.DELETE.${names[deleted++]}`)
      }
      upstream.write(data)
    }
  })

  const {stdout, code} = await server.nats(`stream report --server ${url}`)
  expect([code, deleted]).toEqual([0, 120])
  expect(stdout.match(/S\d{3}/g)).toEqual(expect.arrayContaining(names.slice(deleted)))
})
