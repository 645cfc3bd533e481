import {expect, test} from 'vitest'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {readHint} from '#support/run/hints.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)

test('a subscriber hides that no stream stores the subject', async () => {
  client.nc.subscribe('watched')
  const line = 'pub watched a --jetstream'
  const late = `${line} --timeout 2s`
  expect(await readHint(nats, late, 6)).toContain('no stream of this account stores "watched"')
  expect(await readHint(nats, `${late} --minimal-requests`, 6)).toContain('with an ID')

  await nats('stream add WATCHED --subjects watched --defaults')
  expect(await nats(line)).toMatchObject({code: 0})
})

test('a stream never acknowledges', async () => {
  await nats('stream add SILENT --subjects silent --no-ack --defaults')
  expect(await readHint(nats, 'pub silent a -J --timeout 2s', 6)).toBe(
    'stream SILENT stores messages, but never acknowledges them; to change that: nats stream edit SILENT --ack',
  )

  await nats('stream edit SILENT --ack --force')
  expect(await nats('pub silent a -J')).toMatchObject({code: 0})
})

/** A proxy that drops the first acknowledgements of a stream. */
async function loseAcks(count: number): Promise<string> {
  let lost = 0
  const {url} = await startProxy(server, (socket, upstream) => {
    socket.pipe(upstream)
    splitOperations(upstream, (_line, bytes) => {
      if (!bytes.includes('"seq"') || lost++ >= count) socket.write(bytes)
    })
  })
  return url
}

test('an ID lets one run repeat a message, and only messages without one get that hint', async () => {
  await client.createStream('PAY')
  const line = 'pub pay.new a -J --timeout 2s'
  const withId = `${line} -H 'Nats-Msg-Id:{{ID}}'`
  expect(await readHint(nats, `${line} -s ${await loseAcks(1)}`, 6)).toContain(
    'this command repeats such messages itself; a second run has new IDs',
  )

  expect(await nats(`${withId} -s ${await loseAcks(1)}`)).toMatchObject({code: 0})
  expect(await nats.json('stream info PAY')).toMatchObject({state: {messages: 2}})

  const {code, stderr} = await nats(`${withId} -s ${await loseAcks(Infinity)}`)
  expect(code).toBe(6)
  expect(stderr).not.toContain('hint')
})
