import {Kvm} from '@nats-io/kv'
import {expect, test} from 'vitest'
import {connectTo, until} from '#support/servers/client.ts'
import {freePorts, startLeafNode, startServer, waitForMessages} from '#support/servers/server.ts'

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

test.each([
  ['newest', '2.10'],
  ['2.10', 'newest'],
] as const)(
  'features depend on the servers of the domain: hub %s, leaf node %s',
  async (hubVersion, leafVersion) => {
    const [port] = await freePorts(1)
    const start = (domain: string, version: typeof hubVersion, leafnodes: string) =>
      startServer({
        jetstream: true,
        version,
        config: `jetstream { domain: ${domain} }\nleafnodes { ${leafnodes} }`,
      })

    const hub = await start('hub', hubVersion, `port: ${port}`)
    const leaf = await start(
      'leaf',
      leafVersion,
      `remotes: [{url: "nats-leaf://127.0.0.1:${port}"}]`,
    )
    await waitForMessages(hub, leaf)

    const [older, newer] = hubVersion === '2.10' ? ['hub', 'leaf'] : ['leaf', 'hub']
    for (const server of [hub, leaf]) {
      await server.nats.fails(
        `kv add OLD --marker-ttl 1m --js-domain ${older}`,
        1,
        'too old for: --marker-ttl (2.11.0)',
      )
      const {config} = await server.nats.json(`kv add NEW --marker-ttl 1m --js-domain ${newer}`)
      expect(config).toMatchObject({allow_msg_ttl: true, subject_delete_marker_ttl: 60_000_000_000})
    }
  },
)
