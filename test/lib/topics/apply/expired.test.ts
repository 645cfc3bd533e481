import {expect, test} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {SILENT} from '#core/output/reporter.ts'
import {atEnd} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {planChanges} from '#topics/apply/plan/plan.ts'

const HOUR_MS = 3_600_000

/** An API that returns another server time in the information about streams. */
class LaterApi extends JetStreamApi {
  now = new Date()

  override async request<T extends object>(subject: string, payload?: object): Promise<T> {
    const answer = await super.request<T>(subject, payload, 10_000)
    return subject.startsWith('STREAM.INFO') ? {...answer, ts: this.now.toISOString()} : answer
  }
}

test.each(['2.9', 'newest'] as const)(
  'counts the messages that a lower max_age deletes (%s)',
  async (version) => {
    const {url} = await startServer({jetstream: true, version})
    const {api: ask, createStream, storeNumbers} = await connectTo(url)
    await createStream('S')
    await storeNumbers('s.a', 20)
    for (const seq of [3, 7, 8]) await ask('STREAM.MSG.DELETE.S', {seq})
    const between = Date.now()
    await until(() => Date.now() > between + 2)
    await storeNumbers('s.a', 50)

    const connection = await openConnection(resolveSettings({server: url}, {}), {
      reporter: SILENT,
      lost: () => {},
    })
    atEnd(() => closeConnection(connection, 1000))

    const api = new LaterApi(connection, {timeout: 10_000})
    const plan = async (age: number) => {
      // Messages that expire within the next ten minutes count, too.
      api.now = new Date(between + 1 + age - 600_000)
      const wanted = new Map([['S', {config: {max_age: HOUR_MS * 1e6}, consumers: new Map()}]])
      const [change] = (await planChanges(api, wanted, {})).changes
      return {messages: change!.messages, estimated: change!.estimated}
    }

    expect(await plan(HOUR_MS)).toEqual({messages: 20, estimated: 'older messages'})
    expect(await plan(HOUR_MS - 60_000)).toEqual({messages: 0})
    expect(await plan(2 * HOUR_MS)).toEqual({messages: 67, estimated: 'older messages'})
  },
)
