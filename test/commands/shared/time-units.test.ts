// Times have the right unit. Everything here is more than a second old, and less than 15 minutes:
// a factor of 1,000 in either direction changes a result.

import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('ORDERS')
await client.store([{subject: 'orders.new', body: 'stored-body'}])
await nats.each([
  'consumer add ORDERS BILLING --pull --defaults',
  'kv add CONFIG',
  'kv put CONFIG key value',
  'kv del CONFIG key -f',
])
const created = Date.now()
await until(async () => Date.now() - created > 1100)

async function findAges(line: string, text: string): Promise<string[]> {
  const ages = ['1s', '15m']
  const results = await Promise.all(ages.map((age) => nats(`${line} ${age}`)))
  return ages.filter((_, i) => results[i]!.stdout.includes(text))
}

test.each([
  'subscribe orders.new -T --since',
  'stream cat ORDERS --from',
  'stream grep ORDERS body --from',
  'stream view ORDERS --since',
])('%s selects what is newer', async (line) => {
  expect(await findAges(line, 'stored-body')).toEqual(['15m'])
})

test.each([
  ['stream find --names --idle', 'ORDERS'],
  ['stream find --names --created', 'ORDERS'],
  ['consumer find ORDERS --idle', 'BILLING'],
  ['consumer find ORDERS --created', 'BILLING'],
  ['stream purge ORDERS --dry-run --before', '1 message'],
  ['kv compact CONFIG --dry-run --older-than', '1 message'],
])('%s selects what is older', async (line, text) => {
  expect(await findAges(line, text)).toEqual(['1s'])
})

test.each([
  ['1s', 0],
  ['15m', 1],
])('a consumer with --deliver %s has %i messages', async (age, pending) => {
  await nats(`consumer add ORDERS C${age} --pull --defaults --deliver ${age}`)
  expect(await client.api(`CONSUMER.INFO.ORDERS.C${age}`)).toMatchObject({num_pending: pending})
})

client.nc.subscribe('slow', {callback: (_, msg) => void setTimeout(() => msg.respond(), 50)})

test.each([
  ['request slow x', 'rtt'],
  ['publish other x --count 2 --sleep 50ms', 'elapsed'],
])('%s has its %s in nanoseconds', async (line, field) => {
  const started = performance.now()
  const milliseconds = (await nats.json(line))[field] / 1e6
  expect(milliseconds).toBeGreaterThan(25)
  expect(milliseconds).toBeLessThan(performance.now() - started)
})
