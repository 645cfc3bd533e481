import {expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
import {bench} from '#support/run/bench.ts'
import {freePorts, startServer, waitForMessages} from '#support/servers/server.ts'

const DELAY_MS = 150

test.each(['', '--clients 2 --subscribers 2 --multisubject'])(
  'pubsub loses nothing across a distant leaf node %s',
  async (flags) => {
    const [port] = await freePorts(1)
    const hub = await startServer({config: `leafnodes {port: ${port}, no_advertise: true}`})
    const link = await startProxy({port: port!}, (near, far) => {
      near.on('data', (data) => setTimeout(() => far.write(data), DELAY_MS))
      far.on('data', (data) => setTimeout(() => near.write(data), DELAY_MS))
    })
    const remote = `{url: "${link.url}", first_info_timeout: 60s}`
    const edge = await startServer({config: `leafnodes {remotes: [${remote}]}`})
    await waitForMessages(hub, edge)

    const line = `pubsub news --server ${hub.url},${edge.url} --msgs 100 ${flags}`
    expect(await bench(hub.nats, line.trim())).toMatchObject({code: 0, run: {lost: 0}})
  },
)

test('pubsub reports the loss between servers that are not connected', async () => {
  const [one, other] = [await startServer(), await startServer()]
  const line = `pubsub news --server ${one.url},${other.url} --msgs 10 --timeout 2s`
  const {code, run, stderr} = await bench(one.nats, line)
  expect(stderr).toContain('Not all publishers reach the subscriber')
  expect([code, run.lost]).toEqual([9, 10])
})
