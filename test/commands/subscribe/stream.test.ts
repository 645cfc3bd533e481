import {expect, test} from 'vitest'
import {createGate} from '#support/run/gate.ts'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const connect = () => connectTo(server.url)

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
const {createStream, store, api} = client
await createStream('ORDERS', {allow_direct: true})
await store([{subject: 'orders.0'}, {subject: 'orders.0'}], 1)
await api('STREAM.PURGE.ORDERS')
const messages = [
  {subject: 'orders.1', body: 'm1'},
  {subject: 'orders.2', body: 'm2', headers: {A: 'b'}},
  {subject: 'orders.1', body: 'm3'},
]
await store(messages, 1)

const consumers = async () => (await client.api('CONSUMER.NAMES.ORDERS')).total

test('--new receives only new messages, and --wait ends it', async () => {
  await client.storeNumbers('orders.new', 1, 9)
  const gate = createGate()
  const running = nats.start(
    `sub --stream ORDERS orders.new --new --wait 50ms --json --trigger '${gate.wait}'`,
  )
  await until(async () => (await consumers()) === 1)
  await client.storeNumbers('orders.new', 2)
  await running.waitFor('stdout', /"data":"1"/)
  gate.open()

  const {stdout, stderr, code} = await running.done
  expect(stdout.match(/"data":"\d"/g)).toEqual(['"data":"0"', '"data":"1"'])
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  await client.api('STREAM.PURGE.ORDERS', {filter: 'orders.new'})
})

test('--last-per-subject continues with all new messages', async () => {
  const {createStream, store, storeNumbers, api} = await connect()
  await createStream('STATUS')
  await storeNumbers('status.a', 5)
  await store([{subject: 'status.b', body: 'b'}], 1)

  const running = nats.start('sub status.> --last-per-subject --raw --count 5')
  await running.waitFor('stdout', /^4\nb\n$/)
  await until(async () => (await api('CONSUMER.NAMES.STATUS')).total === 1)
  await storeNumbers('status.a', 4, 5)
  expect(await running.done).toMatchObject({stdout: '4\nb\n5\n6\n7\n', code: 0})
})

test('a server that limits pull requests can be read', async () => {
  const config = 'jetstream { domain: hub, limits: {max_request_batch: 10} }'
  const limited = await startServer({jetstream: true, config})
  const {createStream, storeNumbers} = await connectTo(limited.url)
  await createStream('MANY')
  await storeNumbers('many.a', 35)

  const {stdout, stderr, code} = await limited.nats('sub --stream MANY --raw -T --js-domain hub')
  expect({stdout, code}).toEqual({stdout: numbers(35), code: 0})
  expect(stderr).not.toContain('Reading resumes')
})

test('--timestamp shows the local time at which a message was stored', async () => {
  const {message} = await client.api('STREAM.MSG.GET.ORDERS', {seq: 4})
  const {stdout} = await nats('sub orders.2 --last -T -t', {env: {TZ: 'Asia/Tokyo'}})
  const local = new Date(Date.parse(message.time) + 9 * 3_600_000).toISOString()
  const micros = /\.(\d+)/.exec(message.time)![1]!.padEnd(6, '0').slice(0, 6)
  expect(stdout).toContain(
    `[#1] @ ${'JanFebMarAprMayJunJulAugSepOctNovDec'.slice(3 * (Number(local.slice(5, 7)) - 1)).slice(0, 3)} `,
  )
  expect(stdout).toContain(`${local.slice(11, 19)}.${micros} Received JetStream message`)
  expect(stdout).toContain(`time: ${local.slice(0, 10)} ${local.slice(11, 19)}\n`)
})

test('--delta-time shows the age of each message', async () => {
  const before = Date.now()
  const {stdout} = await nats('sub orders.> --all -T -d --json')
  const after = Date.now()
  const records = stdout.trimEnd().split('\n')
  expect(records).toHaveLength(3)

  for (const {delta, time} of records.map((line) => JSON.parse(line))) {
    const shown = Date.parse(time) + delta / 1e6
    expect(shown).toBeGreaterThan(before - 2)
    expect(shown).toBeLessThan(after + 2)
  }
})

test('--direct reads many batches, then new messages', async () => {
  const {createStream, storeNumbers} = await connect()
  await createStream('MANY', {allow_direct: true})
  await storeNumbers('many.a', 2500)
  const running = nats.start('sub many.> --all --direct --raw')
  await running.waitFor('stdout', /\n2499\n$/)
  await storeNumbers('many.a', 500, 2500)
  await running.waitFor('stdout', /\n2999\n$/)
  running.kill('SIGINT')
  expect(await running.done).toMatchObject({stdout: numbers(3000), code: 0})
})

test('--direct --last-per-subject reads more subjects than fit one batch, then new messages', async () => {
  const {createStream, store, storeNumbers} = await connect()
  await createStream('KEYS', {allow_direct: true})
  await store(
    Array.from({length: 1010}, (_, i) => ({subject: `keys.${i}`, body: String(i)})),
    1,
  )

  const running = nats.start('sub keys.> --last-per-subject --direct --raw --count 1013')
  await running.waitFor('stdout', /\n1009\n$/)
  await storeNumbers('keys.0', 5, 1010)
  expect(await running.done).toMatchObject({stdout: numbers(1013), code: 0})
})

test('--direct ends when the stream is deleted', async () => {
  const {createStream, storeNumbers, api} = await connect()
  await createStream('GOING', {allow_direct: true})
  await storeNumbers('going.a', 2)
  const running = nats.start('sub going.> --all --direct --raw')
  await running.waitFor('stdout', /1\n$/)
  await api('STREAM.DELETE.GOING')

  const {stderr, code} = await running.done
  expect(stderr).toContain('error: the stream GOING was deleted')
  expect(code).toBe(3)
})

test('a server without JetStream is reported', async () => {
  const plain = await startServer()
  const {stdout, stderr, code} = await plain.nats('sub orders.> --all')
  expect(stderr).toBe(
    'nats: error: could not list streams: JetStream is not available: nothing answers on $JS.API\n' +
      'nats: hint: enable JetStream on the server, or name its domain with --js-domain\n',
  )
  expect({stdout, code}).toEqual({stdout: '', code: 7})
})
