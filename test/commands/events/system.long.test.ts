import {errors, type Msg} from '@nats-io/nats-core'
import {beforeAll, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats as program, type Running} from '#support/run/cli.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'
import {ACCOUNTS, startSystem} from '#support/servers/system.ts'
import {readEvent} from '#topics/events/event.ts'
import {listFaults} from '#topics/schema/validate.ts'

// Real servers send each of these events.

const CONFIG = `
  jetstream { request_queue_limit: 3 }
  accounts {
    SYS { users: [{user: sys, password: p}] }
    APP {
      jetstream: enabled, users: [{user: app, password: p}]
      exports [{service: "svc.>", latency: {sampling: 100, subject: "latency.svc"}}]
    }
    OTHER { users: [{user: other, password: p}], imports [{service: {account: APP, subject: "svc.>"}}] }
  }`

let sys: Client
let app: Client
/** The leader of the stream SAFE, which keeps running, and the servers that the tests stop. */
let last: TestServer
let others: TestServer[]
/** Running `nats events` commands in the system account and in APP, with text and JSON output. */
let heard: {sys: Running; app: Running; sysJson: Running; appJson: Running}

const as = (user: string) => program.on(() => last.url.replace('://', `://${user}:p@`))

beforeAll(async () => {
  const {servers, url, appUrl} = await startSystem({clusters: {C1: 3}, config: () => CONFIG})
  sys = await connectTo(url)
  app = await connectTo(appUrl, {name: 'shop'})
  await app.createStream('SAFE', {num_replicas: 3})

  const {cluster} = await app.api('STREAM.INFO.SAFE')
  last = servers.find(({name}) => name === cluster.leader)!
  others = servers.filter((server) => server !== last)
  const timeout = 300_000

  heard = {
    sys: as('sys').start('events --all --short', {timeout}),
    app: as('app').start('events --all --short --subjects latency.svc', {timeout}),
    sysJson: as('sys').start('events --all --json', {timeout}),
    appJson: as('app').start('events --all --json --subjects latency.svc', {timeout}),
  }
  await heard.sys.waitFor('stderr', /Listening .*\n$/s)
  await heard.app.waitFor('stderr', /Listening for events on latency.svc/)

  // Wait until the subscription has reached the other servers.
  for (const {name, url} of others) {
    const {publish} = await connectTo(url.replace('://', '://app:p@'))
    await until(async () => {
      await publish({subject: 'latency.svc', data: name})
      return heard.app.stdout().includes(`[latency.svc] ${name}\n`)
    })
  }
})

/** Requests one message of a consumer, and sends the acknowledgement in `answer`. */
async function deliver(consumer: string, answer?: string, group?: string): Promise<void> {
  const request = JSON.stringify({batch: 1, expires: 5e9, group})
  const next = `$JS.API.CONSUMER.MSG.NEXT.ORDERS.${consumer}`
  let message: Msg | undefined

  // The server of this connection learns about a new consumer a moment later.
  await until(async () => {
    message = await app.nc.request(next, request, {timeout: 10_000, noMux: true}).catch((error) => {
      if (error instanceof errors.RequestError && error.isNoResponders()) return undefined
      throw error
    })
    return message !== undefined
  })
  if (answer) message!.respond(answer)
}

