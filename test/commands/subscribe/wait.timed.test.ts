import {expect, test} from 'vitest'
import {subscribe} from '#support/run/subscribing.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer()
const client = await connectTo(server.url)

test('--wait counts from the last message', async () => {
  const running = await subscribe(server, ['silence', '--raw', '--wait', '3s'])
  await new Promise((resolve) => setTimeout(resolve, 300))
  const published = performance.now()
  await client.publish({subject: 'silence', data: 'x'})
  expect(await running.done).toMatchObject({stdout: 'x\n', code: 0})
  expect(performance.now() - published).toBeGreaterThanOrEqual(3000)
})
