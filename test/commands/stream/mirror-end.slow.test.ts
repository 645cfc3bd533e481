import {expect, test} from 'vitest'
import {startLeafNode} from '#support/servers/server.ts'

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
