import {readFileSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test, vi} from 'vitest'
import {LiveServers} from '#core/system-api/live.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {startStallingProxy} from '#support/proxies/stall.ts'
import type {Running} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {type System, startSystem} from '#support/servers/system.ts'
import {Poller} from '#topics/server/watch.ts'

let system: System

// N3 is older, and has no JetStream.
beforeAll(async () => {
  system = await startSystem({clusters: {C1: 2, C2: 1}, versions: {N3: '2.9'}})
  for (const server of system.servers) await connectTo(as('app', server), {name: 'worker'})
})

const as = (user: string, {url}: {url: string}) => url.replace('://', `://${user}:p@`)

/**
 * Starts a command on N1 whose subscription arrives late, and waits for its first line. N1 must have
 * the subscription by then, and passes it on to N2.
 */
async function startListening(user: string, line: string): Promise<Running> {
  const first = system.servers[0]!
  const proxy = await startStallingProxy(first, {pattern: /^SUB \S*> /, at: 1, ms: 500})
  const client = await connectTo(as(user, first))
  const running = system.nats.start(`${line} --interval 200ms --json`, {
    env: {NATS_URL: as(user, proxy)},
  })

  await linesUntil(running, () => true)
  await client.waitForRoutes()
  expect(proxy.hasStalled()).toBe(true)
  return running
}

/** Waits until `wanted` accepts a line of a running command, and returns all its lines. */
async function linesUntil(
  running: Running,
  wanted: (round: ReturnType<typeof JSON.parse>) => boolean,
) {
  const lines = () => running.stdout().split('\n').slice(0, -1)
  await running.waitFor('stdout', () => lines().some((line) => wanted(JSON.parse(line))))
  return lines().map((line) => JSON.parse(line))
}

async function interrupted(running: Running): Promise<void> {
  running.kill('SIGINT')
  expect(await running.done).toMatchObject({code: 0, stderr: ''})
}

describe('server watch', () => {
  test('servers: one object per line, with rates from the second line', async () => {
    const running = system.nats.start('server watch servers --sort name --interval 200ms --json')
    const rounds = await linesUntil(running, ({servers}) => servers[0].sent_per_second)
    expect(rounds[0].servers[0]).not.toHaveProperty('sent_per_second')
    expect(rounds[0]).toMatchObject({
      servers: [{name: 'N1'}, {name: 'N2'}, {name: 'N3'}],
      missing: [],
    })

    const {servers, totals} = rounds.at(-1)
    expect(totals.connections).toBe(
      servers[0].connections + servers[1].connections + servers[2].connections,
    )
    await interrupted(running)
  })

  test('jetstream: servers with JetStream, with the leader marked', async () => {
    const running = system.nats.start('server watch jetstream --interval 200ms')
    await running.waitFor(
      'stdout',
      /Top 2 Server activity by HA Assets[\s\S]*Totals \(2 Servers\)[\s\S]*Top 2 Server/,
    )
    expect(running.stdout()).toMatch(/│ N[12]\* +│/)
    expect(running.stdout()).not.toContain('N3')
    await interrupted(running)
  })

  test('accounts: totals of all servers', async () => {
    const running = system.nats.start('server watch accounts --sort conns --number 1 --json')
    // A busy server still counts the closed connections of the set-up.
    const rounds = await linesUntil(running, ({accounts}) => accounts[0].conns <= 3)
    const {accounts, missing} = rounds.at(-1)
    expect(accounts).toMatchObject([
      {name: 'APP', servers: 3, conns: 3, leafnodes: 0, slow_consumers: 0},
    ])
    expect(missing).toEqual([])
    await interrupted(running)
  })

  test('api requests: requests of an account', async () => {
    const running = await startListening('sys', 'server watch api requests --account APP')
    await system.app(`stream info NOSUCH --server ${as('app', system.servers[1]!)}`)

    const rounds = await linesUntil(running, ({requests}) => requests.length > 0)
    expect(rounds[0].requests).toEqual([])
    expect(rounds.at(-1).requests).toContainEqual({
      account: 'APP',
      request: 'STREAM.INFO.NOSUCH',
      requests: 1,
    })
    await interrupted(running)
  })

  test.each(['servers', 'api requests'])('%s needs the system account', async (what) => {
    await system.app.fails(`server watch ${what}`, 4, 'this command needs a system account user')
  })

  test('refuses --rate 0', async () => {
    await system.nats.fails(
      'server watch api requests --rate 0',
      2,
      '--rate must be greater than 0',
    )
  })
})

