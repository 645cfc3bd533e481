import {createServer} from 'node:http'
import type {AddressInfo} from 'node:net'
import {describe, expect, test} from 'vitest'
import {type Certificate, certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {atEnd} from '#support/lifetime.ts'
import {nats} from '#support/run/cli.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import {Store} from '../commands/context/support.ts'

const authority = await certificateAuthority()
const trust = `--tlsca ${authority.ca}`

describe('--tlsname', async () => {
  const [monitoring] = await freePorts(1)
  const certificate = await authority.issue('server', {hosts: ['nats.example.net', '10.1.2.3']})
  const server = await startServer({
    config: `${tlsConfig(certificate)}https: 127.0.0.1:${monitoring}`,
  })

  test('is suggested for a wrong name, and replaces the host of the URL', async () => {
    await server.nats.fails(`pub a b ${trust}`, 5, '--tlsname HOST')
    for (const name of ['nats.example.net', 'NATS.example.net.', '10.1.2.3']) {
      const result = await server.nats(`pub a b -q ${trust} --tlsname ${name}`)
      expect(result).toMatchObject({code: 0, stderr: ''})
    }
  })

  test('applies to a monitoring port', async () => {
    const line = `server info --monitor https://127.0.0.1:${monitoring} ${trust}`
    await nats.fails(line, 5, 'is not valid for 127.0.0.1')
    expect((await nats(`${line} --tlsname nats.example.net`)).code).toBe(0)
  })

  test('is saved in a context', async () => {
    const store = new Store()
    const flags = ['-s', server.url, '--tlsca', authority.ca, '--tlsname', 'nats.example.net']
    await store.succeed(['add', 'forwarded', ...flags])
    expect((await nats('pub a b --context forwarded', {home: store.home})).code).toBe(0)
  })

  test('weakens no other check', async () => {
    await server.nats.fails('pub a b --tlsname nats.example.net', 5, 'unknown authority')
    await server.nats.fails(`pub a b ${trust} --tlsname other.net`, 5, 'is not valid for other.net')

    const local = await startServer({config: tlsConfig(await authority.issue('server'))})
    await local.nats.fails(`pub a b ${trust} --tlsname other.net`, 5, 'is not valid for other.net')
    const plain = await startServer()
    await plain.nats.fails('pub a b --tlsname nats.example.net', 5, '--tlsname requires TLS')
  })

  test.each(['*.example.net', 'nats.example.net:4222', 'tls://nats', 'a b'])(
    'refuses %s',
    async (name) => {
      await server.nats.fails(['pub', 'a', 'b', '--tlsname', name], 2, 'is not a host name')
    },
  )
})

describe('a client certificate', async () => {
  const tls = tlsConfig(await authority.issue('server'), {ca: authority.ca, verify: true})
  const server = await startServer({
    config: `${tls.replace('verify', 'verify_and_map')}authorization {users: [{user: "CN=app"}]}`,
  })
  const publish = ({cert, key}: Certificate) => `pub a b ${trust} --tlscert ${cert} --tlskey ${key}`

  test('is accepted if it maps to a user', async () => {
    expect((await server.nats(publish(await authority.issue('app', {hosts: []})))).code).toBe(0)
  })

  test('is named if it has expired', async () => {
    const expired = await authority.issue('app', {expired: true})
    await server.nats.fails(publish(expired), 4, 'the client certificate, which expired on 20')
  })

  test('is named if it maps to no user', async () => {
    const unknown = await authority.issue('nobody', {hosts: ['nobody.test']})
    const problem = 'the client certificate (CN=nobody; DNS:nobody.test) maps to no user'
    await server.nats.fails(publish(unknown), 4, problem)
  })
})

test.each([200, 301, 401, 403, 404, 502])('the HTTP status %i has its path', async (status) => {
  const ingress = createServer((_, response) => response.writeHead(status).end())
  await new Promise<void>((resolve) => ingress.listen(0, '127.0.0.1', resolve))
  atEnd(() => ingress.close())

  const url = `ws://127.0.0.1:${(ingress.address() as AddressInfo).port}/nats?token=secret`
  const problem = `it answered the websocket request for /nats with the HTTP status ${status}\n`
  const {stderr} = await nats.fails(['pub', 'a', 'b', '-s', url], 5, problem)
  expect(stderr).not.toMatch(/use nats:|secret/)
})

test('a server certificate without a subject is shown', async () => {
  const server = await startServer({config: tlsConfig(await authority.issue('', {days: 2}))})
  const {certificates} = await server.nats.json(`account tls --expire-warn 0 ${trust}`)
  expect(certificates[0]).toMatchObject({subject: '', dns_names: ['localhost']})
  await server.nats.fails(`account tls ${trust}`, 1, 'the certificate of localhost expires soon')
  expect((await server.nats(`context explain --connect ${trust}`)).code).toBe(0)
})
