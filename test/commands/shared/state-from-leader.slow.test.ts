import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {startRecordingProxy} from '#support/proxies/record.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startLeafNode, startServer, type TestServer} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

// The other side of cut-off-replica.long.test.ts.

const SYSTEMS: Record<string, (version: ServerVersion) => Promise<TestServer>> = {
  'a single server': (version) => startServer({jetstream: true, version}),
  'a leaf node': async (version) => (await startLeafNode({jetstream: true, version})).leaf,
  'a cluster': async (version) => (await startCluster(3, {version}))[0]!,
}

for (const version of ['newest', '2.10', '2.9'] as const) {
  test.each(Object.keys(SYSTEMS))(
    `the end of a stream with one replica takes one request on %s (${version})`,
    async (system) => {
      const server = await SYSTEMS[system]!(version)
      const client = await connectTo(server.url)
      await client.createStream('KV_CONFIG', {subjects: ['$KV.CONFIG.>']})

      for (const line of [
        'stream cat KV_CONFIG',
        'kv export CONFIG',
        'kv export CONFIG --history',
      ]) {
        const proxy = await startRecordingProxy(server, /STREAM\.INFO/)
        const result = await server.nats.on(() => proxy.url)(line)
        expect(result).toMatchObject({stdout: '', code: 0})
        expect(result.stderr).not.toContain('leader')
        expect(proxy.published, line).toHaveLength(1)
      }
    },
  )
}

const DETAILS = /"(subjects":\{|deleted":\[)/

/**
 * Changes the first response that matches into that of a replica without a leader. It has no
 * details, and has missed the deletion of one of 5 messages.
 */
async function throughStaleReplica(server: TestServer, response: RegExp) {
  let isDone = false
  const proxy = await startProxy(server, (client, upstream) => {
    client.pipe(upstream)
    splitOperations(upstream, (_, bytes) => {
      const text = bytes.toString()
      if (isDone || !response.test(text)) return void client.write(bytes)
      isDone = true
      // The length must stay the same, so fields get unknown names.
      const hide = (field: string) => field.replace(/\w/g, 'x')
      const withoutDetails = text.replace(DETAILS, hide).replace(/"(leader|total)"/g, hide)
      client.write(withoutDetails.replace('"messages":4', '"messages":5'))
    })
  })
  return server.nats.on(() => proxy.url)
}

test.each([
  ['stream subjects ORDERS', 'details', {'orders.new': 4}],
  ['stream gaps ORDERS', 'details', [[4, 4]]],
  // This server needs the deleted sequences for --keep.
  ['stream purge ORDERS --keep 2 --force', 'details', {state: {messages: 2}}],
  ['stream purge ORDERS --keep 2 --force', 'state', {state: {messages: 2}}],
])('%s does not take the %s from a replica without a leader', async (line, part, expected) => {
  const [server] = await startCluster(3, {version: '2.10'})
  const client = await connectTo(server!.url)
  await client.createStream('ORDERS', {num_replicas: 3, storage: 'memory'})
  await client.storeDuringFailover('orders.new', 5)
  await client.api('STREAM.MSG.DELETE.ORDERS', {seq: 4})

  const nats = await throughStaleReplica(server!, part === 'details' ? DETAILS : /"state":/)
  const {stdout, code} = await nats(`${line} --json`)
  expect(code).toBe(0)
  expect(JSON.parse(stdout)).toMatchObject(expected)
})

test.each([
  ['stream edit ORDERS --max-msgs 1 --dry-run', 10],
  ['stream purge ORDERS --keep 1 --dry-run', 10],
  ['apply - --dry-run', 10],
])('%s counts the messages of the leader', async (line, code) => {
  const [server] = await startCluster(3)
  const client = await connectTo(server!.url)
  await client.createStream('ORDERS', {num_replicas: 3})
  await client.storeDuringFailover('orders.new', 4)

  const nats = await throughStaleReplica(server!, /"state":/)
  const result = await nats(line, {stdin: 'streams: [{name: ORDERS, max_msgs: 1}]'})
  expect(result.stdout + result.stderr).toContain('3 messages')
  expect(result.code).toBe(code)
})

test('a slow upload does not take its chunks for lost if a replica without a leader lacks them', async () => {
  const [server] = await startCluster(3)
  await server!.nats.json('object add FILES --replicas 3')

  const nats = await throughStaleReplica(server!, /"subjects":\{"\$O\.FILES\.C\./)
  // Chunks are counted only after a second.
  const upload = await nats.shell('(echo text; sleep 2) | nats object put FILES --name a')
  expect(upload).toMatchObject({code: 0})
  expect((await nats('object cat FILES a')).stdout).toBe('text\n')
})

test('kv purge does not take a key for missing if a replica without a leader lacks it', async () => {
  const [server] = await startCluster(3)
  await server!.nats.json('kv add CONFIG --replicas 3')
  await server!.nats.json('kv put CONFIG theme dark')

  const nats = await throughStaleReplica(server!, DETAILS)
  const {stderr} = await nats.fails('kv purge CONFIG theme', 2, 'CONFIG > theme')
  expect(stderr).not.toContain('not found')
})
