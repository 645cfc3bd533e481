import {expect, onTestFinished, test} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {recordIn} from '#support/run/reporter.ts'
import {until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

test('disconnects from a stuck server although the system still accepts writes, and connects to another', async () => {
  const stuck = await startServer()
  const other = await startServer()
  const warnings: string[] = []
  const settings = resolveSettings({server: `${stuck.url},${other.url}`, timeout: '1s'}, {})
  const servers = settings.server.value
  const nc = await openConnection(settings, {reporter: recordIn(warnings)}, {servers})
  await stuck.freeze()

  const busy = setInterval(() => {
    nc.publish('a', 'b')
    nc.flush().catch(() => {})
  }, 10)

  onTestFinished(async () => {
    clearInterval(busy)
    stuck.thaw()
    await closeConnection(nc)
  })
  await until(() => warnings.length >= 2)
  expect(warnings).toEqual([
    '>>> Disconnected due to: the server does not answer pings, will attempt reconnect',
    // The outage began when the server stopped, seconds ago.
    expect.stringMatching(`^>>> Reconnected to ${other.url} after [\\d.m]+(?<!m)s$`),
  ])
})
