import {expect, test} from 'vitest'
import {subscribed} from '#support/run/subscribing.ts'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats, url} = server
const client = await connectTo(url)
await client.createStream('ORDERS')
await client.storeNumbers('orders.new', 3)

const addPush = (name: string) =>
  nats(`consumer add ORDERS ${name} --target to.${name} --ack explicit --defaults`)
const readInfo = (name: string) => client.api(`CONSUMER.INFO.ORDERS.${name}`)

test.each([
  ['', 0],
  ['--no-ack', 3],
])('sub --raw %s leaves %i messages unacknowledged', async (flag, pending) => {
  const name = `C${pending}`
  await addPush(name)
  const running = nats.start(`consumer sub ORDERS ${name} --raw ${flag}`)
  await running.waitFor('stdout', /^2\n/m)
  running.kill('SIGINT')

  expect(await running.done).toMatchObject({stdout: numbers(3), code: 0})
  await expect.poll(() => readInfo(name)).toMatchObject({num_ack_pending: pending})
})

test('sub --command passes each message to a program', async () => {
  await addPush('WORK')
  const running = nats.start(`consumer sub ORDERS WORK --command 'tr 012 abc'`)
  await until(async () => (await readInfo('WORK')).ack_floor.stream_seq === 3)
  running.kill('SIGINT')
  expect((await running.done).stdout).toBe('abc')
})

test('sub --deliver-group joins that queue group', async () => {
  await addPush('GROUP')
  nats.start('consumer sub ORDERS GROUP --deliver-group workers')
  await subscribed(server, 'to.GROUP')
  const response = await fetch(`${server.httpUrl}/subsz?subs=1&test=to.GROUP`)
  expect(await response.json()).toMatchObject({subscriptions_list: [{qgroup: 'workers'}]})
})
