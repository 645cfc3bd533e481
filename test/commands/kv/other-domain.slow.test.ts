import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startLeafNode} from '#support/servers/server.ts'

const {hub, leaf} = await startLeafNode({jetstream: true})
const {api} = await connectTo(leaf.url)
await hub.nats.each(['kv add CONFIG', 'kv put CONFIG theme dark'])

test('a mirror in another domain can have a shorter TTL', async () => {
  await leaf.nats.each(['kv add NEAR --mirror CONFIG --mirror-domain hub --ttl 10m'])
  expect((await leaf.nats('lint --check mirror-ttl')).stdout).toContain('All is well')
})

test('a mirror that names its own domain cannot', async () => {
  const line = 'kv add SAME --mirror CONFIG --mirror-domain hub --ttl 10m'
  await hub.nats.fails(line, 8, 'with a shorter TTL')
  await leaf.nats.fails(`${line} --js-domain hub`, 8, 'with a shorter TTL')
  await hub.nats(line, {env: {NATS_COMPAT: 'go'}})
  expect((await hub.nats('lint --check mirror-ttl')).stdout).toContain('nats kv edit SAME --ttl 0')
})

test('kv add --update --source replaces only the sources of this account and domain', async () => {
  await leaf.nats.each(['kv add A', 'kv add B', 'kv add ALL --source A'])
  const {config} = await api('STREAM.INFO.KV_ALL')
  const inHub = {name: 'KV_CONFIG', external: {api: '$JS.hub.API'}}
  const imported = {name: 'KV_OTHER', external: {api: 'imported.API', deliver: 'copies'}}
  await api('STREAM.UPDATE.KV_ALL', {...config, sources: [inHub, ...config.sources, imported]})

  expect(await leaf.nats('kv add ALL --source A --update --dry-run')).toMatchObject({code: 0})
  await leaf.nats.each(['kv add ALL --source B --update --force'])
  const updated = await api('STREAM.INFO.KV_ALL')
  expect(updated.config.sources.map(({name}: {name: string}) => name)).toEqual([
    'KV_CONFIG',
    'KV_B',
    'KV_OTHER',
  ])
})
