import {setTimeout as delay} from 'node:timers/promises'
import {headers} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import type {Options, Running} from '#support/run/cli.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {subscribed} from '#support/run/subscribing.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

let count = 0
const server = await startServer()
const {nats} = server

const withoutTimes = (text: string) => text.replaceAll(/^\d\d:\d\d:\d\d /gm, '')

/** Starts `nats reply SUBJECT.> ARGS`, and waits until it listens. */
async function replying(
  args: string[],
  options: Options = {},
): Promise<{running: Running; subject: string}> {
  const subject = `rp${++count}`
  const running = nats.start(['reply', `${subject}.>`, ...args], {
    ...options,
    env: {NATS_URL: server.url, ...options.env},
  })
  await running.waitFor('stderr', /Listening/)
  return {running, subject}
}

async function ask(
  subject: string,
  body: string | Uint8Array = '',
  header: Record<string, string> = {},
) {
  const {nc} = await connectTo(server.url)
  const h = headers()
  for (const [name, value] of Object.entries(header)) h.append(name, value)
  const msg = await nc.request(subject, body, {
    timeout: 10_000,
    headers: h.keys().length > 0 ? h : undefined,
  })
  return {body: msg.string(), data: msg.data, headers: Object.fromEntries(msg.headers ?? [])}
}

test('--sleep delays each reply by a random time', async () => {
  const {running, subject} = await replying(['a', '--sleep', '400ms', '--count', '20'])
  const numbers = Array.from({length: 20}, (_, i) => i)
  const answered: number[] = []
  // Requests of several connections would change their order without any delay.
  const {nc} = await connectTo(server.url)
  const started = performance.now()
  await Promise.all(
    numbers.map((i) =>
      nc.request(`${subject}.a`, '', {timeout: 10_000}).then(() => answered.push(i)),
    ),
  )
  expect(performance.now() - started).toBeGreaterThan(100)
  expect(answered).not.toEqual(numbers)
  expect(answered.toSorted((a, b) => a - b)).toEqual(numbers)
  expect((await running.done).code).toBe(0)
})

test('a queue group shares requests, and loses none when --count is reached', async () => {
  const subject = `rp${++count}`
  const args = ['reply', subject, 'a', '--queue', 'g', '--count', '50', '-s', server.url]
  const group = [nats.start(args), nats.start(args)]
  await Promise.all(
    group.map((running) => running.waitFor('stderr', /Listening on "\w+" in group "g"/)),
  )

  const {nc} = await connectTo(server.url)
  await Promise.all(Array.from({length: 100}, () => nc.request(subject, '', {timeout: 5000})))
  for (const running of group) {
    const {stderr, code} = await running.done
    expect(stderr.match(/Received/g)!.length).toBe(50)
    expect(code).toBe(0)
  }
})

test('without a queue group, each instance replies', async () => {
  const subject = `rp${++count}`
  const group = ['one', 'two'].map((body) =>
    nats.start(['reply', subject, body, '--queue', '', '--count', '1']),
  )
  await Promise.all(group.map((running) => running.waitFor('stderr', /Listening on "\w+"\n/)))
  const {stdout} = await nats(['req', subject, 'x', '--replies', '2', '-r'])
  expect(stdout.split('\n').sort()).toEqual(['', 'one', 'two'])
})

test('a message without a reply subject does not count', async () => {
  const {running, subject} = await replying(['a', '--count', '1'])
  const {nc} = await connectTo(server.url)
  nc.publish(`${subject}.x`, 'noreply')
  await running.waitFor('stderr', /not answered: the message has no reply subject/)

  // The server counts this message, too, and ends the subscription. The command then subscribes
  // again.
  await expect.poll(() => ask(`${subject}.x`, 'asked').then(({body}) => body, String)).toBe('a')
  expect(await running.done).toMatchObject({stdout: 'noreply\nasked\n', code: 0})
})

