import {setImmediate} from 'node:timers/promises'
import {describe, expect, onTestFinished, test, vi} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {type Balancer, startBalancer} from '#support/proxies/balancer.ts'
import {nats} from '#support/run/cli.ts'
import {recordIn} from '#support/run/reporter.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startServer} from '#support/servers/server.ts'

const LOGIN = '--user app --password right'
const users = (limits = '') => `accounts {APP {users: [{user: app, password: right}], ${limits}}}`
const authority = await certificateAuthority()
const stranger = await certificateAuthority('Stranger')
const certificate = await authority.issue('server')

/**
 * Starts two servers of a cluster, each behind the address that it advertises. `entry` is a load
 * balancer in front of the first.
 */
async function startAdvertising(config: string, {advertised, ofFirst = ''}: Options = {}) {
  const routes = await freePorts(2)
  const urls = routes.map((port) => `"nats://127.0.0.1:${port}"`)
  const start = async (route: number, own: string) => {
    const front = await startBalancer('closed')
    const cluster = `cluster {name: C, listen: "127.0.0.1:${route}", routes: [${urls}]}`
    const server = await startServer({
      config: [config, own, `client_advertise: "${front.address}"`, cluster].join('\n'),
    })
    front.target = advertised ?? server
    return {server, front}
  }

  const [first, second] = await Promise.all([start(routes[0]!, ofFirst), start(routes[1]!, '')])
  await until(() =>
    [first, second].every(({server}) => /Route connection created/.test(server.log())),
  )
  const entry = await startBalancer(first.server)
  const countAttempts = () => entry.count + first.front.count + second.front.count
  return {first, second, entry, countAttempts}
}
type Options = {advertised?: Balancer['target']; ofFirst?: string}

/** Starts a subscriber that takes the only connection that a limit allows. */
async function occupy(url: string, flags: string) {
  const running = nats.start(`sub busy -s ${url} ${flags}`)
  await running.waitFor('stderr', /Subscribing/)
  return running
}

describe('a cluster that refuses the first connection', () => {
  test('is asked once for a wrong password, whatever it advertises', async () => {
    const {entry, countAttempts} = await startAdvertising(users(), {advertised: 'closed'})
    await nats.fails(`pub a b -s ${entry.url} --user app --password no`, 4, 'rejected user "app"')
    expect(countAttempts()).toBe(1)
  })

  test('is asked once without a client certificate', async () => {
    const {entry, countAttempts} = await startAdvertising(
      tlsConfig(certificate, {ca: authority.ca, verify: true}),
    )
    const line = `pub a b -s ${entry.url} --tlsca ${authority.ca}`
    await nats.fails(line, 4, `${entry.url}: the server requires a client certificate`)
    expect(countAttempts()).toBe(1)
  })

  test('is asked once if the account is at its limit', async () => {
    const {first, entry, countAttempts} = await startAdvertising(
      users('limits {max_connections: 1}'),
    )
    await occupy(first.server.url, LOGIN)
    await nats.fails(`pub a b -s ${entry.url} ${LOGIN}`, 4, 'reached its connection limit')
    expect(countAttempts()).toBe(1)
  })
})

describe.each([
  ['without TLS', '', ''],
  ['with TLS', tlsConfig(certificate), `--tlsca ${authority.ca} --tlsname localhost`],
])('a full server %s', (_, config, flags) => {
  test('is left for another one of its cluster, except by rtt and context explain', async () => {
    const {first, second, entry} = await startAdvertising(config, {ofFirst: 'max_connections: 1'})
    await occupy(first.server.url, flags)
    await expect
      .poll(() => nats(`pub a b --trace -s ${entry.url} ${flags}`))
      .toMatchObject({code: 0, stderr: expect.stringContaining(`Connected to ${second.front.url}`)})

    const before = second.front.count
    expect((await nats(`rtt -s ${entry.url} ${flags}`)).code).toBe(5)
    expect((await nats(`context explain --connect -s ${entry.url} ${flags}`)).code).toBe(5)
    expect(second.front.count).toBe(before)
  })

  test('gives the error if the other addresses are closed', async () => {
    const {first, entry} = await startAdvertising(config, {
      ofFirst: 'max_connections: 1',
      advertised: 'closed',
    })
    await occupy(first.server.url, flags)
    const {stderr} = await nats.fails(`pub a b -s ${entry.url} ${flags}`, 5, '`max_connections`')
    expect(stderr).toContain(`cannot connect to ${entry.url}: `)
  })
})