describe('at a terminal', () => {
  test.each([80, 120, 200])('a table fits %i columns, and q restores the screen', async (cols) => {
    const running = system.nats.inTerminal('server watch servers --interval 200ms', {
      cols,
      rows: 24,
    })
    await running.waitFor('stdout', /\u001b\[H[\s\S]*\u001b\[H[\s\S]*╯/)
    running.write('q')

    const {stdout, code} = await running.done
    expect(code).toBe(0)
    expect(stdout.startsWith('\u001b[?1049h')).toBe(true)
    expect(stdout.endsWith('\u001b[?1049l')).toBe(true)

    const lines = stdout
      .split(/\r\n|\u001b\[[;\d]*H/)
      .map((line) => line.replaceAll(/\u001b\[[?\d]*\w/g, ''))
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(cols)
    expect(lines.find((line) => line.includes('│ Server'))).toMatch(
      /Connections .* CPU .* Sent .* Received/,
    )
    expect(lines.at(-1)).toBe('q: quit')
  })

  test('a watch in the background draws tables but reads no keys, and ends on a signal', async () => {
    // Job control starts each background program in a new process group, as `timeout` does.
    const script =
      'set -m; nats server config reload N1 & wait $!; nats server watch servers --interval 200ms & echo "PID $!"; wait $!; echo "code $?"'
    const running = system.nats.shellInTerminal(`bash -c '${script}'`)
    await running.waitFor('stdout', /PID \d+[\s\S]*Top 3 Server[\s\S]*Top 3 Server/)
    process.kill(Number(/PID (\d+)/.exec(running.stdout())![1]), 'SIGTERM')

    const {stdout} = await running.done
    expect(stdout).toContain('not a terminal: cannot prompt')
    expect(stdout).toContain('code 0')
    expect(stdout).not.toContain('q: quit')
  })

  test('a signal restores the screen too', async () => {
    const running = system.nats.shellInTerminal(
      'nats top N1 & echo "PID $!" >&2; wait $!; echo "code $?"',
    )
    await running.waitFor('stdout', /PID \d+[\s\S]*Connections Polled/)
    process.kill(Number(/PID (\d+)/.exec(running.stdout())![1]), 'SIGTERM')
    expect((await running.done).stdout).toMatch(/\u001b\[\?25h\u001b\[\?1049l[^\u001b]*code 0/)
  })

  test('keys change the view of top', async () => {
    const running = system.nats.inTerminal('top N1', {cols: 200})
    await running.waitFor('stdout', /, by cid[\s\S]*Memory: [\d.]+M|Memory: [\d.]+M[\s\S]*, by cid/)
    running.write('\u001b[Aosb')
    await running.waitFor('stdout', /Memory: \d{7,} [\s\S]*, by start[\s\S]*SUBSCRIPTIONS/)
    expect(running.stdout()).toContain(
      'o, O: order  s: subscriptions  d: host names  b: exact numbers  q: quit',
    )
    running.write('\u0003')
    expect((await running.done).code).toBe(130)
  })
})

describe('top', () => {
  test('--json: the server and its connections, with rates', async () => {
    const result = await system.nats.json('top N1 -d 0.2 --sort uptime --subs')
    expect(result).toMatchObject({
      server: {server_name: 'N1'},
      rates: {in_msgs: expect.any(Number)},
    })
    expect(result.connections.map(({name}: {name: string}) => name)).toContain('worker')
    expect(result.total).toBe(result.connections.length)

    const byId = await system.nats.json(['top', result.server.server_id, '-r', '1', '-n', '1'])
    expect(byId.server.server_name).toBe('N1')
    expect(byId.connections).toHaveLength(1)
    expect(byId).not.toHaveProperty('rates')
  })

  test('--output and --delimiter', async () => {
    const file = join(temporaryFolder(), 'top.txt')
    expect(await system.nats(['top', 'N1', '-r', '1', '--output', file])).toMatchObject({
      stdout: '',
      code: 0,
    })

    const text = readFileSync(file, 'utf8')
    expect(text).toMatch(/^NATS server version 2.*\nServer: N1\n {2}ID: {3}N\w+\n {2}Load: CPU: /)
    expect(text).toMatch(/ {2}In: .* Msgs\/Sec: - {2}Bytes\/Sec: -\n/)
    expect(text).toMatch(/\nConnections Polled: \d+, by cid\nHOST +CID +NAME +SUBS/)

    const {stdout} = await system.nats('top N1 -r 1 --lookup --delimiter ; --output -')
    expect(stdout).toMatch(/^HOST;CID;NAME;SUBS;[\s\S]*\n[a-z][^;]*:\d+;\d+;worker;0;0;/)
  })

  test('fails for an unknown server, and outside the system account', async () => {
    await system.nats.fails(
      'top N',
      3,
      'there is no server with name N\nnats: hint: the servers are N1, N2, N3',
    )
    await system.app.fails('top N1', 4, 'this command needs a system account user')

    await system.nats.fails(
      'top',
      2,
      'no server given, and there are several\nnats: hint: name one of N1, N2, N3',
    )
  })
})

test('traffic: messages by kind', async () => {
  const running = await startListening('app', 'traffic')
  await system.app(`publish orders.new hello --server ${as('app', system.servers[1]!)}`)
  const rounds = await linesUntil(running, ({traffic}) =>
    traffic.some(({kind}: {kind: string}) => kind === 'Messages'),
  )
  const total = {msgs: 1, bytes: 5}

  expect(rounds.at(-1).traffic).toContainEqual({
    kind: 'Messages',
    total,
    per_second: expect.anything(),
  })
  await interrupted(running)
  await system.app.fails('traffic "a b"', 2, 'subjects "a b"')
})

test('reports servers that hang or stop, and continues with the others', async () => {
  const [first, , third] = system.servers
  const url = as('sys', first!)
  const poller = new Poller(
    new LiveServers(await connectAsCommand(url), 5000),
    {kind: 'STATSZ'},
    () => 0,
  )
  expect(await poller.next()).toMatchObject({samples: [{}, {}, {}], missing: []})

  const watch = system.nats.start('server watch servers --interval 200ms --json', {
    env: {NATS_URL: url},
  })
  const top = system.nats.start('top N3 -d 0.2', {env: {NATS_URL: url}})
  await linesUntil(watch, ({servers}) => servers.length === 3)
  await top.waitFor('stdout', /Server: N3/)
  await third!.freeze()

  const lines = await linesUntil(watch, ({missing}) => missing.length === 1)
  expect(lines.at(-1).missing).toEqual([
    {server: 'N3', problem: expect.stringMatching(/^no answer for \d+s$/)},
  ])
  await top.waitFor('stdout', /\(uptime: \w+\), no answer for \d+s/)
  third!.thaw()
  await third!.kill()

  const before = watch.stdout().length
  await watch.waitFor('stdout', (text) => text.slice(before).split('\n').length > 3)
  await interrupted(watch)
  await interrupted(top)

  // Its last response remains valid for 35 seconds.
  expect(await poller.next()).toMatchObject({samples: [{}, {}, {}], missing: [{server: 'N3'}]})
  const now = performance.now.bind(performance)
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + 35_000)
  const later = await poller.next()
  clock.mockRestore()
  expect(later).toMatchObject({samples: [{}, {}], missing: [{server: 'N3'}]})
})
