import {expect, test} from 'vitest'
import {startRewritingProxy} from '#support/proxies/rewrite.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
const countStored = async (stream: string) =>
  (await client.api(`STREAM.INFO.${stream}`)).state.messages

/** Creates a stream, and returns the flag for a link that loses one of its acknowledgements. */
async function loseAck(name: string, sequence: number, config = {}) {
  await client.createStream(name, {subjects: [name], ...config})
  const {url} = await startRewritingProxy(server, `"${name}","seq":${sequence}`)
  return `--server ${url}`
}

const WITH_IDS = '--jetstream -H Nats-Msg-Id:{{Count}} --timeout 2s'

test('a message that later ones have overtaken is found in the stream by its ID', async () => {
  const link = await loseAck('FOUND', 5)
  const {stderr, code} = await nats(`pub FOUND x --count 30 ${WITH_IDS} ${link}`)
  expect(stderr).toContain('Stored 30 messages')
  expect(code).toBe(0)
  expect(await countStored('FOUND')).toBe(30)
})

test('a message is not sent again after the duplicate window', async () => {
  const link = await loseAck('FORGOTTEN', 1, {duplicate_window: 100e6})
  await nats.fails(`pub FORGOTTEN x ${WITH_IDS} ${link}`, 6, 'may or may not be stored')
  expect(await countStored('FORGOTTEN')).toBe(1)
})

test('a batch whose commit is not answered may be stored', async () => {
  const link = await loseAck('BATCH', 2, {allow_atomic: true})
  const line = `pub BATCH --atomic --send-on newline --timeout 2s ${link}`
  const {stderr, code} = await nats(line, {stdin: 'a\nb\n'})
  expect(stderr).toContain('the outcome of the batch is unknown')
  expect(code).toBe(6)
  expect(await countStored('BATCH')).toBe(2)
})
