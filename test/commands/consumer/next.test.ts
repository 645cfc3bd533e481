import {expect, test} from 'vitest'
import {nats as program} from '#support/run/cli.ts'
import {connectTo, numbers, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const create = (stream: string, name: string, config: object = {}) =>
  client.api(`CONSUMER.CREATE.${stream}.${name}`, {
    stream_name: stream,
    config: {name, durable_name: name, ack_policy: 'explicit', ...config},
  })
const info = (stream: string, name: string) => client.api(`CONSUMER.INFO.${stream}.${name}`)

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('ORDERS')
await client.storeNumbers('orders.new', 12)
await client.createStream('MANY', {storage: 'memory'})
await client.storeNumbers('many.x', 20_000)
test('next receives many messages with few requests, in order, and acknowledges all of them', async () => {
  await create('MANY', 'ALL')
  let requests = 0
  const tap = client.nc.subscribe('$JS.API.CONSUMER.MSG.NEXT.MANY.ALL', {
    callback: () => void requests++,
  })
  const {stdout, code} = await nats('consumer next MANY ALL --count 20000 --raw')
  expect(stdout).toBe(numbers(20_000))
  expect(code).toBe(0)
  expect(await info('MANY', 'ALL')).toMatchObject({
    num_ack_pending: 0,
    ack_floor: {stream_seq: 20_000},
  })
  await client.nc.flush()
  expect(requests).toBeLessThan(20)
  tap.unsubscribe()
})

test('next waits for messages within the limits of the consumer', async () => {
  await create('ORDERS', 'LIMITS', {
    max_batch: 2,
    max_expires: 100e6,
    max_bytes: 500,
    max_waiting: 1,
  })

  const late = nats('consumer next ORDERS LIMITS --raw --count 13 --timeout 30s')
  await until(async () => (await info('ORDERS', 'LIMITS')).num_pending === 0)

  // Long enough for several pull requests to expire: `max_expires` is 100 ms.
  await new Promise((resolve) => setTimeout(resolve, 300))
  await client.store([{subject: 'orders.late', body: 'late'}])
  expect(await late).toMatchObject({stdout: `${numbers(12)}late\n`, code: 0})
})

test('next waits again when its client is unpinned', async () => {
  const pin = {priority_policy: 'pinned_client', priority_groups: ['g1']}
  await create('ORDERS', 'UNPIN', {...pin, filter_subject: 'orders.pin'})
  const running = nats.start('consumer next ORDERS UNPIN --raw --count 2 --timeout 60s')
  await client.store([{subject: 'orders.pin', body: 'first'}])
  await running.waitFor('stdout', /first\n/)
  await nats('consumer unpin ORDERS UNPIN g1 -f')
  await client.store([{subject: 'orders.pin', body: 'second'}])
  expect(await running.done).toMatchObject({
    stdout: 'first\nsecond\n',
    stderr: expect.stringMatching(/^.*stays pinned.*\n$/),
    code: 0,
  })
})

test('next reports that the consumer was deleted', async () => {
  await create('ORDERS', 'DOOMED', {filter_subject: 'orders.none'})
  const waiting = nats.start('consumer next ORDERS DOOMED --timeout 20s')
  await until(async () => (await info('ORDERS', 'DOOMED')).num_waiting === 1)
  await client.api('CONSUMER.DELETE.ORDERS.DOOMED')
  const {stderr, code} = await waiting.done
  expect(stderr).toContain('consumer ORDERS > DOOMED was deleted')
  expect(code).toBe(3)
})

test('next ends when the stream is deleted', async () => {
  await client.createStream('BRIEF')
  await create('BRIEF', 'B')
  const waiting = nats.start('consumer next BRIEF B --timeout 20s')
  await until(async () => (await info('BRIEF', 'B')).num_waiting === 1)
  await client.api('STREAM.DELETE.BRIEF')
  expect((await waiting.done).code).toBe(3)
})

test('next does not acknowledge all messages if its reader exits early', async () => {
  await create('MANY', 'HEAD')
  const script = 'nats consumer next MANY HEAD --count 20000 --raw | head -3; exit $PIPESTATUS'
  const {stdout, code} = await nats.shell(script)
  expect({stdout, code}).toEqual({stdout: numbers(3), code: 0})
  expect((await info('MANY', 'HEAD')).ack_floor.stream_seq).toBeLessThan(20_000)
})

test('next acknowledges printed messages while it waits for more, and ends on SIGINT', async () => {
  await create('ORDERS', 'SIGNAL', {filter_subject: 'orders.new'})
  const running = nats.start('consumer next ORDERS SIGNAL --count 20 --raw')
  await running.waitFor('stdout', /\n11\n/)
  await until(async () => (await info('ORDERS', 'SIGNAL')).num_ack_pending === 0)
  running.kill('SIGINT')
  expect((await running.done).code).toBe(130)
})

test('next reports missing permissions', async () => {
  const config = `
    jetstream: {}
    accounts: {A: {jetstream: enabled, users: [
      {user: all, password: p}
      {user: noack, password: p, permissions: {publish: {deny: ["$JS.ACK.>"]}}}
      {user: nopull, password: p, permissions: {publish: {deny: ["$JS.API.CONSUMER.MSG.>"]}}}
    ]}}`

  const {port} = await startServer({config, jetstream: true})
  const as = (user: string, ...args: string[]) =>
    program(['-s', `nats://${user}:p@127.0.0.1:${port}`, ...args])
  expect((await as('all', 'stream', 'add', 'S', '--subjects', 's.x', '--defaults')).code).toBe(0)
  expect((await as('all', 'consumer', 'add', 'S', 'C', '--pull', '--defaults')).code).toBe(0)
  expect((await as('all', 'request', 's.x', 'body')).code).toBe(0)

  const pull = await as('nopull', 'consumer', 'next', 'S', 'C')
  expect(pull.stderr).toContain('not permitted to publish to "$JS.API.CONSUMER.MSG.NEXT.S.C"')
  expect(pull).toMatchObject({stdout: '', code: 4})
  const ack = await as('noack', 'consumer', 'next', 'S', 'C')
  expect(ack.stderr).toMatch(/not permitted to publish to "\$JS\.ACK\.S\.C\./)
  expect(ack.stdout).not.toContain('Acknowledged')
  expect(ack.code).toBe(4)
})

test.each(['2.9', '2.10'] as const)('consumers work with server %s', async (version) => {
  const {nats, url} = await startServer({jetstream: true, version})
  const older = await connectTo(url)
  await older.createStream('OLD')
  await older.storeNumbers('old.x', 6000)

  const add = await nats('consumer add OLD C --pull --defaults')
  expect(add.code).toBe(0)
  const taken = await nats('consumer next OLD C --count 6000 --raw')
  expect(taken).toMatchObject({stdout: numbers(6000), stderr: '', code: 0})

  const {ack_floor} = await older.api('CONSUMER.INFO.OLD.C')
  expect(ack_floor.stream_seq).toBe(6000)
  expect((await nats('consumer edit OLD C --max-deliver 4 -f')).code).toBe(0)
  expect((await older.api('CONSUMER.INFO.OLD.C')).config.max_deliver).toBe(4)

  const waiting = nats.start('consumer next OLD C --timeout 20s')
  await until(async () => (await older.api('CONSUMER.INFO.OLD.C')).num_waiting === 1)
  await older.api('CONSUMER.DELETE.OLD.C')
  expect((await waiting.done).code).toBe(3)
})

test('sub joins the queue group of a consumer, and ends when the consumer is deleted', async () => {
  await create('ORDERS', 'GROUP', {
    deliver_subject: 'push.group',
    deliver_group: 'dg',
    filter_subject: 'orders.new',
  })

  const running = nats.start('consumer sub ORDERS GROUP --json')
  await running.waitFor('stdout', (text) => text.split('\n').length > 12)
  const sequences = running.stdout().trimEnd().split('\n')
  expect(sequences.map((line) => JSON.parse(line).sequence)).toEqual(
    Array.from({length: 12}, (_, i) => i + 1),
  )

  const bound = await nats('consumer info ORDERS GROUP')
  expect(bound.stdout).toContain('Active Interest: Active using Queue Group dg\n')
  await client.api('CONSUMER.DELETE.ORDERS.GROUP')
  const {stderr, code} = await running.done
  expect(stderr).toContain('consumer ORDERS > GROUP was deleted')
  expect(code).toBe(3)
})
