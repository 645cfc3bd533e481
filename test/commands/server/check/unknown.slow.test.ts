// What servers do not know, or report wrongly for a moment, is neither an alert nor "OK".
import {describe, expect, test} from 'vitest'
import {startSlowProxy} from '#support/proxies/slow.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startServer, waitForMessages} from '#support/servers/server.ts'

describe('a replica with `active: 0`', () => {
  /** Stands in for a cluster, whose first answers have such a replica. */
  async function startFakeCluster(count: number) {
    const {nats, url} = await startServer()
    const {nc} = await connectTo(url)
    let left = count
    const describeGroup = (name: string) => {
      const second = left-- > 0 ? {current: false, active: 0} : {current: true, active: 2e6}
      const replicas = [
        {name: 'n2', ...second},
        {name: 'n3', current: true, active: 2e6},
      ]
      const cluster = {name: 'c', leader: 'n1', leader_since: '2020-01-01T00:00:00Z', replicas}
      const state = {messages: 1, bytes: 1, first_seq: 1, last_seq: 1, consumer_count: 0}
      return {name, stream_name: 'S', config: {name, num_replicas: 3}, state, cluster}
    }
    const answer = (subject: string) => {
      if (subject === '$JS.API.INFO') return {streams: 1, limits: {}}
      if (subject === '$JS.API.STREAM.LIST') return {total: 1, streams: [describeGroup('S')]}
      return describeGroup(subject.split('.').at(-1)!)
    }
    nc.subscribe('$JS.API.>', {
      callback: (_, request) => void request.respond(JSON.stringify(answer(request.subject))),
    })
    return nats
  }

  test.each([
    'server check stream --stream S --peer-expect 3',
    'server check stream --stream S --peer-lag-critical 100',
    'server check consumer --stream S --consumer C --peer-seen-critical 5s',
    'server check jetstream',
    'lint --check lagging-replicas --fail-on warning',
  ])('is down only if it stays so: %s', async (line) => {
    expect(await (await startFakeCluster(1))(line)).toMatchObject({code: 0})
    const {code, stdout} = await (await startFakeCluster(2))(line)
    expect(code, stdout).toBe(line.startsWith('lint') ? 10 : 2)
  })
})

test('after a restart, the time of the last acknowledgement is unknown', async () => {
  const server = await startServer({jetstream: true})
  const {nats} = server
  const check = 'server check consumer --stream S --consumer C --last-ack-critical 1h'
  await nats.each(['stream add S --subjects s --defaults', 'consumer add S C --pull --defaults'])
  expect((await nats(check)).stdout).toContain('No acknowledgement yet')
  await nats.each(['pub -J s one', 'consumer next S C'])
  await until(async () => (await nats(check)).code === 0)

  await server.restart()
  const stdout = expect.stringContaining('The time of the last acknowledgement is unknown')
  expect(await nats(check)).toMatchObject({code: 3, stdout})
  expect((await nats('consumer ls S')).stdout).toContain('unknown')
  await nats('pub -J s two')
  await expect.poll(() => nats(check)).toMatchObject({code: 2, stdout})
})

describe('the lag of a mirror', () => {
  const check = (name: string) => `server check stream --stream ${name} --lag-critical 100`

  test('counts messages in transit, or says that it cannot', async () => {
    const [port] = await freePorts(1)
    const hub = await startServer({
      jetstream: true,
      config: `leafnodes {port: ${port}, compression: off}, jetstream {domain: hub}`,
    })
    const link = await startSlowProxy({port: port!}, 20_000)
    const config = `leafnodes {remotes: [{url: "${link.url}"}]}, jetstream {domain: edge}`
    const edge = await startServer({jetstream: true, config})
    await waitForMessages(hub, edge)
    const [here, there] = [await connectTo(hub.url), await connectTo(edge.url)]
    await there.createStream('S')
    await there.storeNumbers('s.a', 1)
    const mirror = {name: 'S', external: {api: '$JS.edge.API'}}
    await here.createStream('COPY', {subjects: [], mirror})
    await until(async () => (await here.api('STREAM.INFO.COPY')).state.messages === 1)

    await there.store(Array(2000).fill({subject: 's.a', body: 'x'.repeat(1000)}), 1)
    expect((await hub.nats(check('COPY'))).stdout).toMatch(/source behind|messages in transit/)
  })

  test('is compared with its origin, and raises no alert beside a fast publisher', async () => {
    const {nats, url} = await startServer({jetstream: true})
    const {api, createStream, storeNumbers} = await connectTo(url)
    await createStream('S')
    await createStream('COPY', {subjects: [], mirror: {name: 'S'}})
    await createStream('PART', {subjects: [], mirror: {name: 'S', filter_subject: 's.b'}})
    await storeNumbers('s.a', 500)
    await until(async () => (await api('STREAM.INFO.COPY')).state.messages === 500)
    await until(async () => (await api('STREAM.INFO.PART')).mirror.active >= 0)

    let isDone = false
    const checked = nats(check('COPY')).finally(() => {
      isDone = true
    })
    while (!isDone) await storeNumbers('s.a', 20)
    expect(await checked).toMatchObject({code: 0, stdout: expect.not.stringContaining('transit')})
    expect(await nats(check('PART'))).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("by the server's figure"),
    })
  })

  test('does not count messages that the origin has deleted', async () => {
    const {nats, url} = await startServer({jetstream: true})
    const {api, createStream, storeNumbers} = await connectTo(url)
    await createStream('S')
    await storeNumbers('s.a', 500)
    await storeNumbers('s.b', 300)
    await api('STREAM.PURGE.S', {filter: 's.b'})
    await createStream('COPY', {subjects: [], mirror: {name: 'S'}})
    await until(async () => (await api('STREAM.INFO.COPY')).state.messages === 500)
    expect(await nats(check('COPY'))).toMatchObject({code: 0})
  })

  test('is above the figure of a server that has not heard of new messages', async () => {
    const {nats, url} = await startServer()
    const {nc} = await connectTo(url)
    const infos = {
      COPY: {
        config: {name: 'COPY', mirror: {name: 'S'}},
        mirror: {name: 'S', lag: 0, active: 1e6},
        state: {messages: 89, last_seq: 89},
      },
      S: {config: {name: 'S'}, state: {messages: 751, first_seq: 1, last_seq: 751}},
    }
    for (const [name, info] of Object.entries(infos)) {
      nc.subscribe(`$JS.API.STREAM.INFO.${name}`, {
        callback: (_, request) => void request.respond(JSON.stringify(info)),
      })
    }
    expect(await nats(check('COPY'))).toMatchObject({
      code: 2,
      stdout: expect.stringContaining('S by 662'),
    })
  })
})
