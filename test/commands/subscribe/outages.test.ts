import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

test('an outage is reported again at the end', async () => {
  const server = await startServer()
  const running = server.nats.start('sub a')
  await running.waitFor('stderr', /Subscribing/)
  await server.stop()
  await running.waitFor('stderr', /Disconnected/)
  running.kill('SIGINT')

  const {stderr, code} = await running.done
  expect(stderr).toMatch(/The connection was lost once, for \S+ in total/)
  expect(code).toBe(0)
})
