import {connect} from 'node:net'
import {beforeAll, expect, test} from 'vitest'
import type {ServerInfo} from '#core/system-api/answer.ts'
import {LiveServers} from '#core/system-api/live.ts'
import type {Servers} from '#core/system-api/servers.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {finds} from '#support/run/doctor.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {type System, startSystem, stopAndAnnounce} from '#support/servers/system.ts'
import {CHECKS, diagnose, readWholeSystem} from '#topics/diagnosis/doctor/doctor.ts'

// A system with many problems. The old server is not in the cluster, because a JetStream leader of
// 2.10 adds removed members again.

let system: System
let client: Client

beforeAll(async () => {
  const certificate = await (await certificateAuthority()).issue('short', {days: 7})
  const first = `
    http: "0.0.0.0:-1"
    max_connections: 8
    max_payload: 100KB
    max_pending: 100KB
    websocket { listen: "127.0.0.1:-1", ${tlsConfig(certificate)} }`

  const config = (name: string) => `${name === 'N1' ? first : ''}
    accounts {
      SYS { users: [{user: sys, password: p}] }
      APP { jetstream: {max_file: 300KB, max_memory: 1MB}, users: [{user: app, password: p}] }
    }`
  system = await startSystem({clusters: {C1: 3, C2: 1}, versions: {N4: '2.10'}, config})
  client = await connectTo(appOn(0))
})

const appOn = (server: number) => system.servers[server]!.url.replace('://', '://app:p@')

test('finds problems of the configuration, certificates and limits', async () => {
  await client.createStream('FULL', {num_replicas: 3})
  await client.store([{subject: 'full.new', body: Buffer.alloc(95_000)}])
  await finds(system.nats, [
    ['versions', 'warning', 'N4', 'runs 2.10.'],
    ['monitoring', 'warning', 'N1', 'on 0.0.0.0:'],
    ['certificates', 'warning', 'N1', 'for websockets expires in 6d23h'],
    ['accounts', 'warning', 'APP', 'storage: 278 KiB of 300 KiB'],
  ])
})

test('suggests no command for a stream with the context of the system account', async () => {
  const {url} = system.servers[0]!
  const options = {env: {XDG_CONFIG_HOME: temporaryFolder()}}
  await nats(`context add admin --server ${url} --user sys --password p`, options)
  await nats(`context add other --server ${NOWHERE} --select`, options)
  await client.api('CONSUMER.CREATE.FULL.P', {
    stream_name: 'FULL',
    config: {durable_name: 'P', pause_until: '2100-01-01T00:00:00Z'},
  })

  const {stdout} = await nats('server doctor --context admin --check paused --json', options)
  await client.api('CONSUMER.DELETE.FULL.P')
  const [{command}] = JSON.parse(stdout).findings
  expect(command).toMatch(/^nats consumer .* FULL P /)
  expect(command).toContain(` --server ${url} # as a user of account APP`)
  expect(command).not.toContain('admin')
})

test('the suggested commands exist, with their flags', async () => {
  const lines = Object.values(CHECKS).map(({more}) => `${more.replace(/^nats /, '')} -s ${NOWHERE}`)
  const runs = await nats.each(lines)
  // The commands fail because they cannot connect.
  expect(runs.map(({code}) => code)).toEqual(lines.map(() => 5))
})

test('finds slow consumers and busy cores', async () => {
  const socket = connect(system.servers[0]!.port, '127.0.0.1')
  atEnd(() => void socket.destroy())
  socket.on('error', () => {})
  socket.write('CONNECT {"user":"app","pass":"p","verbose":false}\r\nSUB flood 1\r\nPING\r\n')
  await new Promise((resolve) => socket.once('data', resolve))
  socket.pause()

  const flood = setInterval(() => {
    for (let i = 0; i < 100; i++) client.nc.publish('flood', Buffer.alloc(50_000))
  }, 10)
  await finds(
    system.nats,
    [
      ['slow-consumers', 'warning', 'N1', '1 slow consumer since it started'],
      ['cpu', 'warning', 'N1', 'of 2 cores'],
    ],
    '--usage-warn 1',
  )
  clearInterval(flood)

  // Its command shows the slow connection, and none of the others that were closed.
  const {stdout} = await system.nats('server doctor --check slow-consumers --json')
  const {command} = JSON.parse(stdout).findings[0]
  const listReasons = async () =>
    (await system.nats.shell(`${command} --json`)).stdout.match(/"reason": .*/g)
  await expect.poll(listReasons).toEqual([expect.stringContaining('Slow Consumer')])
})

test('finds rare problems in modified answers', async () => {
  const live = new LiveServers(await connectAsCommand(system.url), 60_000)
  // biome-ignore lint/suspicious/noExplicitAny: answers have different types
  const change = ({server, data}: {server: ServerInfo; data: any}) => {
    if (server.name === 'N1' && data.jetstream) data.jetstream.meta.pending = 5000
    if (server.name === 'N2') {
      server.time = new Date(Date.parse(server.time) - 3_600_000).toISOString()
    }

    if (server.name === 'N2' && data.routes?.[0]) {
      data.routes = data.routes.filter((route: {remote_name: string}) => route.remote_name !== 'N3')
    }

    if (data.jetstream?.config) {
      data.jetstream.config.store_dir = server.name === 'N2' ? '/other' : '/data'
    }

    for (const stream of data.account_details?.[0]?.stream_detail ?? []) {
      for (const replica of stream.cluster.replicas ?? []) {
        Object.assign(replica, {current: false, lag: 5000})
      }
    }
  }

  const servers: Servers = {
    ask: (question, read) =>
      live.ask(question, (answer) => {
        change(answer)
        read(answer)
      }),
  }

  const {findings} = diagnose(
    await readWholeSystem(servers),
    ['routes', 'replicas', 'api', 'clocks', 'folders'],
    {
      usage: 0.9,
      expiry: 0,
    },
  )

  expect(findings.map(({object, evidence}) => `${object}: ${evidence}`)).toEqual([
    'N2 and N3: both are in cluster C1, but are not connected',
    expect.stringMatching(/^FULL in account APP: N\d is 5,000 operations behind$/),
    expect.stringMatching(/^FULL in account APP: N\d is 5,000 operations behind$/),
    'N1: 5,000 waiting requests',
    expect.stringMatching(/^N2: (59m59s|1h0m0s) behind N\d$/),
    'N3: N1 stores in /data on 127.0.0.1 too',
  ])
})

test('finds data of a removed member', async () => {
  await stopAndAnnounce(system, system.servers[2]!)
  // N4 cannot reach the cluster for a while if its gateway connection was to N3.
  const inCluster = system.nats.on(() => system.servers[1]!.url.replace('://', '://sys:p@'))
  expect(await inCluster('server cluster peer-remove N3 --force')).toMatchObject({code: 0})
  await system.servers[2]!.restart()
  await finds(system.nats, [['folders', 'warning', 'N3', 'it was removed from JetStream']])
})

test('finds a server at its connection limit', async () => {
  await client.nc.close()

  // A busy server still counts connections that have just closed.
  const connect = () => connectTo(appOn(0), {reconnect: false}).then(Boolean, () => false)
  for (let i = 0; i < 8; i++) await until(connect)
  const others = system.nats.on(() => system.url.split(',')[1]!)
  await finds(others, [['connections', 'critical', 'N1', 'connections: 8 of 8 (100%)']])
})

test('finds disconnected clusters', async () => {
  await system.servers[3]!.kill()
  const others = system.nats.on(() => system.url.split(',')[1]!)
  await finds(others, [['gateways', 'critical', 'N1', 'is not connected to cluster C2']])
})
