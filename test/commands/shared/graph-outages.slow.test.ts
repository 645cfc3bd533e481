import {describe, expect, test} from 'vitest'
import {Viewer} from '#support/run/screen.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'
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

describe('after the restart of a server without a name', () => {
  const config = 'accounts { SYS { users: [{user: sys, password: p}] } }\nsystem_account: SYS'
  const FLAGS = '--user sys --password p --timeout 2s'
  const size = {cols: 160, rows: 40}
  const findId = (server: TestServer) => /ID: +(N\w+)/.exec(server.log())![1]!

  test.each(['server graph', 'top'])('%s follows the only server', async (line) => {
    const server = await startServer({config, name: ''})
    const viewer = new Viewer(server.nats.inTerminal(`${line} ${FLAGS}`, size), size)
    await viewer.sees(new RegExp(findId(server)))
    await server.restart()
    expect(await viewer.sees(new RegExp(findId(server)))).not.toContain('still trying')
  })

  test('server graph of its old id ends', async () => {
    const server = await startServer({config, name: ''})
    const running = server.nats.inTerminal(`server graph ${findId(server)} ${FLAGS}`, size)
    await new Viewer(running, size).sees(/Server Statistics/)
    await server.restart()
    expect((await running.done).code).toBe(3)
  })
})
