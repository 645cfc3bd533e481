import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startLeafNode} from '#support/servers/server.ts'

test('counters of another domain', async () => {
  const {hub, leaf} = await startLeafNode({jetstream: true})
  await (await connectTo(hub.url)).createStream('FAR', {
    allow_msg_counter: true,
    allow_direct: true,
  })
  for (const flags of ['--js-domain hub', '--js-api-prefix $JS.hub.API']) {
    expect((await leaf.nats(`counter increment far.a 1 ${flags}`)).stderr).toBe('')
    expect((await leaf.nats(`counter list --stream FAR ${flags}`)).stdout).toBe('far.a\n')
  }
  expect((await leaf.nats('counter get far.a --js-domain hub')).stdout).toBe('2\n')
})
