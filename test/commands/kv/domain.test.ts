import {Kvm} from '@nats-io/kv'
import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {startLeafNode} from '#support/servers/server.ts'

const {hub, leaf} = await startLeafNode({jetstream: true})
const {nats} = leaf
const hubBucket = await new Kvm((await connectTo(hub.url)).nc).create('CFG', {history: 5})

test.each(['--js-domain hub', '--js-api-prefix $JS.hub.API'])(
  'a bucket of another domain is written and read with %s',
  async (flags) => {
    const {revision} = await nats.json(`kv put CFG k v ${flags}`)
    expect((await hubBucket.get('k'))?.revision).toBe(revision)
    expect((await nats(`kv get CFG k --raw ${flags}`)).stdout).toBe('v')

    for (const line of [
      `update CFG k w ${revision}`,
      'history CFG k',
      `revert CFG k ${revision} --force`,
      'purge CFG k --force',
      'create CFG k x',
      'purge CFG > --force',
    ]) {
      expect((await nats(`kv ${line} ${flags}`)).code, line).toBe(0)
    }

    await nats.fails('kv get CFG k', 3, 'bucket not found: CFG')
  },
)

test('a mirror with the name of a bucket of another domain writes to its origin', async () => {
  const leafClient = await connectTo(leaf.url)
  await leafClient.createStream('KV_CFG', {
    subjects: undefined,
    max_msgs_per_subject: 5,
    allow_direct: true,
    mirror_direct: true,
    mirror: {name: 'KV_CFG', external: {api: '$JS.hub.API', deliver: ''}},
  })
  await nats('kv put CFG m 1')
  expect((await hubBucket.get('m'))?.string()).toBe('1')
  await until(async () => (await nats('kv get CFG m --raw')).stdout === '1')
})
