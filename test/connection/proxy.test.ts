import {randomUUID} from 'node:crypto'
import {beforeAll, describe, expect, test} from 'vitest'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {temporaryFolder} from '#support/lifetime.ts'
import {startHttpProxy} from '#support/proxies/http.ts'
import {type SocksProxy, startSocksProxy} from '#support/proxies/socks.ts'
import {nats} from '#support/run/cli.ts'
import {NOWHERE, UNKNOWN_HOST} from '#support/servers/nowhere.ts'
import {freePorts, startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer
let proxy: SocksProxy

beforeAll(async () => {
  const [websocketPort] = await freePorts(1)
  ;[server, proxy] = await Promise.all([
    startServer({config: `websocket { port: ${websocketPort}, no_tls: true }\n`}),
    startSocksProxy(),
  ])
})

const probe = (url: string, socks: string, ...args: string[]) =>
  nats(['pub', 'probe', '', '-q', '-s', url, '--socks-proxy', socks, ...args])
const by = ({port}: SocksProxy) => `socks5://127.0.0.1:${port}`

describe('a SOCKS5 proxy', () => {
  test('relays the connection, and resolves the name of the server', async () => {
    expect(await probe(`localhost:${server.port}`, by(proxy))).toMatchObject({code: 0, stderr: ''})
    expect(proxy.asked).toContain(`localhost:${server.port}`)
  })

  test('is taken from its variable', async () => {
    const env = {NATS_SOCKS_PROXY: by(proxy)}
    const before = proxy.asked.length
    expect(
      await nats(['pub', 'probe', '', '-q', '-s', `127.0.0.1:${server.port}`], {env}),
    ).toMatchObject({
      code: 0,
      stderr: '',
    })
    expect(proxy.asked.slice(before)).toEqual([`127.0.0.1:${server.port}`])
  })

  test('relays TLS and websockets', async () => {
    const authority = await certificateAuthority()
    const secure = await startServer({config: tlsConfig(await authority.issue('server'))})
    const tls = await probe(`tls://localhost:${secure.port}`, by(proxy), '--tlsca', authority.ca)
    expect(tls).toMatchObject({code: 0, stderr: ''})
    expect(await probe(server.websocketUrl!, by(proxy))).toMatchObject({code: 0, stderr: ''})
  })

  test('receives its user and password', async () => {
    const locked = await startSocksProxy({user: 'me', password: 'p@ss'})
    const url = `127.0.0.1:${server.port}`
    expect(await probe(url, `socks5://me:p%40ss@127.0.0.1:${locked.port}`)).toMatchObject({
      code: 0,
      stderr: '',
    })

    const wrong = await probe(url, `socks5://me:wrongpw@127.0.0.1:${locked.port}`)
    expect(wrong.code).toBe(4)
    expect(wrong.stderr).toContain('the SOCKS5 proxy rejected the user\n')
    expect(wrong.stderr).not.toContain('wrongpw')
    expect(await probe(url, by(locked))).toMatchObject({code: 4})
  })
})

describe('a SOCKS5 proxy that cannot be used', () => {
  test('is distinguished from the server', async () => {
    const [free] = await freePorts(1)
    const absent = await probe(`127.0.0.1:${server.port}`, `socks5://127.0.0.1:${free}`)
    expect(absent).toMatchObject({code: 5})
    expect(absent.stderr).toContain('cannot connect to the SOCKS5 proxy: connection refused\n')

    const beyond = await probe(`127.0.0.1:${free}`, by(proxy))
    expect(beyond).toMatchObject({code: 5})
    expect(beyond.stderr).toContain('the SOCKS5 proxy cannot connect to 127.0.0.1: ')
  })

  test('is not waited for longer than --timeout', async () => {
    const silent = await startSocksProxy({silent: true})
    const {code, stderr} = await probe(`127.0.0.1:${server.port}`, by(silent), '--timeout', '300ms')
    expect(code).toBe(6)
    expect(stderr).toContain('the SOCKS5 proxy did not answer within 300ms')
  })

  test.each(['bad', 'http://proxy', 'socks5://'])(
    'is refused if its URL is invalid: %s',
    async (url) => {
      const {code, stderr} = await probe(`127.0.0.1:${server.port}`, url)
      expect(code).toBe(2)
      expect(stderr).toContain(`--socks-proxy: "${url}" is not a SOCKS5 proxy\n`)
    },
  )
})

describe('an HTTP proxy', () => {
  const through = (proxy: string, url: string, ...args: string[]) =>
    nats(['pub', 'probe', '', '-q', '-s', url, '--http-proxy', `http://${proxy}`, ...args])
  const SUCCESS = {code: 0, stderr: ''}

  test('relays all schemes', async () => {
    const {address, asked} = await startHttpProxy()
    const authority = await certificateAuthority()
    const certificate = await authority.issue('server')
    const [port] = await freePorts(1)
    const secure = await startServer({
      config: `${tlsConfig(certificate)}\nwebsocket { port: ${port}, ${tlsConfig(certificate)} }`,
    })

    expect(await through(address, `localhost:${server.port}`)).toMatchObject(SUCCESS)
    expect(await through(address, server.websocketUrl!)).toMatchObject(SUCCESS)
    for (const url of [`tls://localhost:${secure.port}`, `wss://localhost:${port}`]) {
      expect(await through(address, url, '--tlsca', authority.ca)).toMatchObject(SUCCESS)
    }
    expect(asked).toHaveLength(4)
    expect(asked[0]).toBe(`localhost:${server.port}`)
  })

  test('may send the INFO of the server with its response', async () => {
    const {address} = await startHttpProxy({isEager: true})
    expect(await through(address, server.url)).toMatchObject(SUCCESS)
  })

  test('may send interim responses before it accepts or refuses', async () => {
    const interim = ['100 Continue', '103 Early Hints\r\nLink: </a>']
    const {address} = await startHttpProxy({interim, isEager: true})
    expect(await through(address, server.url)).toMatchObject(SUCCESS)
    expect((await through(address, NOWHERE)).stderr).toContain('502 Bad Gateway')

    const switching = await startHttpProxy({interim: ['101 Switching Protocols']})
    expect((await through(switching.address, server.url)).code).toBe(5)
  })

  test('may refuse a login with the status 401', async () => {
    const login = `me:${randomUUID()}`
    const {address} = await startHttpProxy({login, refusal: '401 Unauthorized'})
    expect(await through(`${login}@${address}`, server.url)).toMatchObject(SUCCESS)
    expect(await through(address, server.url)).toMatchObject({
      code: 4,
      stderr: expect.stringContaining('the HTTP proxy rejected the user'),
    })
  })

  test('gets its login, from a flag, a variable or a context, and never prints it', async () => {
    const password = randomUUID()
    const {address, asked} = await startHttpProxy({login: `me:${password}`})
    const url = `http://me:${password}@${address}`
    const home = temporaryFolder()
    const results = [
      await through(`me:${password}@${address}`, server.url),
      await server.nats('pub a b --trace', {env: {NATS_HTTP_PROXY: url}}),
      await nats(`context add p -s ${server.url} --http-proxy ${url} --select`, {home}),
      await nats('context explain --connect', {home}),
      await nats('context info --json', {home}),
    ]
    expect(results.map(({code}) => code)).toEqual([0, 0, 0, 0, 0])
    expect(results.map(({stdout, stderr}) => stdout + stderr).join()).not.toContain(password)
    expect(asked).toHaveLength(4)
  })

  test('is distinguished from the server if it fails', async () => {
    const {address} = await startHttpProxy({login: 'me:right'})
    const fails = async (proxy: string, url: string, code: number, text: string) =>
      expect(await through(proxy, url)).toMatchObject({code, stderr: expect.stringContaining(text)})

    await fails(`me:wrong@${address}`, server.url, 4, 'the HTTP proxy rejected the user')
    await fails(`me:right@${address}`, NOWHERE, 5, 'cannot connect to 127.0.0.1: 502 Bad Gateway')
    await fails(`127.0.0.1:${server.port}`, server.url, 5, 'it does not speak HTTP')
  })

  test('of HTTPS_PROXY is not used, and is mentioned after a failure', async () => {
    const {address, asked} = await startHttpProxy()
    const env = {HTTPS_PROXY: `http://${address}`}
    expect(await server.nats('pub a b -q', {env})).toMatchObject(SUCCESS)
    await nats.fails(`pub a b -s ${UNKNOWN_HOST}`, 5, 'pass --http-proxy "$HTTPS_PROXY"', {env})
    for (const local of [NOWHERE, NOWHERE.replace('127.0.0.1', 'localhost')]) {
      const {stderr} = await nats.fails(`pub a b -s ${local}`, 5, 'nats: hint', {env})
      expect(stderr).not.toContain('--http-proxy')
    }
    expect(asked).toEqual([])
  })

  test('by flag wins over a SOCKS5 proxy by variable, and contradicts one by flag', async () => {
    const {address, asked} = await startHttpProxy()
    const line = `pub a b -q --http-proxy http://${address}`
    expect(await server.nats(line, {env: {NATS_SOCKS_PROXY: by(proxy)}})).toMatchObject(SUCCESS)
    expect(asked).toHaveLength(1)
    await server.nats.fails(`${line} --socks-proxy ${by(proxy)}`, 2, 'contradict each other')
  })
})
