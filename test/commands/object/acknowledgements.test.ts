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
