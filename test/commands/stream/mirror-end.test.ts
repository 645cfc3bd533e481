import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startLeafNode, startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('ORDERS')
await client.storeNumbers('orders.new', 20_000)

async function read(stream: string) {
  const {config, state} = await client.api(`STREAM.INFO.${stream}`)
  return {isMirror: 'mirror' in config, messages: state.messages}
}

test.each([
  ['EDITED', 'stream edit EDITED --no-mirror --force'],
  ['APPLIED', 'apply -f - --yes', 'streams: [{name: APPLIED, mirror: null}]'],
])('the new mirror %s copies all messages before it ends', async (name, line, stdin?) => {
  await client.createStream(name, {subjects: [], mirror: {name: 'ORDERS'}})
  expect(await nats(line, {stdin})).toMatchObject({code: 0})
  expect(await read(name)).toEqual({isMirror: false, messages: 20_000})
})

test('a new mirror of a bucket gets all keys before it ends', async () => {
  await nats('kv add CONFIG')
  await client.store(['a', 'b', 'c'].map((key) => ({subject: `$KV.CONFIG.${key}`, body: key})))
  await nats.each(['kv add COPY --mirror CONFIG', 'kv edit COPY --no-mirror --force'])
  expect((await nats('kv ls COPY')).stdout).toBe('a\nb\nc\n')
})

test('a mirror that has stalled ends only with a yes', async () => {
  const full = {max_msgs: 5, discard: 'new'}
  await client.createStream('FULL', {subjects: [], mirror: {name: 'ORDERS'}, ...full})
  const stdin = 'streams: [{name: FULL, mirror: null}]'
  await nats.fails('apply -f - --yes', 2, '--allow-delete FULL', {stdin})
  expect(await read('FULL')).toEqual({isMirror: true, messages: 5})

  await nats.fails('stream edit FULL --no-mirror --force', 0, 'and so lacks messages')
  expect(await read('FULL')).toEqual({isMirror: false, messages: 5})
})

test('a complete mirror whose origin is lost ends without a loss', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  await leaf.nats.each(['stream add A --subjects a --defaults', 'pub a x --count 3 --jetstream'])
  const mirror = JSON.stringify({name: 'A', external: {api: '$JS.leaf.API'}})
  await hub.nats(`stream add COPY --mirror '${mirror}' --defaults`)
  await expect.poll(() => hub.nats.json('stream info COPY')).toMatchObject({state: {messages: 3}})
  await leaf.stop()

  const stdin = 'streams: [{name: COPY, mirror: null}]'
  expect(await hub.nats('apply -f - --yes', {stdin})).toMatchObject({code: 0})
  expect((await hub.nats.json('stream info COPY')).config.mirror).toBeUndefined()
})
