import {expect, test} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {checkNextMessageSize} from '#core/jetstream/read/attempts.ts'
import {ReadSession} from '#core/jetstream/read/session.ts'
import {SILENT} from '#core/output/reporter.ts'
import {connectTo} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startLeafNode} from '#support/servers/server.ts'

const {hub, leaf} = await startLeafNode({jetstream: true})
const client = await connectTo(hub.url)

test.each([
  ['limits', true],
  ['workqueue', false],
  ['interest', false],
])('a stream with the retention %s gets a consumer: %s', async (stream, isCreated) => {
  await client.createStream(stream, {retention: stream})
  const requests = await client.listen('$JS.API.CONSUMER.CREATE.>')
  const api = new JetStreamApi(await connectAsCommand(leaf.url), {domain: 'hub', timeout: 10_000})

  await ReadSession.run(api, {stream, isFollowing: false, reporter: SILENT}, (session) =>
    checkNextMessageSize(session, {stream, subjects: [], start: {sequence: 1}}),
  )
  await client.nc.flush()
  expect(requests.messages.length > 0).toBe(isCreated)
})
