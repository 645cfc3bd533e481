import {createServer, type Socket} from 'node:net'
import {describe, expect, test} from 'vitest'
import {certificateAuthority, tlsConfig} from '#support/fixtures/certs.ts'
import {atEnd} from '#support/lifetime.ts'
import {startProxy} from '#support/proxies/proxy.ts'
import {nats} from '#support/run/cli.ts'
import {infoLine} from '#support/servers/peer.ts'
import {freePorts, startServer} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

const authority = await certificateAuthority()
const certificate = await authority.issue('server')
const client = await authority.issue('client')
const stranger = await (await certificateAuthority('Stranger')).issue('client')

const CA = `--tlsca ${authority.ca}`
const CERTIFICATE = `${CA} --tlscert ${client.cert} --tlskey ${client.key}`
const WRONG_CERTIFICATE = `${CA} --tlscert ${stranger.cert} --tlskey ${stranger.key}`
const VERIFY = {ca: authority.ca, verify: true}

/** Starts a server with the same TLS settings for both ports. */
async function start(tls: string, {more = '', version = 'newest' as ServerVersion} = {}) {
  const [websocket] = await freePorts(1)
  const websocketTls = tls.replace(', handshake_first: true', '') || 'no_tls: true'
  const config = `${tls}\n${more}\nwebsocket { port: ${websocket}, ${websocketTls} }`
  return {port: (await startServer({config, version})).port, websocket: websocket!}
}

const plain = await start('')
const secure = await start(tlsConfig(certificate))
const first = await start(tlsConfig(certificate, {first: true}))
const mutual = await start(tlsConfig(certificate, VERIFY))
const optional = await start(tlsConfig(certificate, VERIFY), {more: 'allow_non_tls: true'})

