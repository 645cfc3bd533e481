import {randomBytes} from 'node:crypto'
import {gzipSync} from 'node:zlib'
import {headers} from '@nats-io/nats-core'
import {beforeAll, describe, expect, test} from 'vitest'
import {LiveServers} from '#core/system-api/live.ts'
import {collectAnswers} from '#core/system-api/servers.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {nats as program} from '#support/run/cli.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'
import type {Connz, Jsz} from '#topics/server/answers.ts'

const NAMES = ['A', 'B', 'C', 'D', 'E', 'F']
const CONFIG = `
  max_payload: 32768
  system_account: SYS
  accounts {
    SYS {users: [
      {user: sys, password: p}
      {user: ping, password: p, permissions: {publish: ["$SYS.REQ.SERVER.PING", "$SYS.REQ.SERVER.PING.*"]}}
    ]}
    ${NAMES.map((name) => `${name} {jetstream: enabled, users: [{user: ${name}, password: p}]}`).join('\n')}
  }`
const TOO_LARGE = 'shop: its answer did not arrive, and may be too large for a leaf node connection'

const as = (user: string, {url}: {url: string}) => url.replace('://', `://${user}:p@`)
/** Text that takes this many bytes when it is compressed. */
const noise = (bytes: number) => randomBytes(bytes).toString('hex')

/** A current hub, which closes the connection if its leaf node sends too large a message. */
async function startHubAndShop(version?: ServerVersion) {
  const [port] = await freePorts(1)
  const hub = await startServer({name: 'hub', config: `${CONFIG}\nleafnodes {port: ${port}}`})
  const shop = await startServer({
    name: 'shop',
    version,
    jetstream: true,
    config: `${CONFIG}
      jetstream {domain: shop}
      leafnodes {remotes: [{url: "nats://sys:p@127.0.0.1:${port}", account: SYS}]}`,
  })
  const nats = program.on(() => as('sys', hub))
  const waitForShop = () => until(async () => (await nats('server list')).stdout.includes('shop'))
  await waitForShop()

  const fill = async (account: string, consumers: number, subscriptions: number) => {
    const {nc, api, createStream} = await connectTo(as(account, shop), {name: 'till'})
    await createStream('JOBS', {storage: 'memory'})
    for (let i = 0; i < subscriptions; i++) nc.subscribe(noise(22))
    for (let i = 0; i < consumers; i++) {
      const config = {durable_name: `C${i}`, description: noise(100), ack_policy: 'explicit'}
      await api(`CONSUMER.CREATE.JOBS.${config.durable_name}`, {stream_name: 'JOBS', config})
    }
    await nc.flush()
  }
  const countCuts = () => hub.log().match(/connection closed: Maximum/g)?.length ?? 0
  return {hub, shop, nats, fill, countCuts, waitForShop}
}

