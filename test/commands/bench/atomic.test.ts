import {expect, test} from 'vitest'
import {startDroppingProxy} from '#support/proxies/drop.ts'
import {startRewritingProxy} from '#support/proxies/rewrite.ts'
import {bench} from '#support/run/bench.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
const countStored = async (stream: string) =>
  (await client.api(`STREAM.INFO.${stream}`)).state.messages

async function publish(name: string, flags: string, config = {}) {
  await client.createStream(name, {subjects: [name], allow_atomic: true, ...config})
  const {run, code} = await bench(nats, `js pub atomic ${name} --stream ${name} ${flags}`)
  return {...run, code, stored: await countStored(name)}
}

test.each([
  ['a message', 'GAP', '1h', () => startDroppingProxy(server, /^HPUB GAP /, 3)],
  ['its commit', 'COMMIT', '2s', () => startDroppingProxy(server, /^HPUB COMMIT /, 5)],
  ['its acknowledgement', 'ACK', '2s', () => startRewritingProxy(server, '"count":5')],
])(
  'a batch is sent again, and counted once, if %s is lost',
  async (_, name, timeout, startLink) => {
    const {url} = await startLink()
    const result = await publish(
      name,
      `--msgs 10 --batch 5 --dedup --timeout ${timeout} --server ${url}`,
    )
    expect(result).toMatchObject({code: 0, messages: 10, retries: 5, errors: 0, stored: 10})
  },
)

test('the messages of a refused batch are errors', async () => {
  const result = await publish('REFUSED', '--msgs 10 --batch 5 -H Nats-Expected-Stream:OTHER')
  expect(result).toMatchObject({code: 9, messages: 0, errors: 10, retries: 0, stored: 0})
})

test('a dry run finds that a stream with asynchronous persistence allows no batches', async () => {
  const words = 'bench js pub atomic async --stream ASYNC --create'
  const error = 'stream ASYNC does not allow atomic batches'
  await nats.fails(`${words} --persistasync --dry-run`, 1, error)
  await nats.fails(`${words} --persistasync`, 1, error)

  // The stream exists now, and keeps its persistence unless it is created again.
  await nats.fails(`${words} --dry-run`, 1, error)
  await nats.fails(words, 1, error)
  expect(await nats(`${words} --storage memory --dry-run`)).toMatchObject({code: 10})
})

test('an interrupt commits the open batch early', async () => {
  await client.createStream('EARLY', {subjects: ['early'], allow_atomic: true})
  const inbox = await client.listen('early')
  const running = nats.start('bench js pub atomic early --stream EARLY --batch 1000 --rate 5')
  await inbox.until(1)
  running.kill('SIGINT')
  expect((await running.done).code).toBe(130)

  const stored = await countStored('EARLY')
  expect(stored).toBeGreaterThan(1)
  expect(stored).not.toBe(1000)
})
