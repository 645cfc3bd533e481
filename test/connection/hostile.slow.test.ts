import {describe, expect, test} from 'vitest'
import {checkedInfo} from '#core/wire/fault.ts'
import {nats} from '#support/run/cli.ts'
import {INFO, infoLine, type Script, startPeer} from '#support/servers/peer.ts'
import {startServer} from '#support/servers/server.ts'

/** Parts of the message of an internal error. */
const INTERNAL_ERROR =
  /bug in nats|Cannot read properties|is not a function|undefined|NaN|\bnull\b|\[object/

/** Runs commands against peers with the same script. Each must explain the problem. */
async function expectFailure(
  script: Script,
  expected: string | RegExp,
  code = 5,
  commands = ['pub x y', 'sub x'],
  timeout = '60s',
) {
  const results = commands.map(async (command) => {
    const {url} = await startPeer(script)
    const result = await nats([...command.split(' '), '-s', url, '--timeout', timeout])
    return {command, url, ...result}
  })
  for (const {command, code: ended, stdout, stderr} of await Promise.all(results)) {
    expect({command, ended, stdout}).toEqual({
      command,
      ended: code,
      stdout: expect.stringMatching(/^$|failed/),
    })
    expect(stderr).toMatch(expected)
    expect(stderr).not.toMatch(INTERNAL_ERROR)
  }
}

const wrongInfo = {
  'that is broken JSON': 'INFO {"server_id":\r\n',
  null: 'INFO null\r\n',
  'that is a list': 'INFO []\r\n',
  'that is a number': 'INFO 7\r\n',
  'that is empty': 'INFO {}\r\n',
  'without a version': infoLine({...INFO, version: undefined}),
  'with another version': infoLine({...INFO, version: 'x.y'}),
  'with wrong types': infoLine({
    ...INFO,
    version: 7,
    max_payload: 'x',
    connect_urls: {a: 1},
    nonce: 5,
  }),
  'without a max_payload': infoLine({...INFO, max_payload: undefined}),
  'with a max_payload of -2': infoLine({...INFO, max_payload: -2}),
  'with URLs that are not text': infoLine({...INFO, connect_urls: [null, 1, {}]}),
  'with many numbers as keys': infoLine({...INFO, more: Array(1000).fill({999: 0})}),
  'with URLs that are not a list': infoLine({...INFO, connect_urls: 'h:1'}),
}

test.each(Object.entries(wrongInfo))('an INFO %s is rejected', (_, operation) => {
  expect(() => checkedInfo(Buffer.from(operation))).toThrow(/^its INFO (is|has)/)
})

describe('a server that starts with', () => {
  test.each(['that is broken JSON', 'with wrong types'] as const)('an INFO %s', (name) =>
    expectFailure(
      {greeting: wrongInfo[name]},
      /cannot connect to .*: (its INFO|it is not a NATS server)/,
      5,
      ['pub x y'],
    ),
  )

  test.each([
    ['other bytes', '\x00\xff\x17garbage\r\n\r\n'],
    ['an HTTP response', 'HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n'],
    ['an empty line', '\r\n'],
    ['INFO alone', 'INFO\r\n'],
    ['an error', "-ERR 'maximum connections exceeded'\r\n"],
    ['PING', 'PING\r\n'],
  ])('%s', (_, greeting) => expectFailure({greeting}, 'it is not a NATS server', 5, ['pub x y']))

  test('an INFO that is too long', () =>
    expectFailure({greeting: `INFO {"x":"${'x'.repeat(3_000_000)}`}, 'its INFO does not end', 5, [
      'pub x y',
    ]))
})

describe('a server that answers the login with', () => {
  test.each([
    ['garbage', 'garbage\r\n', 'its response is not the NATS protocol'],
    ['an odd error', "-ERR 'Something odd'\r\n", 'the server reports: "Something odd"'],
    ['an error without quotes', '-ERR oops\r\n', 'the server reports: "oops"'],
    ['an error without words', '-ERR\r\n', 'its response is not the NATS protocol'],
    [
      'an error with an escape sequence',
      "-ERR '\u001b[2J'\r\n",
      'the server reports: "\\u001b[2J"',
    ],
    ['an INFO that is broken', 'INFO {bad\r\n', 'its INFO is not a JSON object'],
    ['an INFO that is null', 'INFO null\r\nPONG\r\n', 'its INFO is not a JSON object'],
  ])('%s', (_, login, expected) => expectFailure({login}, expected, 5, ['pub x y']))

  test.each([
    ['nothing', ''],
    ['half of it', 'PON'],
    ['a message', 'MSG x 1 5\r\nhello\r\n'],
  ])('%s', (_, login) =>
    expectFailure({login}, 'it did not answer the login within 1s', 6, ['pub x y'], '1s'),
  )
})

describe('a server that sends after the login', () => {
  test('a wrong INFO', () =>
    // An INFO in the same packet as the response to the login counts as part of the login.
    expectFailure(
      {afterLogin: wrongInfo['with wrong types']},
      /(lost the connection|cannot connect) to .*: its INFO has/,
      5,
      ['sub x'],
    ))

  test.each([
    ['garbage', 'garbage\r\n'],
    ['bytes', new Uint8Array([0, 255, 128, 10, 13])],
    ['a message of a negative size', 'MSG x 1 -3\r\nhello\r\n'],
    ['a message without a size', 'MSG x 1 abc\r\nhello\r\n'],
    ['a message of an impossible size', 'MSG x 1 99999999999999999999\r\nhello\r\n'],
    ['a message with more headers than bytes', 'HMSG x 1 20 5\r\nhello\r\n'],
    ['an error without words', '-ERR\r\n'],
  ])('%s', (_, afterLogin) =>
    expectFailure({afterLogin}, 'its response is not the NATS protocol', 5, ['sub x']),
  )

  test('garbage, with other commands', () =>
    expectFailure({afterLogin: 'garbage\r\n'}, 'its response is not the NATS protocol', 5, [
      'pub x y',
      'request x y',
      'rtt',
      'reply x y',
      'stream info S',
    ]))

  test('a message that is longer than its size', () =>
    expectFailure({afterLogin: 'MSG x 1 3\r\nhello\r\n'}, 'is not the NATS protocol', 5, [
      'sub x',
      'reply x y',
    ]))

  test('an error instead of a PONG', () =>
    expectFailure(
      {answer: (line) => (line === 'PING' ? "-ERR 'no pong for you'\r\n" : undefined)},
      'the server reports: "no pong for you"',
      5,
      ['pub x y', 'sub x', 'request x y', 'rtt', 'reply x y'],
    ))

  test('valid operations that nobody requested, which are ignored', async () => {
    const afterLogin = `${'+OK\r\n'.repeat(100)}PONG\r\nPONG\r\nMSG x 4711 5\r\nhello\r\nPING\r\n`
    for (const command of [['pub', 'x', 'y'], ['sub', 'x', '--wait', '100ms'], ['rtt']]) {
      const {url} = await startPeer({afterLogin})
      expect(await nats([...command, '-s', url])).toMatchObject({code: 0})
    }
  })

  test('advertised addresses that cannot be used', async () => {
    const greeting = infoLine({
      ...INFO,
      connect_urls: [':4222', '::bad::', 'h:99999999', 'a b', ''],
    })
    const {url} = await startPeer({greeting})
    expect(await nats(['pub', 'x', 'y', '-s', url])).toMatchObject({code: 0})

    const mixed = infoLine({...INFO, connect_urls: [':4222', 'n2:4222']})
    expect(String(checkedInfo(Buffer.from(mixed)))).toContain('"connect_urls":["n2:4222"]')
  })

  test('a max_payload of -1, which means no limit', async () => {
    const {url} = await startPeer({greeting: infoLine({...INFO, max_payload: -1})})
    expect(await nats(['pub', 'x', 'y', '-s', url])).toMatchObject({code: 0})
  })
})

describe('a server that is silent after the login', () => {
  test.each([
    ['pub x y', 6],
    ['rtt', 6],
    ['request x y', 6],
    ['stream info S', 6],
    ['sub x --wait 1s', 5],
    ['reply x y', 5],
  ])('ends %s', async (command, code) => {
    const {url} = await startPeer({answer: () => undefined})
    // nats.js alone would check the connection only after a minute. A run of more than 30 seconds
    // counts as hung.
    const {code: ended, stderr} = await nats(
      [...command.split(' '), '-s', url, '--timeout', '1s'],
      {
        timeout: 30_000,
      },
    )
    expect(ended).toBe(code)
    expect(stderr).toMatch(/no answer|no reply|the connection was lost before the server answered/)
  })

  test('does not delay the end of an interrupted command', async () => {
    const server = await startServer()
    const words = [
      ['reply', 'x', 'y'],
      ['sub', 'x'],
    ]
    const running = words.map((one) => nats.start([...one, '-s', server.url]))
    await Promise.all(running.map((one) => one.waitFor('stderr', /Listening|Subscribing/)))
    await server.freeze()
    for (const one of running) one.kill('SIGINT')
    const results = await Promise.all(running.map(({done}) => done))
    server.thaw()
    expect(results.map(({code}) => code)).toEqual([0, 0])
  })
})