describe.each(['2.9', '2.10', 'newest'] as const)('a leaf node of version %s', (version) => {
  let system: Awaited<ReturnType<typeof startHubAndShop>>
  // One account only fits if it is compressed, and all together only in parts.
  beforeAll(async () => {
    system = await startHubAndShop(version)
    for (const name of NAMES) await system.fill(name, 60, 300)
  })

  test.each([
    'server doctor --check servers',
    'server report jetstream',
    'server report connections --json',
    'server report accounts --json',
    'server stream-check',
    'server consumer-check',
    'top shop --subs --json',
    'audit gather --no-server-profiles --subsz-page-size 200',
  ])('stays connected during %s', async (line) => {
    expect(await system.nats(line, {cwd: temporaryFolder()})).toMatchObject({code: 0})
    expect(system.countCuts()).toBe(0)
  })

  test('has all details in one response, with no further permission', async () => {
    const nats = program.on(() => as('ping', system.hub))
    const request = async (words: string) =>
      JSON.parse((await nats(`server request ${words} --name shop`)).stdout).data

    const {account_details: accounts}: Jsz = await request('jetstream --all')
    expect(
      accounts?.map(({id, stream_detail}) => [id, stream_detail?.[0]?.consumer_detail?.length]),
    ).toEqual(NAMES.map((name) => [name, 60]))

    for (const sort of ['cid', 'subs']) {
      const {connections}: Connz = await request(`connections --subscriptions --sort ${sort}`)
      const counts = connections
        .filter(({name}) => name === 'till')
        .map((one) => (one.subscriptions_list ?? one.subscriptions_list_detail)?.length)
      expect(counts).toEqual(NAMES.map(() => 301))
    }
    expect(system.countCuts()).toBe(0)
  })

  test('answers an ordinary user, and --trace shows the text', async () => {
    const nats = program.on(() => as('A', system.shop))
    const {stdout, stderr} = await nats('account report connections --json --trace')
    expect(stdout.match(/"[0-9a-f]{44}"/g)).toHaveLength(300)
    expect(stderr).toMatch(/Content-Encoding: gzip\n.*\{\s*"(server|data)"/)
  })
})

describe('a response that cannot be split', () => {
  test('is not checked by the doctor, who does not call its server down', async () => {
    const {nats, fill, countCuts} = await startHubAndShop()
    await fill('A', 400, 0)
    const {stdout, code} = await nats('server doctor --timeout 2s --json --check servers')
    expect(JSON.parse(stdout)).toMatchObject({
      findings: [],
      not_checked: [expect.stringContaining(TOO_LARGE)],
    })
    expect([code, countCuts()]).toEqual([1, 1])
  })

  test.each([
    ['connections --subscriptions', 6],
    ['subscriptions --detail', 9],
  ])('is named as the cause by server request %s', async (words, code) => {
    const {nats, fill, countCuts} = await startHubAndShop()
    await fill('A', 0, 2000)
    await nats.fails(`server request ${words} --name shop --timeout 2s`, code, TOO_LARGE)
    expect(countCuts()).toBe(1)
  })

  test('is requested once by audit gather', async () => {
    const {nats, fill, countCuts} = await startHubAndShop()
    await fill('A', 0, 2000)
    const line = 'audit gather --no-server-profiles --subsz-page-size 200 --timeout 3s'
    expect((await nats(line, {cwd: temporaryFolder()})).stderr).toContain('may be too large')
    expect(countCuts()).toBe(1)
  })

  test('is requested once by a screen that refreshes', async () => {
    const {hub, fill, countCuts, waitForShop} = await startHubAndShop()
    await fill('A', 0, 2000)
    const servers = new LiveServers(await connectAsCommand(as('sys', hub)), 2000)
    for (let i = 0; i < 2; i++) {
      await waitForShop()
      const {faults} = await collectAnswers(servers, {
        kind: 'CONNZ',
        options: {subscriptions: true},
      })
      expect(faults).toMatchObject([{server: 'shop'}])
    }
    expect(countCuts()).toBe(1)
  })
})

test.each([
  ['not valid gzip', Buffer.from('{}')],
  ['larger than 256 MiB', Buffer.concat(Array(257).fill(gzipSync(Buffer.alloc(2 ** 20))))],
])('refuses a response that is %s', async (problem, body) => {
  const {url, nats} = await startServer()
  const {nc} = await connectTo(url)
  const encoding = headers()
  encoding.set('Content-Encoding', 'gzip')
  nc.subscribe('$SYS.REQ.SERVER.PING.ROUTEZ', {
    callback: (_, message) => void message.respond(body, {headers: encoding}),
  })
  await nats.fails('server request routes', 1, `its answer is ${problem}`)
})

test('an ordinary user gets all pages of connections', async () => {
  const {url, nats} = await startServer()
  for (let i = 0; i < 1030; i++) await connectTo(url)
  expect(await nats.json('server report connections')).toHaveLength(1031)
})
