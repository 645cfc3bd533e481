import {beforeAll, expect, test} from 'vitest'
import {nats as program} from '#support/run/cli.ts'
import {type Client, connectTo, until} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'
import {startSystem} from '#support/servers/system.ts'

/** The accounts of a server. `allow` contains `allow_trace`, which servers before 2.11 reject. */
const accounts = (allow: string) => `
  accounts {
    SYS { users: [{user: sys, password: p}] }
    APP {
      jetstream: enabled
      users: [{user: app, password: p}, {user: low, password: p, permissions: {publish: {deny: ["secret.>"]}}}]
      mappings { "old.*": "new.$1" }
      exports [{stream: "news.>"}, {stream: "open.>"}, {service: "svc.>"${allow}}, {service: "closed.>"}]
    }
    OTHER {
      users: [{user: other, password: p}]
      imports [
        {stream: {account: APP, subject: "news.>"}, prefix: "from"}, {stream: {account: APP, subject: "open.>"}${allow}}
        {service: {account: APP, subject: "svc.>"}}, {service: {account: APP, subject: "closed.>"}}
      ]
    }
  }`

/**
 * N1 and N2 in a cluster, N3 behind a gateway, and N4, an old server, behind another one. N1 has a
 * leaf node.
 */
let servers: TestServer[]
/**
 * URLs by user: N1 for `app`, `low` and `other`, N4, which cannot trace, for `old`, and the leaf
 * node for `leaf`.
 */
const urls: {[user: string]: string} = {}
const as = (user: string) => program.on(() => urls[user]!)

beforeAll(async () => {
  const system = await startSystem({
    clusters: {C1: 2, C2: 1, C3: 1},
    versions: {N4: '2.10'},
    config: (name) =>
      `${name === 'N1' ? 'leafnodes { listen: "127.0.0.1:-1" }' : ''}\n${accounts(name === 'N4' ? '' : ', allow_trace: true')}`,
  })
  servers = system.servers

  const [, address] = /leafnode connections on (\S+)/.exec(servers[0]!.log())!
  const remote = `{url: "nats-leaf://app:p@${address}"}`
  const node = await startServer({name: 'LEAF', config: `leafnodes { remotes: [${remote}] }`})
  await until(() => /Leafnode connection created/.test(servers[0]!.log()))

  const [n1 = '', n2 = '', n3 = '', n4 = ''] = system.appUrl.split(',')
  for (const user of ['app', 'low', 'other']) urls[user] = n1.replace('app:', `${user}:`)
  Object.assign(urls, {old: n4, leaf: node.url})

  const listen = async (name: string, url: string, ...subjects: string[]): Promise<Client> => {
    const client = await connectTo(url, {name})
    for (const subject of subjects) client.nc.subscribe(subject, {callback: () => {}})
    await client.nc.flush()
    return client
  }

  const near = await listen('near', n1, 'all', 'new.*', 'svc.>')
  const far = await listen('far', n2, 'all', 'svc.far')
  await listen('beyond', n3, 'all')
  await listen('aged', n4, 'aged')
  await listen('edge', node.url, 'all')
  await listen('importer', urls.other!, 'from.news.>', 'open.>')
  far.nc.subscribe('shared', {queue: 'workers', callback: () => {}})
  await far.nc.flush()
  await near.createStream('ORDERS', {max_msg_size: 200})
  await near.createStream('IDLE', {retention: 'interest'})

  // Wait until the subscriptions have reached all servers.
  await until(async () => (await as('app').json('trace all')).recipients === 4)
})

const TREE = `Client "NATS CLI Version ${VERSION}" cid:N cluster:"C1" server:"N1" version:"V"
--C Client "near" cid:N subject:"all"
--> Router "N2" rid:N
    Router "N1" rid:N server:"N2" version:"V"
    --C Client "far" cid:N subject:"all"
~~> Leafnode "LEAF" lid:N
    Leafnode "N1" lid:N cluster:"LEAF" server:"LEAF" version:"V"
    --C Client "edge" cid:N subject:"all"
==> Gateway "N3" gid:N
    Gateway "N1" gid:N cluster:"C2" server:"N3" version:"V"
    --C Client "beyond" cid:N subject:"all"
`

