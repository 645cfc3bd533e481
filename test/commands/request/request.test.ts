import type {Msg} from '@nats-io/transport-node'
import {beforeEach, expect, test} from 'vitest'
import {testRefusals} from '#support/run/refusals.ts'
import {subscribed} from '#support/run/subscribing.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server

/**
 * Starts responders. `echo` returns the request, `two` sends two replies, `apart` sends a second
 * reply after 500 ms, `parts` sends an empty reply before its last one,
 * `silent` never replies, and `late` replies after 5.5 seconds.
 */
beforeEach(async () => {
  const {nc} = await connectTo(server.url)
  const answer = (subject: string, respond: (msg: Msg) => unknown) =>
    nc.subscribe(subject, {callback: (_, msg) => void respond(msg)})
  answer('echo', (msg) => msg.respond(msg.data, {headers: msg.headers}))
  answer('two', (msg) => ['one', 'two'].map((part) => msg.respond(part)))
  answer('apart', (msg) => msg.respond('one'))
  answer('apart', (msg) => setTimeout(() => msg.respond('two'), 500))
  answer('parts', (msg) => ['a', 'b', '', 'c'].map((part) => msg.respond(part)))
  answer('silent', () => {})
  answer('late', (msg) => setTimeout(() => msg.respond('late'), 5500))
  await nc.flush()
})

test('--no-wait sends a request with a reply subject', async () => {
  const inbox = await (await connectTo(server.url)).listen('silent')
  expect(await nats('req silent x --no-wait -r')).toMatchObject({stdout: '', stderr: '', code: 0})
  await inbox.until(1)
  expect(inbox.messages[0]!.reply).toMatch(/^_INBOX\./)
})

test('--inbox-prefix sets the prefix of the reply subject', async () => {
  const inbox = await (await connectTo(server.url)).listen('echo')
  expect((await nats('req echo x -r --inbox-prefix my.own')).stdout).toBe('x\n')
  expect(inbox.messages[0]!.reply).toMatch(/^my\.own\./)
})

test('a reply cannot control the terminal', async () => {
  const {stdout} = await nats.inTerminal(['req', 'echo', '\u001b[2J', '-H', 'A:\u001b]0;x\u0007'])
    .done
  expect(stdout).not.toMatch(/\u001b\[2J|\u0007/)
  expect(stdout).toContain('␛[2J')
  expect(stdout).toContain('A: ␛]0;x␇')
})

test('--json prints the round trip time of each reply in nanoseconds', async () => {
  const {stdout, stderr, code} = await nats('req two x --replies 2 --json')
  expect([stderr, code]).toEqual(['', 0])
  const [one, two] = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))

  expect(one).toEqual({
    subject: expect.stringMatching(/^_INBOX\./),
    data: 'one',
    encoding: 'utf8',
    size: 3,
    time: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/),
    rtt: expect.any(Number),
  })
  expect(two.data).toBe('two')
  expect(one.rtt).toBeGreaterThan(0)
  expect(two.rtt).toBeGreaterThanOrEqual(one.rtt)
})

test('--reply-timeout ends the wait for further replies', async () => {
  const {stdout, code} = await nats(
    'req echo one --replies 0 --raw --reply-timeout 20ms --timeout 1h',
  )
  expect([stdout, code]).toEqual(['one\n', 0])
})

test('fewer replies than requested are a partial success, 300 ms after the last one', async () => {
  const {stdout, stderr, code} = await nats('req echo one --replies 2 --raw --timeout 1h')
  expect([stdout, code]).toEqual(['one\n', 9])
  expect(stderr).toContain('only 1 of 2 replies arrived on "echo" within 300ms of the last reply\n')
  expect((await nats('req apart x --replies 2 -r --reply-timeout 30s')).stdout).toBe('one\ntwo\n')
})

test('--wait-for-empty ends with an empty reply', async () => {
  expect(await nats('req parts x --wait-for-empty -r')).toMatchObject({stdout: 'a\nb\n\n', code: 0})
  expect((await nats('req parts x --wait-for-empty --replies 1 -r')).stdout).toBe('a\n')
})

test('a reply can take more than 5 seconds', async () => {
  expect(await nats('req late x --timeout 30s -r')).toMatchObject({stdout: 'late\n', code: 0})
})

