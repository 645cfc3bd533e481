import {beforeEach, describe, expect, test} from 'vitest'
import {testRefusals} from '#support/run/refusals.ts'
import {type Client, connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

let client: Client
let stream = ''
let count = 0
const CONFIG = `
  jetstream {}
  accounts {
    A { jetstream: enabled, users: [
      {user: a, password: a}
      {user: limited, password: l, permissions: {publish: {deny: "*.denied"}}}
      {user: deaf, password: d, permissions: {subscribe: {deny: "_INBOX.>", allow: "mine.>"}}}
    ]}
    NOJS { users: [{user: none, password: n}] }
    STORE { jetstream: enabled, users: [{user: store, password: s}], exports: [{service: "stored.>"}] }
    IMPORT {
      users: [{user: import, password: i}]
      imports: [{service: {account: STORE, subject: "stored.>"}, to: "there.>"}]
    }
  }
  no_auth_user: a`

const server = await startServer({jetstream: true, config: CONFIG})
const {nats} = server

beforeEach(async () => {
  client = await connectTo(server.url)
  stream = `S${++count}`
})

const subject = (last = 'x') => `${stream.toLowerCase()}.${last}`
const withoutTimes = (text: string) => text.replaceAll(/^\d\d:\d\d:\d\d /gm, '')
const create = (config: object = {}) => client.createStream(stream, config)
const lines = (first: number, last: number) =>
  Array.from({length: last - first + 1}, (_, i) => `${first + i}\n`).join('')

/** The messages of the stream, as `stream cat` reads them. */
async function stored(): Promise<
  {subject: string; headers?: Record<string, string[]>; data: string}[]
> {
  const {stdout} = await nats(['stream', 'cat', stream, '--json'])
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line))
}
const bodies = async () => (await stored()).map(({data}) => data)