test('shows events of streams, consumers and messages', async () => {
  await app.createStream('THREE', {num_replicas: 3})
  await app.createStream('ORDERS')
  await app.api('STREAM.UPDATE.ORDERS', {name: 'ORDERS', subjects: ['orders.>'], max_msgs: 100})
  await app.storeNumbers('orders.new', 5)

  const config = {ack_policy: 'explicit', max_deliver: 1, ack_wait: 2e9, sample_freq: '100%'}
  const create = (name: string, more: object) =>
    app.api(`CONSUMER.CREATE.ORDERS.${name}`, {
      stream_name: 'ORDERS',
      config: {durable_name: name, ...config, ...more},
    })
  await create('C', {})
  await deliver('C')
  await heard.app.waitFor('stdout', /\[Max Deliveries\] ORDERS > C: message 1, delivered 1 time\n/)

  // On a busy machine, the short ack wait could end before the next acknowledgements.
  await create('C', {ack_wait: 300e9})
  await deliver('C', '-NAK')
  await deliver('C', '+TERM bad order')
  await deliver('C', '+ACK')
  await app.api('CONSUMER.PAUSE.ORDERS.C', {pause_until: '2100-01-01T00:00:00Z'})
  await app.api('CONSUMER.PAUSE.ORDERS.C', {})

  await create('P', {
    priority_groups: ['g'],
    priority_policy: 'pinned_client',
    priority_timeout: 60e9,
  })
  await deliver('P', '+ACK', 'g')
  await app.api('CONSUMER.UNPIN.ORDERS.P', {group: 'g'})

  const cwd = temporaryFolder()
  await as('app').json('stream backup ORDERS backup', {cwd})
  await app.api('CONSUMER.DELETE.ORDERS.P')
  await app.nc.request('$JS.API.STREAM.INFO.NOSUCH')
  await app.createStream('BATCH', {allow_atomic: true})
  // Until the server of this connection knows the stream, it drops messages for it.
  await app.storeNumbers('batch.a', 1)

  // The second message is missing.
  for (const number of ['1', '3']) {
    const headers: [string, string][] = [
      ['Nats-Batch-Id', 'b1'],
      ['Nats-Batch-Sequence', number],
    ]
    await app.publish({subject: 'batch.a', data: 'x', headers})
  }

  await app.api('STREAM.DELETE.ORDERS')
  await until(async () => (await as('app')('stream info ORDERS')).code === 3)
  await as('app').json('stream restore backup', {cwd})

  // A server may delete a stream without sending the event.
  await until(async () => {
    await app.createStream('GONE')
    await app.api('STREAM.DELETE.GONE')
    return /\[Stream Delete\] /.test(heard.app.stdout())
  })

  const lines = [
    /\[Stream Leader\] THREE: N\d$/,
    /\[Stream Create\] ORDERS$/,
    /\[JS API\] \$JS\.API\.STREAM\.CREATE\.ORDERS app @ APP$/,
    /\[Stream Update\] ORDERS$/,
    /\[Consumer Create\] ORDERS > C$/,
    /\[Message Nak\] ORDERS > C: message 2, delivered 1 time$/,
    /\[Message Term\] ORDERS > C: message 3, delivered 1 time: bad order$/,
    /\[JS Ack\] ORDERS \(4\) > C \(4\): acknowledged after \S+, delivered 1 time$/,
    /\[Consumer Pause\] ORDERS > C until 2100-01-01 00:00:00$/,
    /\[Consumer Resume\] ORDERS > C$/,
    /\[Client Pinned\] ORDERS > P group g: \S+ in account APP$/,
    /\[Client Unpinned\] ORDERS > P group g: admin in account APP$/,
    /\[Backup Start\] ORDERS: 5 messages, \d+ B$/,
    /\[Backup End\] ORDERS: in \S+$/,
    /\[Consumer Delete\] ORDERS > P$/,
    /\[JS API\] \$JS\.API\.STREAM\.INFO\.NOSUCH app @ APP: stream not found \(10059\)$/,
    /\[Batch Abandoned\] BATCH: batch b1, incomplete$/,
    /\[Stream Delete\] (ORDERS|GONE)$/,
    /\[Restore Start\] ORDERS$/,
    /\[Restore End\] ORDERS: \d+ B in \S+$/,
  ]
  const listMissing = () =>
    lines.filter(({source}) => !RegExp(source, 'm').test(heard.app.stdout()))
  await expect.poll(listMissing, {timeout: 100_000}).toEqual([])
})

test('shows events of services', async () => {
  const other = await connectTo(last.url.replace('://', '://other:p@'))
  app.nc.subscribe('svc.*', {callback: (_error, request) => void request.respond('done')})
  await app.nc.flush()
  await until(
    async () =>
      (await other.nc.request('svc.pay', '', {timeout: 1000}).catch(() => undefined)) !== undefined,
  )
  await heard.app.waitFor('stdout', /\[Service Latency\] \S+, \S+ in the service shop\n/)

  const times = {processing_time: 5000, average_processing_time: 1000}
  const endpoints = [
    {name: 'charge', subject: 'svc.charge', num_requests: 5, num_errors: 1, ...times},
  ]

  const stats = {
    name: 'pay',
    id: 'I1',
    version: '1.0.0',
    started: new Date(),
    metadata: null,
    endpoints,
  }
  await app.publish({
    subject: 'latency.svc',
    data: JSON.stringify({type: 'io.nats.micro.v1.stats_response', ...stats}),
  })
  await heard.app.waitFor(
    'stdout',
    /\[Service Stats\] pay 1\.0\.0 I1: charge 5 requests, 1 failed\n/,
  )
})

