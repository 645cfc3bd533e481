import {expect, test} from 'vitest'
import {readHint} from '#support/run/hints.ts'
import {until} from '#support/servers/client.ts'
import {freePorts, startServer, waitForMessages} from '#support/servers/server.ts'

const CHECK_HUB = 'this server seems to be a leaf node: check its connection to the hub'

test.each(['newest', '2.10', '2.9'] as const)('a leaf node %s names its hub', async (version) => {
  const [port] = await freePorts(1)
  const hub = await startServer({
    version,
    jetstream: true,
    config: `jetstream { domain: hub }\nleafnodes { listen: "127.0.0.1:${port}" }`,
  })
  const leaf = await startServer({
    version,
    config: `leafnodes { remotes: [{url: "nats-leaf://127.0.0.1:${port}"}] }
      default_js_domain { "$G": hub }`,
  })
  const {nats} = leaf
  await waitForMessages(hub, leaf)
  await nats.each(['kv add CONFIG', 'kv put CONFIG theme dark'])
  expect(await nats('kv get CONFIG theme --raw')).toMatchObject({code: 0, stdout: 'dark'})

  await hub.freeze()
  expect(await readHint(nats, 'stream ls --timeout 1s', 6)).toBe(
    `${CHECK_HUB}, and the servers there`,
  )

  await hub.kill()
  await until(() => leaf.log().includes('Leafnode connection closed'))
  for (const line of ['kv get CONFIG theme', 'kv put CONFIG a 1', 'stream ls', 'pub -J a text']) {
    expect(await readHint(nats, line, 7), line).toBe(
      `${CHECK_HUB}, or name the domain of JetStream with --js-domain`,
    )
  }

  await hub.restart()
  await until(async () => (await nats('kv get CONFIG theme --raw')).stdout === 'dark')
})

test('another server without JetStream is told to enable it', async () => {
  const {nats} = await startServer()
  expect(await readHint(nats, 'stream ls', 7)).toMatch(/^enable JetStream on the server/)
})

test('a server in a cluster may be a leaf node', async () => {
  const {nats} = await startServer({config: 'cluster { name: edge, listen: "127.0.0.1:-1" }'})
  expect(await readHint(nats, 'stream ls', 7)).toMatch(/check its connection to the hub instead$/)
})