test('more than 20 messages have a progress bar in a terminal', async () => {
  await create()
  const args = ['pub', '-J', subject(), 'y', '--count', '30', '--sleep', '20ms', '-s', server.url]
  const terminal = await nats.inTerminal(args, {cols: 100}).done
  expect(terminal.stdout).toMatch(/\d+% ║█+░+║ \[\d+ in \d+/)
  expect(terminal.stdout).toMatch(/Stored 30 messages in \d/)
})

test('many lines are stored in order', async () => {
  await create()
  const {stderr, code} = await nats(['pub', '-J', subject(), '--send-on', 'newline'], {
    stdin: lines(1, 30_000),
  })
  expect(code).toBe(0)

  const status = withoutTimes(stderr).split('\n')
  expect(status.slice(0, -2)).toEqual([
    'Reading payload from STDIN',
    ...Array.from({length: 20}, (_, i) => [
      `Published ${String(i + 1).length} bytes to "${subject()}"`,
      `Stored in Stream: ${stream} Sequence: ${i + 1}`,
    ]).flat(),
  ])
  expect(status.at(-2)).toMatch(
    /^Stored 30,000 messages in .*; .*\/s\. Stream: \w+ Sequence: 30000$/,
  )

  const {stdout} = await nats(['stream', 'cat', stream, '--raw'])
  expect(stdout).toBe(lines(1, 30_000))
})

test('a line is stored as soon as it is complete', async () => {
  await create()
  const running = nats.start(['pub', '-J', subject(), '--send-on', 'newline'], {stdin: 'one\ntw'})
  await running.waitFor('stderr', /Sequence: 1\n/)
  running.write('o\n')
  await running.waitFor('stderr', /Sequence: 2\n/)
  running.end()
  expect((await running.done).code).toBe(0)
  expect(await bodies()).toEqual(['one', 'two'])
})

test('a stream of another account acknowledges messages through an import', async () => {
  const store = await connectTo(server.url, {user: 'store', pass: 's'})
  await store.createStream('STORED', {subjects: ['stored.>']})
  const login = ['--user', 'import', '--password', 'i']
  const {stderr, code} = await nats(['pub', '-J', 'there.x', '--send-on', 'newline', ...login], {
    stdin: lines(1, 12),
  })
  expect(code).toBe(0)
  expect([...stderr.matchAll(/Sequence: (\d+)/g)].map(([, seq]) => Number(seq))).toEqual(
    Array.from({length: 12}, (_, i) => i + 1),
  )
})

test('an interrupted run reports how many messages are stored', async () => {
  await create()
  const running = nats.start(['pub', '-J', subject(), '--send-on', 'newline'], {stdin: 'one\n'})
  await running.waitFor('stderr', /Sequence: 1\n/)
  running.kill('SIGINT')
  const {stderr, code} = await running.done
  expect(withoutTimes(stderr)).toMatch(/Stored 1 message\nnats: error: interrupted\n$/)
  expect(code).toBe(130)
})

test('an account without JetStream is reported', async () => {
  const {stderr, code} = await nats([
    'pub',
    '-J',
    subject(),
    'x',
    '--user',
    'none',
    '--password',
    'n',
  ])
  expect(stderr).toMatch(/^nats: error: .*JetStream.* not .*\nnats: hint: /)
  expect(code).toBe(7)
})

test('a missing permission is reported at once', async () => {
  await create()
  const login = ['--user', 'limited', '--password', 'l', '--timeout', '30s']
  const {stderr, code} = await nats(['pub', '-J', subject('denied'), 'x', ...login], {
    timeout: 10_000,
  })
  expect(stderr).toMatch(
    new RegExp(`^nats: error: not permitted to publish to "${subject('denied')}": `),
  )
  expect(code).toBe(4)
})

test('a missing permission to receive acknowledgements is reported at once, and another inbox prefix helps', async () => {
  await create({allow_atomic: true})
  const login = ['--user', 'deaf', '--password', 'd', '--timeout', '30s']
  for (const args of [
    ['-J', 'x'],
    ['-J', '--send-on', 'newline'],
    ['--atomic', '--send-on', 'newline'],
  ]) {
    const {stderr, code} = await nats(['pub', subject(), ...args, '-q', ...login], {
      stdin: 'a\nb\n',
      timeout: 10_000,
    })
    expect(stderr).toMatch(/nats: error: .*not permitted to subscribe to "_INBOX\./)
    expect(code).toBe(4)
  }

  const {code} = await nats(['pub', '-J', subject(), 'x', ...login, '--inbox-prefix', 'mine'])
  expect(code).toBe(0)
})

test('a response that does not come from a stream is reported', async () => {
  client.nc.subscribe('echo.x', {callback: (_, msg) => void msg.respond('pong')})
  const {stderr, code} = await nats('pub -J echo.x x')
  expect(stderr).toBe(
    'nats: error: the message may not be stored: the answer does not come from a stream\n',
  )
  expect(code).toBe(1)
})

test('after --timeout, a message may or may not be stored', async () => {
  client.nc.subscribe('silent.x')
  const {stderr, code} = await nats('pub -J silent.x x --timeout 1s')
  expect(stderr).toMatch(
    /^nats: error: no acknowledgement within 1s; it may or may not be stored\nnats: hint: /,
  )
  expect(code).toBe(6)
})

test('a line that is not stored ends the run while stdin is open', async () => {
  await create({max_msgs: 1, discard: 'new'})
  const running = nats.start(['pub', '-J', subject(), '--send-on', 'newline'], {stdin: 'a\nb\n'})
  const {stderr, code} = await running.done
  expect(withoutTimes(stderr)).toMatch(
    /Stored 1 message\nnats: error: line 2: maximum messages exceeded \(10077\)\nnats: hint: .*\n$/,
  )
  expect(code).toBe(9)
})

test('--atomic stores nothing if it is interrupted', async () => {
  await create({allow_atomic: true})
  const args = ['pub', '--atomic', subject(), '--send-on', 'newline', '-s', server.url]
  const running = nats.start(args, {stdin: 'a\nb\nc\n'})
  await running.waitFor('stderr', /Reading payload/)
  running.kill('SIGINT')
  expect((await running.done).code).toBe(130)
  expect(await bodies()).toEqual([])
})

testRefusals('pub', [
  [['-J', 'a', 'x', '--reply', 'b'], '--reply and --jetstream contradict each other'],
  [
    ['a', 'x', '--reply', 'b', '--schedule-dest', 'c'],
    '--reply and --schedule-dest contradict each other',
  ],
  [['a', 'x', '--keep-going'], '--keep-going needs --jetstream'],
  [
    ['--atomic', 'a', 'x', '--count', '3'],
    'atomic batch publishing requires JetStream and STDIN with --send-on=newline',
  ],
  [
    ['--atomic', 'a', '--send-on', 'newline', '--keep-going'],
    '--atomic and --keep-going contradict each other',
  ],
  [
    ['--atomic', 'a', '--send-on', 'newline', '--sleep', '1s'],
    '--atomic and --sleep contradict each other',
  ],
  [['a', 'x', '--schedule-after', '10s'], '--schedule-after needs a subject'],
  [['a', 'x', '--schedule-dest', 'b'], '--schedule-dest needs a time'],
  [
    ['a', 'x', '--schedule-every', '1h', '--schedule-after', '1m', '--schedule-dest', 'b'],
    '--schedule-every may not be used with --schedule-at or --schedule-after',
  ],
  [
    ['a', 'x', '--schedule-after', '0s', '--schedule-dest', 'b'],
    '--schedule-after must be greater than 0',
  ],
  [
    ['a', 'x', '--schedule-every', '0s', '--schedule-dest', 'b'],
    '--schedule-every must be greater than 0',
  ],
  [
    ['a', 'x', '--schedule-ttl', '0', '--schedule-dest', 'b'],
    '--schedule-ttl must be greater than 0',
  ],
  [
    ['a', 'x', '--schedule-at', 'tomorrow', '--schedule-dest', 'b'],
    '--schedule-at: "tomorrow" is not a time',
  ],
  [
    ['a', 'x', '--schedule-every', '1h', '--schedule-dest', 'a b'],
    '--schedule-dest "a b" contains whitespace',
  ],
])

describe('an old server', async () => {
  const old = await startServer({jetstream: true, version: '2.9'})
  await (await connectTo(old.url)).createStream('S')

  test.each([
    [['--atomic', 's.x', '--send-on', 'newline'], '--atomic (2.12.0)'],
    [
      ['s.x', 'x', '--schedule-every', '1h', '--schedule-dest', 's.y'],
      'a schedule that repeats (2.14.0)',
    ],
    [['-J', 's.x', 'x', '-H', 'Nats-TTL:5m'], 'Nats-TTL (2.11.0)'],
  ])('refuses %j, but stores messages without new features', async (args, feature) => {
    const refused = await old.nats(['pub', ...args])
    expect(refused.stderr).toMatch(/^nats: error: the server, version 2\.9\.\d+, is too old for: /)
    expect(refused.stderr).toContain(feature)
    expect(refused.code).toBe(1)
    const {stderr, code} = await old.nats('pub -J s.x --send-on newline', {stdin: 'a\nb\n'})
    expect(stderr).toMatch(/Stored in Stream: S Sequence: \d+\n/)
    expect(code).toBe(0)
  })
})
