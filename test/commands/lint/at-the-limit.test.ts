// Some healthy consumers are at max ack pending whenever they have a backlog.
import {jetstream} from '@nats-io/jetstream'
import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const BLOCKED = 'is blocked: max ack pending (1) reached'

async function startQueue() {
  const server = await startServer({jetstream: true, config: ACCOUNTS})
  const urlOf = (user: string) => server.url.replace('://', `://${user}:p@`)
  const nats = server.nats.on(() => urlOf('app'))
  const system = server.nats.on(() => urlOf('sys'))
  const {nc, storeNumbers} = await connectTo(urlOf('app'))
  await nats.each([
    'stream add JOBS --subjects jobs.new --max-age 7d --defaults',
    'consumer add JOBS PACKER --pull --max-pending 1 --wait 5m --defaults',
  ])
  await storeNumbers('jobs.new', 3)

  const consumer = await jetstream(nc).consumers.get('JOBS', 'PACKER')
  const take = async () => (await consumer.next())!
  const queueUp = async () => {
    nc.subscribe('idle')
    nc.publish('$JS.API.CONSUMER.MSG.NEXT.JOBS.PACKER', '1', {reply: 'idle'})
    await until(async () => (await nats.json('consumer info JOBS PACKER')).num_waiting === 1)
  }
  const look = () =>
    Promise.all([
      nats('lint'),
      system('server doctor --check blocked'),
      nats('consumer info JOBS PACKER'),
      nats('consumer report JOBS'),
      nats('stream report'),
    ])
  return {nats, take, queueUp, look}
}

test('a job in progress is no problem, but a second reader is told why it waits', async () => {
  const {nats, take, queueUp, look} = await startQueue()
  const expectHealthy = async () => {
    for (const {stdout, stderr, code} of await look()) {
      expect(stdout + stderr).not.toMatch(/WARNING|CRITICAL|blocked/)
      expect(code).toBe(0)
    }
  }

  const first = await take()
  await expectHealthy()

  await first.ackAck()
  await take()
  await queueUp()
  await expectHealthy()

  expect(await nats('consumer next JOBS PACKER --timeout 1s')).toMatchObject({
    stderr: expect.stringContaining(`hint: consumer JOBS > PACKER ${BLOCKED}`),
    code: 6,
  })
})

test.each(['the ack wait', 'a redelivery'])('it is blocked after %s', async (cause) => {
  const {nats, take, look} = await startQueue()
  const job = await take()
  if (cause === 'a redelivery') {
    job.nak()
    await take()
  } else {
    await nats.each(['consumer edit JOBS PACKER --wait 1s --force'])
    await until(async () => (await nats('consumer info JOBS PACKER')).stderr.includes(BLOCKED))
  }

  const results = await look()
  for (const {stdout, stderr} of results) expect(stdout + stderr).toContain(BLOCKED)
  expect(results.map(({code}) => code)).toEqual([10, 2, 0, 0, 0])
})

test('a push consumer with a backlog is blocked only after a redelivery', async () => {
  const server = await startServer({jetstream: true})
  const {nc, storeNumbers} = await connectTo(server.url)
  await server.nats.each([
    'stream add JOBS --subjects jobs.new --defaults',
    'consumer add JOBS MAIL --target mail --ack explicit --max-pending 2 --wait 5m --defaults',
  ])
  await storeNumbers('jobs.new', 5)
  const jobs = nc.subscribe('mail')[Symbol.asyncIterator]()
  const {value: first} = await jobs.next()
  await jobs.next()
  expect(await server.nats('lint --check blocked')).toMatchObject({
    stdout: expect.stringMatching(/^All is well/),
    code: 0,
  })

  first.respond('-NAK')
  await jobs.next()
  expect(await server.nats('lint --check blocked')).toMatchObject({
    stdout: expect.stringContaining('JOBS > MAIL: is blocked: max ack pending (2) reached'),
    code: 10,
  })
})
