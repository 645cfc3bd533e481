import {randomUUID} from 'node:crypto'
import {readFileSync} from 'node:fs'
import {createServer as createPlain, type Server} from 'node:http'
import {createServer} from 'node:https'
import type {AddressInfo} from 'node:net'
import {dirname} from 'node:path'
import {expect, test} from 'vitest'
import {certificateAuthority} from '#support/fixtures/certs.ts'
import {atEnd, temporaryFolder} from '#support/lifetime.ts'
import {startHttpProxy} from '#support/proxies/http.ts'
import {nats} from '#support/run/cli.ts'
import {findServer} from '#topics/server-run/find.ts'

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  atEnd(() => server.close())
  return (server.address() as AddressInfo).port
}

const PLAIN = 'http://127.0.0.1:1'
const authority = await certificateAuthority()
const {cert, key} = await authority.issue('mirror', {hosts: ['localhost', 'mirror.test']})
// Like GitHub, it redirects downloads. Its list of checksums has no release.
const port = await listen(
  createServer({cert: readFileSync(cert), key: readFileSync(key)}, ({url}, response) => {
    if (url === '/stored') response.end('')
    else if (url!.startsWith('/plain/')) response.writeHead(302, {location: PLAIN}).end()
    else if (url === '/latest') response.writeHead(302, {location: '/tag/v0.0.1'}).end()
    else response.writeHead(302, {location: '/stored'}).end()
  }),
)

const run = (words: string, releases: string, variables = {}) =>
  nats(words, {
    env: {
      ...Object.fromEntries(['http', 'https', 'no'].map((name) => [`${name}_proxy`, ''])),
      ...Object.fromEntries(['HTTP', 'HTTPS', 'NO'].map((name) => [`${name}_PROXY`, ''])),
      NATS_SERVER_CACHE: temporaryFolder(),
      NATS_SERVER_RELEASES: releases,
      // Without apt, there is no other source.
      PATH: temporaryFolder(),
      ...variables,
    },
  })

const install = (releases: string, variables = {}, flags = '') =>
  run(`server install --version 0.0.1 ${flags}`, releases, variables)

const REACHED = {code: 3, stderr: expect.stringContaining('has no nats-server-v0.0.1')}
const LOCAL = `https://localhost:${port}`
const TRUST = `--tlsca ${authority.ca}`

test('server install trusts the authorities that a connection trusts', async () => {
  expect(await install(LOCAL)).toMatchObject({
    code: 5,
    stderr: expect.stringMatching(/unable to .*--tlsca FILE/),
  })
  expect(await install(LOCAL, {SSL_CERT_FILE: authority.ca})).toMatchObject(REACHED)
  expect(await install(LOCAL, {SSL_CERT_DIR: dirname(authority.ca)})).toMatchObject(REACHED)
  expect(await install(LOCAL, {}, TRUST)).toMatchObject(REACHED)
})

test('server install follows no redirect from https:// to http://', async () => {
  expect(await install(`${LOCAL}/plain`, {}, TRUST)).toMatchObject({
    code: 5,
    stderr: expect.stringContaining('it redirects from https:// to http://127.0.0.1:1'),
  })
})

test('a missing SSL_CERT_FILE is an error', async () => {
  const env = {SSL_CERT_FILE: `${temporaryFolder()}/missing`, NODE_EXTRA_CA_CERTS: authority.ca}
  expect(await install(LOCAL, env)).toMatchObject({
    code: 5,
    stderr: expect.stringContaining('cannot read the authorities in'),
  })
})

test('server install uses HTTPS_PROXY, unless NO_PROXY names the host', async () => {
  const {address, asked} = await startHttpProxy({port, login: 'me:a@b'})
  const HTTPS_PROXY = `http://me:a%40b@${address}`
  expect(await install(LOCAL, {HTTPS_PROXY, NO_PROXY: 'localhost'}, TRUST)).toMatchObject(REACHED)
  expect(asked).toEqual([])

  expect(await install('https://mirror.test', {HTTPS_PROXY}, TRUST)).toMatchObject(REACHED)
  expect(asked).toEqual(['mirror.test:443', 'mirror.test:443'])

  const other = await install('https://other.test', {HTTPS_PROXY}, TRUST)
  expect(other.stderr).toContain('is not valid for other.test')
  const refused = await install('https://mirror.test', {HTTPS_PROXY: address}, TRUST)
  expect(refused.stderr).toContain(`the proxy ${address} answers 407`)
})

test('server install prefers --http-proxy, and names a proxy that is down', async () => {
  const {address} = await startHttpProxy({port})
  const variables = {HTTPS_PROXY: '127.0.0.1:1'}
  const flags = `${TRUST} --http-proxy http://${address}`
  expect(await install('https://mirror.test', variables, flags)).toMatchObject(REACHED)
  const {stderr} = await install('https://mirror.test', variables, TRUST)
  expect(stderr).toContain('cannot connect to the proxy 127.0.0.1:1')
})

test('server install sends a request without TLS to HTTP_PROXY', async () => {
  const asked: string[] = []
  const proxy = createPlain(({url}, response) => {
    asked.push(url!)
    response.end('')
  })
  const HTTP_PROXY = `http://127.0.0.1:${await listen(proxy)}`
  expect(await install('http://mirror.test', {HTTP_PROXY})).toMatchObject(REACHED)
  expect(asked).toEqual(['http://mirror.test/download/v0.0.1/SHA256SUMS'])
})

test.for(['server run --install FLAGS', 'server exec --install FLAGS -- true'])(
  '%s downloads with --tlsca and --http-proxy',
  async (line, {skip}) => {
    const installed = await findServer(undefined, {NATS_SERVER_CACHE: temporaryFolder()})
    skip(installed !== undefined, 'this system has a nats-server')

    const {address} = await startHttpProxy({port})
    const proxied = line.replace('FLAGS', `${TRUST} --http-proxy http://${address}`)
    expect(await run(proxied, 'https://mirror.test')).toMatchObject(REACHED)

    // This authority is for the server, and not for the download.
    const other = line.replace('FLAGS', `--tlsca ${(await certificateAuthority()).ca}`)
    expect(await run(other, LOCAL, {SSL_CERT_FILE: authority.ca})).toMatchObject(REACHED)
    expect(await run(other, LOCAL)).toMatchObject({code: 5})
  },
)

test.each([
  [403, 1],
  [429, 1],
  [503, 3],
])(
  'server install names the status %i after %i attempts, and no password',
  async (status, count) => {
    const logins: string[] = []
    const mirror = createPlain(({headers}, response) => {
      logins.push(atob(headers.authorization!.replace('Basic ', '')))
      response.writeHead(status).end()
    })
    const secret = randomUUID()
    const login = `build:${secret}, ${secret}`
    const url = `http://${login}@127.0.0.1:${await listen(mirror)}`

    for (const flags of ['--trace', '--version 0.0.1']) {
      const {code, stderr} = await run(`server install ${flags}`, url)
      expect(code).toBe(5)
      expect(stderr).toContain(` answers ${status} `)
      expect(stderr).not.toContain(secret)
      expect(logins.splice(0)).toEqual(Array(count).fill(login))
    }
  },
)
