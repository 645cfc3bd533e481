import {expect, test} from 'vitest'
import {bench} from '#support/run/bench.ts'
import {subscribed} from '#support/run/subscribing.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer()
const {nats} = server

test('service serve answers before the first run, and between runs', async () => {
  nats.start('bench service serve v.between --duration 300ms --repeat 20')
  await subscribed(server, 'v.between')
  const {run} = await bench(nats, 'service request v.between --duration 1s --sleep 1ms')
  expect(run).toMatchObject({errors: 0, retries: 0})
})