describe('a subscriber', () => {
  test('goes back to its load balancer, and leaves it only while that is down', async () => {
    const {first, second, entry} = await startAdvertising('')
    const sub = await occupy(entry.url, '')
    entry.cut()
    await sub.waitFor('stderr', new RegExp(`Reconnected to ${entry.url} `))

    entry.target = 'closed'
    entry.cut()
    await sub.waitFor(
      'stderr',
      new RegExp(`Reconnected to (${first.front.url}|${second.front.url})`),
    )
  })

  test('fails over to a server that it only knows from the cluster', async () => {
    const {first, second} = await startAdvertising('')
    const sub = await occupy(first.server.url, '')
    await first.server.kill()
    await sub.waitFor('stderr', new RegExp(`Reconnected to ${second.front.url} `))
  })

  test('reports each reason once, counts one outage, and then receives again', async () => {
    const good = await startServer({config: `${users()}\n${tlsConfig(certificate)}`})
    const untrusted = await startServer({config: tlsConfig(await stranger.issue('server'))})
    const full = await startServer({
      config: `${users('limits {max_connections: 1}')}\n${tlsConfig(certificate)}`,
    })
    const flags = `${LOGIN} --tlsca ${authority.ca}`
    await occupy(full.url, flags)
    const entry = await startBalancer(good)
    const sub = nats.start(`sub news --count 1 -s ${entry.url} ${flags}`)
    await sub.waitFor('stderr', /Subscribing/)

    for (const target of [untrusted, full]) {
      const wanted = entry.count + 2
      entry.target = target
      if (target === untrusted) entry.cut()
      await until(() => entry.count >= wanted)
    }
    entry.target = good
    await sub.waitFor('stderr', /Reconnected/)
    await until(async () => (await good.nats(`pub news back ${flags}`)) && sub.hasEnded)

    const {stdout, stderr, code} = await sub.done
    expect({stdout, code}).toEqual({stdout: expect.stringContaining('back'), code: 0})
    expect(stderr.match(/>>> .*|The connection was lost .*/g)).toEqual([
      expect.stringMatching(/^>>> Disconnected due to: /),
      expect.stringMatching(/^>>> Cannot reconnect to .*: .* signed by an unknown authority; /),
      expect.stringMatching(/^>>> Cannot reconnect to .*: Maximum Account Active Connections /),
      expect.stringMatching(/^>>> Reconnected to .* after [\d.]+s$/),
      expect.stringMatching(/^The connection was lost once, for [\d.]+s in total/),
    ])
  })
})

test('an outage may outlast any number of attempts', async () => {
  const server = await startServer()
  const entry = await startBalancer(server)
  const warnings: string[] = []
  const connection = await openConnection(resolveSettings({server: entry.url, timeout: '1h'}, {}), {
    reporter: recordIn(warnings),
  })
  onTestFinished(() => closeConnection(connection))
  const received = connection.subscribe('news', {max: 1})

  vi.useFakeTimers({toFake: ['performance', 'setTimeout', 'clearTimeout']})
  onTestFinished(() => void vi.useRealTimers())
  entry.target = 'closed'
  entry.cut()
  while (!warnings.at(-1)?.includes('Reconnected') && !connection.isClosed()) {
    if (entry.count > 100) entry.target = server
    vi.advanceTimersByTime(100)
    await setImmediate()
  }
  vi.useRealTimers()

  await connection.flush()
  await (await connectTo(server.url)).publish({subject: 'news', data: 'back'})
  for await (const message of received) expect(message.string()).toBe('back')
  expect(warnings.at(-1)).toMatch(/^>>> Reconnected to .* after \d+m/)
  expect(warnings.filter((text) => /Disconnected|Reconnected/.test(text))).toHaveLength(2)
})

describe.each(['SIGINT', 'SIGTERM'] as const)('%s', (signal) => {
  // With this timeout, only the signal can end the command before the test does.
  test.each(['pub a b', 'sub a', 'stream ls', 'bench pub a', 'rtt', 'server check connection'])(
    'ends `%s` while it connects',
    async (line) => {
      const silent = await startBalancer('silent')
      const running = nats.start(`${line} -s ${silent.url} --timeout 1h`)
      await until(() => silent.count > 0)
      running.kill(signal)
      expect(await running.done).toMatchObject({
        signal: null,
        stderr: expect.stringContaining('interrupted'),
      })
    },
  )
})
