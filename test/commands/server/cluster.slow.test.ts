import {beforeAll, describe, expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {findMetaLeader, type System, startSystem, stopAndAnnounce} from '#support/servers/system.ts'

// The tests share a system, and damage it more and more from top to bottom.

let system: System

/** The JSZ responses of the three servers. */
async function answersTo(options: object): Promise<string[]> {
  const {nc, listen} = await connectTo(system.url)
  const inbox = await listen('answers')
  nc.publish('$SYS.REQ.SERVER.PING.JSZ', JSON.stringify(options), {reply: 'answers'})
  return (await inbox.until(3)).map((answer) => answer.string())
}

beforeAll(async () => {
  system = await startSystem({config: (name) => `server_name: ${name}`})
  const client = await connectTo(system.appUrl)
  await client.createStream('ORDERS', {num_replicas: 3})
  await client.createStream('EVENTS', {num_replicas: 3})
  const config = {durable_name: 'WORK', ack_policy: 'explicit', num_replicas: 3}
  await client.api('CONSUMER.CREATE.ORDERS.WORK', {stream_name: 'ORDERS', config})
  await client.storeNumbers('orders.new', 5)
})

describe('server stream-check and consumer-check', () => {
  const check = (line: string, stdin?: string) => system.nats(`server ${line}`, {stdin})
  /** Name, server and status of each row of CSV. */
  const rows = (csv: string) => {
    const cellsOf = (line: string) =>
      [...line.matchAll(/("[^"]*"|[^,]*)(?:,|$)/g)].map(([, cell]) => cell!)
    const [head, ...lines] = csv.trim().split('\n').map(cellsOf)
    const node = head!.indexOf('Node')
    const status = head!.indexOf('Status')
    return lines.map((cells) => [cells[0], cells[node]!.replace('*', ''), cells[status]])
  }

  const inSync = (name: string) => ['N1', 'N2', 'N3'].map((server) => [name, server, 'IN SYNC'])

  /** The responses of the servers, and the same with one message less on N3. */
  let answers: string
  let altered: string

  test('confirm that replicas are in sync', async () => {
    await until(async () => (await check('stream-check')).code === 0)
    const {stdout, code} = await check('stream-check --csv --health')
    expect(code).toBe(0)
    expect(rows(stdout)).toEqual([...inSync('EVENTS'), ...inSync('ORDERS')])
    expect(stdout).toMatch(
      /^ORDERS,S-R3F-\w+,APP,APP,N\d\*,5,\d+,1,0,1,1,5,IN SYNC,N\d,"N\d\(current=.*\)",ok$/m,
    )

    const consumers = await check('consumer-check --csv')
    expect(consumers.code).toBe(0)
    expect(rows(consumers.stdout)).toEqual(inSync('WORK'))
  })

  test('read recorded responses, and report differences', async () => {
    const recorded = await answersTo({
      accounts: true,
      streams: true,
      consumer: true,
      config: true,
      raft: true,
    })
    answers = recorded.join('\n')

    const behind = (text: string) =>
      text
        .replaceAll('"last_seq":5', '"last_seq":4')
        .replace('"ack_floor":{', '"ack_floor":{"stream_seq":1},"x":{')
    altered = recorded
      .map((text) => (text.includes('"name":"N3","host"') ? behind(text) : text))
      .join('\n')

    expect(await check('stream-check --stdin', answers)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('│ IN SYNC'),
    })
    expect((await check('stream-check --stdin --csv', answers)).code).toBe(0)

    const table = await check('stream-check --stdin', altered)
    expect(table).toMatchObject({
      code: 10,
      stdout: expect.stringMatching(/^Servers: 3\nStreams: 2\n╭/),
    })

    // N3 may be the leader. CSV has no differences.
    expect(table.stdout).toMatch(/│ +[45] \([-+]\d+%\) │ UNSYNCED: Last/)
    expect(table.stderr).toContain('nats: error: 1 of 2 are out of sync')
    expect(await check('stream-check --stdin --csv', altered)).toMatchObject({
      code: 10,
      stdout: expect.stringMatching(/,[45],UNSYNCED: Last/),
    })
    expect((await check('consumer-check --stdin --csv', altered)).stdout).toContain(
      'UNSYNCED: ACK Floor (S)',
    )

    const consumers = await check('consumer-check --stdin', altered)
    expect(consumers.stdout).toMatch(/^Servers: 3\nConsumers: 1\n[\s\S]*│ [01] \([-+]100%\) \| 0 /)
  })

  test('select streams, consumers and groups', async () => {
    const shown = async (line: string) =>
      rows((await check(`${line} --stdin --csv`, altered)).stdout)
    const [group] = /S-R3F-\w+/.exec(
      (await check('stream-check --stdin --csv --stream EVENTS', altered)).stdout,
    )!
    expect(await shown('stream-check --stream EVENTS')).toEqual(inSync('EVENTS'))
    expect(await shown(`stream-check --raft-group ${group}`)).toEqual(inSync('EVENTS'))

    expect((await shown('stream-check --unsynced')).map(([name]) => name)).toEqual([
      'ORDERS',
      'ORDERS',
      'ORDERS',
    ])
    expect(await shown('stream-check --stream EVENT')).toEqual([])
    expect(await shown('consumer-check --stream EVENTS')).toEqual([])
    expect(await shown('consumer-check --consumer WOR')).toEqual([])
    expect(await shown('consumer-check --consumer WORK --stream ORDERS')).toHaveLength(3)
  })

  test('report missing responses', async () => {
    const {stdout} = await system.nats.fails(
      'server stream-check --stdin --expected 4',
      9,
      '3 of 4 servers answered',
      {
        stdin: answers,
      },
    )
    expect(stdout).toMatch(/^Servers: 3\nWarning: expected 4 responses got 3\nStreams: 2\n/)
    await system.nats.fails('server stream-check --stdin', 1, 'stdin has no responses', {stdin: ''})
  })
})

test('server account info', async () => {
  const {stdout, stderr, code} = await system.nats('server account info APP')
  expect({code, stderr}).toEqual({code: 0, stderr: ''})
  expect(stdout).toMatch(
    /^Account information for account APP\n\nDetails:\n\n +Complete: true\n +Expired: false\n/,
  )
  expect(stdout).toContain(
    ' from subject $SYS.REQ.ACCOUNT.APP.CONNZ in account SYS\n            Type: service\n',
  )
  expect(stdout).toContain(' Subject: $JS.API.> in account SYS\n')
  expect((await system.nats('server account info SYS')).stdout).toMatch(
    /\n\nExports:\n\n +Subject: .*\n +Type: service\n +Tokens Required: false\n +Response Type: \w+\n/,
  )
  expect(await system.nats.json('server account info APP --host N2')).toMatchObject({
    account_name: 'APP',
    complete: true,
  })
  await system.nats.fails('server account info NOPE', 3, 'account NOPE does not exist')
  await system.app.fails('server account info APP', 4, 'this command needs a system account user')
})

test('server config reload', async () => {
  await system.nats.fails('server config reload N2', 2, 'pass --force to skip the confirmation')
  const {stdout, stderr, code} = await system.nats('server config reload N2 --force')
  expect({code, stderr}).toEqual({code: 0, stderr: ''})
  const [, id] = /^Server information for N2 \((N[A-Z2-7]{55})\)\n/.exec(stdout)!
  const before = (await system.nats.json(`server config reload ${id} --force`)).config_load_time
  expect(
    (await system.nats.json(`server config reload ${id} --force`)).config_load_time > before,
  ).toBe(true)
  await system.nats.fails('server config reload N', 3, 'there is no server with name N')
})

describe('server cluster', () => {
  test('step-down elects another leader', async () => {
    const {name: old} = await findMetaLeader(system)
    const {stdout, stderr, code} = await system.nats('server cluster step-down')
    expect({stdout, code}).toEqual({stdout: '', code: 0})
    expect(stderr).toContain(` Requesting leader step down of "${old}" in a 3 peer RAFT group\n`)

    const [, leader] = / New leader elected "(N\d)"\n/.exec(stderr)!
    expect(leader).not.toBe(old)
    const json = await system.nats.json(`server cluster step-down --host ${old}`)
    expect(json).toEqual({cluster: 'C1', previous: leader, leader: old})

    await system.nats.fails(
      'server cluster step-down --cluster NOPE',
      1,
      'no replacement peer connected',
    )
  })

  test('refuses unknown JetStream domains, and other API prefixes', async () => {
    for (const line of [
      'cluster step-down',
      'cluster peer-remove N1 --force',
      'cluster evacuate N1 --force',
      'cluster rescue',
      'account purge APP --force',
    ]) {
      await system.nats.fails(`server ${line} --js-domain hub`, 3, 'no server with domain hub')
      await system.nats.fails(
        `server ${line} --js-api-prefix other`,
        2,
        '--js-api-prefix: the system account can only use the JetStream API of its own cluster',
      )
    }
  })

  test('peer-remove warns about a running server, and removes a stopped one', async () => {
    await system.nats.fails('server cluster evacuate --force', 2, 'missing argument SERVER')
    await system.nats.fails('server cluster peer-remove N --force', 3, 'its servers are ')
    await system.nats.fails('server cluster peer-remove N3', 2, 'WARNING: N3 is running')
    await stopAndAnnounce(system, system.servers[2]!)
    await system.nats.fails('server cluster peer-remove N3', 2, 'N3: it is down')

    const {stdout, code} = await system.nats('server stream-check --stream EVENTS --csv')
    expect({stdout, code}).toMatchObject({stdout: expect.stringMatching(/,N3,+MISSING,/), code: 10})
    expect(await system.nats('server cluster peer-remove N3 --force')).toMatchObject({
      code: 0,
      stdout: 'Removed server N3 from the JetStream cluster\n',
      stderr: expect.stringMatching(
        /WARNING: Server N3: it is down, so its streams are not known.*can lack unread messages/s,
      ),
    })

    await system.nats.fails(
      'server cluster peer-remove N3 --force',
      3,
      'the JetStream cluster has no server N3',
    )
  })

  test('balance closes surplus connections', async () => {
    const url = system.servers[0]!.url.replace('://', '://app:p@')
    for (let i = 0; i < 20; i++) await connectTo(url)
    const balance = () =>
      system.nats.json('server cluster balance 100ms --account APP --force --timeout 30s')
    const servers = ['N1', 'N2'].map((server) => ({server, connections: expect.any(Number)}))
    const first = await balance()
    expect(first.clusters).toMatchObject([{cluster: 'C1', servers}])
    expect(first.balanced).toBeGreaterThan(5)

    // Servers may have 10 % more than the mean. On a busy machine, a client may be reconnecting
    // when connections are counted.
    await until(async () => {
      const {balanced, clusters} = await balance()
      const [one, two] = clusters[0].servers.map(
        ({connections}: {connections: number}) => connections,
      )
      return balanced === 0 && Math.abs(one - two) <= 3
    })
  })
})

test('server account purge deletes the streams of an account', async () => {
  await system.nats.fails(
    'server account purge APP',
    2,
    'Really delete all data of account APP: 2 streams',
  )
  expect(await system.nats('server account purge APP --force')).toMatchObject({
    code: 0,
    stdout: 'Purge operation on account APP initiated\nDeleted 2 streams of account APP\n',
  })
  expect(await system.app.json('stream ls --names')).toEqual([])
})

test('peer-remove of the leader elects another one first', async () => {
  const {stderr} = await system.nats('server cluster step-down --force')
  const [, leader] = /New leader elected "(.*)"/.exec(stderr)!
  const removed = await system.nats(`server cluster peer-remove ${leader} --force`)
  expect(removed).toMatchObject({
    code: 0,
    stdout: `Removed server ${leader} from the JetStream cluster\n`,
  })
  expect(removed.stderr).toContain(`Requesting leader step down of "${leader}"`)
})
