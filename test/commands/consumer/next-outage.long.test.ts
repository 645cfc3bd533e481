import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startDivisibleCluster} from '#support/servers/partition.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

/** Starts a command that has got one of two messages. */
async function startWaiting({nats}: TestServer, consumer: string, timeout: string) {
  expect(await nats(`consumer add ORDERS ${consumer} --pull --defaults`)).toMatchObject({code: 0})
  const running = nats.start(
    `consumer next ORDERS ${consumer} --count 2 --raw --timeout ${timeout}`,
  )
  await until(async () => {
    const {ack_floor, num_waiting} = await nats.json(`consumer info ORDERS ${consumer}`)
    return ack_floor.consumer_seq === 1 && num_waiting > 0
  })
  return running
}

/** @param interrupt begins the outage, and returns a function that ends it */
async function expectPatience(
  server: TestServer,
  replicas: number,
  interrupt: () => Promise<() => unknown>,
) {
  const client = await connectTo(server.url)
  await client.createStream('ORDERS', {num_replicas: replicas})
  await client.store([{subject: 'orders.a', body: 'first'}])
  const long = await startWaiting(server, 'LONG', '10m')
  const short = await startWaiting(server, 'SHORT', '50s')

  const heal = await interrupt()
  const {code, stdout, stderr} = await short.done
  expect(stdout).toBe('first\n')

  await heal()
  await until(async () => (await server.nats('pub orders.a last -J --timeout 2s')).code === 0)
  expect(await long.done).toMatchObject({code: 0, stdout: 'first\nlast\n'})
  return {code, stderr}
}

test('consumer next waits for its whole timeout on a server that is cut off', async () => {
  const cluster = await startDivisibleCluster(3)
  const server = cluster[0]!
  const {code, stderr} = await expectPatience(server, 3, async () => cluster.cutOff([server]))
  expect(stderr).toContain('received only 1 of 2 messages, then none for ')
  expect(code).toBe(6)
})

test('consumer next waits for its whole timeout while its server is down', async () => {
  const server = await startServer({jetstream: true})
  const {code, stderr} = await expectPatience(server, 1, async () => {
    await server.stop()
    return () => server.restart()
  })
  expect(stderr).toContain('no connection to a server')
  expect(code).toBe(5)
})
