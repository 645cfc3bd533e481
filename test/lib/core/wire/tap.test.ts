import {nuid} from '@nats-io/nats-core'
import {beforeAll, expect, onTestFinished, test} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {SILENT} from '#core/output/reporter.ts'
import {sendOperations} from '#core/wire/connection.ts'
import {frame} from '#core/wire/flood.ts'
import {tapSubscription} from '#core/wire/tap.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer

beforeAll(async () => {
  server = await startServer({
    config:
      'authorization { users: [{user: u, password: p, permissions: {subscribe: {deny: "secret"}}}] }',
  })
})

async function connect() {
  const settings = resolveSettings({server: server.url, user: 'u', password: 'p'}, {})
  const nc = await openConnection(settings, {reporter: SILENT})
  onTestFinished(() => closeConnection(nc))
  return nc
}

const HEADERS = Buffer.from('NATS/1.0\r\nName: value\r\nName: other\r\n\r\n')

test('sends framed operations and receives them as offsets into the chunk', async () => {
  const nc = await connect()
  const subject = nuid.next()
  const received: object[] = []
  tapSubscription(nc, subject, {
    message: ({reply, headers, body}) =>
      received.push({reply, headers: `${headers}`, body: `${body}`}),
    error: (error) => received.push({error}),
  })

  const operations = [
    frame({subject, data: Buffer.from('one')}),
    frame({subject, reply: 're.ply', headers: HEADERS, data: Buffer.from('two\r\nlines')}),
    frame({subject, headers: HEADERS, data: Buffer.alloc(0)}),
  ]
  sendOperations(nc, Buffer.concat(operations))
  await nc.flush()

  expect(received).toEqual([
    {reply: '', headers: '', body: 'one'},
    {reply: 're.ply', headers: `${HEADERS}`, body: 'two\r\nlines'},
    {reply: '', headers: `${HEADERS}`, body: ''},
  ])
})

test('reports a refused subscription, and only the first error of a listener', async () => {
  const nc = await connect()
  const errors: unknown[] = []
  const error = (thrown: unknown) => errors.push(thrown)
  tapSubscription(nc, 'secret', {message: () => {}, error})
  await nc.flush().catch(() => {})
  expect(errors.splice(0)).toMatchObject([{name: 'PermissionViolationError'}])

  const subject = nuid.next()
  const message = () => {
    throw new Error('no')
  }
  tapSubscription(nc, subject, {message, error})
  for (let i = 0; i < 3; i++) sendOperations(nc, frame({subject, data: Buffer.from('x')}))
  await nc.flush()
  expect(errors).toEqual([new Error('no')])
})
