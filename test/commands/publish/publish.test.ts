import {randomBytes} from 'node:crypto'
import {expect, test} from 'vitest'
import {encodeRecord} from '#core/message/record.ts'
import type {Options} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'
import {createPacer} from '#topics/publish/flags.ts'

let count = 0
const server = await startServer()
const {nats} = server

const subjectOfTest = () => `pub.${++count}`
const withoutTimes = (text: string) => text.replaceAll(/^\d\d:\d\d:\d\d /gm, '')

/**
 * Runs `nats pub SUBJECT.x ARGS`. Returns its result, its status lines without times, and the
 * received messages.
 */
async function published(args: string[], options: Options = {}) {
  const subject = subjectOfTest()
  const inbox = await (await connectTo(server.url)).listen(`${subject}.>`)
  const result = await nats(['pub', `${subject}.x`, ...args], options)
  const {nc} = await connectTo(server.url)
  nc.publish(`${subject}.end`)

  const messages = await inbox.until(0)
  while (messages.at(-1)?.subject !== `${subject}.end`) await inbox.until(messages.length + 1)
  messages.pop()
  return {...result, subject, messages, bodies: inbox.bodies(), status: withoutTimes(result.stderr)}
}

test('--reply sets the reply subject, which is no template', async () => {
  const [message] = (await published(['x', '--reply', 'r.{{Count}}'])).messages
  expect(message!.reply).toBe('r.{{Count}}')
  const [record] = (
    await published(['--ndjson', '--reply', 'r'], {stdin: '{"data":"x","reply":"gone"}'})
  ).messages
  expect(record!.reply).toBe('r')
})

testRefusals('pub', [
  [['a.x', '{{Nope}}'], 'body template: there is no function "Nope"'],
  [['a.x', '{{ .Count'], 'body template: "{{" without "}}"'],
  [['a.x', 'x', '-H', 'A:{{Nope}}'], 'header A template: there is no function "Nope"'],
  [['a.x', 'x', '-H', 'NoColon'], 'header 1 has no colon'],
  [['a.x', 'x', '-H', ':x'], 'a header has no name'],
  [['a.x', 'x', '--reply', 'a b'], '--reply "a b" contains whitespace'],
  [['a.x', 'x', '--count', 'abc'], '--count: "abc" is not a count'],
  [['a.x', 'x', '--count=-2'], '--count: "-2" is not a count'],
  [['a.x', 'x', '--sleep', 'abc'], '--sleep: "abc" is not a duration'],
  [['a.x', 'x', '--send-on', 'bogus'], 'Expected --send-on=bogus to be one of: newline, eof'],
  [['a.x', 'a', 'b'], 'unexpected argument "b"'],
  [['a.x', 'x', '--nosuchflag'], "unknown flag '--nosuchflag'"],
  [['a.x', 'x', '--ndjson'], 'a body and --ndjson contradict each other'],
  [['a.x', 'x', '--pace', '1x'], '--pace needs --ndjson'],
  [['--ndjson', '--pace', '0x'], '--pace: "0x" is not a factor'],
  [['--ndjson', '--atomic', '--jitter', '1s'], '--atomic and --jitter contradict each other'],
  [['--ndjson', '--pace', '1x', '--jitter', '1s'], '--jitter and --pace contradict each other'],
  [['--ndjson', '--pace', '1x', '--sleep', '1s'], '--sleep and --pace contradict each other'],
  ...['a b', 'a..b', 'a.', 'foo.*', 'foo.>', 'x{{ Nope }}'].map(
    (subject) => [[subject, 'x'], 'subject '] as const,
  ),
  [['', 'x'], 'the argument SUBJECT is empty'],
  [[], "required argument 'subject' not provided"],
])

test('--sleep waits for more than 24.8 days, the longest that a timer can', async () => {
  const subject = subjectOfTest()
  const inbox = await (await connectTo(server.url)).listen(subject)
  const running = nats.start(['pub', subject, 'x', '--count', '2', '--sleep', '30d'])
  await inbox.until(1)

  // Without a wait, the command would have ended before it prints this.
  await running.waitFor('stderr', /Published/)
  running.kill('SIGINT')
  expect((await running.done).code).toBe(130)
  expect(inbox.bodies()).toEqual(['x'])
})

