import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

// More than the server sends before it waits for flow control.
const KEYS = 20_000
const INBOX = '_INBOX.KV_CONFIG'

test.each(['push', 'pull'])('reads a bucket that is shared only for %s consumers', async (mode) => {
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
  const {nats, url} = await startServer({jetstream: true, config})
  await nats.json('kv add CONFIG')
  const {store} = await connectTo(url)
  await store(Array.from({length: KEYS}, (_, i) => ({subject: `$KV.CONFIG.k${i}`, body: 'v'})))

  const line = `kv ls CONFIG --user buyer --password p --js-api-prefix shop --inbox-prefix ${INBOX}`
  for (const flag of ['', ' --minimal-requests']) {
    const {stdout, stderr} = await nats(line + flag)
    expect(stderr).toBe('')
    expect(stdout.trim().split('\n')).toHaveLength(KEYS)
  }
})
