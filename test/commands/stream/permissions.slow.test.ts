import {describe, expect, test} from 'vitest'
import {type Permissions, passwordAuth} from '#support/fixtures/auth.ts'
import {nats} from '#support/run/cli.ts'
import {connectTo, numbers} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const denied = (...deny: string[]): Permissions => ({publish: {deny}})
const allowed = (...allow: string[]): Permissions => ({
  publish: {allow},
  subscribe: {allow: ['_INBOX.>']},
})
const CREATE = '$JS.API.CONSUMER.CREATE.S.>'

/** The permissions of each user. */
const users: Record<string, Permissions> = {
  admin: {},
  noget: denied('$JS.API.STREAM.MSG.GET.>'),
  nolook: denied(
    '$JS.API.STREAM.MSG.GET.>',
    '$JS.API.STREAM.INFO.>',
    '$JS.API.CONSUMER.INFO.>',
    '$JS.API.CONSUMER.DELETE.>',
  ),
  nocreate: denied('$JS.API.CONSUMER.CREATE.>'),
  noread: denied('$JS.API.CONSUMER.CREATE.>', '$JS.API.STREAM.MSG.GET.>', '$JS.API.DIRECT.GET.>'),
  nonames: denied('$JS.API.STREAM.NAMES'),
  nolist: denied('$JS.API.STREAM.NAMES', '$JS.API.STREAM.LIST', '$JS.API.STREAM.INFO.KV_S'),
  nodelete: denied('$JS.API.STREAM.DELETE.>'),
  noflow: denied('$JS.FC.>'),
  nodirect: denied('$JS.API.DIRECT.GET.>'),
  directonly: allowed('$JS.API.DIRECT.GET.S', '$JS.API.DIRECT.GET.S.>'),
  takeonly: allowed('$JS.API.CONSUMER.MSG.NEXT.S.C', '$JS.ACK.S.C.>'),
  noack: allowed('$JS.API.CONSUMER.MSG.NEXT.S.C'),
}
const config = passwordAuth(
  Object.entries(users).map(([user, permissions]) => ({user, password: 'p', permissions})),
)
const {port} = await startServer({jetstream: true, config})
const admin = await connectTo(`nats://admin:p@127.0.0.1:${port}`)
await admin.createStream('S', {allow_direct: true})
await admin.storeNumbers('s.1', 5)
await admin.storeNumbers('s.2', 1, 5)
await admin.storeNumbers('s.1', 4, 6)

const as = (user: string, line: string) =>
  nats(`-s nats://${user}:p@127.0.0.1:${port} ${line}`, {timeout: 20_000})

test.each([
  ['noget', 'stream cat S --raw', numbers(10)],
  ['noget', 'stream cat S --raw --subject s.2', '5\n'],
  ['noget', 'stream cat S --raw --subject s.none', ''],
  ['noget', 'sub --stream S --raw -T --last-per-subject', '5\n9\n'],
  ['noget', 'sub s.2 --all --raw -T', '5\n'],
  ['noget', 'sub --stream S --direct -T --raw --start-sequence 9', '8\n9\n'],
  ['nolook', 'stream cat S --raw --subject s.2', '5\n'],
  ['nolook', 'stream cat S --raw --from 9', '8\n9\n'],
  ['nolook', 'stream cat S --raw --from 99', ''],
  ['nolook', 'stream grep S "[89]" --raw', '8\n9\n'],
  ['nolook', 'sub --stream S --raw -T', numbers(10)],
  ['nolook', 'sub --stream S --raw --last --count 1', '9\n'],
  ['nocreate', 'stream cat S --raw', numbers(10)],
  ['directonly', 'stream cat S --raw', numbers(10)],
  ['directonly', 'sub --stream S --direct --raw -T', numbers(10)],
  ['directonly', 'sub --stream S s.2 --direct --raw -T', '5\n'],
  ['directonly', 'sub --stream S --direct --raw --count 3', numbers(3)],
])('reading works without optional permissions: %s: %s', async (user, line, stdout) => {
  expect(await as(user, line)).toMatchObject({stdout, code: 0})
})

test('reading warns if a missing permission makes the end of the stream less certain', async () => {
  expect((await as('noget', 'stream cat S --raw --subject s.2')).stderr).toBe('')
  expect((await as('nolook', 'stream cat S --raw')).stderr).toContain(
    'STREAM.INFO.S": Permissions Violation for Publish to "$JS.API.STREAM.INFO.S": reading until the consumer has no pending messages\n',
  )
})

