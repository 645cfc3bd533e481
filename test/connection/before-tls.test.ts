// Somebody on the network path can change what a server sends before the TLS handshake.
import {describe, expect, test} from 'vitest'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {nats} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'

const authority = await certificateAuthority()
const server = await startServer({config: tlsConfig(await authority.issue('server'))})
const CA = `--tlsca ${authority.ca}`

test('a message after the INFO of a reconnect is dropped', async () => {
  const cuts: (() => void)[] = []
  const {url} = await startProxy(server, (client, upstream) => {
    const added = cuts.length > 0 ? 'MSG orders 1 5\r\nplain\r\n' : ''
    cuts.push(() => client.destroy())
    client.pipe(upstream)
    upstream.once('data', (info) => {
      client.write(info + added)
      upstream.pipe(client)
    })
  })
  const sub = nats.start(`sub orders --raw --count 1 -s ${url} ${CA}`)
  await expect.poll(async () => (await readSubscriptions()).includes('"orders"')).toBe(true)

  cuts[0]!()
  await sub.waitFor('stderr', /Reconnected/)
  await nats(`pub orders encrypted -s ${server.url} ${CA}`)
  expect((await sub.done).stdout).toBe('encrypted\n')
})

const readSubscriptions = async () => (await fetch(`${server.httpUrl}/subsz?subs=1`)).text()

describe('an address in the unencrypted INFO of a server that then hangs up', () => {
  test.each([
    ['tls://127.0.0.1', '', false],
    ['tls://127.0.0.1', '--tlsname localhost', true],
    ['tls://localhost', '', true],
  ])('is tried for %s %s: %s', async (start, flags, isTried) => {
    const {url} = await startProxy(server, (client, upstream) => {
      upstream.once('data', (info) => {
        const addresses = `"connect_urls":["127.0.0.1:${server.port}"],`
        client.end(info.toString().replace('{', `{${addresses}`))
      })
    })
    const {code} = await nats(`pub a b -s ${start}:${new URL(url).port} ${CA} ${flags}`)
    expect(code).toBe(isTried ? 0 : 5)
  })
})
