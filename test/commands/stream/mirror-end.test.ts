import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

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

test('a mirror that skips the messages of a new origin ends only with a yes', async () => {
  await client.createStream('AGAIN')
  await client.storeNumbers('again.a', 10)
  await client.createStream('SKIPS', {subjects: [], mirror: {name: 'AGAIN'}})
  await expect.poll(() => read('SKIPS')).toMatchObject({messages: 10})
  await client.api('STREAM.DELETE.AGAIN')
  await client.createStream('AGAIN')
  await client.storeNumbers('again.a', 9)

  const stdin = 'streams: [{name: SKIPS, mirror: null}]'
  await nats.fails('apply -f - --yes', 2, 'lacks messages, at most 9', {stdin})
})

test('a mirror of a bucket becomes its source in two steps', async () => {
  await nats.each(['kv add FIRST', 'kv put FIRST a 1', 'kv add SECOND --mirror FIRST'])
  await expect.poll(() => read('KV_SECOND')).toMatchObject({messages: 1})
  await nats.fails('kv edit SECOND --no-mirror --source FIRST -f', 8, 'end the mirror first')
  await nats.each(['kv edit SECOND --no-mirror -f', 'kv edit SECOND --source FIRST -f'])
  await nats('kv put FIRST b 2')
  await expect.poll(async () => (await nats('kv ls SECOND')).stdout).toBe('a\nb\n')
})
