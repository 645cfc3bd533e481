// For each list of subjects, a server sorts all of them while other requests wait.
import type {Socket} from 'node:net'
import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster, startServer, type TestServer} from '#support/servers/server.ts'

const LIST = 'stream subjects DEVICES --names --timeout 60s'
const LISTED = {code: 0, stdout: 'devices.a\n'}

/** Lists the subjects through a proxy that holds back the first lists. */
async function holdList(server: TestServer, count = 1) {
  const seen = {lists: 0, probes: 0, reconnects: 0}
  let held!: {client: Socket; release: () => void}
  const {url} = await startProxy(server, (client, upstream) => {
    // If the command notices an outage only while it reconnects, the server gets one more copy.
    if (held && ++seen.reconnects <= 2) return void client.destroy()

    upstream.pipe(client)
    splitOperations(client, (line, bytes) => {
      const isList = bytes.includes('subjects_filter')
      if (!isList && held && line.includes('STREAM.INFO')) seen.probes++
      if (isList && ++seen.lists <= count) held = {client, release: () => upstream.write(bytes)}
      else upstream.write(bytes)
    })
  })
  const {done} = server.nats.start(`${LIST} --server ${url}`)
  await until(() => seen.lists === count)
  return {seen, done, ...held}
}

async function prepare({url}: {url: string}, replicas: number) {
  const client = await connectTo(url)
  await client.createStream('DEVICES', {num_replicas: replicas})
  await client.storeNumbers('devices.a', 1)
  return client
}

test.each(['2.10', 'newest'] as const)(
  'server %s gets a slow list only twice, and again after a leader change',
  async (version) => {
    const cluster = await startCluster(3, {version})
    await prepare(cluster, 3)
    const slow = await holdList(cluster[0]!, 2)
    await until(() => slow.seen.probes >= 3 || slow.seen.lists > 2)
    slow.release()
    expect(await slow.done).toMatchObject(LISTED)
    expect(slow.seen.lists).toBe(2)

    const lost = await holdList(cluster[0]!, 2)
    expect(await cluster.nats('stream cluster step-down DEVICES --force')).toMatchObject({code: 0})
    expect(await lost.done).toMatchObject(LISTED)
  },
)

test('a list is sent again after a reconnect', async () => {
  const server = await startServer({jetstream: true})
  await prepare(server, 1)
  const {client, done, seen} = await holdList(server)
  client.destroy()
  expect(await done).toMatchObject(LISTED)
  expect(seen.lists).toBe(2)
})

test('pages are requested one at a time, and a count takes no samples', async () => {
  const server = await startServer({jetstream: true})
  await prepare(server, 1)
  await server.nats("pub 'devices.{{Count}}' x --jetstream --count 200000 --timeout 60s")
  const traffic: string[] = []
  const {url} = await startProxy(server, (client, upstream) => {
    client.pipe(upstream).pipe(client)
    splitOperations(client, (_, bytes) => bytes.includes('subjects_filter') && traffic.push('list'))
    splitOperations(upstream, (_, bytes) => bytes.includes('"subjects":{') && traffic.push('page'))
  })

  const {stdout} = await server.nats(`${LIST} --server ${url}`)
  expect(stdout.trim().split('\n')).toHaveLength(200_001)
  expect(traffic.splice(0)).toEqual(['list', 'page', 'list', 'page', 'list', 'page'])

  await server.nats(`stream purge DEVICES --subject 'devices.*' --dry-run --timeout 60s -s ${url}`)
  expect(traffic).toEqual(['list'])
})