testRefusals('req', [
  [['a b', 'x'], 'subject "a b" contains whitespace'],
  [['a.>', 'x'], 'has a wildcard'],
  [['echo', 'x', '-H', 'nocolon'], 'header 1 has no colon'],
  [['echo', '{{Nope}}'], 'there is no function "Nope"'],
  [['echo', 'x', '--timeout', '1'], 'is not a duration'],
  [['echo', 'x', '--reply-timeout', '1'], '--reply-timeout: "1" is not a duration'],
  [['echo', 'x', '--replies', 'abc'], '--replies: "abc" is not a count'],
  [['echo', 'x', '--translate', "tr 'a"], '--translate: a quote is not closed'],
  [[], "required argument 'subject' not provided"],
])

test('a missing permission to send the request or to receive replies is reported', async () => {
  const guarded = await startServer({
    config:
      'authorization: {users: [{user: a, password: b, permissions: {publish: {deny: "no.>"}, subscribe: {deny: "closed.>"}}}]}',
  })
  const args = ['-s', guarded.url, '--user', 'a', '--password', 'b']
  const publishing = await nats(['req', 'no.way', 'x', ...args])
  expect(publishing.stderr).toContain('not permitted to publish to "no.way"')
  expect(publishing.stderr.match(/not permitted/g)).toHaveLength(1)
  expect(publishing.code).toBe(4)

  const receiving = await nats(['req', 'other', 'x', ...args, '--inbox-prefix', 'closed.inbox'])
  expect(receiving.stderr).toContain('not permitted to subscribe to "closed.inbox.')
  expect(receiving.code).toBe(4)
})

test('^C ends the wait with exit code 130', async () => {
  const running = nats.start('req silent x --timeout 1m')
  await running.waitFor('stderr', /Sending request/)
  running.kill('SIGINT')
  expect((await running.done).code).toBe(130)
})

test('a reply can come after the server was restarted', async () => {
  const shaky = await startServer()
  const {nc} = await connectTo(shaky.url, {reconnectTimeWait: 50})
  const requests: Msg[] = []
  nc.subscribe('slow', {callback: (_, msg) => void requests.push(msg)})

  const running = shaky.nats.start('req slow x --timeout 1m')
  await until(() => requests.length > 0)
  await shaky.restart()
  await running.waitFor('stderr', /Reconnected/)
  await subscribed(shaky, requests[0]!.reply!)

  await until(() =>
    nc.flush().then(
      () => true,
      () => false,
    ),
  )
  requests[0]!.respond('still here')

  const {stdout, code} = await running.done
  expect([stdout, code]).toEqual(['still here\n', 0])
})

test('a reply can have the subject of a message in a stream', async () => {
  const client = await connectTo(server.url)
  await client.createStream('NEXT')
  await client.api('CONSUMER.CREATE.NEXT.C', {
    stream_name: 'NEXT',
    config: {name: 'C', durable_name: 'C', ack_policy: 'explicit'},
  })
  await client.store([{subject: 'next.one', body: 'stored', headers: {A: '1'}}])

  const {stdout, code} = await nats(['req', '$JS.API.CONSUMER.MSG.NEXT.NEXT.C', '', '--json'])
  expect(code).toBe(0)
  expect(JSON.parse(stdout)).toMatchObject({
    subject: 'next.one',
    data: 'stored',
    headers: {A: ['1']},
    reply: expect.stringMatching(/^\$JS\.ACK\.NEXT\.C\.1\.1\.1\./),
  })
})

test('a request that timed out does not receive a later message of a consumer', async () => {
  const client = await connectTo(server.url)
  await client.createStream('ENDED')
  await client.api('CONSUMER.CREATE.ENDED.C', {
    stream_name: 'ENDED',
    config: {name: 'C', durable_name: 'C', ack_policy: 'explicit'},
  })

  const words = [
    'req',
    '$JS.API.CONSUMER.MSG.NEXT.ENDED.C',
    '',
    '--count',
    '2',
    '--timeout',
    '4s',
    '-r',
  ]

  const running = nats.start(words)
  await running.waitFor('stderr', /no reply on/)
  await until(async () =>
    /_INBOX\.\w+\.2"/.test(await (await fetch(`${server.httpUrl}/subsz?subs=1`)).text()),
  )
  await client.store([{subject: 'ended.x', body: 'once'}])

  const {stdout, code} = await running.done
  expect([stdout, code]).toEqual(['once\n', 9])
})
