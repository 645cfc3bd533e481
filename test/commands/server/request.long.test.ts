import {readdirSync, readFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import {ACCOUNTS, type System, startSystem} from '#support/servers/system.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

// biome-ignore lint/suspicious/noExplicitAny: the answers are of many shapes
type Data = any
type Document = {server: {name: string}; data: Data}

let system: System
let client: Client
let cid: number

beforeAll(async () => {
  const [port] = await freePorts(1)
  const leafNodes = (name: string) =>
    name === 'N1' ? `leafnodes { listen: "127.0.0.1:${port}" }` : ''
  system = await startSystem({clusters: {C1: 2, C2: 1}, config: leafNodes})

  const [first] = system.servers
  client = await connectTo(first!.url.replace('://', '://app:p@'), {name: 'subscriber'})
  client.nc.subscribe('orders.new')
  await client.createStream('ORDERS', {num_replicas: 2})
  await client.api('CONSUMER.CREATE.ORDERS.W', {
    stream_name: 'ORDERS',
    config: {durable_name: 'W', num_replicas: 2},
  })
  cid = client.nc.info!.client_id

  const remotes = `leafnodes { remotes: [{url: "nats-leaf://app:p@127.0.0.1:${port}"}] }`
  await startServer({name: 'L1', config: remotes})
  await until(async () => (await dataOf('leafnodes --name N1')).leafs.length === 1)
})

/** Runs a request, and returns its responses: one JSON document on each line. */
async function documents(line: string): Promise<Document[]> {
  const {stdout, stderr, code} = await system.nats(`server request ${line}`)
  expect({stderr, code}, line).toEqual({stderr: '', code: 0})
  return stdout === ''
    ? []
    : stdout
        .trimEnd()
        .split('\n')
        .map((text) => JSON.parse(text))
}
/** The same for a request that writes files to a folder. */
async function lines(line: string, cwd: string): Promise<Data[]> {
  const {stdout} = await system.nats(`server request ${line}`, {cwd})
  return stdout
    .trimEnd()
    .split('\n')
    .map((text) => JSON.parse(text))
}
const namesOf = async (line: string) =>
  (await documents(line)).map(({server}) => server.name).toSorted()
const dataOf = async (line: string): Promise<Data> => (await documents(line))[0]!.data

test('prints each response unchanged on one line, with and without --json', async () => {
  expect(await namesOf('variables')).toEqual(['N1', 'N2', 'N3'])
  expect(await namesOf('varz --json')).toEqual(['N1', 'N2', 'N3'])
  const sent = await client.nc.request('$JS.API.INFO', '')
  expect(sent.json()).toMatchObject({streams: 1})
  expect(await documents('var --name N2')).toMatchObject([
    {server: {name: 'N2', seq: expect.any(Number)}},
  ])
})

test.each([
  ['--name N1', ['N1']],
  ['--host 127.0.0.1 --cluster C2', ['N3']],
  ['--tags az:n1', ['N1']],
])('variables %s', async (filter, names) =>
  expect(await namesOf(`variables ${filter}`)).toEqual(names),
)

test('prints the first N responses; fewer are an error', async () => {
  expect(await namesOf('variables 2')).toHaveLength(2)
  const {stdout} = await system.nats.fails(
    'server request variables 2 --name N1',
    9,
    '1 of 2 servers answered',
  )
  expect(stdout).toContain('"name":"N1"')
  await system.nats.fails('server request variables --name N', 3, 'there is no server with name N')
  await system.app.fails('server request variables', 4, 'this command needs a system account user')
})

const isFalling = (values: number[]) =>
  values.every((value, i) => i === 0 || value <= values[i - 1]!)
const each = (list: Data[], field: string) => list.map((entry) => entry[field])
const interest = (data: Data): Data[] => data.outbound_gateways.C2.accounts
const hasSubscriptions = (list: Data[]) =>
  list.some((entry) => Object.keys(entry).some((name) => /^subscriptions_list/.test(name)))
const streams = (data: Data): Data[] => data.account_details[0].stream_detail

/** The effect of each filter on the response of N1. */
const FILTERS: [line: string, of: (data: Data) => unknown, wanted: unknown][] = [
  ['accounts', (data) => data.accounts.toSorted(), ['$G', 'APP', 'SYS']],
  ['accounts --account APP', (data) => data.account_detail.account_name, 'APP'],

  [
    'connections --filter-account APP',
    ({connections}) => new Set(each(connections, 'account')),
    new Set(['APP']),
  ],
  [
    'connections --filter-user app',
    ({connections}) => new Set(each(connections, 'account')),
    new Set(['APP']),
  ],
  [
    'connections --limit 1 --offset 1',
    (data) => [data.limit, data.offset, data.connections.length],
    [1, 1, 1],
  ],
  [
    'connections --filter-account APP --filter-subject orders.new',
    (data) => each(data.connections, 'cid')[0] === cid,
    true,
  ],
  ['connections --filter-account APP --filter-subject other', (data) => data.connections, []],
  [
    'connections --filter-state closed --sort stop',
    (data) => data.connections.every((one: Data) => one.stop),
    true,
  ],
  [
    'connections --filter-state all --sort msgs_to',
    (data) => isFalling(each(data.connections, 'out_msgs')),
    true,
  ],
  ['connections --filter-account APP', (data) => hasSubscriptions(data.connections), false],
  [
    'connections --filter-account APP --subscriptions',
    (data) => hasSubscriptions(data.connections),
    true,
  ],

  ['gateways 1 C2', (data) => Object.keys(data.outbound_gateways), ['C2']],
  ['gateways 1 none', (data) => data.outbound_gateways, null],
  ['gateways', interest, undefined],
  ['gateways --filter-account APP', (data) => each(interest(data), 'name'), ['APP']],
  ['gateways --accounts', (data) => hasSubscriptions(interest(data)), true],
  ['gateways --accounts --no-subscriptions', (data) => hasSubscriptions(interest(data)), false],

  ['ipqueue', (data) => 'JetStream API queue' in data, true],
  ['ipqueue --no-all', (data) => 'JetStream API queue' in data, false],
  [
    'ipqueue --filter meta',
    (data) => Object.keys(data).every((name) => name.includes('_meta_')),
    true,
  ],

  ['jetstream-health', (data) => data.status, 'ok'],
  ['jetstream-health --account NONE', (data) => each(data.errors, 'account'), ['NONE']],
  [
    'jetstream-health --account NONE --no-details',
    (data) => data.error,
    'JetStream account "NONE" not found',
  ],
  ['jetstream-health --account NONE --js-enabled', (data) => data.status, 'ok'],
  ['jetstream-health --account NONE --server-only', (data) => data.status, 'ok'],
  ['jetstream-health --account APP --stream NONE', (data) => each(data.errors, 'stream'), ['NONE']],
  [
    'jetstream-health --account APP --stream ORDERS --consumer NONE',
    (data) => each(data.errors, 'consumer'),
    ['NONE'],
  ],

  ['jetstream', (data) => data.account_details, undefined],
  [
    'jetstream --accounts',
    (data) => [each(data.account_details, 'name'), streams(data)],
    [['APP'], undefined],
  ],
  ['jetstream --account APP', (data) => each(data.account_details, 'name'), ['APP']],
  [
    'jetstream --streams',
    (data) => [each(streams(data), 'name'), streams(data)[0].config],
    [['ORDERS'], undefined],
  ],
  ['jetstream --consumer', (data) => each(streams(data)[0].consumer_detail, 'name'), ['W']],
  ['jetstream --streams --config', (data) => streams(data)[0].config.name, 'ORDERS'],
  ['jetstream --streams --raft', (data) => typeof streams(data)[0].stream_raft_group, 'string'],
  [
    'jetstream --all',
    (data) => [streams(data)[0].config.name, streams(data)[0].consumer_detail.length],
    ['ORDERS', 1],
  ],

  ['leafnodes', (data) => hasSubscriptions(data.leafs), false],
  ['leafnodes --subscriptions', (data) => hasSubscriptions(data.leafs), true],

  ['raft', (data) => Object.keys(data), ['SYS']],
  ['raft --group _meta_', (data) => Object.keys(data.SYS), ['_meta_']],
  ['raft --group none', (data) => data, {}],
  ['raft --account APP', (data) => data.SYS, undefined],

  ['routes', (data) => hasSubscriptions(data.routes), false],
  ['routes --subscriptions', (data) => hasSubscriptions(data.routes), true],

  ['subscriptions', (data) => data.subscriptions_list, undefined],
  [
    'subscriptions --detail --filter-account APP',
    (data) => new Set(each(data.subscriptions_list, 'account')),
    new Set(['APP']),
  ],
  [
    'subscriptions --detail --filter-account APP --filter-subject orders.new',
    (data) => each(data.subscriptions_list, 'subject').includes('orders.new'),
    true,
  ],
  [
    'subscriptions --detail --filter-account APP --filter-subject other',
    (data) => data.subscriptions_list,
    undefined,
  ],
]

describe('filters', () => {
  test.each(FILTERS.map(([line, of, wanted]) => ({line, of, wanted})))(
    '$line',
    async ({line, of, wanted}) => {
      const {stdout, stderr, code} = await system.nats(`server request ${line} --name N1`)
      expect({stderr, code}).toEqual({stderr: '', code: 0})
      expect(of(JSON.parse(stdout).data)).toEqual(wanted)
    },
  )
})

describe('subscriptions --detail', () => {
  const startWithSubscriptions = async (count: number, version?: ServerVersion) => {
    const server = await startServer({name: 'BUSY', version, config: ACCOUNTS})
    const {nc} = await connectTo(server.url.replace('://', '://app:p@'))
    for (let i = 0; i < count; i++) nc.subscribe(`many.${i}`, {callback: () => {}})
    await nc.flush()
    return server.nats
  }
  const line = 'server request subscriptions --detail --user sys --password p'
  const listSubjects = (stdout: string) => stdout.match(/"many\.\d+"/g) ?? []

  test.each(['2.9', '2.10', 'newest'] as const)(
    'lists each of more than 1,024 subscriptions once on server %s',
    async (version) => {
      const nats = await startWithSubscriptions(5000, version)
      const {stdout, stderr, code} = await nats(line)
      expect({stderr, code}).toEqual({stderr: '', code: 0})
      expect(listSubjects(stdout)).toHaveLength(5000)
      expect(new Set(listSubjects(stdout)).size).toBe(5000)
    },
  )

  test('fails if the list is incomplete, and --limit completes it', async () => {
    const nats = await startWithSubscriptions(100_001)
    const patient = `${line} --timeout 1m`
    await nats.fails(patient, 9, 'BUSY: its list ends after 100,000 entries')
    const {stdout, code} = await nats(`${patient} --limit 200000`)
    expect([code, listSubjects(stdout).length]).toEqual([0, 100_001])
  })
})

test.each(['2.9', '2.10', 'newest'] as const)(
  'each of more than 1,024 JetStream accounts is listed once on server %s',
  async (version) => {
    const accounts = Array.from({length: 1100}, (_, i) => `A${i} { jetstream: enabled }`)
    const config = `system_account: SYS
      accounts { SYS { users: [{user: sys, password: p}] }\n${accounts.join('\n')} }`
    const {nats, httpUrl} = await startServer({version, config, jetstream: true})
    const cwd = temporaryFolder()
    const login = '--user sys --password p --timeout 1m'
    const parts = '--no-server-profiles --no-account-endpoints'
    expect(await nats(`audit gather -o all.zip ${parts} ${login}`, {cwd})).toMatchObject({code: 0})

    const sources = [
      `--accounts ${login}`,
      `--accounts --monitor ${httpUrl} --timeout 1m`,
      '--archive all.zip',
    ]
    for (const source of sources) {
      const {stdout, code} = await nats(`server request jetstream ${source}`, {cwd})
      const names = stdout.match(/"name":"A\d+"/g) ?? []
      expect([code, names.length, new Set(names).size], source).toEqual([0, 1100, 1100])
    }
  },
)

test('jetstream --leader and --stream-leader select servers', async () => {
  expect(await documents('jetstream --leader')).toHaveLength(1)
  const leaders = (await documents('jetstream --streams --stream-leader --cluster C1')).filter(
    ({data}) => streams(data),
  )
  expect(leaders).toHaveLength(1)
})

test('connections --filter-cid and --filter-empty select connections', async () => {
  const found = await documents(
    `connections --filter-cid ${cid} --filter-account APP --filter-empty`,
  )
  expect(found).toMatchObject([{server: {name: 'N1'}, data: {connections: [{cid}]}}])
})

test('profile writes a file for each server', async () => {
  const cwd = temporaryFolder()
  const {stdout, stderr, code} = await system.nats(
    'server request profile goroutine profiles --level 1',
    {cwd},
  )
  expect({stderr, code}).toEqual({stderr: '', code: 0})

  const files = readdirSync(join(cwd, 'profiles'))
  expect(files.map((file) => file.replace(/-\d{8}-\d{6}-/, ' ')).toSorted()).toEqual([
    'goroutine N1',
    'goroutine N2',
    'goroutine N3',
  ])

  for (const file of files) {
    expect(stdout).toContain(` profile written: profiles/${file}\n`)
    expect(readFileSync(join(cwd, 'profiles', file), 'utf8')).toMatch(
      /^goroutine profile: total \d+\n/,
    )
  }

  const [written] = await lines('profile cpu . --name N2 --json', cwd)
  expect(written).toEqual({
    server: 'N2',
    profile: 'cpu',
    file: expect.stringMatching(/^cpu-\d{8}-\d{6}-N2$/),
  })
})

test('kick disconnects a client, and describes it', async () => {
  const victim = await connectTo(system.servers[1]!.url.replace('://', '://app:p@'), {
    name: 'victim',
  })
  const {client_id: id} = victim.nc.info!
  const {stdout, stderr, code} = await system.nats(`server request kick ${id} N2`)
  expect(code).toBe(0)

  expect(stderr).toMatch(
    new RegExp(
      `Disconnected client ${id} from server N2: victim, user app, account APP, 127.0.0.1:\\d+\\n$`,
    ),
  )

  expect(JSON.parse(stdout)).toMatchObject({
    server: {name: 'N2'},
    cid: id,
    client: {name: 'victim', account: 'APP'},
  })

  await until(async () => {
    // `info` is undefined while the client reconnects.
    const {info} = victim.nc
    return info !== undefined && (info.client_id !== id || info.server_name !== 'N2')
  })
  await system.nats.fails(`server request kick ${id} N2`, 3, `server N2 has no client ${id}`)
  await system.nats.fails('server request kick 1 N', 3, 'there is no server with name N')

  await system.nats.fails(
    'server request kick 1 N2 --cluster C2',
    3,
    'there is no server with name N2, cluster C2',
  )
})

test('with NATS_COMPAT=go, kick prints only JSON', async () => {
  const victim = await connectTo(system.servers[1]!.url.replace('://', '://app:p@'))
  const line = `server request kick ${victim.nc.info!.client_id} N2`
  expect(await system.nats(line, {env: {NATS_COMPAT: 'go'}})).toMatchObject({code: 0, stderr: ''})
})

testRefusals('server request', [
  ['connections --filter-subject a', '--filter-subject needs --filter-account'],
  ['connections --sort size', '--sort'],
  ['connections --archive a.zip --sort cid', '--archive and --sort contradict each other'],
  ['profile stack', 'allocs'],
  ['kick abc N1', 'client: "abc" is not'],
])
