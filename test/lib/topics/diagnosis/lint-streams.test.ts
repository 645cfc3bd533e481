import {expect, test} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {createApi} from '#core/jetstream/api/api.ts'
import {streamInfo} from '#core/jetstream/api/streams.ts'
import {SILENT} from '#core/output/reporter.ts'
import {atEnd} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {abandonedChunks} from '#topics/diagnosis/lint/inspect-streams.ts'

test('chunks without an object are abandoned after a day', async () => {
  const {nats, url} = await startServer({jetstream: true})
  await nats('object add FILES')
  await nats('object put FILES - --name whole', {stdin: 'content'})
  await (await connectTo(url)).store([{subject: '$O.FILES.C.lost', body: 'part'}])

  const settings = resolveSettings({server: url}, {})
  const connection = await openConnection(settings, {reporter: SILENT})
  atEnd(() => closeConnection(connection))
  const api = createApi(connection, settings)

  const info = await streamInfo(api, 'OBJ_FILES')
  const unchecked: string[] = []
  expect(await abandonedChunks(api, info, unchecked)).toEqual([])
  const tomorrow = new Date(Date.now() + 25 * 3_600_000).toISOString()
  expect(await abandonedChunks(api, {...info, ts: tomorrow}, unchecked)).toMatchObject([
    {subject: '$O.FILES.C.lost', chunks: 1, size: 4},
  ])
  expect(unchecked).toEqual([])
})
