import {createServer, type RequestListener} from 'node:http'
import type {AddressInfo} from 'node:net'
import {beforeAll, describe, expect, test} from 'vitest'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {atEnd} from '#support/lifetime.ts'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {connectClients} from '#support/servers/raw.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import {ACCOUNTS, type System, startSystem} from '#support/servers/system.ts'

// A command that opened a NATS connection would fail.
const nats = program.on(() => NOWHERE)
const REFUSING = NOWHERE.replace(/^\w+:/, 'http:')

/** Fields that change between two requests, or with the connection of the command itself. */
const CHANGING =
  /^(now|ts|time|seq|flags|uptime|idle|rtt|active|last_activity|cpu|mem|(total_)?connections|subscriptions|http_req_stats|(in|out)_.*|pending.*|api|api_total|bytes|sent|received)$/
const stable = (json: string) =>
  JSON.parse(json, (field, value) => {
    if (CHANGING.test(field)) return undefined
    return field === 'subscriptions_list' ? value.toSorted() : value
  })

/** Compares the JSON of a command through the system account and through monitoring ports. */
async function expectSame(system: typeof nats, addresses: string, command: string) {
  const [live, monitored] = await Promise.all([
    system(`${command} --json`),
    nats(`${command} --json --monitor ${addresses}`),
  ])
  expect([monitored.stderr, monitored.code]).toEqual([live.stderr, live.code])
  expect(stable(monitored.stdout)).toEqual(stable(live.stdout))
}

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  atEnd(() => void server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

testRefusals('server', [
  ['list --monitor nats://127.0.0.1:1', 'is not the address of a monitoring port'],
  [`list --monitor ${REFUSING},`, 'is not the address of a monitoring port'],
  [`list --monitor ${REFUSING} --archive a.zip`, '--archive and --monitor contradict'],
  [`stream-check --monitor ${REFUSING} --stdin`, '--stdin and --monitor contradict'],
  [`request profile heap --monitor ${REFUSING}`, 'the monitoring port has no profiles'],
  [
    `report connections --account A --subject a --monitor ${REFUSING}`,
    'cannot select connections by subject',
  ],
])

describe.each(['2.9', '2.10', 'newest'] as const)('a server of version %s', (version) => {
  let system: typeof nats
  let address: string

  beforeAll(async () => {
    const server = await startServer({version, jetstream: true, config: ACCOUNTS})
    const as = (user: string) => server.url.replace('://', `://${user}:p@`)
    system = program.on(() => as('sys'))
    address = `${server.httpUrl}`

    const app = await connectTo(as('app'))
    await app.createStream('ORDERS')
    await program.on(() => as('app'))('consumer add ORDERS NEW --pull --defaults')
    app.nc.subscribe('greetings')
  })

  test.each([
    'server info',
    'server doctor',
    'server report health',
    'server report jetstream --account APP --leaders',
    'server report connections --username app',
    'server request jetstream --all',
    'server request leafnodes',
    'server consumer-check --health',
  ])('%s equals that of the system account', (command) => expectSame(system, address, command))

  test('top shows its connections', async () => {
    const {connections} = await nats.json(`top --subs --max-refresh 1 --monitor ${address}`)
    expect(JSON.stringify(connections)).toContain('"greetings"')
  })
})

describe('two clusters', () => {
  let system: System
  let all: string[]
  const address = (name: string) => all[Number(name.slice(1)) - 1]

  beforeAll(async () => {
    system = await startSystem({clusters: {C1: 3, C2: 1}})
    all = system.servers.map(({httpUrl}) => `${httpUrl}`)
    await (await connectTo(system.appUrl)).createStream('ORDERS', {num_replicas: 3})
    await until(async () => (await system.nats('server doctor')).code === 0)
  })

  test.each([
    'server info N2',
    'server doctor',
    'server report jetstream',
    'server report health --cluster C1',
    'server report health --tags az:N4',
    'server report routes --host N1',
    'server report gateways',
    'server stream-check',
  ])('%s equals that of the system account', (command) =>
    expectSame(system.nats, all.join(), command),
  )

  test('server list equals that of the system account', async () => {
    const columns = ['Name', 'Cluster', 'Host', 'Version', 'JS', 'Routes', 'GWs', 'Cores', 'Slow']
    const read = ({stdout}: {stdout: string}) => {
      const rows = stdout.split('\n').map((line) => line.split(','))
      return rows.map((row) => row.filter((_, i) => columns.includes(`${rows[0]?.[i]}`)))
    }

    const flags = [...all, all[0]].map((url) => `--monitor ${url}`).join(' ')
    const monitored = await nats(`server list --csv --sort name ${flags}`)
    expect(monitored).toMatchObject({stderr: '', code: 0})
    expect(read(monitored)).toEqual(read(await system.nats('server list --csv --sort name')))
  })

  test('names servers without an address, and does not contact them', async () => {
    const requests = async () =>
      (await system.nats.json('server info N2')).http_req_stats['/varz'] as number
    const before = await requests()

    const {stderr, code} = await nats(`server list --monitor ${address('N1')}`)
    expect(stderr).toContain('not checked: N2, N3, servers of cluster C2;')
    expect(code).toBe(0)
    expect(await requests()).toBe(before)

    await nats.fails(
      `server info N2 --monitor ${address('N1')}`,
      3,
      'none of the --monitor addresses belongs to a server',
    )
    await nats.fails(
      `server info --monitor ${all.join()}`,
      2,
      '--monitor lists several servers, but this command shows only one',
    )
    expect(await nats(`server list 2 --monitor ${address('N1')}`)).toMatchObject({code: 9})
  })

  test.each(['N1', 'N2', 'N3'])('with only %s, others are neither down nor well', async (name) => {
    const flag = `--monitor ${address(name)}`
    const doctor = await nats(`server doctor ${flag}`)
    expect(doctor.stdout).toMatch(/^NOT CHECKED\n {2}N\d\n {2}N\d\n/)
    expect(doctor.stdout).toMatch(/0 critical, 0 warnings in 1 server.*the rest was not checked/)
    expect(doctor.code).toBe(1)

    const check = await nats(`server stream-check --json ${flag}`)
    expect(JSON.parse(check.stdout)).toMatchObject(Array(3).fill({status: 'NOT CHECKED'}))
    expect(check.code).toBe(9)
    expect(await nats(`server report jetstream ${flag}`)).toMatchObject({
      stderr: expect.not.stringContaining('WARNING'),
      code: 0,
    })
  })

  test('an address that fails is named', async () => {
    const flag = `--monitor ${address('N1')},${address('N2')},${REFUSING}`
    const list = await nats(`server list ${flag}`)
    expect(list.stdout).toContain('N2')
    expect(list.stderr).toContain(`${REFUSING}: it refused the connection`)
    expect(list.code).toBe(9)

    const doctor = await nats(`server doctor --json ${flag}`)
    expect(JSON.parse(doctor.stdout).findings).toMatchObject([
      {check: 'servers', object: REFUSING, command: `nats server list ${flag}`},
    ])
    expect(doctor.code).toBe(2)
  })

  test('the error without a system account names the flag', () =>
    system.app.fails('server list', 4, '--monitor URL'))

  test('the 503 of an unhealthy server is an answer', async () => {
    await Promise.all(system.servers.map((server) => server.kill()))
    await system.servers[0]?.restart()

    const {stdout, code} = await nats(`server report health --json --monitor ${address('N1')}`)
    expect(JSON.parse(stdout)).toMatchObject([{server: 'N1', status_code: 503}])
    expect(code).toBe(0)
  })
})

test('reads all pages of a long list', async () => {
  const {url, httpUrl} = await startServer()
  await connectClients(url, 1100)

  const {stdout} = await nats(`server request connections --monitor ${httpUrl}`)
  const pages = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line).data)
  expect(pages).toMatchObject([{offset: 0}, {offset: 1024}])
  expect(pages.flatMap((page) => page.connections)).toHaveLength(1100)
})