test.each(['SIGINT', 'SIGTERM'] as const)(
  '%s ends the command with exit code 0 after all replies are sent',
  async (signal) => {
    const {running, subject} = await replying(['late', '--sleep', '1h'])
    const answer = ask(`${subject}.a`, 'x')
    await running.waitFor('stderr', /Received/)
    running.kill(signal)
    expect((await answer).body).toBe('late')

    const {stdout, stderr, code} = await running.done
    expect([stdout, code]).toEqual(['x\n', 0])
    expect(withoutTimes(stderr)).toMatch(/":\nDraining...\nExiting\n$/)
  },
)

test('reply ends quietly when the reader of stdout exits', async () => {
  const subject = `rp${++count}`
  const {stderr} = await (async () => {
    const pipe = nats.startShell(
      `(nats reply ${subject} a 2>err.txt; echo "code $?" >&2) | head -1`,
      {
        cwd: temporaryFolder(),
        env: {NATS_URL: server.url},
      },
    )

    const {nc} = await connectTo(server.url)
    const asking = async (): Promise<void> => {
      await nc.request(subject, 'line', {timeout: 300}).catch(() => delay(50))
      if (!pipe.stderr().includes('code')) return asking()
    }

    await asking()
    return pipe.done
  })()
  expect(stderr).toBe('code 0\n')
})

test('reply continues after a restart of the server', async () => {
  const shaky = await startServer()
  const running = shaky.nats.start('reply again yes --count 1')
  await running.waitFor('stderr', /Listening/)
  await shaky.restart()
  await running.waitFor('stderr', /Reconnected/)
  await subscribed(shaky, 'again')

  const {nc} = await connectTo(shaky.url)
  expect((await nc.request('again', '', {timeout: 5000})).string()).toBe('yes')
  expect((await running.done).code).toBe(0)
})

test('missing permissions to subscribe or to reply are reported', async () => {
  const guarded = await startServer({
    config:
      'authorization: {users: [{user: all, password: x}, {user: a, password: b, permissions: {publish: {deny: "_INBOX.>"}, subscribe: {deny: "no.>"}}}]}',
  })
  const login = ['-s', guarded.url, '--user', 'a', '--password', 'b']
  const denied = await nats(['reply', 'no.way', 'x', ...login])
  expect(denied.stderr).toContain('not permitted to subscribe to "no.way"')
  expect(denied.stderr).not.toContain('Listening')
  expect(denied.code).toBe(4)

  const running = nats.start(['reply', 'yes', 'x', '--count', '1', ...login])
  await running.waitFor('stderr', /Listening/)
  const caller = await connectTo(guarded.url, {user: 'all', pass: 'x'})
  await caller.publish({subject: 'yes', data: 'q', reply: '_INBOX.x'})

  const {stderr, code} = await running.done
  expect(stderr).toContain('not permitted to publish to "_INBOX.x"')
  expect(code).toBe(4)
})

testRefusals('reply', [
  [['rp.x', '{{Nope}}'], 'there is no function "Nope"'],
  [['rp.x', 'a', '-H', 'bad'], 'header 1 has no colon'],
  [['rp.x', 'a', '--echo'], 'a body and --echo contradict each other'],
  [['rp.x', '', '--command', 'cat'], 'a body and --command contradict each other'],
  [['rp.x', '--echo', '--command', 'cat'], '--command and --echo contradict each other'],
  [['rp.x', '--command', 'sh "a'], '--command: a quote is not closed'],
  [
    ['rp.x', '--command', '{{Request}} a'],
    'templates are allowed in arguments, but not in the program name',
  ],
  [['rp.x', '--command', 'echo {{Nope}}'], '--command template: there is no function "Nope"'],
  [['a b', 'x'], 'subject "a b" contains whitespace'],
  [['a.>.b', 'x'], '> before its end'],
  [['rp.x', 'x', '--queue', 'a b'], '--queue: "a b" must not contain whitespace'],
  [['rp.x', 'x', '--sleep', '3'], '--sleep: "3" is not a duration'],
  [['rp.x', 'x', '--count', '-1'], 'count'],
  [[], "required argument 'subject' not provided"],
])

test('--command runs for several requests at the same time', async () => {
  const folder = temporaryFolder()
  // Each program waits until all ten have started.
  const together = `sh -c "touch ${folder}/$$; until [ \\$(ls ${folder} | wc -l | xargs) = 10 ]; do sleep 0.1; done; cat"`
  const {running, subject} = await replying(['--command', together, '--count', '10'])
  const bodies = await Promise.all(Array.from({length: 10}, (_, i) => ask(`${subject}.x`, `n${i}`)))
  expect(bodies.map(({body}) => body)).toEqual(Array.from({length: 10}, (_, i) => `n${i}`))
  expect((await running.done).code).toBe(0)
})

test('an interrupted program is an error for the requester', async () => {
  const {running, subject} = await replying(['--command', 'sleep 60'])
  const answer = ask(`${subject}.x`)
  await running.waitFor('stderr', /Received/)
  running.kill('SIGINT')
  expect((await answer).headers['Nats-Service-Error']![0]).toMatch(/abort|killed/i)
  expect((await running.done).code).toBe(0)
})