test.each([
  ['noread', 'stream cat S', CREATE],
  ['noread', 'sub --stream S -T', CREATE],
  ['nodirect', 'sub --stream S --direct', '$JS.API.DIRECT.GET.S'],
  ['nolook', 'stream cat S --last 3', '$JS.API.STREAM.INFO.S'],
  ['nonames', 'stream ls -n', '$JS.API.STREAM.NAMES'],
  ['nodelete', 'stream rm S --force', '$JS.API.STREAM.DELETE.S'],
])('commands fail without a permission that they need: %s: %s', async (user, line, subject) => {
  const {stdout, stderr, code} = await as(user, line)
  expect(stderr).toContain(`not permitted to publish to "${subject.replace('>', '')}`)
  expect({stdout, code}).toEqual({stdout: '', code: 4})
})

test('commands for one stream need no permission to list all', async () => {
  const config = {name: 'LIMITED', durable_name: 'LIMITED', ack_policy: 'explicit', max_deliver: 3}
  await admin.api('CONSUMER.CREATE.S.LIMITED', {stream_name: 'S', config})
  for (const line of ['export S', 'lint S', 'stream info S', 'consumer report S']) {
    const {stdout, code} = await as('nolist', line)
    expect({isEmpty: stdout === '', code}, line).toEqual({isEmpty: false, code: 0})
  }

  expect((await as('nolist', 'export S')).stdout).toBe((await as('admin', 'export S')).stdout)
  expect(await as('nolist', 'export NOSUCH')).toMatchObject({code: 3})
  expect(await as('nolist', 'export')).toMatchObject({code: 4})
})

describe.each(['consumer next S C --count 3 --raw', 'sub --stream S --durable C --count 3 --raw'])(
  '%s',
  (line) => {
    const consumer = async (config: object = {}) => {
      await admin.api('CONSUMER.DELETE.S.C').catch(() => {})
      const names = {name: 'C', durable_name: 'C', ack_policy: 'explicit'}
      await admin.api('CONSUMER.CREATE.S.C', {stream_name: 'S', config: {...names, ...config}})
    }

    test('needs only the permissions to receive and to acknowledge messages', async () => {
      await consumer()
      expect(await as('takeonly', line)).toMatchObject({stdout: numbers(3), code: 0})
      expect(await admin.api('CONSUMER.INFO.S.C')).toMatchObject({
        num_ack_pending: 0,
        ack_floor: {stream_seq: 3},
      })
    })

    test('fails without the permission to acknowledge messages', async () => {
      await consumer()
      const {stderr, code} = await as('noack', line)
      expect(stderr).toContain('not permitted to publish to "$JS.ACK.S.C.')
      expect(code).toBe(4)
    })
  },
)

test('sub --durable -T ends after the last message without permission to read the state of the consumer', async () => {
  const config = {name: 'C', durable_name: 'C', ack_policy: 'explicit'}
  await admin.api('CONSUMER.DELETE.S.C').catch(() => {})
  await admin.api('CONSUMER.CREATE.S.C', {stream_name: 'S', config})
  expect(await as('takeonly', 'sub --stream S --durable C -T --raw')).toMatchObject({
    stdout: numbers(10),
    code: 0,
  })
  expect(await as('takeonly', 'sub --stream S --durable C -T --raw')).toMatchObject({
    stdout: '',
    code: 0,
  })
})

test('sub fails without permission to respond to flow control', async () => {
  const config = {
    name: 'FC',
    durable_name: 'FC',
    ack_policy: 'none',
    deliver_subject: 'fc',
    flow_control: true,
    idle_heartbeat: 1e9,
  }
  await admin.createStream('BIG')
  await admin.store(Array.from({length: 300}, () => ({subject: 'big.a', body: 'x'.repeat(10_000)})))
  await admin.api('CONSUMER.CREATE.BIG.FC', {stream_name: 'BIG', config})

  const {stderr, code} = await as('noflow', 'sub --stream BIG --durable FC --count 300 --raw')
  expect(stderr).toContain('not permitted to publish to "$JS.FC.')
  expect(code).toBe(4)
})
