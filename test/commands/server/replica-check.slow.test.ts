import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {startSystem} from '#support/servers/system.ts'

test.each(['2.9', '2.10', 'newest'] as const)(
  'a healthy cluster of version %s is in sync',
  async (version) => {
    const {nats, app, appUrl} = await startSystem({
      versions: {N1: version, N2: version, N3: version},
    })
    const client = await connectTo(appUrl)
    await client.createStream('ORDERS', {num_replicas: 3})
    const expectInSync = async () => {
      for (const kind of ['stream', 'consumer']) {
        const {code, stdout} = await nats(`server ${kind}-check --csv`)
        expect(code, stdout).toBe(0)
      }
    }

    let isPublishing = true
    const publish = async () => {
      while (isPublishing) await client.storeNumbers('orders.new', 5)
    }
    const publishing = publish()
    for (const [name, settings] of Object.entries({
      ONE: {num_replicas: 1},
      TWO: {num_replicas: 2},
      NEW: {deliver_policy: 'new'},
      WORK: {filter_subject: 'orders.new'},
    })) {
      const config = {durable_name: name, ack_policy: 'explicit', ...settings}
      await client.api(`CONSUMER.CREATE.ORDERS.${name}`, {stream_name: 'ORDERS', config})
    }
    await app.each(['consumer next ORDERS WORK --count 2'])
    await expectInSync()
    isPublishing = false
    await publishing

    await client.storeNumbers('orders.paid', 5)
    await client.api('STREAM.PURGE.ORDERS', {filter: 'orders.new'})
    await expectInSync()
  },
)

test('streams of separate servers are not replicas of each other', async () => {
  const servers = await Promise.all([1, 2].map(() => startServer({jetstream: true})))
  for (const [i, {url}] of servers.entries()) {
    const client = await connectTo(url)
    await client.createStream('ORDERS')
    await client.storeNumbers('orders.new', i + 1)
  }
  const monitor = servers.map(({httpUrl}) => httpUrl).join()
  expect(await servers[0]!.nats.json(`server stream-check --monitor ${monitor}`)).toMatchObject([
    {status: 'IN SYNC'},
    {status: 'IN SYNC'},
  ])
})

/**
 * Answers as the leader A and the follower B of a stream.
 *
 * @param describe returns fields of the stream; undefined if the server does not have it
 */
async function simulate(describe: (server: string, round: number) => object | undefined) {
  const {url, nats} = await startServer()
  const {nc} = await connectTo(url)
  const requests = {count: 0}
  nc.subscribe('$SYS.REQ.SERVER.PING.JSZ', {
    callback(_, request) {
      for (const name of ['A', 'B']) {
        const fields = describe(name, requests.count)
        const stream_detail = fields ? [{name: 'S', cluster: group(name), ...fields}] : []
        const data = {meta_cluster: {}, account_details: [{name: 'APP', stream_detail}]}
        request.respond(JSON.stringify({server: {name, id: name, ver: '2.15.0'}, data}))
      }
      requests.count++
    },
  })
  return {nats, requests}
}

const group = (server: string) => ({
  name: 'C',
  leader: 'A',
  replicas: [{name: server === 'A' ? 'B' : 'A'}],
})
const at = (last_seq: number) => ({state: {last_seq}})

test.each<[string, number, Parameters<typeof simulate>[0]]>([
  ['equal replicas', 1, () => at(5)],
  ['a replica that catches up', 3, (server, round) => at(server === 'A' ? 2 : round)],
  [
    'a stream that is being deleted',
    2,
    (server, round) => (server === 'A' && round === 0 ? at(1) : undefined),
  ],
])('%s: in sync after %d requests', async (_, count, describe) => {
  const {nats, requests} = await simulate(describe)
  expect(await nats('server stream-check --expected 2')).toMatchObject({code: 0, stderr: ''})
  expect(requests.count).toBe(count)
})

test('a replica that stands still under traffic, or lacks a consumer, is reported', async () => {
  const {nats} = await simulate((server, round) => {
    const position = server === 'A' ? 10 + round : 9
    const names = server === 'A' ? ['WORK', 'LOST'] : ['WORK']
    const delivered = {stream_seq: position, consumer_seq: position}
    return {
      state: {first_seq: 5, last_seq: position},
      consumer_detail: names.map((name) => ({name, cluster: group(server), delivered})),
    }
  })
  const check = (kind: string) =>
    nats.fails(`server ${kind}-check --expected 2 --csv`, 10, 'are out of sync')
  const [streams, consumers] = await Promise.all([check('stream'), check('consumer')])
  expect(streams.stdout).toContain('UNSYNCED: Consumers, Last')
  expect(consumers.stdout).toMatch(/^LOST,.*,B,+MISSING/m)
  expect(consumers.stdout).toMatch(/^WORK,.*,B,.*UNSYNCED: Delivered \(C\)/m)
})
