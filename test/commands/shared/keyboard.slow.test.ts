// Prompts and tables hide nothing.
import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {url, nats} = await startServer({jetstream: true})
const client = await connectTo(url)
const shops = [...'ABCDEFGHIJKL'].map((letter) => `SHOP_${letter}`)
for (const name of ['PREPROD', 'PROD', ...shops]) await client.createStream(name)

const open = (line: string, rows = 24) =>
  nats.inTerminal(line.split(' '), {cols: 80, rows, env: {NO_COLOR: '1'}})

test.each([
  [40, /SHOP_L\s+type to filter/],
  [10, /SHOP_D\s+8 more • type to filter/],
])('a list of names uses %d rows', async (rows, end) => {
  const terminal = open('stream info', rows)
  await terminal.waitFor('stdout', end)
  terminal.write('\r')
  expect((await terminal.done).stdout).toContain('Information for Stream PREPROD')
})

test.each(['PROD', 'prod'])('typing %s selects the stream of that name', async (typed) => {
  const terminal = open('stream info')
  await terminal.waitFor('stdout', /type to filter/)
  terminal.write(typed)
  await terminal.waitFor('stdout', /❯ PROD/)
  terminal.write('\r')
  expect((await terminal.done).stdout).toContain('Information for Stream PROD')
})

test('? shows the help of a question about a consumer, which is then asked again', async () => {
  const terminal = open('consumer add PROD C --defaults')
  await terminal.waitFor('stdout', /\? for help.*Delivery target/s)
  terminal.write('?\r')
  await terminal.waitFor('stdout', /--target: Deliver subject.*Delivery target/s)
  terminal.write('\r')
  expect((await terminal.done).code).toBe(0)
  expect((await client.api('CONSUMER.INFO.PROD.C')).config).not.toHaveProperty('deliver_subject')
})

test('lists of keys and objects keep long names', async () => {
  const name = 'releases/payments/v2.14.0/payments-service-linux-arm64.tgz'
  await nats.each(['kv add K', `kv put K ${name} a`, 'object add O'])
  await nats(`object put O --name ${name}`, {stdin: 'a'})
  for (const line of ['kv ls K -v', 'object ls O']) {
    expect((await open(line).done).stdout).toContain(`│ ${name} │`)
  }
})

test('a report of connections keeps the address of a client', async () => {
  const {stdout} = await open('account report connections').done
  expect(stdout).toMatch(/│ 127\.0\.0\.1:\d+ +│/)
})
