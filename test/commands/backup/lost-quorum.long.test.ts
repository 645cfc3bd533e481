import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {startPausingProxy} from '#support/proxies/pause.ts'
import {connectTo} from '#support/servers/client.ts'
import {startCluster, startServer} from '#support/servers/server.ts'

const cwd = temporaryFolder()
const origin = await startServer({jetstream: true})
const {createStream, storeNumbers} = await connectTo(origin.url)
await createStream('ORDERS')
await storeNumbers('orders.new', 10)
await origin.nats('consumer add ORDERS W --pull --defaults')
await origin.nats('backup stream ORDERS saved/ORDERS', {cwd})

test.each(['stream saved/ORDERS', 'account saved'])(
  'restore %s exits with 9 if two of three servers stop before the confirmation',
  async (words) => {
    const cluster = await startCluster(3)
    const proxy = await startPausingProxy(cluster[0]!, /CONSUMER\.NAMES/)
    const line = `backup restore ${words} --replicas 3 --json --timeout 10s -s ${proxy.url}`
    const running = cluster.nats.start(line, {cwd, timeout: 200_000})
    await proxy.paused
    await Promise.all(cluster.slice(1).map((server) => server.kill()))
    proxy.resume()

    const {stdout, stderr, code} = await running.done
    expect(stderr).toContain('no leader or no quorum after the restore: ORDERS')
    expect(stdout).toContain('"name": "ORDERS"')
    expect(code).toBe(9)
  },
)
