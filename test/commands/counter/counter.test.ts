import {beforeAll, expect, test} from 'vitest'
import {type Permissions, passwordAuth} from '#support/fixtures/auth.ts'
import {nats as program} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer
let client: Client
const counters = (subjects: string[], more = {}) => ({
  subjects,
  allow_msg_counter: true,
  allow_direct: true,
  ...more,
})

beforeAll(async () => {
  const users: Record<string, Permissions> = {
    admin: {},
    nowrite: {publish: {deny: ['ctr.>']}},
    noget: {publish: {deny: ['$JS.API.STREAM.MSG.GET.>']}},
  }

  const config = passwordAuth(
    Object.entries(users).map(([user, permissions]) => ({user, password: 'p', permissions})),
  )
  server = await startServer({jetstream: true, config})
  client = await connectTo(`nats://admin:p@127.0.0.1:${server.port}`)
  await client.createStream('CTR', counters(['ctr.>']))
})
const as = (user: string) => program.on(() => `nats://${user}:p@127.0.0.1:${server.port}`)
const nats = as('admin')
const printed = async (line: string | string[]) => {
  const {stdout, stderr, code} = await nats(line)
  expect({stderr, code}).toEqual({stderr: '', code: 0})
  return stdout
}

test('8 increments at the same time print 8 totals', async () => {
  const totals = await Promise.all(
    Array.from({length: 8}, () => printed('counter increment ctr.many 1')),
  )
  expect(totals.map(Number).sort((a, b) => a - b)).toEqual(Array.from({length: 8}, (_, i) => i + 1))
})

test('an increment without a response is not sent again, because it may have been counted', async () => {
  await client.createStream('SILENT', counters(['silent.>'], {no_ack: true}))
  const {stderr} = await nats.fails(
    'counter increment silent.a 1 --timeout 1s',
    6,
    'it may or may not be stored',
  )
  expect(stderr).toContain('check what is stored: nats counter get silent.a')

  const {message} = await client.api('STREAM.MSG.GET.SILENT', {last_by_subj: 'silent.a'})
  expect(Buffer.from(message.data, 'base64').toString()).toBe('{"val":"1"}')
})

testRefusals('counter increment', [
  ...['1.5', 'x', '0x10', '1_000', '--5'].map(
    (value) => [['ctr.a', '--', value], `invalid value "${value}"`] as const,
  ),
  [['ctr.*', '1'], 'subject "ctr.*" has a wildcard'],
  [['ctr.a*', '1'], 'subject "ctr.a*" has a wildcard within a token'],
  [['ctr.a b', '1'], 'contains whitespace'],
  [['ctr.a'], "required argument 'value' not provided"],
])

testRefusals('counter list', [[[], 'no stream or subject specified']])

test('errors name the subject that is not permitted', async () => {
  await as('nowrite').fails('counter increment ctr.a 1', 4, '"ctr.a"')
  await as('noget').fails('counter get ctr.a', 4, '$JS.API.STREAM.MSG.GET.CTR')
})

test.each(['2.9', '2.10'] as const)('counters need a newer server than %s', async (version) => {
  const old = await startServer({jetstream: true, version})
  await old.nats('stream add CTR --subjects ctr --defaults')
  for (const line of ['counter get ctr', 'counter increment ctr 1', 'counter list --stream CTR']) {
    await old.nats.fails(line, 1, 'is too old for: counters (2.12.0)')
  }
})

test('counters need JetStream', async () => {
  const {nats} = await startServer()
  await nats.fails('counter get ctr.a', 7, 'JetStream')
})
