import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)

test.each([
  ['BOUND', '_INBOX.bound', true, 8],
  ['IDLE', '_INBOX.idle', false, 0],
  ['SHARED', 'deliveries', true, 0],
])('consumer copy in %s with the target %s', async (stream, target, isBound, code) => {
  await client.createStream(stream)
  if (isBound) await client.listen(target)
  await nats.json(`consumer add ${stream} A --target ${target} --defaults`)
  await until(async () => !isBound || (await client.api(`CONSUMER.INFO.${stream}.A`)).push_bound)

  await nats.fails(`consumer copy ${stream} A B`, code, 'with --target, or use --pull')
  expect((await client.api(`CONSUMER.NAMES.${stream}`)).total).toBe(code === 0 ? 2 : 1)
  await nats.json(`consumer copy ${stream} A PULL --pull`)
  await nats.json(`consumer copy ${stream} A PUSH --target other`)
})

test('apply --prune does not delete the copies of what it has created', async () => {
  const stdin = 'streams: [{name: OWNED, subjects: [owned], consumers: [{name: A}]}]'
  const apply = 'apply -f - --set shop --prune --yes'
  expect((await nats(apply, {stdin})).code).toBe(0)
  const stream = await nats.json('stream copy OWNED MINE --subjects mine')
  const consumer = await nats.json('consumer copy OWNED A B')
  expect(JSON.stringify([stream, consumer])).not.toContain('shop')
  expect((await nats(apply, {stdin})).code).toBe(0)
  await client.api('STREAM.INFO.MINE')
})

test('stream copy warns if it republishes the messages of a source once more', async () => {
  const republish = {src: '>', dest: 'live.>'}
  await client.createStream('NEWS')
  await client.createStream('FEED', {subjects: [], sources: [{name: 'NEWS'}], republish})
  await nats.fails('stream copy FEED LOUD', 0, 'also republishes to live.>')
  await nats.json('stream copy FEED QUIET --republish-destination other.>')
})
