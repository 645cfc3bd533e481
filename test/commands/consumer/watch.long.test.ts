import {setTimeout as sleep} from 'node:timers/promises'
import type {Msg} from '@nats-io/nats-core'
import {describe, expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {countDeliveries, startWatch, startWorker} from '#support/fixtures/workers.ts'
import {startDroppingProxy} from '#support/proxies/drop.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {freePorts, startCluster, startServer, waitForMessages} from '#support/servers/server.ts'

const SECOND = 1e9
const acknowledge = (message: Msg) => message.respond('+ACK')

async function create(client: Client, stream: string, config: object = {}, replicas = 1) {
  await client.createStream(stream, {num_replicas: replicas})
  await client.api(`CONSUMER.DURABLE.CREATE.${stream}.C`, {
    stream_name: stream,
    config: {durable_name: 'C', ack_policy: 'explicit', ...config},
  })
  return (count: number) => client.storeNumbers(`${stream.toLowerCase()}.x`, count)
}

describe.each(['2.9', '2.10', 'newest'] as const)('with the %s server', async (version) => {
  const {nats, url} = await startServer({jetstream: true, version})
  const client = await connectTo(url)

  /** A consumer with a watch that has begun. */
  async function prepare(stream: string, config: object = {}) {
    const store = await create(client, stream, config)
    return {store, watch: await startWatch(nats, stream)}
  }

  test('long jobs with progress reports have no cause', async () => {
    const {store, watch} = await prepare('LONG', {ack_wait: 3 * SECOND})
    startWorker(client, 'LONG', async (message) => {
      for (let i = 0; i < 20; i++) {
        await sleep(200)
        message.respond('+WPI')
      }
      acknowledge(message)
    })
    await store(1)
    await watch.seen('ack')
    const summary = await watch.stop()
    expect(summary).toMatchObject({causes: [], deliveries: 1, acknowledged: 1, open: 0})
    expect(summary).not.toHaveProperty('not_visible')
  })

  test.each([
    ['all', 4],
    ['none', 0],
  ])('the ack policy %s has no cause', async (policy, acknowledged) => {
    const stream = policy.toUpperCase()
    const {store, watch} = await prepare(stream, {ack_policy: policy, deliver_subject: policy})
    client.nc.subscribe(policy, {
      callback(_, message) {
        if (policy === 'all' && message.string().endsWith('9')) acknowledge(message)
      },
    })
    await store(40)
    await watch.snapshots(5)
    const summary = await watch.stop()
    expect(summary).toMatchObject({causes: [], deliveries: 40, acknowledged, open: 0})
    expect(summary).not.toHaveProperty('not_visible')
  })

  test('one slow worker of a push consumer is found among several', async () => {
    const config = {ack_wait: SECOND / 2, deliver_subject: 'push', deliver_group: 'g'}
    const {store, watch} = await prepare('PUSH', config)
    const handle = async (message: Msg) => {
      if (message.string() === '7' && countDeliveries(message) === 1) await watch.snapshots(9)
      acknowledge(message)
    }
    for (let i = 0; i < 3; i++) {
      client.nc.subscribe('push', {queue: 'g', callback: (_, message) => void handle(message)})
    }
    await store(20)
    await watch.running.waitFor('stdout', /"sequence":8,.*"deliveries":1,"late"/)
    expect(await watch.stop()).toMatchObject({causes: ['late']})
  })

  test('each delivery has its own wait in a backoff', async () => {
    const config = {backoff: [SECOND / 5, 60 * SECOND], max_deliver: 5}
    const {store, watch} = await prepare('BACKOFF', config)
    startWorker(client, 'BACKOFF', async (message) => {
      await watch.snapshots(5)
      message.respond(countDeliveries(message) === 1 ? '-NAK' : '+ACK')
    })
    await store(1)
    await watch.seen('ack')
    const answers = watch.lines().filter(({type}) => type !== 'overdue')
    expect(answers.map(({type, late}) => [type, late?.wait])).toEqual([
      ['nak', SECOND / 5],
      ['ack', undefined],
    ])
  })

  test.each([
    ['FORGETS', {ack_wait: SECOND / 2}],
    ['LIMITED', {ack_wait: SECOND / 2, max_deliver: 1}],
    ['BACKS', {backoff: [SECOND / 2, SECOND / 2, 600 * SECOND], max_deliver: 5}],
  ])('a worker that never answers is found: %s', async (stream, config) => {
    const {store, watch} = await prepare(stream, config)
    startWorker(client, stream, () => {})
    await store(3)
    await watch.snapshots(25)
    const summary = await watch.stop()
    expect(summary).toMatchObject({causes: ['unanswered']})
    expect(summary).not.toHaveProperty('not_visible')
  })
})

test('a paused consumer is reported, in a read-only context', async () => {
  const {nats, url} = await startServer({jetstream: true})
  await create(await connectTo(url), 'JOBS', {pause_until: '2100-01-01T00:00:00Z'})
  const {stdout, code} = await nats.shell(
    `nats context add ro --server ${url} --read-only && NATS_URL= nats consumer watch JOBS C --duration 200ms --context ro`,
  )
  expect([stdout, code]).toEqual([expect.stringContaining('JOBS > C is paused until'), 0])
})

test('a second acknowledgement is not counted, and a new consumer ends the watch', async () => {
  const {nats, url} = await startServer({jetstream: true})
  const client = await connectTo(url)
  const store = await create(client, 'JOBS')
  const watch = await startWatch(nats, 'JOBS')
  startWorker(client, 'JOBS', (message) => acknowledge(message) && acknowledge(message))
  await store(3)
  await watch.seen('ack', 6)
  await watch.snapshots(3)

  await client.api('CONSUMER.DELETE.JOBS.C')
  const config = {durable_name: 'C', ack_policy: 'explicit', deliver_policy: 'new'}
  await client.api('CONSUMER.CREATE.JOBS.C', {stream_name: 'JOBS', config})
  expect((await watch.running.done).stderr).toContain('was deleted')
  expect(watch.lines().at(-1)).toMatchObject({deliveries: 3, acknowledged: 3})
})

test('a watch that was suspended does not blame the workers', async () => {
  const {nats, url} = await startServer({jetstream: true})
  const client = await connectTo(url)
  const store = await create(client, 'JOBS', {ack_wait: 2 * SECOND})
  const watch = await startWatch(nats, 'JOBS')
  startWorker(client, 'JOBS', async (message) => {
    await watch.snapshots(1)
    watch.running.kill('SIGSTOP')
    acknowledge(message)
    await sleep(3000)
    watch.running.kill('SIGCONT')
  })
  await store(1)
  await watch.seen('ack')
  await watch.snapshots(2)
  expect(await watch.stop()).toMatchObject({causes: [], acknowledged: 1})
})

test('a worker whose pull request is lost continues, and has no cause', async () => {
  const server = await startServer({jetstream: true})
  const store = await create(await connectTo(server.url), 'JOBS')
  const watch = await startWatch(server.nats, 'JOBS')
  const proxy = await startDroppingProxy(server, /MSG\.NEXT/, 2)
  await store(20)
  startWorker(await connectTo(proxy.url), 'JOBS', acknowledge, {batch: 10})
  await watch.seen('ack', 20)
  await watch.snapshots(3)
  expect(await watch.stop()).toMatchObject({causes: [], deliveries: 20, acknowledged: 20})
})

test('healthy workers have no cause when the leader changes', async () => {
  const cluster = await startCluster(3)
  const client = await connectTo(cluster[0]!.url)
  const store = await create(client, 'JOBS', {ack_wait: 5 * SECOND}, 3)
  const watch = await startWatch(cluster[1]!.nats, 'JOBS')
  startWorker(client, 'JOBS', acknowledge, {batch: 10})
  startWorker(await connectTo(cluster[2]!.url), 'JOBS', acknowledge, {batch: 10})
  const info = () => client.api('CONSUMER.INFO.JOBS.C')

  await store(500)
  await client.api('CONSUMER.LEADER.STEPDOWN.JOBS.C')
  await store(500)
  await until(async () => (await info()).ack_floor?.stream_seq === 1000)
  await watch.snapshots(3)

  const summary = await watch.stop()
  expect(summary.causes).toEqual([])
  expect(summary.acknowledged).toBeGreaterThanOrEqual(1000)
  expect(summary.deliveries).toBeLessThan(1500)
})

describe('acknowledgements that are not visible', () => {
  test('without the permission, the command fails', async () => {
    const denied = (deny: string[]) => ({password: 'p', permissions: {subscribe: {deny}}})
    const config = passwordAuth([
      {user: 'admin', password: 'p'},
      {user: 'none', ...denied(['$JS.ACK.>'])},
      {user: 'long', ...denied(['$JS.ACK.JOBS.>'])},
    ])
    const {nats, url} = await startServer({jetstream: true, config})
    const client = await connectTo(url, {user: 'admin', pass: 'p'})
    const store = await create(client, 'JOBS', {ack_wait: SECOND / 2})
    await nats.fails('consumer watch JOBS C --user none --password p', 4, '$JS.ACK')

    const watch = await startWatch(nats, 'JOBS', '--user long --password p')
    startWorker(client, 'JOBS', (message) => message.respond('-NAK 1h'))
    await store(1)
    await watch.snapshots(10)
    expect(await watch.stop()).toMatchObject({
      causes: [],
      not_visible: expect.stringContaining('$JS.ACK.JOBS.C'),
    })
  })

  test('the watch is in another account', async () => {
    const config = `accounts {
      APP {jetstream: enabled, users: [{user: app, password: p}], exports: [{service: "$JS.API.>"}]}
      OPS {users: [{user: ops, password: p}], imports: [{service: {account: APP, subject: "$JS.API.>"}, to: "APP.API.>"}]}
    }`
    const {nats, url} = await startServer({jetstream: true, config})
    const client = await connectTo(url, {user: 'app', pass: 'p'})
    const store = await create(client, 'JOBS', {ack_wait: SECOND / 2})
    const watch = await startWatch(nats, 'JOBS', '--user ops --password p --js-api-prefix APP.API')
    startWorker(client, 'JOBS', (message) => message.respond('-NAK 1h'))
    await store(3)
    await watch.snapshots(10)
    await watch.stop()
    expect(watch.lines()).toMatchObject([{causes: [], not_visible: expect.any(String)}])
  })

  test.each([
    ['progress reports', '+WPI'],
    ['a delayed rejection', '-NAK 1h'],
  ])('nothing shows that the API is imported, and a worker sends %s', async (_, answer) => {
    const config = `accounts {
      APP {jetstream: enabled, users: [{user: app, password: p}], exports: [{service: "$JS.API.>"}]}
      OPS {users: [{user: ops, password: p}], imports: [{service: {account: APP, subject: "$JS.API.>"}}]}
    }`
    const {nats, url} = await startServer({jetstream: true, config})
    const client = await connectTo(url, {user: 'app', pass: 'p'})
    const store = await create(client, 'JOBS', {ack_wait: 2 * SECOND})
    const watch = await startWatch(nats, 'JOBS', '--user ops --password p')
    startWorker(client, 'JOBS', async (message) => {
      message.respond(answer)
      while (answer === '+WPI') {
        await sleep(300)
        message.respond(answer)
      }
    })
    await store(1)
    await watch.running.waitFor('stderr', /Some answers are not visible/)
    await watch.snapshots(12)
    expect(await watch.stop()).toMatchObject({causes: [], not_visible: expect.any(String)})
  })

  test('only some of the workers are visible through a leaf node', async () => {
    const [port] = await freePorts(1)
    const config = `leafnodes { port: ${port} }\njetstream { domain: hub }`
    const hub = await startServer({jetstream: true, config})
    const leaf = await startServer({
      config: `leafnodes { remotes: [{url: "nats-leaf://127.0.0.1:${port}", deny_imports: "$JS.ACK.>"}] }`,
    })
    await waitForMessages(hub, leaf)
    const client = await connectTo(hub.url)
    const store = await create(client, 'JOBS', {ack_wait: 3 * SECOND})
    const watch = await startWatch(leaf.nats, 'JOBS', '--js-domain hub')

    // The first message keeps the ack floor where it is.
    const answer = (message: Msg) => message.respond(message.string() === '0' ? '-NAK 1h' : '+ACK')
    startWorker(client, 'JOBS', answer)
    startWorker(await connectTo(leaf.url), 'JOBS', answer, {prefix: '$JS.hub.API'})
    await store(200)
    await watch.snapshots(15)

    const summary = await watch.stop()
    expect(summary.acknowledged).toBeGreaterThan(0)
    expect(summary.causes).not.toContain('unanswered')
    expect(summary.not_visible).toContain('Some answers are not visible')
  })

  test('the server restarts', async () => {
    const server = await startServer({jetstream: true})
    const client = await connectTo(server.url)
    const store = await create(client, 'JOBS', {ack_wait: 5 * SECOND})
    const watch = await startWatch(server.nats, 'JOBS')
    await store(1)
    await server.nats('consumer next JOBS C --no-ack')
    await watch.snapshots(1)
    await server.restart()
    await watch.snapshots(14)
    expect(await watch.stop()).toMatchObject({
      causes: [],
      not_visible: expect.stringContaining('during a reconnect'),
    })
  })
})