test('shows events of clients, servers and the cluster', async () => {
  const login = (server: TestServer, password = 'p') =>
    server.url.replace('://', `://app:${password}@`)
  await connectTo(login(last, 'wrong'), {reconnect: false}).catch(() => {})
  const client = await connectTo(login(last), {name: 'counted'})
  await client.listen('heard')
  await client.publish(...['heard', 'unheard', 'unheard'].map((subject) => ({subject, data: 'x'})))
  await client.nc.close()

  // A server that is not the leader queues requests.
  for (const server of [last, ...others]) {
    const {nc} = await connectTo(login(server))
    for (let i = 0; i < 500; i++) nc.publish('$JS.API.STREAM.LIST', '', {reply: 'nobody'})
  }

  await heard.sys.waitFor('stdout', /\[JS API Limit\] N\d dropped \d+ requests?\n/)
  // This request may be dropped as well.
  await until(() =>
    sys.api('META.LEADER.STEPDOWN').then(
      () => true,
      () => false,
    ),
  )
  await heard.sys.waitFor('stdout', /\[Cluster Leader\] C1: N\d\n/)

  const [leaving, stopped] = others
  process.kill(leaving!.pid, 'SIGUSR2')
  await heard.sys.waitFor('stdout', /\[Lame Duck Mode\]/)
  await stopped!.stop()

  // The request reaches JetStream only after it has lost its leader.
  await until(async () => {
    await sys.nc
      .request('$JS.API.META.RESCUE', '{"quorum_needed": 1}', {timeout: 1000})
      .catch(() => {})
    return heard.sys.stdout().includes('[Meta Rescue]')
  })

  const lines = [
    '[Connection] user: app cid: \\d+ in account APP',
    '[Disconnection] user: app cid: \\d+ in account APP: Client Closed',
    '[Authentication Error] user: app cid: \\d+ in account \\$G: Authentication Failure',
    `[Lame Duck Mode] ${leaving!.name} in cluster C1`,
    `[Server Shutdown] ${stopped!.name} in cluster C1`,
    '[Stream Quorum Lost] \\w+: offline: N\\d(, N\\d)? in account APP',
  ]
  for (const line of lines) await heard.sys.waitFor('stdout', new RegExp(` \\${line}$`, 'm'))

  const events = []
  for (const running of [heard.sysJson, heard.appJson]) {
    running.kill()
    const {stdout, code} = await running.done
    expect(code).toBe(0)
    events.push(
      ...stdout
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line)),
    )
  }

  expect(events.find(({subject}) => /SHUTDOWN$/.test(subject))).toMatchObject({
    server: {name: stopped!.name, cluster: 'C1'},
  })
  const gone = events.find(
    ({type, client}) => /client_disconnect$/.test(type) && client.name === 'counted',
  )
  expect(readEvent('', JSON.stringify(gone), 0).description).toMatchObject({
    parts: {Stats: {'Client Received': '1 message (1 B)', 'Client Published': '3 messages (3 B)'}},
  })

  const typed = events.filter(({type}) => type)
  expect(new Set(typed.map(({type}) => type)).size).toBeGreaterThan(15)
  for (const event of typed) {
    expect(listFaults(event, event.type), JSON.stringify(event)).toEqual([])
  }
})

test.each(['2.9', '2.10'] as const)('shows events of nats-server %s', async (version) => {
  const server = await startServer({version, jetstream: true, config: ACCOUNTS})
  const url = (user: string) => server.url.replace('://', `://${user}:p@`)
  const running = program.on(() => url('sys')).start('events --short')
  await running.waitFor('stderr', /Listening .*\n$/s)
  await connectTo(url('app').replace(':p@', ':wrong@'), {reconnect: false}).catch(() => {})
  await connectTo(url('app'))
  await running.waitFor(
    'stdout',
    /\[Authentication Error\] user: app .*\n(.*\n)*.*\[Connection\] user: app cid: \d+ in account APP/,
  )
})