test('--jitter waits between messages without --sleep', async () => {
  const subject = subjectOfTest()
  const inbox = await (await connectTo(server.url)).listen(subject)
  // More than 20 equal messages would otherwise be sent at once.
  const running = nats.start(['pub', subject, 'x', '--count', '30', '--jitter', '3000d'])
  await inbox.until(1)

  running.kill('SIGINT')
  expect((await running.done).code).toBe(130)
  expect(inbox.bodies()).toEqual(['x'])
})

test('each wait is --sleep plus a random time below --jitter', () => {
  const getDelay = createPacer({sleep: 100, jitter: 50})
  const message = {number: 1, subject: 'a', data: new Uint8Array()}
  const [first, ...waits] = Array.from({length: 1000}, () => getDelay(message))

  expect(first).toBe(0)
  expect(waits.filter((wait) => wait < 100 || wait >= 150)).toEqual([])
  expect(Math.max(...waits) - Math.min(...waits)).toBeGreaterThan(40)
})

test('--sleep is the time between messages', async () => {
  const started = performance.now()
  const {bodies, status, subject} = await published([
    'x{{Count}}',
    '--count',
    '3',
    '--sleep',
    '150ms',
  ])
  expect(bodies).toEqual(['x1', 'x2', 'x3'])
  expect(performance.now() - started).toBeGreaterThan(300)
  expect(status).toBe(`Published 2 bytes to "${subject}.x"\n`.repeat(3))
})

test.each([
  ['the same message', 'same', 1000],
  ['different messages', 'n{{Count}}', 5000],
])(
  '--count sends thousands of messages and reports them in one line: %s',
  async (_, body, wanted) => {
    const {messages, stdout, status, code} = await published([
      body,
      '--count',
      String(wanted),
      '-H',
      'A:b',
      '--reply',
      'back',
    ])
    expect(messages.length).toBe(wanted)
    expect(messages.every(({reply}) => reply === 'back')).toBe(true)
    expect(new Set(messages.map((msg) => msg.string())).size).toBe(body === 'same' ? 1 : wanted)
    expect(messages.every((msg) => msg.headers!.get('A') === 'b')).toBe(true)
    expect(stdout).toBe('')
    expect(status).toMatch(/^Published [15],000 messages in [\d.]+m?s; [\d,]+\/s\n$/)
    expect(code).toBe(0)
  },
)

