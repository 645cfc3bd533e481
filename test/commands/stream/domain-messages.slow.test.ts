import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startLeafNode} from '#support/servers/server.ts'

const {hub, leaf} = await startLeafNode({jetstream: true})
const {nats} = leaf
const client = await connectTo(leaf.url)
const inDomain = (domain: string) => ({name: 'ORDERS', external: {api: `$JS.${domain}.API`}})
await (await connectTo(hub.url)).createStream('ORDERS')
await client.createStream('ALL', {sources: [inDomain('hub'), inDomain('lima')]})
await hub.nats.each(['kv add PRICES'])
await nats.each(['kv add COPY --mirror PRICES --mirror-domain hub', 'kv put COPY tea 3'])

test.each([
  ['stream info NOSUCH', 3, 'NOSUCH in domain hub', 'stream ls'],
  ['consumer info ORDERS NOSUCH', 3, 'ORDERS > NOSUCH in domain hub', 'consumer ls ORDERS'],
  ['kv get NOSUCH tea', 3, 'NOSUCH in domain hub', 'kv ls'],
  ['pub -J nosuch 1', 7, '"nosuch" in domain hub', 'stream add'],
])('%s names the domain, also in its hint', async (line, code, message, command) => {
  const {stderr} = await nats.fails(`${line} --js-domain hub`, code, message)
  expect(stderr).toContain(`\`nats --js-domain hub ${command}\``)
})

test('a stream that is not found may be in another domain', async () => {
  await nats.fails('stream info ORDERS', 3, 'of the domain leaf; --js-domain selects another one')
})

test.each([
  'lint',
  'stream info ALL',
  'server check stream --stream ALL --lag-critical 5',
  'stream rm ALL --dry-run',
])('%s tells sources with the same name apart', async (line) => {
  const listNamed = async () => {
    const {stdout, stderr} = await nats(line)
    return [...new Set((stdout + stderr).match(/ORDERS in domain \w+/g))]
  }
  await expect.poll(listNamed).toEqual(['ORDERS in domain lima'])
})

test('a domain that is silent or disconnected may be unreachable', async () => {
  const unreachable = 'the domain hub may be unreachable'
  const errorOf = (line: string) =>
    expect.poll(async () => (await nats(`${line} --timeout 500ms`)).stderr)

  await hub.freeze()
  await errorOf('stream info ORDERS --js-domain hub').toContain(unreachable)
  await errorOf('kv put COPY tea 4').toContain('from the domain hub, which may be unreachable')

  await hub.kill()
  await errorOf('kv put COPY tea 4').toContain(unreachable)
  await errorOf('pub -J orders.new 1').toContain('outside the domain leaf, check the leaf node')
  await errorOf('lint').toContain('origin KV_PRICES in domain hub, which may be unreachable')
})
