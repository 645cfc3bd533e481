// What a command says and exits with if the other side is no healthy NATS server.
import {once} from 'node:events'
import {type AddressInfo, createServer, type Socket} from 'node:net'
import {describe, expect, test} from 'vitest'
import {certificateAuthority} from '#support/fixtures/certs.ts'
import {atEnd} from '#support/lifetime.ts'
import {startDroppingProxy} from '#support/proxies/drop.ts'
import {splitOperations} from '#support/proxies/operations.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {nats} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {NOWHERE} from '#support/servers/nowhere.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const client = await connectTo(server.url)
await client.createStream('JOBS')

async function listen(greet: (socket: Socket) => void): Promise<string> {
  const listener = createServer((socket) => greet(socket.on('error', () => {}).resume()))
  await once(listener.listen(0, '127.0.0.1'), 'listening')
  atEnd(() => void listener.close())
  return `127.0.0.1:${(listener.address() as AddressInfo).port}`
}

const info = (fields: object) =>
  `INFO ${JSON.stringify({server_id: 'N', version: '2.15.0', max_payload: 1024, ...fields})}\r\n`

test.each([
  ['SSH-2.0-OpenSSH\r\n', 'not a NATS server'],
  ['INFO []\r\n', 'is not a JSON object'],
  [info({server_id: 1}), 'no valid server_id'],
  [info({version: 2}), 'no valid version'],
  [info({max_payload: 'large'}), 'no valid max_payload'],
  [info({connect_urls: [1]}), 'connect_urls that are not addresses'],
])('the greeting %j is a failure to connect', async (greeting, problem) => {
  const address = await listen((socket) => socket.write(greeting))
  await nats.fails(`pub a b -s ${address}`, 5, problem)
})

test('of several servers, each is named, and a refused login decides the exit code', async () => {
  const locked = await startServer({config: 'authorization {token: secret}'})
  const {stderr} = await nats.fails(`pub a b -s ${NOWHERE},${locked.url}`, 4, 'any of 2 servers')
  expect(stderr).toMatch(/connection refused/)
  expect(stderr).toMatch(/Authorization Violation/i)
})

describe('after the login', () => {
  /** A proxy that does something else in place of the first matching operation of a client. */
  function intercept(pattern: RegExp, act: (client: Socket) => void) {
    let isDone = false
    return startProxy(server, (client, upstream) => {
      upstream.pipe(client)
      splitOperations(client, (line, bytes) => {
        if (client.destroyed) return
        if (isDone || !pattern.test(line)) return void upstream.write(bytes)
        isDone = true
        act(client)
      })
    })
  }

  test.each([
    ['pub a b', '1 message may not have arrived'],
    ['pub jobs.new b --jetstream', 'the connection broke before the acknowledgement'],
  ])('%s does not claim success if the connection breaks', async (line, problem) => {
    const {url} = await intercept(/^H?PUB (a|jobs)/, (client) => client.destroy())
    const {stderr} = await nats.fails(`${line} -s ${url}`, 5, problem)
    expect(stderr).not.toMatch(/Published|Stored/)
  })

  test.each([
    ["-ERR 'Unknown Protocol Operation'\r\n", 'Unknown Protocol Operation'],
    ['MSG a 1 2\r\ntoo long\r\n', 'not the NATS protocol'],
  ])('%j ends a subscriber', async (text, problem) => {
    const {url} = await intercept(/^SUB a/, (client) => client.write(text))
    await nats.fails(`sub a -s ${url}`, 5, problem)
  })

  test('an acknowledgement that is lost is sent again', async () => {
    await client.storeNumbers('jobs.new', 1)
    await server.nats('consumer add JOBS C --pull --defaults')
    const {url} = await startDroppingProxy(server, /^PUB \$JS\.ACK/, 1)
    expect((await nats(`consumer next JOBS C -s ${url} --timeout 3s`)).code).toBe(0)
    expect((await client.api('CONSUMER.INFO.JOBS.C')).num_ack_pending).toBe(0)
  })
})

testRefusals('rtt', [
  ['-s nats://a,ws://b', 'mixes websocket and other URLs'],
  ['-s nats://me:a/b@host', 'write / as %2F'],
  ['-s nats://me:100%@host', 'write % as %25'],
  ['--tlscert client.pem', 'needs its key'],
  ['--tlskey client.key', 'needs its certificate'],
])

test('TLS files that do not fit are named before connecting', async () => {
  const authority = await certificateAuthority()
  const [one, other] = [await authority.issue('one'), await authority.issue('other')]
  for (const [cert, key, problem] of [
    [one.key, one.key, 'contains no certificate'],
    [one.cert, one.cert, 'does not contain an unencrypted private key'],
    [one.cert, other.key, 'is not the key of the certificate'],
  ]) {
    await nats.fails(`rtt -s ${NOWHERE} --tlscert ${cert} --tlskey ${key}`, 2, problem!)
  }
})
