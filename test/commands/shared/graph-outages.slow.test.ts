import {expect, test} from 'vitest'
import {Viewer} from '#support/run/screen.ts'
import {startServer} from '#support/servers/server.ts'
import {startSystem, stopAndAnnounce} from '#support/servers/system.ts'

test.each(['stream graph LOGS', 'consumer graph LOGS READER'])(
  '%s waits during an outage, and ends when the stream is deleted',
  async (line) => {
    const server = await startServer({jetstream: true})
    await server.nats('stream add LOGS --subjects logs --defaults')
    await server.nats('consumer add LOGS READER --pull --defaults')
    const size = {cols: 100, rows: 40}
    const running = server.nats.inTerminal(`${line} --timeout 2s`, size)
    const viewer = new Viewer(running, size)
    await viewer.sees(/Statistics for LOGS/)

    await server.stop()
    expect(await viewer.sees(/No new values, still trying: /)).toContain('Messages')
    await server.restart()
    await viewer.sees(/Statistics for LOGS/)

    await server.nats('stream rm LOGS --force')
    const {stdout, code} = await running.done
    expect(stdout).toContain('not found')
    expect(code).toBe(3)
  },
)

test('a graph fails if its first request does', async () => {
  const {nats} = await startServer()
  const {stdout, code} = await nats.inTerminal('stream graph LOGS').done
  expect(stdout).toMatch(/error:.*JetStream/)
  expect(code).not.toBe(0)
})

test('server graph waits while its server of a cluster restarts', async () => {
  const system = await startSystem()
  const second = system.servers[1]!
  const viewer = new Viewer(system.nats.inTerminal(`server graph ${second.name} --timeout 2s`))
  await viewer.sees(/Server Statistics/)

  await stopAndAnnounce(system, second)
  await viewer.sees(/still trying: there is no server/)
  await second.restart()
  await viewer.sees(/Server Statistics/)
})
