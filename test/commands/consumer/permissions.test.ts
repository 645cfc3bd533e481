import {expect, test} from 'vitest'
import {passwordAuth} from '#support/fixtures/auth.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

// Deny requests for information about streams and consumers, which most commands do not need.
const permissions = {
  publish: {deny: ['$JS.API.STREAM.INFO.>', '$JS.API.CONSUMER.INFO.>', '$JS.API.STREAM.NAMES']},
}
const users = [
  {user: 'admin', password: 'p'},
  {user: 'strict', password: 'p', permissions},
  {user: 'some', password: 'p', permissions: {publish: {deny: ['$JS.API.CONSUMER.LIST.S']}}},
  {user: 'none', password: 'p', permissions: {publish: {deny: ['$JS.API.CONSUMER.LIST.>']}}},
]
const {nats, port} = await startServer({jetstream: true, config: passwordAuth(users)})
const client = await connectTo(`nats://admin:p@127.0.0.1:${port}`)
await client.createStream('S')
await client.createStream('EMPTY')
await client.createStream('OPEN')
for (const stream of ['S', 'OPEN']) {
  await client.api(`CONSUMER.CREATE.${stream}.C`, {
    stream_name: stream,
    config: {name: 'C', durable_name: 'C', ack_policy: 'explicit'},
  })
}

test('consumer ls -A names the streams whose consumers are not shown', async () => {
  expect(await nats('consumer ls -A --names --user some --password p')).toMatchObject({
    stdout: 'OPEN C\n',
    stderr: expect.stringContaining('you are not permitted to list the consumers of S'),
    code: 9,
  })
  await nats.fails(
    'consumer ls -A --user none --password p',
    4,
    'not permitted to publish to "$JS.API.CONSUMER.LIST.',
  )
})

test.each([
  ['consumer ls EMPTY', 'No Consumers defined\n'],
  ['consumer find EMPTY', ''],
  ['consumer find S', 'C\n'],
  ['consumer cluster balance EMPTY', 'Balanced 0 consumers on EMPTY\n'],
  ['consumer reset S C --force', expect.stringContaining('State for Consumer S > C')],
  ['consumer pause S C 1h --force', expect.stringContaining('Paused S > C until')],
  ['consumer rm S C --force', ''],
  ['stream rm EMPTY --force', ''],
])(
  '%s needs no permission to read information about streams and consumers',
  async (line, stdout) => {
    expect(await nats(`${line} --user strict --password p`)).toMatchObject({stdout, code: 0})
  },
)

test('a user without permission to read is still asked for confirmation', async () => {
  await nats.fails('stream rm S --user strict --password p', 2, 'Really delete Stream S?"')
})