test('shows the route through servers, gateways and leaf nodes', async () => {
  const {stdout, stderr, code} = await as('app')('trace all')
  expect({stderr, code}).toEqual({stderr: '', code: 0})

  // The order of the recipients is not fixed.
  const parts = (text: string) => text.split(/\n(?=\S)/).sort()
  const [head, tree, legend, counts] = stdout
    .replace(/id:\d+/g, (id) => id.replace(/\d+/, 'N'))
    .split('\n\n')
  expect(head).toBe('Tracing message route to subject all')
  expect(parts(tree!.replace(/version:"[\d.]+"/g, 'version:"V"'))).toEqual(parts(TREE.trimEnd()))
  expect(legend).toContain('Legend: Client: --C')
  expect(counts).toBe('Egress Count:')
  expect(stdout).toMatch(/Client: 4\n/)
})

test('shows the route of a message, and exits with 7 without recipients', async () => {
  const long = 'x'.repeat(300)
  const cases: [user: string, line: string, code: number, shown: string][] = [
    ['app', 'shared', 0, '    --C Client "far" cid:N subject:"shared" queue:"workers"'],
    ['app', 'old.x', 0, '    Mapping subject:"new.x"\n--C Client "near" cid:N subject:"new.*"'],
    ['app', 'open.x', 0, 'Stream Export account:"OTHER" subject:"open.x"\n--C Client "importer"'],
    ['app', 'news.x', 0, '--X Not traced in account OTHER: its import has no allow_trace'],
    ['other', 'svc.far', 0, '    --C Client "far" cid:N subject:"svc.far"'],
    [
      'other',
      'closed.x',
      0,
      '--X Not traced in account APP: it has no subscribers, or the export has no allow_trace',
    ],
    [
      'app',
      'aged',
      0,
      '--X Gateway "N4" gid:N: Not delivered because remote does not support message tracing',
    ],
    ['app', 'orders.x 1GB', 0, '--J JetStream action:"stored" stream:"ORDERS" subject:"orders.x"'],
    ['app', `orders.x ${long}`, 7, '--X JetStream stream:"ORDERS": maximum payload exceeded'],
    ['app', 'idle.x', 7, '--X JetStream stream:"IDLE": not stored, as no consumer is interested'],
    ['app', 'nobody', 7, '--X No active interest'],
    ['low', 'secret.x', 4, '--X Permissions Violation for Publish to "secret.x"'],
  ]

  for (const user of new Set(cases.map(([user]) => user))) {
    const own = cases.filter((row) => row[0] === user)
    const results = await as(user).each(own.map(([, line]) => `trace ${line}`))
    for (const [i, [, line, code, shown]] of own.entries()) {
      const {stdout, stderr} = results[i]!
      expect({
        line,
        code: results[i]!.code,
        stdout: stdout.replace(/id:\d+/g, (id) => id.replace(/\d+/, 'N')),
      }).toEqual({
        line,
        code,
        stdout: expect.stringContaining(shown),
      })
      expect(stderr).toMatch(
        {0: /^$/, 4: /not permitted to publish/, 7: /the message would have no recipients/}[code]!,
      )
    }
  }
})

test('delivers the message unchanged, only with --deliver', async () => {
  const client = await connectTo(urls.app!)
  const inbox = await client.listen('box')
  const trace = (line: string) => as('app').json(`trace box '{{.Count}} 1GB' -H A:1 ${line}`)
  expect(await trace('')).toMatchObject({delivered: false, recipients: 1})
  expect(await trace('--deliver')).toMatchObject({delivered: true, recipients: 1})
  await client.publish({subject: 'box', data: 'last'})

  const [message, last] = await inbox.until(2)
  expect([message!.string(), message!.headers!.get('A'), last!.string()]).toEqual([
    '{{.Count}} 1GB',
    '1',
    'last',
  ])
})

test('sends nothing through an old server, which would deliver it', async () => {
  const client = await connectTo(urls.old!)
  const inbox = await client.listen('quiet')
  await as('old').fails('trace quiet', 1, 'the server, version 2.10')
  await client.nc.flush()
  expect(inbox.messages).toEqual([])

  await as('app').fails(
    'trace a -H Nats-Trace-Dest:x',
    2,
    'the header Nats-Trace-Dest is reserved for the trace',
  )
})

test('shows which server did not answer', async () => {
  await servers[1]!.freeze()
  const {stdout, code} = await as('app')('trace all --timeout 1s --timestamp')
  servers[1]!.thaw()
  expect(code).toBe(0)
  expect(stdout).toMatch(/^\[0s\] Client "NATS CLI/m)
  expect(stdout).toMatch(/--> Router "N2" rid:\d+\n {4}--X This server did not answer/)
})
