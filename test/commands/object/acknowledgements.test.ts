import {expect, test} from 'vitest'
import {startDroppingProxy} from '#support/proxies/drop.ts'
import {startRewritingProxy} from '#support/proxies/rewrite.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)
const countStored = async (stream: string) =>
  (await client.api(`STREAM.INFO.${stream}`)).state.messages

/** Uploads three chunks into a new bucket. */
async function put(bucket: string, {url}: {url: string}) {
  await nats(`object add ${bucket}`)
  return nats(`object put ${bucket} --name a --chunk-size 2 --timeout 2s -s ${url}`, {
    stdin: 'abcdef',
  })
}

test('chunks that are stored out of order fail the upload, and are removed', async () => {
  const link = await startRewritingProxy(server, '"seq":2}', '"seq":9}')
  const {stderr, code} = await put('ORDER', link)
  expect(stderr).toContain('the stream stored the chunks out of order')
  expect(code).toBe(1)
  expect(await countStored('OBJ_ORDER')).toBe(0)
})

test.each([
  ['its acknowledgement', 'ACK', () => startRewritingProxy(server, '"seq":4}')],
  ['the message', 'META', () => startDroppingProxy(server, /^HPUB \$O\.META\.M/, 1)],
])('the metadata is stored once if %s is lost', async (_, bucket, startLink) => {
  const {stderr, code} = await put(bucket, await startLink())
  expect(code, stderr).toBe(0)
  expect((await nats(`object cat ${bucket} a`)).stdout).toBe('abcdef')
  expect(await countStored(`OBJ_${bucket}`)).toBe(4)
})

test('a chunk without an ID is removed if its acknowledgement is lost', async () => {
  const {url} = await startRewritingProxy(server, '"seq":1}')
  await nats('object add UNKNOWN')
  const line = `object put UNKNOWN --name a --chunk-size 1MiB --timeout 2s -s ${url}`
  await nats.fails(line, 6, 'may or may not be stored', {stdin: 'abc'})
  expect(await countStored('OBJ_UNKNOWN')).toBe(0)
})

test('refused metadata is not reported as a conflict', async () => {
  await nats('object add SMALL')
  await nats('stream edit OBJ_SMALL --max-msg-size 150 --force')
  await nats.fails('object put SMALL --name a', 1, 'exceeds maximum', {stdin: 'abc'})
  expect(await countStored('OBJ_SMALL')).toBe(0)
})