test('verifies the certificate of an HTTPS port with a base path', async () => {
  const authority = await certificateAuthority()
  const [port] = await freePorts(1)
  const tls = tlsConfig(await authority.issue('server'))
  const config = `${tls}\nhttps: "127.0.0.1:${port}"\nhttp_base_path: /nats`
  const {name} = await startServer({config})

  const command = `server info --monitor https://127.0.0.1:${port}/nats/`
  expect(await nats.json(`${command} --tlsca ${authority.ca}`)).toMatchObject({server_name: name})
  await nats.fails(command, 5, '--tlsca')
})

describe('an address that is no monitoring port', () => {
  test('is not followed to another', async () => {
    let requests = 0
    const location = await serve((_, response) => response.end(String(++requests)))
    const url = await serve((_, response) => response.writeHead(302, {location}).end())
    await nats.fails(`server list --monitor ${url}`, 1, 'is a redirect (HTTP 302)')
    expect(requests).toBe(0)
  })

  test.each(['{}', '<html>', 'null'])('answers %s', async (body) => {
    const url = await serve((_, response) => response.end(body))
    await nats.fails(`server list --monitor ${url}`, 1, 'is not a monitoring page')
  })

  test('does not finish its answer', async () => {
    const url = await serve((_, response) => response.write('{'))
    const flags = `--monitor ${url.replace('://', '://me:secret@')} --timeout 200ms`
    await nats.fails(`server list ${flags}`, 6, `${url}: it did not answer within 200ms`)
  })

  test('answers without end', async () => {
    const chunk = Buffer.alloc(2 ** 20)
    const url = await serve((_, response) => {
      response.on('drain', () => response.write(chunk)).write(chunk)
    })
    await nats.fails(`server list --monitor ${url} --timeout 1m`, 1, 'is larger than 256 MiB')
  })
})
