// A hub that allows larger messages than its leaf node.
import {describe, expect, test} from 'vitest'
import {startProxy} from '#support/proxies/proxy.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer, waitForMessages} from '#support/servers/server.ts'

const FITS = 40_000
const TOO_LARGE = 100_000

const hub = await startServer({
  jetstream: true,
  config: 'max_payload: 256KB\njetstream {domain: hub}\nleafnodes {listen: "127.0.0.1:-1"}',
})
const {store, createStream} = await connectTo(hub.url)

/** Each test has its own leaf node, whose link is watched. */
async function startLeaf() {
  const [, port] = /leafnode connections on \S+:(\d+)/.exec(hub.log())!
  let received = 0
  const link = await startProxy({port: Number(port)}, (client, upstream) => {
    client.pipe(upstream).pipe(client)
    upstream.on('data', (data) => {
      received += data.length
    })
  })
  const leaf = await startServer({
    config: `max_payload: 64KB\nleafnodes {remotes: [{url: "${link.url}", compression: off}]}`,
  })
  await waitForMessages(hub, leaf)
  return {
    nats: (line: string) => leaf.nats(`${line} --js-domain hub --timeout 3s`),
    countDisconnects: () => leaf.log().match(/connection closed: Maximum/g)?.length ?? 0,
    countBytes: () => received,
  }
}

const storeSizes = (subjects: Record<string, number>) =>
  store(Object.entries(subjects).map(([subject, size]) => ({subject, body: 'x'.repeat(size)})))

await createStream('ORDERS', {allow_direct: true})
await storeSizes({'orders.a': 5, 'orders.b': TOO_LARGE, 'orders.c': 5})
await hub.nats.each(['kv add MODELS', 'object add FILES'])
await storeSizes({'$KV.MODELS.small': FITS, '$KV.MODELS.large': TOO_LARGE})
await hub.nats('object put FILES --name big --chunk-size 100000', {stdin: 'x'.repeat(TOO_LARGE)})

describe('a message that cannot pass the link', () => {
  test.each([
    ['kv get MODELS large', 2],
    ['kv watch MODELS', 2],
    ['stream get ORDERS 2', 2],
    ['stream get ORDERS --last-for orders.b', 2],
    ['stream cat ORDERS', 2],
    ['stream view ORDERS', 2],
    ['sub --stream ORDERS', 2],
    ['sub --stream ORDERS --direct', 2],
    ['object get FILES big --output -', 1],
  ])('ends %s', async (line, sequence) => {
    const {nats, countDisconnects} = await startLeaf()
    const {stderr, code} = await nats(line)
    expect(stderr).toMatch(new RegExp(`sequence ${sequence} .* max_payload .*64 KiB`))
    expect(code).toBe(6)
    expect(countDisconnects()).toBeLessThanOrEqual(2)
  })

  test.each([
    ['NEXT', '--pull', 'consumer next ORDERS NEXT --count 3'],
    ['PULL', '--pull', 'sub --stream ORDERS --durable PULL'],
    ['PUSH', '--target pushed --ack explicit', 'consumer sub ORDERS PUSH'],
  ])('ends a reader of the durable consumer %s', async (name, mode, line) => {
    await hub.nats(`consumer add ORDERS ${name} ${mode} --defaults`)
    const {nats, countDisconnects} = await startLeaf()
    const {stderr, code} = await nats(line)
    expect(stderr).toMatch(/sequence 2 .* max_payload/)
    expect(code).toBe(6)
    expect(countDisconnects()).toBeLessThanOrEqual(2)
  })

  test('does not disturb readers of other messages', async () => {
    const {nats, countDisconnects} = await startLeaf()
    expect(await nats('stream cat ORDERS --subject orders.c --raw')).toMatchObject({code: 0})
    expect(await nats('kv ls MODELS')).toMatchObject({code: 0})
    expect(countDisconnects()).toBe(0)
  })
})

test.each(['kv get MODELS small --raw', 'stream get KV_MODELS 1 --raw'])(
  '%s moves the value once',
  async (line) => {
    const {nats, countBytes} = await startLeaf()
    expect((await nats(line)).stdout).toHaveLength(FITS)
    expect(countBytes()).toBeGreaterThan(FITS)
    expect(countBytes()).toBeLessThan(1.5 * FITS)
  },
)
