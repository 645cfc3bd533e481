import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer()
const {nc} = await connectTo(url)

test.each([
  ['go', 'out\n'],
  ['', ''],
])('with NATS_COMPAT=%j, the reply of a failed program has the body %j', async (compat, body) => {
  const line = `reply shop --command 'sh -c "echo out; exit 3"' --count 1`
  const running = nats.start(line, {env: {NATS_COMPAT: compat}})
  await running.waitFor('stderr', /Listening on/)

  const reply = await nc.request('shop', 'x', {timeout: 10_000})
  expect(reply.string()).toBe(body)
  expect(reply.headers?.get('Nats-Service-Error-Code')).toBe('500')
  await running.done
})
