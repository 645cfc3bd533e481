import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startLeafNode} from '#support/servers/server.ts'
import {ADD, expectReplaced} from './foreign-schedules.ts'

test('a schedule is replaced from a leaf node in another domain', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  await hub.nats(ADD)
  await expectReplaced(hub.nats, leaf.nats)
})

test('many schedules replace earlier ones in a replicated stream, beside another client', async () => {
  const cluster = await startCluster(3)
  const own = await connectTo(cluster.url)
  await own.createStream('S', {allow_msg_schedules: true, num_replicas: 3})
  const line = `pub 's.{{Count}}' 'reminder {{Count}}' --schedule-after 1h --schedule-dest s.due --count 200`
  for (const {code, stderr} of await Promise.all([cluster.nats(line), cluster.nats(line)])) {
    expect(code, stderr).toBe(0)
    expect(stderr).not.toMatch(/WARNING|order/)
  }
  expect((await own.api('STREAM.INFO.S')).state.messages).toBe(200)
})
