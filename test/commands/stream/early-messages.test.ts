import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {nats as program} from '#support/run/cli.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const client = await connectTo(server.url)
await server.nats('kv add CONFIG')
await client.store(['a', 'b'].map((key) => ({subject: `$KV.CONFIG.${key}`, body: `early-${key}`})))

// On a slow link, the response is behind the messages. Here it never arrives.
const {url} = await startProxy(server, (client, upstream) => {
  client.pipe(upstream)
  splitOperations(upstream, (_, bytes) => {
    if (!bytes.includes('consumer_create_response')) client.write(bytes)
  })
})
const nats = program.on(() => url)

test.each(['sub --stream KV_CONFIG', 'stream cat KV_CONFIG', 'kv watch CONFIG'])(
  '%s prints the messages that overtake the response to the creation of its consumer',
  async (line) => {
    const running = nats.start(`${line} --timeout 10m`)
    await running.waitFor('stdout', /early-a.*early-b/s)
    expect(running.stdout().match(/early-/g)).toHaveLength(2)
  },
)
