// Each system is really broken, and is then repaired as the finding says.
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {freePorts, startServer, type TestServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

const DOCTOR =
  'server doctor --check routes --check gateways --check meta --check health --timeout 2s'
const WELL = /^All is well/

const toUrls = (ports: number[]) => ports.map((port) => `"nats://127.0.0.1:${port}"`).join()
const cluster = (name: string, port: number, routes: number[], more = '') =>
  `cluster {name: ${name}, listen: "127.0.0.1:${port}", routes: [${toUrls(routes)}] ${more}}`
const gateway = (name: string, port: number, other?: [name: string, port: number]) =>
  `gateway {name: ${name}, listen: "127.0.0.1:${port}" ${other ? `, gateways: [{name: ${other[0]}, url: ${toUrls([other[1]])}}]` : ''}}`

const start = (name: string, ...config: string[]) =>
  startServer({name, config: [ACCOUNTS, ...config].join('\n')})
const as = (user: string, {url}: TestServer) => url.replace('://', `://${user}:p@`)

/** Waits until doctor prints this through a server, or through the monitoring ports of several. */
function expectDoctor(through: TestServer | TestServer[], pattern: RegExp | string) {
  const flag = Array.isArray(through)
    ? `--monitor ${through.map(({httpUrl}) => httpUrl)}`
    : `--server ${as('sys', through)}`
  return expect.poll(async () => (await nats(`${DOCTOR} ${flag}`)).stdout).toMatch(pattern)
}

test('a server whose cluster name is mistyped has none of its routes', async () => {
  const ports = await freePorts(3)
  const startMember = (i: number, name = 'east') =>
    start(`n${i + 1}`, cluster(name, ports[i]!, ports))
  const [n1, n2, n3] = await Promise.all([startMember(0), startMember(1), startMember(2, 'East')])

  await expectDoctor(n3, /^CRITICAL .*\n {2}n3: is connected to none of its routes/)
  await expectDoctor([n1, n2, n3], 'it is in cluster East, and n1 in east')
  await expectDoctor(n1, `should run at 127.0.0.1:${ports[2]}\n`)

  await n3.stop()
  await startMember(2)
  await expectDoctor(n1, /^All is well: 3 servers/)
})

test('a cluster of one server is well, with or without a route to itself', async () => {
  const [one, other, third] = (await freePorts(3)) as [number, number, number]
  await expectDoctor(await start('n1', cluster('east', one, [one])), WELL)
  const twice = cluster('north', third, [third]).replace('[', `["nats://localhost:${third}", `)
  await expectDoctor(await start('n3', twice), WELL)
  await expectDoctor(await start('n2', cluster('west', other, [])), WELL)
})

test('a server behind a missing route is not called down', async () => {
  const [seed, second, third, ...closed] = (await freePorts(5)) as number[]
  const member = (name: string, port: number, advertised = port) =>
    start(name, cluster('east', port, [seed!], `, advertise: "127.0.0.1:${advertised}"`))
  const n1 = await member('n1', seed!)
  const n2 = await member('n2', second!, closed[0])
  const n3 = await member('n3', third!, closed[1])

  await expectDoctor(n2, /^CRITICAL n3 does not answer through this server\n.*\n.*another server/)
  await expectDoctor(n1, 'n2 and n3: both are in cluster east')

  await Promise.all([n2.stop(), n3.stop()])
  const repaired = await member('n2', second!)
  await member('n3', third!)
  await expectDoctor(repaired, /^All is well: 3 servers/)
})

test('a member without the gateway of the others is named through each server', async () => {
  const [r1, r2, g1, g2, g3, leafPort] = (await freePorts(6)) as number[]
  const n1 = await start(
    'n1',
    cluster('east', r1!, [r2!]),
    gateway('east', g1!, ['west', g3!]),
    `leafnodes {port: ${leafPort}}`,
  )
  const n2 = await start('n2', cluster('east', r2!, [r1!]))
  const n3 = await start('n3', gateway('west', g3!, ['east', g1!]))

  for (const through of [n1, n2, [n1, n2, n3]]) {
    await expectDoctor(
      through,
      /^CRITICAL Missing gateway .*\n {2}n2: is not connected to cluster west/,
    )
  }
  await expectDoctor(n3, /^CRITICAL n2 does not answer through this server\n.*\n.*gateways/)

  // It learns the other clusters from n1.
  await n2.stop()
  await start('n2', cluster('east', r2!, [r1!]), gateway('east', g2!))
  const remote = `{url: "nats://sys:p@127.0.0.1:${leafPort}", account: SYS}`
  await start('leaf', `leafnodes {remotes: [${remote}]}`)
  await expectDoctor(n1, /^All is well: 4 servers/)
})

/** Starts servers of a cluster of three with JetStream, whose data outlives their names. */
async function prepareJetStream() {
  const ports = await freePorts(3)
  const folder = temporaryFolder()
  const startMember = (i: number, prefix = 'n') =>
    start(
      `${prefix}${i + 1}`,
      cluster('east', ports[i]!, ports),
      `jetstream {store_dir: ${JSON.stringify(join(folder, String(i)))}}`,
    )
  const startAll = (prefix = 'n') => Promise.all([0, 1, 2].map((i) => startMember(i, prefix)))
  return {ports, startMember, startAll}
}

test('a new cluster names the server that it waits for', async () => {
  const {ports, startMember} = await prepareJetStream()
  const [n1] = await Promise.all([startMember(0), startMember(1)])
  // Some servers elect a leader without the third one. Then only its route is noted.
  await expectDoctor(
    n1,
    new RegExp(`(2 of its 3 servers; missing:|run at) 127.0.0.1:${ports[2]}\\n`),
  )

  await startMember(2)
  await expectDoctor(n1, /^All is well: 3 servers/)
})

test('renamed servers are no quorum, and a rolling restart is well', async () => {
  const {startAll} = await prepareJetStream()
  const stop = (servers: TestServer[]) => Promise.all(servers.map((server) => server.stop()))
  const first = await startAll()
  await (await connectTo(as('app', first[0]!))).createStream('ORDERS', {num_replicas: 3})
  await stop(first)

  const renamed = await startAll('renamed')
  await expectDoctor(
    renamed[0]!,
    /^CRITICAL JetStream cannot elect .*\n.*renamed1, renamed2, renamed3 are not among its 3 members.*\n.*former server_name.*\n\n1 critical, 0 warnings/,
  )
  await stop(renamed)

  const restored = await startAll()
  for (const server of restored) {
    await expectDoctor(server, /^All is well: 3 servers/)
    await server.restart()
  }
  await expectDoctor(restored[0]!, /^All is well: 3 servers/)
})

test('a server that has not run since a restart of the cluster is named by its ID', async () => {
  const {startAll, startMember} = await prepareJetStream()
  const first = await startAll()
  await (await connectTo(as('app', first[0]!))).createStream('ORDERS', {num_replicas: 3})
  await Promise.all(first.map((server) => server.stop()))

  const [n1] = await Promise.all([startMember(0), startMember(1)])
  await expect
    .poll(async () => (await nats(`server doctor --timeout 2s --server ${as('sys', n1)}`)).stdout)
    .toMatch(/^CRITICAL (\w{8}) does not answer\n(.*\n)* {2}ORDERS in account APP: \1 is offline/)
})

test('a leaf cluster that extends a domain is well', async () => {
  const [h1, h2, l1, l2, leafPort] = (await freePorts(5)) as number[]
  const jetstream = () => `jetstream {store_dir: ${JSON.stringify(temporaryFolder())}}`
  const remotes = ['sys', 'app'].map(
    (user) => `{url: "nats://${user}:p@127.0.0.1:${leafPort}", account: ${user.toUpperCase()}}`,
  )
  const leafnodes = `leafnodes {remotes: [${remotes}]}`
  const [hub] = await Promise.all([
    start('h1', cluster('hub', h1!, [h1!, h2!]), jetstream(), `leafnodes {port: ${leafPort}}`),
    start('h2', cluster('hub', h2!, [h1!, h2!]), jetstream()),
    start('l1', cluster('edge', l1!, [l1!, l2!]), jetstream(), leafnodes),
    start('l2', cluster('edge', l2!, [l1!, l2!]), jetstream(), leafnodes),
  ])
  await expectDoctor(hub, /^All is well: 4 servers/)
})
