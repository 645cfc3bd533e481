import {afterAll, beforeAll, describe, expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {connectClients} from '#support/servers/raw.ts'
import {type System, startSystem} from '#support/servers/system.ts'

let system: System

beforeAll(async () => {
  system = await startSystem({clusters: {C1: 3, C2: 1}, versions: {N4: '2.9'}})
  const client = await connectTo(system.appUrl)
  const placement = {tags: ['az:n1']}
  await client.createStream('PLAIN', {subjects: ['plain'], placement})
  await client.createStream('TTL', {subjects: ['ttl'], allow_msg_ttl: true, placement})
  await client.store([{subject: 'plain', body: 'hello'}])
})

/** Runs a report as a user of the system account. */
const report = (words: string) => system.nats(`server report ${words}`)
const json = (words: string) => system.nats.json(`server report ${words}`)

describe('connections', () => {
  beforeAll(async () => {
    await connectClients(system.servers[0]!.url, 1100)
    const busy = await connectTo(system.servers[1]!.url.replace('://', '://app:p@'), {
      name: 'busy, "very"',
    })
    for (const subject of ['a', 'b', 'c']) busy.nc.subscribe(subject)
  })

  test('totals include connections beyond --top', async () => {
    const {stdout, code} = await report('connections --account APP --top 2 -R')
    expect(code).toBe(0)
    expect(stdout).toMatch(/Top 2 Connections out of 1,1\d\d by subs/)
    expect(stdout).toMatch(
      /CID .* Name .* Server .* Cluster .* IP .* Account .* Uptime .* In Msgs .* Subs /,
    )
    expect(stdout.split('\n').find((line) => line.includes('APP'))).toMatch(
      / busy, "very" .* N2 .* 3 /,
    )
    expect(stdout).toMatch(/Totals for 1,1\d\d connections/)
    expect(stdout).toMatch(/ N1 .* C1 .* 1,10\d /)
  })

  test('CSV has all connections', async () => {
    const {stdout} = await report('connections --account APP --csv')
    const lines = stdout.trimEnd().split('\n')
    expect(lines[0]).toBe(
      'cid,name,server,cluster,address,account,uptime,in_msgs,out_msgs,in_bytes,out_bytes,subscriptions,reason',
    )
    expect(lines.length).toBeGreaterThan(1100)
    expect(lines.at(-1)).toMatch(/^\d+,"busy, ""very""",N2,C1,127.0.0.1:\d+,APP,\d+,0,0,0,0,3,$/)
  })

  test('are selected by an expression', async () => {
    const filter = '(name == "c1050" or conns.subscriptions == 3) and server.cluster == "C1"'
    const found = await system.nats.json(['server', 'report', 'connections', '--filter', filter])
    expect(found).toMatchObject([
      {name: 'c1050', account: 'APP', subscriptions_list: ['crowd.1050'], server: {name: 'N1'}},
      {name: 'busy, "very"', server: {name: 'N2'}},
    ])
  })

  test('are not selected by a field that none of them has', async () => {
    await system.nats.fails(
      'server report connections --filter in_mgs!=0',
      2,
      'no connection has the field in_mgs',
    )
  })

  test('include closed ones', async () => {
    await report('cpu')
    const closed: {reason: string}[] = await json('connections --closed-reason "client CLOSED"')
    expect(new Set(closed.map(({reason}) => reason))).toEqual(new Set(['Client Closed']))
  })

  test('are visible to their account', async () => {
    expect(await system.app.json('account report connections --subject crowd.7')).toMatchObject([
      {name: 'c7'},
    ])
    const {stdout} = await system.app('account report statistics')
    expect(stdout).toMatch(/Server Statistics/)
    // The Go client shows the host, too.
    expect(stdout).toMatch(/ 127\.0\.0\.1 .* C1 .* 2\.15\.\d+ .* az:n1 .* 1,10\d /)
  })

  test('are counted for each account', async () => {
    const {stdout} = await report('accounts --sort conns')
    expect(stdout).toMatch(/ 2 Accounts Overview .* SYS .* APP +│ +1,1\d\d /s)
    expect((await report('accounts APP --top 1')).stdout).toMatch(
      /Top 1 Connections out of 1,1\d\d by subs/,
    )

    for (const {server, connection_info} of await json('accounts')) {
      const ids = connection_info.map(({server}: {server: {id: string}}) => server.id)
      expect(server.map(({id}: {id: string}) => id)).toEqual([...new Set(ids)])
    }
  })
})

test('reports accounts without connections of an old server', async () => {
  const accounts = await json('accounts --all --host N4')
  expect(accounts).toContainEqual(
    expect.objectContaining({account: '$G', connections: 0, connection_info: []}),
  )
})

test('reports memory as bars in ascending order', async () => {
  const {stdout} = await report('mem')
  expect(stdout).toMatch(/^Memory Usage\n\n( {2}N\d: █+ \(\d+ MiB\)\n){4}$/)
  expect(stdout).toMatch(/█{30} \(\d+ MiB\)\n$/)
  const usage = Object.values<number>(await json('mem --top 3'))
  expect(usage).toHaveLength(3)
  expect(usage).toEqual(usage.toSorted((a, b) => a - b))
})

test('reports health problems', async () => {
  expect((await report('health --server-only')).stdout).toMatch(/│ +4 +│ +2 +│ +│ ok: 4 \/ err: 0 /)
  const {stdout} = await report('health --account APP --stream NOPE --host N1')
  expect(stdout).toMatch(/ N1 .* error \(404\) .*\n.* STREAM .* JetStream stream "NOPE" not found /)
})

test('reports routes and gateways', async () => {
  const routes: {server: string; name: string; uptime: number}[] = await json('routes')
  const pairs = new Set(routes.map(({server, name}) => `${server}${name}`))
  expect([...pairs].toSorted()).toEqual(['N1N2', 'N1N3', 'N2N1', 'N2N3', 'N3N1', 'N3N2'])
  expect(routes.filter(({uptime}) => !(uptime > 0))).toEqual([])

  const gateways = await json('gateways')
  for (const server of ['N1', 'N2', 'N3']) {
    expect(gateways).toContainEqual(
      expect.objectContaining({
        server,
        name: 'C1',
        kind: 'Outbound',
        connection: expect.stringMatching(/^C2 127/),
      }),
    )
  }

  expect((await report('gateways --filter-name C1')).stdout).toMatch(
    /│ N4 +│ C2 +│ \d+ +│ Inbound +│ C1 127/,
  )

  // Servers without gateways are only in the table.
  expect((await report('gateways --filter-name NONE')).stdout).toMatch(/│ N4 +│ C2 +│/)
  expect(await json('gateways --filter-name NONE')).toEqual([])
  expect((await report('gateways --filter-name NONE --csv')).stdout).toMatch(/^server,.*\n$/)
})

test('reports assets that older servers do not support', async () => {
  const {stdout, stderr, code} = await report('downgrade 0')
  expect(stdout).toMatch(/ APP +│ TTL +│ +│ +1 /)
  expect(stdout).not.toContain('PLAIN')
  expect(stderr).toContain('nats: error: 1 asset cannot run at API level 0')
  expect(code).toBe(10)
  const inGoMode = {env: {NATS_COMPAT: 'go'}}
  expect((await system.nats('server report downgrade 0 --json', inGoMode)).stderr).toBe('')
  expect(await json('downgrade 1')).toEqual({api: 1, assets: [], streams: [], consumers: []})
})

test.each(['connections', 'routes', 'jetstream'])('%s fit the terminal', async (kind) => {
  const {stdout} = await system.nats.shownInTerminal(`server report ${kind} --top 5`, {cols: 80})
  expect(stdout).toContain('╭')
  expect(stdout.split(/\r?\n/).filter((line) => line.length > 80)).toEqual([])
})

describe('--watch', () => {
  test('repeats until it is interrupted', async () => {
    const running = system.nats.start('server report cpu --watch 0.1')
    await running.waitFor('stdout', /(CPU Usage.*){3}/s)
    running.kill('SIGINT')
    expect(await running.done).toMatchObject({code: 0, stderr: ''})
  })

  test('fails if the first round fails', async () => {
    await system.app.fails(
      'server report cpu --watch 1',
      4,
      'this command needs a system account user',
    )
  })
})

describe('jetstream', () => {
  test('marks the leader with a star', async () => {
    const {stdout, stderr} = await report('jetstream --leaders --account APP')
    expect(stderr).toBe('')
    const [, leader] = /│ (N\d)\* +│ C1 /.exec(stdout)!
    expect(stdout).toMatch(new RegExp(`Lead cluster: C1 .* ${leader} +│ \\w+ +│ yes `, 's'))
    expect(stdout).toMatch(/ N1\*? +│ C1 +│ +2 +│ +0 +│ +1 /)
    expect(stdout).toMatch(/Stream Leaders .* N1 +│ C1 +│ +2 /s)
  })

  describe('with a server that hangs', () => {
    beforeAll(() => system.servers[2]!.freeze())
    afterAll(() => system.servers[2]!.thaw())

    test('warns about the quorum, and names missing servers', async () => {
      const url = system.servers[0]!.url.replace('://', '://sys:p@')
      const {stdout, stderr, code} = await system.nats(
        `server report jetstream -s ${url} --timeout 3s`,
      )
      expect(stdout).toMatch(/ N1\*? +│ C1 .* N2\*? +│ C1 /s)
      expect(stderr).toMatch(
        /WARNING: the JetStream meta group .*needs 2 of its 3 servers to work: 2 answered/,
      )
      expect(stderr).toMatch(/nats: error: \d servers? not included: /)
      expect(code).toBe(9)
    })
  })
})
