import {expect, test, vi} from 'vitest'
import {JetStreamApi} from '#core/jetstream/api/api.ts'
import {Getter} from '#core/jetstream/read/getter.ts'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {connectTo} from '#support/servers/client.ts'
import {connectAsCommand} from '#support/servers/connection.ts'
import {startServer} from '#support/servers/server.ts'

const GET = '$JS.API.STREAM.MSG.GET.S'
const DIRECT = '$JS.API.DIRECT.GET.S'

test('the leader is not asked again after a refusal', async () => {
  const config = passwordAuth([{user: 'u', password: 'p', permissions: {publish: {deny: [GET]}}}])
  const {port} = await startServer({jetstream: true, config})
  const url = `nats://u:p@127.0.0.1:${port}`
  const client = await connectTo(url)
  await client.createStream('S', {allow_direct: true})
  await client.storeNumbers('s.a', 2)

  const connection = await connectAsCommand(url)
  const request = vi.spyOn(connection, 'request')
  const getter = new Getter({api: new JetStreamApi(connection, {timeout: 60_000}), stream: 'S'})
  for (const seq of [1, 2]) expect((await getter.get({seq}))?.delivered.sequence).toBe(seq)

  const subjects = request.mock.calls.map(([subject]) => subject)
  expect(subjects).toEqual([GET, DIRECT, DIRECT])
})