/** Starts something that is not a NATS server, and returns its address. */
async function listen(accept: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => {
    atEnd(() => socket.destroy())
    accept(socket.on('error', () => {}))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  atEnd(() => server.close())
  return `127.0.0.1:${(server.address() as {port: number}).port}`
}

const fails = (flags: string, code: number, problem: string) =>
  nats.fails(`pub a b --timeout 20s ${flags}`, code, problem)

const CLOSED = ': the connection was closed'

describe.each([
  ['closed', (socket: Socket) => void socket.end()],
  ['reset', (socket: Socket) => void socket.resetAndDestroy()],
])('a connection that is %s', (_, cut) => {
  /** Starts a proxy that cuts the connection instead of passing on the server's nth answer. */
  async function cutAt(port: number, answer: number): Promise<string> {
    const {url} = await startProxy({port}, (client, upstream) => {
      let answers = 0
      let isAsked = true
      client.on('data', (data) => {
        isAsked = true
        if (answers < answer) upstream.write(data)
      })
      upstream.on('data', (data) => {
        if (answers === answer) return
        if (isAsked) answers++
        isAsked = false
        if (answers === answer) cut(client)
        else client.write(data)
      })
    })
    return new URL(url).host
  }

  test.each([
    ['before the server sent its INFO', 'nats', plain.port, 1, ''],
    ['during the login', 'nats', plain.port, 2, ''],
    ['during the websocket handshake', 'ws', plain.websocket, 1, ''],
    ['during the login', 'ws', plain.websocket, 2, ''],
    ['before the server sent its INFO', 'tls', secure.port, 1, CA],
    ['during the TLS handshake', 'tls', secure.port, 2, CA],
    ['during the TLS handshake', 'nats', secure.port, 2, ''],
    ['during the TLS handshake', 'tls', first.port, 1, `${CA} --tlsfirst`],
    ['before the server sent its INFO', 'tls', first.port, 2, `${CA} --tlsfirst`],
    ['during the TLS handshake', 'wss', secure.websocket, 1, CA],
    ['during the websocket handshake', 'wss', secure.websocket, 2, CA],
    ['during the login', 'tls', secure.port, 3, CA],
    ['during the login', 'tls', secure.port, 3, CERTIFICATE],
    ['during the login', 'tls', mutual.port, 3, CERTIFICATE],
    ['during the login', 'nats', optional.port, 2, ''],
  ])('%s is reported as that: %s:// (%#)', async (stage, scheme, port, answer, flags) => {
    await fails(`-s ${scheme}://${await cutAt(port, answer)} ${flags}`, 5, `${CLOSED} ${stage}\n`)
  })

  test('by a server that has announced that it requires a certificate asks for one', async () => {
    const address = await cutAt(mutual.port, 3)
    await fails(`-s ${address} ${CA}`, 4, 'the server requires a client certificate\n')
  })

  test.each([
    ['nats', ''],
    ['tls', '--tlsfirst'],
    ['ws', ''],
    ['wss', ''],
  ])('at once is not blamed on the protocol: %s:// %s', async (scheme, flags) => {
    await fails(`-s ${scheme}://${await listen(cut)} ${flags}`, 5, CLOSED)
  })

  test.each([
    ['half of the INFO', 'INFO {"server_'],
    ['an INFO', infoLine()],
    ['an INFO that requires TLS', infoLine().replace('{', '{"tls_required":true,')],
  ])('after %s is not blamed on the protocol', async (_, greeting) => {
    const address = await listen((socket) => socket.write(greeting, () => cut(socket)))
    await fails(`-s ${address}`, 5, CLOSED)
  })

  describe.each([
    ['HTTP', '--http-proxy http', ['HTTP/1.1 200 OK\r\n\r\n']],
    ['SOCKS5', '--socks-proxy socks5', ['\x05\x00', '\x05\x00\x00\x01\0\0\0\0\0\0']],
  ])('by a proxy for %s', (kind, flag, answers) => {
    const server = `127.0.0.1:${plain.port}`

    test('before its answer is blamed on the proxy', async () => {
      const problem = `: the ${kind} proxy closed the connection\n`
      for (const accept of [cut, (socket: Socket) => socket.once('data', () => cut(socket))]) {
        await fails(`-s ${server} ${flag}://${await listen(accept)}`, 5, problem)
      }
    })

    test.each(['nats', 'ws', 'wss'])(
      'after its answer is noticed at once: %s://',
      async (scheme) => {
        const address = await listen((socket) => {
          const left = [...answers]
          socket.on('data', () => {
            const answer = left.shift()
            if (answer) socket.write(answer, () => left.length === 0 && cut(socket))
          })
        })
        const {stderr} = await fails(`-s ${scheme}://${server} ${flag}://${address}`, 5, 'closed')
        expect(stderr).toMatch(/proxy closed the connection|the connection was closed/)
      },
    )
  })
})

describe('something that sends other bytes', () => {
  test.each([
    ['a line', (socket: Socket) => socket.end('220 mail.example ESMTP\r\n')],
    ['no whole line, and closes', (socket: Socket) => socket.end('SSH-2.0\n')],
    ['no whole line, and waits', (socket: Socket) => socket.write('login: ')],
  ])('is not a NATS server: %s', async (_, accept) => {
    await fails(`-s ${await listen(accept)}`, 5, ': it is not a NATS server\n')
  })

  test.each([
    ['404 Not Found', 'it answered the websocket request for / with the HTTP status 404'],
    ['502 Bad Gateway', 'it answered the websocket request for / with the HTTP status 502'],
  ])('answers a websocket request with %s', async (status, problem) => {
    const address = await listen((socket) =>
      socket.once('data', () => socket.end(`HTTP/1.1 ${status}\r\n\r\n`)),
    )
    await fails(`-s ws://${address}`, 5, `: ${problem}\n`)
  })
})

describe.each([
  ['newest', false],
  ['newest', true],
  ['2.10', false],
  ['2.9', false],
] as const)('server %s that verifies client certificates (TLS first: %s)', (version, isFirst) => {
  test('is always understood, although it closes the connection at once', async () => {
    const tls = tlsConfig(certificate, {...VERIFY, first: isFirst})
    const {port, websocket} = await start(tls, {version})
    const resetting = await startProxy({port}, (client, upstream) => {
      client.setNoDelay().on('data', (data) => upstream.write(data))
      upstream.on('data', (data) => client.write(data)).on('end', () => client.resetAndDestroy())
    })
    const tlsFirst = isFirst ? '--tlsfirst' : ''
    const ways = [
      `-s 127.0.0.1:${port} ${tlsFirst}`,
      `-s ${resetting.url} ${tlsFirst}`,
      `-s wss://127.0.0.1:${websocket}`,
    ]

    for (const way of ways) {
      expect((await nats(`pub a b ${way} ${CERTIFICATE}`)).code).toBe(0)
      // The refusal races with what the client writes after the handshake.
      for (let i = 0; i < 5; i++) {
        await fails(`${way} ${CA}`, 4, ': the server requires a client certificate\n')
        await fails(
          `${way} ${WRONG_CERTIFICATE}`,
          4,
          ': the server rejected the client certificate\n',
        )
      }
    }
  })
})
