import {type Msg, nuid} from '@nats-io/nats-core'
import {ProtocolHandler, RequestOne} from '@nats-io/nats-core/internal'
import {beforeAll, describe, expect, onTestFinished, test} from 'vitest'
import {closeConnection, openConnection} from '#core/connection/connect.ts'
import {resolveSettings} from '#core/connection/settings/settings.ts'
import {SILENT} from '#core/output/reporter.ts'
import type {Connection} from '#core/wire/connection.ts'
import {getProtocolHandler} from '#core/wire/internals.ts'
import {startServer, type TestServer} from '#support/servers/server.ts'

let server: TestServer

beforeAll(async () => {
  server = await startServer()
})

async function connect() {
  const nc = await openConnection(
    resolveSettings({server: server.url, 'inbox-prefix': '_IN'}, {}),
    {reporter: SILENT},
  )
  onTestFinished(() => closeConnection(nc))
  return nc
}

/** The private members of nats.js that src/lib/core/wire uses. */
describe('nats.js has', () => {
  test.each<[path: string, type: string]>([
    ['protocol.parser.parse', 'function'],
    ['protocol.flushPending', 'function'],
    ['protocol.pongs.length', 'number'],
    ['protocol.outbound.size', 'function'],
    ['protocol.raceTimer.cancel', 'function'],
    ['protocol.connected', 'boolean'],
    ['protocol.subscriptions.handleError', 'function'],
    ['protocol.muxSubscriptions.handleError', 'function'],
    ['protocol.subscriptions.subs.size', 'number'],
    ['protocol.subscriptions.getMux', 'function'],
    ['protocol.dialLoop', 'function'],
    ['protocol.info.max_payload', 'number'],
    ['options.inboxPrefix', 'string'],
  ])('%s', async (path, type) => {
    const nc = await connect()
    const value = path
      .split('.')
      .reduce<unknown>((owner, key) => (owner as {[key: string]: unknown})?.[key], nc)
    expect(typeof value).toBe(type)
  })

  test.each([
    'dial',
    'request',
    'publish',
    'sendCommand',
    'flush',
    'processMsg',
    'guardedCallback',
    'processPong',
    'dispatchStatus',
    'close',
  ])('%s, which src/lib/core/wire replaces', (method) =>
    expect(ProtocolHandler.prototype).toHaveProperty(method, expect.any(Function)),
  )

  test('a timer and a resolver for each request', async () => {
    const {muxSubscriptions} = getProtocolHandler(await connect())
    const request = new RequestOne(muxSubscriptions, 'subject', {timeout: 1000})
    expect(request).toHaveProperty('timer.cancel', expect.any(Function))
    expect(request).toHaveProperty('resolver', expect.any(Function))
    request.timer.cancel()
  })

  test('unchanged header blocks', async () => {
    const nc = await connect()
    const subject = nuid.next()
    const received = new Promise<Msg>((resolve) =>
      nc.subscribe(subject, {callback: (_, msg) => resolve(msg)}),
    )
    const {headers} = await import('@nats-io/nats-core')
    const list = headers()
    list.append('A', '1')
    nc.publish(subject, 'x', {headers: list})

    const msg = (await received) as unknown as {_msg: {hdr: number}; _rdata: Uint8Array}
    expect(Buffer.from(msg._rdata.subarray(0, msg._msg.hdr)).toString()).toMatch(
      /^NATS\/1\.0\r\nA: ?1\r\n\r\n$/,
    )
  })

  test('a connectError for failed logins', async () => {
    const handler = getProtocolHandler(await connect())
    expect('connectError' in handler).toBe(true)
  })
})

test('throws errors of message handlers, which nats.js only prints', async () => {
  const {protocol} = (await connect()) as Connection
  const callback = () => {
    throw new TypeError('of our own')
  }
  expect(() => protocol.guardedCallback({callback} as never, null, {} as never)).toThrow(
    'of our own',
  )
})
