import {expect, onTestFinished, test, vi} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {pauseReading, resumeReading} from '#core/wire/tap.ts'
import {recordIn} from '#support/run/reporter.ts'
import {startServer} from '#support/servers/server.ts'

test('keeps the connection while this program does not read', async () => {
  const server = await startServer()
  const warnings: string[] = []
  const nc = await openConnection(resolveSettings({server: server.url}, {}), {
    reporter: recordIn(warnings),
  })
  onTestFinished(() => closeConnection(nc))
  vi.useFakeTimers({toFake: ['performance', 'setInterval', 'clearInterval']})
  onTestFinished(() => void vi.useRealTimers())
  pauseReading(nc)

  const answered = nc.flush()
  vi.advanceTimersByTime(3_600_000)
  resumeReading(nc)
  await answered
  expect(warnings).toEqual([])
})

test('disconnects from a server that does not answer a PING', async () => {
  const server = await startServer()
  const warnings: string[] = []
  const nc = await openConnection(resolveSettings({server: server.url, timeout: '2s'}, {}), {
    reporter: recordIn(warnings),
  })
  onTestFinished(() => nc.close())
  await server.freeze()
  nc.flush().catch(() => {})

  await expect.poll(() => warnings.join()).toContain('the server does not answer pings')
})
