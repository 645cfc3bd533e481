import type {NatsConnection} from '@nats-io/nats-core'
import {connect, createInbox} from '@nats-io/transport-node'
import {describe, expect, onTestFinished, test} from 'vitest'
import {type ConnectionEvents, closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import type {Handler} from '#core/wire/connection.ts'
import {operatorAuth, passwordAuth, secretFile} from '#support/fixtures/auth.ts'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {nats} from '#support/run/cli.ts'
import {recordIn} from '#support/run/reporter.ts'
import {startCluster, startServer, type TestServer} from '#support/servers/server.ts'

const CLOCK = String.raw`\d\d:\d\d:\d\d`
const lines = (...patterns: string[]) =>
  new RegExp(`^${patterns.map((line) => `${CLOCK} ${line}\n`).join('')}`)

/**
 * Publishes a message.
 *
 * @returns whether there is a subscriber
 */
async function heard(url: string, subject: string, body: string): Promise<boolean> {
  const nc = await connect({servers: url})
  let isHeard = true

  // The server reports missing subscribers before it answers the flush.
  const inbox = createInbox()
  nc.subscribe(inbox, {
    callback: () => {
      isHeard = false
    },
  })
  nc.publish(subject, body, {reply: inbox})
  await nc.flush()
  await nc.close()
  return isHeard
}

/** Opens a connection in this process, and collects its warnings. */
async function open(flags: Record<string, string>, hooks: Partial<ConnectionEvents> = {}) {
  const warnings: string[] = []
  const connection = await openConnection(resolveSettings(flags, {}), {
    reporter: recordIn(warnings),
    ...hooks,
  })
  onTestFinished(() => closeConnection(connection))
  return {connection, warnings}
}

describe('a server that does not answer', () => {
  async function freeze(server: TestServer): Promise<void> {
    await server.freeze()
    onTestFinished(() => server.thaw())
  }

  test('is replaced by another one if it does not answer a PING within --timeout', async () => {
    const first = await startServer()
    const second = await startServer()
    const {connection, warnings} = await open({
      server: `${first.url},${second.url}`,
      timeout: '1s',
    })
    const [here, there] = connection.getServer().endsWith(`${first.port}`)
      ? [first, second]
      : [second, first]
    await freeze(here)
    await expect(connection.flush()).rejects.toThrow('disconnected')
    await expect.poll(() => warnings, {timeout: 100_000}).toHaveLength(2)
    expect(warnings[0]).toBe(
      '>>> Disconnected due to: the server does not answer pings, will attempt reconnect',
    )
    expect(warnings[1]).toMatch(new RegExp(`^>>> Reconnected to ${there.url} after `))
  })
})

describe('a server that is killed and comes back while a command runs', () => {
  test('is reported with the duration, and messages continue', async () => {
    const server = await startServer()
    const sub = nats.start(['sub', 'news', '--raw', '--count', '2', '-s', server.url])
    await expect.poll(() => heard(server.url, 'news', 'one')).toBe(true)
    await sub.waitFor('stdout', /^one\n/)
    await server.kill()
    await sub.waitFor('stderr', />>> Disconnected due to: /)
    await server.restart()
    await sub.waitFor('stderr', />>> Reconnected/)
    await expect.poll(() => heard(server.url, 'news', 'two')).toBe(true)

    const {code, stdout, stderr} = await sub.done
    expect({code, stdout}).toEqual({code: 0, stdout: 'one\ntwo\n'})
    expect(stderr).toMatch(
      lines(
        '>>> Disconnected due to: .+, will attempt reconnect',
        `>>> Reconnected to ${server.url} after [\\d.]+m?s`,
      ),
    )
  })

  test('is replaced by another server of the list', async () => {
    const first = await startServer()
    const second = await startServer()
    const {connection, warnings} = await open({server: `${first.url},${second.url}`})
    const [here, there] = connection.getServer().endsWith(`${first.port}`)
      ? [first, second]
      : [second, first]
    await here.kill()
    await expect.poll(() => warnings, {timeout: 100_000}).toHaveLength(2)
    expect(warnings[1]).toMatch(new RegExp(`^>>> Reconnected to ${there.url} after `))
  })

  test('keeps its limits in the connection while it is away', async () => {
    const server = await startServer({config: 'max_payload: 4096'})
    const {connection, warnings} = await open({server: server.url})
    await server.kill()
    await expect.poll(() => warnings).toHaveLength(1)
    expect(connection.info).toMatchObject({max_payload: 4096})
    await server.restart()
    await expect.poll(() => warnings, {timeout: 100_000}).toHaveLength(2)
    expect(connection.info).toMatchObject({max_payload: 4096})
  })

  test('is replaced by a server that only the cluster has announced', async () => {
    const servers = await startCluster(3)
    const {connection, warnings} = await open({server: servers[0]!.url})
    await expect.poll(() => connection.getServers().length).toBe(3)
    await servers[0]!.kill()
    await expect.poll(() => warnings.at(-1), {timeout: 100_000}).toMatch(/^>>> Reconnected to /)
    expect(servers.slice(1).map(({url}) => url)).toContain(warnings.at(-1)!.split(' ')[3])
  })

  test('is connected with TLS again', async () => {
    const authority = await certificateAuthority()
    const server = await startServer({config: tlsConfig(await authority.issue('server'))})
    const url = server.url.replace('nats:', 'tls:')
    const {connection, warnings} = await open({server: url, tlsca: authority.ca})
    await server.restart()
    await expect
      .poll(() => warnings.at(-1), {timeout: 100_000})
      .toMatch(`>>> Reconnected to ${url} after `)
    await connection.flush()
  })
})

describe('a user who loses access', () => {
  test('ends the command with exit code 4 when the credentials expire', async () => {
    const operator = operatorAuth()
    const server = await startServer({config: operator.config})
    const creds = await secretFile('brief.creds', operator.user('brief', {expiresIn: 8}).creds)
    const {code, stderr, stdout} = await nats(['sub', 'x', '-s', server.url, '--creds', creds])
    expect(stderr).toMatch(
      />>> Disconnected due to: User Authentication Expired, will attempt reconnect\n/,
    )
    expect(stderr).toMatch(
      /nats: error: lost the connection to nats:\/\/[\d.:]+: .+: the server rejected credentials file \(--creds\), which expired on [\d :-]+\n/,
    )
    expect({code, stdout}).toEqual({code: 4, stdout: ''})
  })

  test('ends the command with exit code 4 when the server comes back with another password', async () => {
    const before = await startServer({config: passwordAuth([{user: 'app', password: 'old'}])})
    const sub = nats.start(['sub', 'x', '-s', before.url, '--user', 'app', '--password', 'old'])
    await sub.waitFor('stderr', /Subscribing/)
    await before.kill()
    await startServer({port: before.port, config: passwordAuth([{user: 'app', password: 'new'}])})

    const {code, stderr} = await sub.done
    expect(code).toBe(4)
    expect(stderr).toContain('the server rejected user "app" (--user, --password)\n')
  })
})

describe('a command that is interrupted while the server is away', () => {
  test('ends with exit code 0', async () => {
    const server = await startServer()
    const sub = nats.start(['sub', 'x', '-s', server.url])
    await sub.waitFor('stderr', /Subscribing/)
    await server.kill()
    await sub.waitFor('stderr', />>> Disconnected/)
    sub.kill('SIGINT')
    expect((await sub.done).code).toBe(0)
  })
})

test('a connection that is closed while it waits for an attempt makes no other', async () => {
  const server = await startServer()
  const {connection, warnings} = await open({server: server.url})
  await server.kill()
  await expect.poll(() => warnings.join()).toContain('Disconnected')
  const {protocol} = connection as never as {protocol: Handler}
  await expect.poll(() => protocol.dialDelay).not.toBeNull()

  const {transport, connectPromise} = protocol
  await closeConnection(connection)
  await connectPromise?.catch(() => {})
  expect(protocol.transport).toBe(transport)
})

describe('a request whose server goes away', () => {
  test('fails after --timeout', async () => {
    const server = await startServer()
    const nc = await connect({servers: server.url})
    nc.subscribe('silent')
    await nc.flush()

    const request = nats.start(['request', 'silent', '', '--timeout', '2s', '-s', server.url])
    await request.waitFor('stderr', /Sending request/)
    await server.kill()
    await nc.close()

    const {code, stderr} = await request.done
    expect(code).toBe(6)
    expect(stderr).toMatch(/>>> Disconnected .*\nnats: error: no reply on "silent" within 2s\n/)
  })
})

describe('lame duck mode', () => {
  test('is reported', async () => {
    const server = await startServer()
    const {warnings} = await open({server: server.url})
    process.kill(server.pid, 'SIGUSR2')
    await expect
      .poll(() => warnings)
      .toContain(`>>> ${server.url} is shutting down (lame duck mode)`)
  })
})

describe('a missing permission', () => {
  const config = passwordAuth([
    {
      user: 'app',
      password: 'pw',
      permissions: {publish: {deny: ['no.pub']}, subscribe: {deny: ['no.sub']}},
    },
  ])

  const login = {user: 'app', password: 'pw'}

  test('makes the flush after a publication fail', async () => {
    const server = await startServer({config})
    const {connection, warnings} = await open({server: server.url, ...login})
    connection.publish('yes', '')
    await connection.flush()
    connection.publish('no.pub', '')
    await expect(connection.flush()).rejects.toMatchObject({
      operation: 'publish',
      subject: 'no.pub',
    })
    await connection.flush()
    expect(warnings).toEqual([])
  })

  test('causes a warning at once if nothing is flushed', async () => {
    const server = await startServer({config})
    const {connection, warnings} = await open({server: server.url, ...login})
    connection.publish('no.pub', '')
    await expect
      .poll(() => warnings)
      .toEqual([expect.stringContaining('>>> Not permitted: Permissions Violation for Publish')])
    await expect(connection.flush()).rejects.toMatchObject({subject: 'no.pub'})
  })

  test('makes a request fail, without a warning', async () => {
    const server = await startServer({config})
    const {connection, warnings} = await open({server: server.url, ...login})
    const refused = {cause: expect.objectContaining({operation: 'publish', subject: 'no.pub'})}
    await expect(connection.request('no.pub', '')).rejects.toMatchObject(refused)
    await expect(
      connection.request('no.pub', '', {noMux: true, timeout: 60_000}),
    ).rejects.toMatchObject(refused)
    await connection.flush()
    expect(warnings).toEqual([])
  })

  test('is reported by publish and request', async () => {
    const server = await startServer({config})
    const args = ['-s', server.url, '--user', 'app', '--password', 'pw']
    const refused =
      'nats: error: not permitted to publish to "no.pub": Permissions Violation for Publish to "no.pub"\nnats: hint: request the permission (`nats help permissions`), or use other credentials (--context, --creds, --user)\n'

    expect(await nats(['pub', 'no.pub', 'x', ...args])).toMatchObject({
      code: 4,
      stdout: '',
      stderr: refused,
    })

    const many = await nats(['pub', 'no.pub', 'x', '--count', '3', ...args])
    expect(many).toMatchObject({code: 4, stdout: ''})
    expect(many.stderr).not.toContain('Published')
    const {code, stderr} = await nats(['request', 'no.pub', 'x', ...args])
    expect(code).toBe(4)
    expect(stderr.endsWith(refused)).toBe(true)
  })

  test('ends a subscription with exit code 4', async () => {
    const server = await startServer({config})
    const {code, stderr} = await nats([
      'sub',
      'no.sub',
      '-s',
      server.url,
      '--user',
      'app',
      '--password',
      'pw',
    ])
    expect(code).toBe(4)
    expect(stderr).toContain(
      'nats: error: not permitted to subscribe to "no.sub": Permissions Violation for Subscription to "no.sub"\n',
    )
  })
})

describe('a slow consumer', () => {
  test('is reported', async () => {
    const server = await startServer()
    const {connection, warnings} = await open({server: server.url})
    connection.subscribe('fast', {slow: 5})
    for (let i = 0; i < 10; i++) connection.publish('fast')
    await connection.flush()
    expect(warnings).toEqual(['>>> Slow consumer: 6 unprocessed messages of "fast"'])
  })
})

describe('an error in a message handler', () => {
  test('ends the connection with this error', async () => {
    const server = await startServer()
    let lost: Error | undefined
    const {connection} = await open({server: server.url}, {lost: (error) => (lost = error)})
    const fault = new TypeError('of our own')

    connection.subscribe('x', {
      callback() {
        throw fault
      },
    })
    connection.publish('x')
    await connection.closed()
    expect(lost).toBe(fault)
  })
})

describe('a connection', () => {
  test('has its own transport, also next to another kind of connection', async () => {
    const server = await startServer()
    const authority = await certificateAuthority()
    const secure = await startServer({config: tlsConfig(await authority.issue('server'))})
    const plain = await open({server: server.url})
    const encrypted = await open({server: secure.url, tlsca: authority.ca})
    await server.restart()
    await expect.poll(() => plain.warnings.at(-1), {timeout: 100_000}).toContain('>>> Reconnected')
    await Promise.all(
      [plain, encrypted].map(({connection}) => (connection as NatsConnection).flush()),
    )
  })
})
