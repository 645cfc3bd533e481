import {expect, test} from 'vitest'
import {startDelayingProxy} from '#support/proxies/delay.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const DELAY_MS = 900
const server = await startServer()
const far = await startDelayingProxy(
  server,
  (line, now) => now + (/^H?MSG/.test(line) ? DELAY_MS : 0),
)

test('--timeout waits for distant instances', async () => {
  for (const url of [server.url, far.url]) {
    const running = server.nats.start(`service serve demo -s ${url}`)
    await running.waitForOutput()
  }
  const countInstances = async () => (await server.nats.json('service ls --timeout 10s')).length
  await expect.poll(countInstances).toBe(2)
  expect((await server.nats('service ping --timeout 10s')).stdout.match(/rtt=/g)).toHaveLength(2)
  expect(await server.nats.json('service stats demo --timeout 10s')).toHaveLength(2)
})

test('--timeout waits for the distant servers of an account', async () => {
  const {nc} = await connectTo(far.url)
  const answer = {
    server: {id: 'FAR', name: 'far'},
    data: {total: 1, connections: [{cid: 7, name: 'distant'}]},
  }
  nc.subscribe('$SYS.REQ.*.PING.CONNZ', {
    callback: (_, request) => void request.respond(JSON.stringify(answer)),
  })
  await nc.flush()
  expect((await server.nats('account report connections --timeout 10s')).stdout).toContain(
    'distant',
  )
})
