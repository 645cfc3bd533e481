import {createServer, type Server} from 'node:net'
import {connect} from '@nats-io/transport-node'
import {afterAll, beforeAll, describe, expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {nats} from '#support/run/cli.ts'
import {UNKNOWN_HOST} from '#support/servers/nowhere.ts'
import {freePorts, startServer, type TestServer} from '#support/servers/server.ts'

let open: TestServer
let locked: TestServer
let dead: string

beforeAll(async () => {
  const [port] = await freePorts(1)
  dead = `nats://127.0.0.1:${port}`
  const users = [{user: 'user', password: 'pass'}]
  ;[open, locked] = await Promise.all([startServer(), startServer({config: passwordAuth(users)})])
})

const address = ({port}: TestServer) => `127.0.0.1:${port}`
const probe = (server: string, ...args: string[]) =>
  nats(['pub', 'probe', '', '-q', '--server', server, ...args])

describe('a server', () => {
  test.each(['nats://127.0.0.1', '127.0.0.1', 'localhost', 'nats://localhost', 'http://127.0.0.1'])(
    'is found as %s:PORT',
    async (host) => {
      expect(await probe(`${host}:${open.port}`)).toMatchObject({code: 0, stderr: ''})
    },
  )

  test('is found by an IPv6 address', async () => {
    const six = await startServer({args: ['--addr', '::1']})
    expect(await probe(`nats://[::1]:${six.port}`)).toMatchObject({code: 0, stderr: ''})
  })

  test('can be given before or after the command, or by a variable, and the flag takes precedence', async () => {
    const before = await nats(['--server', address(open), 'pub', 'probe', '', '-q'])
    const byVariable = await nats("pub probe '' -q", {env: {NATS_URL: address(open)}})
    const flagFirst = await nats(['pub', 'probe', '', '-q', '-s', address(open)], {
      env: {NATS_URL: dead},
    })
    expect([before.code, byVariable.code, flagFirst.code]).toEqual([0, 0, 0])
  })
})

describe('a list of servers', () => {
  test('connects to the running one', async () => {
    expect(await probe(`${dead}, nats://${address(open)}`)).toMatchObject({code: 0, stderr: ''})
    const byVariable = await nats("pub probe '' -q", {env: {NATS_URL: `${address(open)},${dead}`}})
    expect(byVariable).toMatchObject({code: 0, stderr: ''})
  })

  test('continues after a server has refused the credentials, in any order', async () => {
    const codes = await Promise.all(
      [1, 2, 3, 4].map(async () => (await probe(`${address(locked)},${address(open)}`)).code),
    )
    expect(codes).toEqual([0, 0, 0, 0])
  })

  test('sends each server the login of its own URL', async () => {
    const other = await startServer({config: passwordAuth([{user: 'other', password: 'secret'}])})
    await locked.stop()
    const list = `nats://user:pass@${address(locked)},nats://other:secret@${address(other)}`
    const result = await probe(list)
    await locked.restart()
    expect(result).toMatchObject({code: 0, stderr: ''})
  })

  test('names each server with its problem if none can be used', async () => {
    const {code, stderr, stdout} = await probe(`${dead},nats://${address(locked)},${UNKNOWN_HOST}`)
    expect(code).toBe(4)
    expect(stdout).toBe('')
    expect(stderr).toMatch(/^nats: error: cannot connect to any of 3 servers\n/)
    expect(stderr).toContain(`  ${dead}: connection refused\n`)
    expect(stderr).toContain(
      `  nats://${address(locked)}: Authorization Violation: the server requires credentials, but none were sent\n`,
    )
    expect(stderr).toContain(`  nats://${UNKNOWN_HOST}:4222: no such host: ${UNKNOWN_HOST}\n`)
  })
})

describe('no connection', () => {
  test('when nothing listens', async () => {
    expect(await probe(dead)).toMatchObject({
      code: 5,
      stdout: '',
      stderr: `nats: error: cannot connect to ${dead}: connection refused\nnats: hint: no servers available for connection; to start one for testing: nats server run --jetstream --port ${new URL(dead).port}\n`,
    })
  })

  test('when the name is unknown', async () => {
    const {code, stderr} = await probe(UNKNOWN_HOST)
    expect(code).toBe(5)
    expect(stderr).toContain(
      `cannot connect to nats://${UNKNOWN_HOST}:4222: no such host: ${UNKNOWN_HOST}\n`,
    )
  })

  test.each([
    ['--server', {args: ['-s', 'nats://127.0.0.1:99999'], env: {}}],
    ['NATS_URL', {args: [], env: {NATS_URL: 'nats://127.0.0.1:99999'}}],
  ])('when %s has no valid port', async (name, {args, env}) => {
    const {code, stderr} = await nats(['pub', 'probe', '', '-q', ...args], {env})
    expect(code).toBe(2)
    expect(stderr).toContain(`nats: error: ${name}: "nats://127.0.0.1:99999" has no valid port\n`)
  })
})

describe('a listener that accepts connections but sends nothing', () => {
  let silent: Server
  let url: string

  beforeAll(async () => {
    silent = createServer(() => {})
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve))
    url = `nats://127.0.0.1:${(silent.address() as {port: number}).port}`
  })
  afterAll(() => silent.close())

  test.each([
    ['300ms', 300],
    ['6s', 6000],
  ])('makes a command fail after --timeout %s', async (limit, milliseconds) => {
    const began = Date.now()
    const {code, stderr} = await probe(url, '--timeout', limit)
    const took = Date.now() - began
    expect(code).toBe(6)
    expect(stderr).toContain(
      `it accepted the connection but sent nothing within ${limit} (--timeout)`,
    )
    expect(took).toBeGreaterThanOrEqual(milliseconds)
  })

  test('does not prevent a connection to the next server of the list', async () => {
    expect(await probe(`${url},${address(open)}`, '--timeout', '1s')).toMatchObject({
      code: 0,
      stderr: '',
    })
  })

  test('does not hang a websocket client either', async () => {
    const {code, stderr} = await probe(url.replace('nats:', 'ws:'), '--timeout', '300ms')
    expect(code).toBe(6)
    expect(stderr).toContain('within 300ms')
  })
})

describe('a full server', () => {
  test('is reported at once', async () => {
    const full = await startServer({config: 'max_connections: 1\n'})
    const guest = await connect({servers: address(full)})
    const {code, stderr} = await probe(address(full))
    await guest.close()
    expect(code).toBe(5)
    expect(stderr).toMatch(/maximum connections exceeded.*\n.*raise its `max_connections`/)
  })
})

describe('a connection', () => {
  const connz = async (httpUrl: string) => {
    const response = await fetch(`${httpUrl}/connz`)
    return ((await response.json()) as {connections: {name: string}[]}).connections
  }

  test.each([
    [[], /^NATS CLI Version \d+\.\d+\.\d+/],
    [['--connection-name', 'me'], /^me$/],
  ])('has a name: %j', async (args, name) => {
    const server = await startServer()
    const sub = nats.start(['sub', 'x', '-s', server.url, ...args])
    await sub.waitFor('stderr', /Subscribing/)
    await expect
      .poll(async () => (await connz(server.httpUrl!)).map((one) => one.name))
      .toEqual([expect.stringMatching(name)])
  })
})
