import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

// More than the server sends before it waits for flow control.
const KEYS = 20_000
const INBOX = '_INBOX.KV_CONFIG'
const LIST = `kv ls CONFIG --user buyer --password p --js-api-prefix shop --inbox-prefix ${INBOX}`

/** Starts a server with a bucket that another account can read with one kind of consumer. */
async function shareBucket(mode: string, keys: number) {
  const requests = ['STREAM.INFO.KV_CONFIG', 'CONSUMER.CREATE.KV_CONFIG.>']
  if (mode === 'pull') requests.push('CONSUMER.MSG.NEXT.KV_CONFIG.>')
  const exports = requests.map((one) => `{service: "$JS.API.${one}", response_type: stream}`)
  const imports = requests.map(
    (one) => `{service: {account: SHOP, subject: "$JS.API.${one}"}, to: "shop.${one}"}`,
  )
  if (mode === 'push') {
    exports.push(`{stream: "${INBOX}.>"}`)
    imports.push(`{stream: {account: SHOP, subject: "${INBOX}.>"}}`)
  }
  const config = `no_auth_user: shop
    accounts {
      SHOP {jetstream: enabled, users: [{user: shop, password: p}], exports: [${exports}]}
      BUYER {users: [{user: buyer, password: p}], imports: [${imports}]}
    }`
  const server = await startServer({jetstream: true, config})
  await server.nats.json('kv add CONFIG')
  const {store} = await connectTo(server.url)
  await store(Array.from({length: keys}, (_, i) => ({subject: `$KV.CONFIG.k${i}`, body: 'v'})))
  return server
}

test.each(['push', 'pull'])('reads a bucket that is shared only for %s consumers', async (mode) => {
  const {nats} = await shareBucket(mode, KEYS)
  for (const flag of ['', ' --minimal-requests']) {
    const {stdout, stderr} = await nats(LIST + flag)
    expect(stderr).toBe('')
    expect(stdout.trim().split('\n')).toHaveLength(KEYS)
  }
})

test('returns to a push consumer if the pull requests for a shared bucket get no response', async () => {
  const server = await shareBucket('push', 3)
  let pulls = 0
  let wasUnbound = false
  const {url} = await startProxy(server, (client, upstream) => {
    splitOperations(client, (line, bytes) => {
      if (line.includes('.CONSUMER.MSG.NEXT.')) pulls++
      else upstream.write(bytes)
    })
    // The first consumer appears to have no subscriber, so the command tries a pull consumer.
    splitOperations(upstream, (_line, bytes) => {
      if (wasUnbound || !bytes.includes('"push_bound":true')) return void client.write(bytes)
      wasUnbound = true
      client.write(bytes.toString().replace('"push_bound":true', '"push_bound":null'))
    })
  })
  const {stdout, code} = await server.nats(`${LIST} -s ${url}`)

  expect({stdout, code}).toEqual({stdout: 'k0\nk1\nk2\n', code: 0})
  expect(pulls).toBeGreaterThan(0)
})
