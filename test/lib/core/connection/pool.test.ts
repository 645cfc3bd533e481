import {expect, onTestFinished, test} from 'vitest'
import {ConnectionPool} from '#core/connection/pool.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {SILENT} from '#core/output/reporter.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'

const events = {reporter: SILENT}
const {url} = await startServer()

test.each(['release', 'sockets', 'close'] as const)(
  '%s does not fail because another connection cannot be opened',
  async (method) => {
    const pool = new ConnectionPool(events)
    const connection = await pool.connect(resolveSettings({server: url}, {}), events)
    onTestFinished(() => connection.close())
    const failing = pool.connect(resolveSettings({server: NOWHERE}, {}), events)

    const done = method === 'release' ? pool.release(connection, false) : pool[method]()
    const outcomes = await Promise.allSettled([done, failing])
    expect(outcomes.map(({status}) => status)).toEqual(['fulfilled', 'rejected'])
    expect(connection.isClosed()).toBe(method !== 'sockets')
  },
)
