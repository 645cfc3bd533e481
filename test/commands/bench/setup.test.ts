import {describe, expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('ORDERS', {subjects: ['orders.>']})
await client.createStream('FULL', {max_msgs: 2})
await client.storeNumbers('full.a', 2)
await nats.each(['bench js pub sync own --create --msgs 5'])

const countOrders = async () => (await client.api('STREAM.INFO.ORDERS')).state.messages
const plan = (...jobs: string[]) =>
  `bench run '{stages: [${jobs.map((job, i) => `{name: s${i}, jobs: [{${job}, msgs: 5}]}`)}]}'`

describe('a stream that the user did not name', () => {
  test.each([
    'bench full.a --pub 1 --sub 1 --msgs 5',
    'bench pub full --multisubject --msgs 5',
    'bench latency full --msgs 5',
    'bench service request full.a --msgs 5',
    plan('kind: pub, subject: full.a'),
  ])('loses no messages without a yes: %s', async (line) => {
    const {stderr} = await nats.fails(line, 2, 'pass --force')
    expect(stderr).toContain('WARNING: Stream FULL: deletes')

    const running = nats.inTerminal(line)
    await running.waitFor('stdout', /WARNING: Stream FULL.*Really run the benchmark.*y\/N/s)
    running.write('n\r')
    const {code, stdout} = await running.whole()
    expect(code).toBe(1)
    expect(stdout).not.toContain('Starting')
    expect((await client.api('STREAM.INFO.FULL')).state.last_seq).toBe(2)
  })

  test('gets the messages after a warning, if it loses none', async () => {
    const {code, stderr} = await nats('bench pub orders.a --msgs 5')
    expect(code).toBe(0)
    expect(stderr).toMatch(/WARNING: Stream ORDERS .* writes test messages into it.*Starting/s)
    await until(async () => (await countOrders()) === 5)
  })

  test.each([
    'bench orders.a --pub 1',
    'bench js pub sync orders.a --stream ORDERS',
    'bench pub own',
  ])('there is no question for %s', async (line) => {
    expect((await nats.inTerminal(`${line} --msgs 5`).whole()).code).toBe(0)
  })

  test('is reported if an earlier stage creates it', async () => {
    const create = 'kind: js pub sync, subject: new, stream: NEW, create: true'
    const {stderr} = await nats(`${plan(create, 'kind: pub, subject: new')} --dry-run`)
    expect(stderr).toMatch(/^\S+ Stream NEW stores messages on new, which affects the result\n$/)
  })
})

test('a script uses the stream that it names, and purges an empty one without a yes', async () => {
  await client.createStream('LOAD', {max_msgs: 5})
  const line = 'bench js pub sync load.a --stream LOAD --msgs 5'
  expect(await nats(`${line} --purge`)).toMatchObject({code: 0})
  expect(await nats(line)).toMatchObject({code: 0, stderr: expect.stringContaining('deletes')})
  await nats.fails(`${line} --purge`, 2, 'pass --force')

  await client.createStream('COPY', {subjects: [], sources: [{name: 'LOAD'}], max_msgs: 5})
  await until(async () => (await client.api('STREAM.INFO.COPY')).state.messages === 5)
  await nats.fails(line, 2, 'WARNING: Stream COPY: deletes')
})

test('a terminal asks before a benchmark deletes from the stream that it names', async () => {
  await client.createStream('NAMED', {max_msgs: 2})
  await client.storeNumbers('named.a', 2)
  const running = nats.inTerminal('bench js pub sync named.a --stream NAMED --msgs 5')
  await running.waitFor('stdout', /WARNING: Stream NAMED.*Really run the benchmark/s)
  running.write('n\r')
  expect((await running.whole()).code).toBe(1)
  expect((await client.api('STREAM.INFO.NAMED')).state.last_seq).toBe(2)
})

test.each([
  ['subject: own, purge: true', 0],
  ['subject: own, create: true, storage: memory', 0],
  ['subject: orders.a, stream: ORDERS, purge: true', 10],
])('the dry run of a plan with %s exits with %i', async (fields, wanted) => {
  await client.store([{subject: 'orders.a'}])
  const {code, stderr} = await nats(`${plan(`kind: js pub sync, ${fields}`)} --dry-run`)
  expect(stderr).toMatch(/deletes \d+ message/)
  expect(code).toBe(wanted)
})

test.each([
  ['js pub sync orders.a', 7],
  ['js consume --stream MISSING', 3],
  ['kv get --bucket MISSING', 3],
])('bench %s fails before it starts', async (line, wanted) => {
  const {code, stderr} = await nats(`bench ${line}`)
  expect(code).toBe(wanted)
  expect(stderr).not.toMatch(/Starting|WARNING/)
})