test('more than 20 messages have a progress bar in a terminal', async () => {
  const args = ['pub', subjectOfTest(), 'y', '--count', '30', '--sleep', '20ms', '-s', server.url]
  const {stdout, code} = await nats.inTerminal(args, {cols: 100}).done
  expect(stdout).toMatch(/\d+% ║█+░+║ \[\d+ in \d+/)
  expect(stdout).toMatch(/Published 30 messages in \d/)
  expect(code).toBe(0)
})

test('a terminal that is too narrow for a bar shows numbers', async () => {
  const args = ['pub', subjectOfTest(), 'y', '--count', '30', '--sleep', '20ms', '-s', server.url]
  const {stdout} = await nats.inTerminal(args, {cols: 30}).done
  expect(stdout).toMatch(/\r\u001b\[K +\d+% \[\d+ in [^║]{1,24}\r\u001b\[K/)
})

test('--count sends 200,000 equal messages', async () => {
  const inMessages = async () =>
    ((await (await fetch(`${server.httpUrl}/varz`)).json()) as {in_msgs: number}).in_msgs
  const before = await inMessages()
  const {stdout} = await nats(['pub', 'many', 'x'.repeat(128), '--count', '200000', '-j'])
  expect(await inMessages()).toBe(before + 200_000)
  expect(JSON.parse(stdout)).toMatchObject({messages: 200_000, bytes: 25_600_000})
})

test('an interrupted run reports how many messages were sent', async () => {
  const subject = subjectOfTest()
  const inbox = await (await connectTo(server.url)).listen(subject)
  const running = nats.start(['pub', subject, 'x', '--count', '1000', '--sleep', '100ms'])
  await inbox.until(2)
  running.kill('SIGINT')

  const {stderr, code} = await running.done
  expect(withoutTimes(stderr)).toMatch(
    /^Published \d+ messages? before that\nnats: error: interrupted\n$/,
  )
  expect(code).toBe(130)
})

test('an interrupted flood ends at once, and all reported messages were sent', async () => {
  const subject = subjectOfTest()
  const inMessages = async () =>
    ((await (await fetch(`${server.httpUrl}/varz`)).json()) as {in_msgs: number}).in_msgs
  const before = await inMessages()
  const running = nats.start(['pub', subject, 'x', '--count', '1000000000'])

  while ((await inMessages()) < before + 1000) {
    await new Promise((resolve) => setTimeout(resolve, 20))
  }

  running.kill('SIGTERM')
  const {stderr, code} = await running.done
  const reported = Number(
    /Published ([\d,]+) messages before that/.exec(stderr)![1]!.replaceAll(',', ''),
  )
  expect(await inMessages()).toBe(before + reported)
  expect(code).toBe(143)
})

test('stdin is published byte for byte', async () => {
  const bytes = Buffer.concat([randomBytes(70_000), Buffer.from('{{Count}}{{Nope}}\r\n\n')])
  const {messages, status, subject} = await published([], {stdin: bytes})
  expect(messages.length).toBe(1)
  expect(Buffer.compare(messages[0]!.data, bytes)).toBe(0)
  expect(status).toBe(
    `Reading payload from STDIN\nPublished ${bytes.length} bytes to "${subject}.x"\n`,
  )
})

test('--send-on newline publishes very long lines', async () => {
  const line = 'x'.repeat(1_000_000)
  const {bodies} = await published(['--send-on', 'newline'], {stdin: `${line}\n${line}y`})
  expect(bodies.map((body) => body.length)).toEqual([1_000_000, 1_000_001])
})

test('--send-on newline publishes a line as soon as it is complete', async () => {
  const subject = subjectOfTest()
  const inbox = await (await connectTo(server.url)).listen(subject)
  const running = nats.start(['pub', subject, '--send-on', 'newline'], {stdin: 'one\ntw'})
  await inbox.until(1)
  await running.waitFor('stderr', /Published 3 bytes/)
  running.write('o\n')
  await inbox.until(2)
  running.end()
  expect((await running.done).code).toBe(0)
  expect(inbox.bodies()).toEqual(['one', 'two'])
})

test('^C ends the reading of stdin', async () => {
  const running = nats.start(['pub', subjectOfTest(), '--send-on', 'newline'], {stdin: 'one\n'})
  await running.waitFor('stderr', /Published 3 bytes/)
  running.kill('SIGINT')
  const {stderr, code} = await running.done
  expect(stderr).toContain('Published 1 message before that\nnats: error: interrupted')
  expect(code).toBe(130)
})

test.each([
  ['', 'typed\n'],
  ["''", ''],
  ['text', 'text'],
  ['-', 'typed\n'],
])(
  'in a terminal, publish reads stdin only without a body argument, or for "-": "%s"',
  async (body, expected) => {
    const subject = subjectOfTest()
    const inbox = await (await connectTo(server.url)).listen(subject)
    const args = [
      'pub',
      subject,
      ...(body === '' ? [] : [body.replace("''", '')]),
      '-s',
      server.url,
    ]

    const running = nats.inTerminal(args)
    if (expected === 'typed\n') {
      await running.waitFor('stdout', /Reading payload from STDIN/)
      running.write('typed\n\u0004')
    }

    const [msg] = await inbox.until(1)
    expect(msg!.string()).toBe(expected)
    expect((await running.done).code).toBe(0)
  },
)

const ndjson = (args: string[], stdin: string | Buffer) =>
  nats(['pub', ...args, '--ndjson'], {stdin: stdin as string})

test('--ndjson restores subject, headers and bytes of random messages', async () => {
  const subject = subjectOfTest()
  const inbox = await (await connectTo(server.url)).listen(`${subject}.>`)
  const sent = Array.from({length: 500}, (_, i) => ({
    subject: `${subject}.${i}`,
    headers:
      i % 3
        ? ([
            ['A', randomBytes(i % 20).toString('base64')],
            ['b', 'é'],
            ['A', '2'],
          ] as [string, string][])
        : undefined,
    data: i % 2 ? randomBytes(i) : Buffer.from(randomBytes(i).toString('latin1')),
  }))

  const {stdout, stderr, code} = await ndjson(
    ['-j'],
    sent.map((message) => `${encodeRecord({...message, reply: 'gone'}, Date.now())}\n`).join(''),
  )
  expect(stderr).toBe('')

  expect(JSON.parse(stdout)).toEqual({
    messages: 500,
    bytes: sent.reduce((sum, {data}) => sum + data.length, 0),
    elapsed: expect.any(Number),
  })
  expect(code).toBe(0)

  const received = await inbox.until(500)
  for (const [i, {subject, headers, data}] of sent.entries()) {
    const msg = received[i]!
    expect(msg.subject).toBe(subject)
    expect(Buffer.compare(msg.data, data)).toBe(0)
    expect(msg.headers?.values('A')).toEqual(headers && [headers[0]![1], '2'])
    expect(msg.headers?.get('b')).toEqual(headers && 'é')
    expect(msg.reply).toBe('')
  }
})

test('--pace keeps the time between records', async () => {
  const subject = subjectOfTest()
  const inbox = await (await connectTo(server.url)).listen(subject)
  const times = ['2026-01-01T00:00:00Z', '2026-01-01T01:00:00Z', '2026-01-01T03:00:00Z']
  const records = times.map((time) => JSON.stringify({subject, data: time, time}))
  const started = performance.now()

  // Three hours take 300 ms.
  const {stderr, code} = await ndjson(
    ['--pace', '36000x'],
    [...records, JSON.stringify({subject, data: ''})].join('\n'),
  )
  expect(performance.now() - started).toBeGreaterThan(299)
  await inbox.until(3)
  expect(inbox.bodies()).toEqual(times)
  expect(stderr).toContain('record 4: --pace needs a valid "time" in each record')
  expect(code).toBe(9)
})

test('a message that is too large is not sent', async () => {
  const limited = await startServer({config: 'max_payload: 1000'})
  const inbox = await (await connectTo(limited.url)).listen('>')

  const tooLarge = ['pub', 'a', 'x'.repeat(1001), '-s', limited.url]
  for (const [args, stdin, problem] of [
    [tooLarge, '', 'the message is 1,001 bytes, but the maximum payload is 1,000 (1000 B)'],
    [
      ['pub', 'a', 'x'.repeat(990), '-H', 'A:b', '-s', limited.url],
      '',
      'the message with its headers is 1,008 bytes',
    ],
    [[...tooLarge, '--count', '1000'], '', 'the message is 1,001 bytes'],
    [
      ['pub', 'a', '-s', limited.url],
      'x'.repeat(1001),
      'the input is larger than the maximum payload of 1,000 bytes',
    ],
    [
      ['pub', '--ndjson', '-s', limited.url],
      JSON.stringify({subject: 'a', data: 'x'.repeat(1001)}),
      'record 1: the message is 1,001 bytes',
    ],
  ] as const) {
    const {stderr, code} = await nats([...args], {stdin})
    expect(stderr).toContain(problem)
    expect(code).toBe(1)
  }

  const lines = await limited.nats('pub a --send-on newline', {
    stdin: `ok\n${'x'.repeat(1001)}\n`,
  })
  expect(lines.stderr).toContain('line 2 of the input is larger than the maximum of 1,000 bytes')
  expect(lines.code).toBe(9)
  await inbox.until(1)
  expect(inbox.bodies()).toEqual(['ok'])
})

test('a missing permission is reported for one message and for many', async () => {
  const guarded = await startServer({
    config:
      'authorization: {users: [{user: a, password: b, permissions: {publish: {deny: "no.>"}}}]}',
  })
  // A single message, a flood of equal ones, and different ones.
  for (const more of ['', '--count 100000', '--count 100 -H A:{{Count}}']) {
    const login = '--user a --password b --json --timeout 1m'
    const {stdout, stderr, code} = await guarded.nats(`pub no.way x ${more} ${login}`)
    expect(stdout, more).toBe('')
    expect(stderr, more).toContain('not permitted to publish to "no.way"')
    expect(code, more).toBe(4)
  }
})

testRefusals('publish', [
  ['--count 2', "'subject' not provided"],
  ['a body --ndjson', 'a body and --ndjson contradict each other'],
  ['a body --pace 2', '--pace needs --ndjson'],
  ['a --send-on newline --count=-1', 'would repeat the first message of stdin forever'],
  ['a body --count=-1 --jetstream --keep-going', '--count=-1 with --keep-going'],
  ['a body --header :value', 'header'],
])
