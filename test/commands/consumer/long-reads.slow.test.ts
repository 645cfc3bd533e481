import {expect, test} from 'vitest'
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
await client.createStream('MANY', {storage: 'memory'})
await client.storeNumbers('many.x', 20_000)

test('next continues after its reader paused for longer than the timeout', async () => {
  await create('MANY', 'PAUSED')
  const count = '--count 12000 --json --timeout 1s'
  const {stdout, stderr} = await nats.shell(
    `nats consumer next MANY PAUSED ${count} | { sleep 3; wc -l | xargs; }`,
    {
      env: {NATS_URL: url},
    },
  )
  expect({lines: stdout.trim(), stderr}).toEqual({lines: '12000', stderr: ''})
  await until(async () => (await info('MANY', 'PAUSED')).num_ack_pending === 0)
})

test('next continues after the server was restarted', async () => {
  const own = await startServer({jetstream: true})
  const first = await connectTo(own.url)
  await first.createStream('KEPT')
  await first.storeNumbers('kept.x', 100)
  await first.api('CONSUMER.CREATE.KEPT.C', {
    stream_name: 'KEPT',
    config: {durable_name: 'C', name: 'C', ack_policy: 'explicit'},
  })

  const running = own.nats.start('consumer next KEPT C --count 200 --raw')
  await running.waitFor('stdout', /\n99\n/)
  await own.restart()
  await until(
    () =>
      first.nc.isClosed() === false &&
      first.nc.rtt().then(
        () => true,
        () => false,
      ),
  )
  await first.storeNumbers('kept.x', 100, 100)

  const {stdout, stderr, code} = await running.done
  expect(stdout).toBe(numbers(200))
  expect(code).toBe(0)
  expect(stderr).not.toBe('')
  expect(await first.api('CONSUMER.INFO.KEPT.C')).toMatchObject({
    num_ack_pending: 0,
    ack_floor: {stream_seq: 200},
  })
})

test('sub prints the messages of a push consumer until it is interrupted', async () => {
  const flow = {flow_control: true, idle_heartbeat: 500e6, max_ack_pending: 100}
  await create('MANY', 'PUSH', {deliver_subject: 'push.many', ...flow})
  const running = nats.start('consumer sub MANY PUSH --raw')
  await running.waitFor('stdout', /\n19999\n/)
  running.kill('SIGINT')

  const {stdout, stderr, code} = await running.done
  expect(stdout).toBe(numbers(20_000))
  expect(stderr).toContain('Subscribing to push.many: messages are acknowledged within 30s')
  expect(code).toBe(0)
  expect(await info('MANY', 'PUSH')).toMatchObject({
    num_ack_pending: 0,
    ack_floor: {stream_seq: 20_000},
  })
})
