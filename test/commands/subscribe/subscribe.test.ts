import {rmSync} from 'node:fs'
import {join} from 'node:path'
import {describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {subscribe, subscribed, subscribeInTerminal, three} from '#support/run/subscribing.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer()
const {nats} = server
const client = await connectTo(server.url)

test('--timestamp is local time to the microsecond', async () => {
  const running = await subscribe(server, ['stamp.>', '--count', '1', '-t'], {
    env: {TZ: 'Asia/Kolkata'},
  })
  await client.publish({subject: 'stamp.a', data: 'x'})

  const {stdout} = await running.done
  const clock = new Date().toLocaleTimeString('en-GB', {
    timeZone: 'Asia/Kolkata',
    hour: '2-digit',
    minute: '2-digit',
  })

  const [, hour] =
    /^\[#1\] @ [A-Z][a-z]{2} [ \d]\d (\d\d:\d\d):\d\d\.\d{6} Received on "stamp.a"\nx\n\n$/.exec(
      stdout,
    ) ?? []
  const minutes = (text: string) => Number(text.slice(0, 2)) * 60 + Number(text.slice(3))
  expect((minutes(clock) - minutes(hour!) + 1440) % 1440).toBeLessThanOrEqual(1)
})

test('a message cannot control the terminal', async () => {
  const running = await subscribeInTerminal(server, ['escape.>', '--count', '1'])
  await client.publish({subject: 'escape.a', data: '\u001b]0;title\u0007'})
  const {stdout, code} = await running.done
  expect(stdout).toContain('␛]0;title␇')
  expect(stdout).not.toContain('\u001b]0;')
  expect(code).toBe(0)
})

test('--raw changes no byte', async () => {
  const running = await subscribe(server, ['raw-bytes', '--count', '3', '-r'])
  const binary = Uint8Array.from({length: 256}, (_, i) => i)
  const protocol = 'MSG raw-bytes 1 5\r\nhello\r\n'
  await client.publish(
    ...[binary, protocol, 'lines\n\n'].map((data) => ({subject: 'raw-bytes', data})),
  )

  const {raw} = await running.done
  expect(raw).toEqual(Buffer.concat([binary, Buffer.from(`\n${protocol}lines\n\n`)]))
})

test('--raw prints messages that are larger than every buffer', async () => {
  const running = await subscribe(server, ['raw-large', '--count', '3', '-r'])
  const bodies = ['x', 'y', 'z'].map((letter) => letter.repeat(900_000))
  await client.publish(...bodies.map((data) => ({subject: 'raw-large', data})))
  expect((await running.done).stdout).toBe(`${bodies.join('\n')}\n`)
})

test('a queue group shares messages, and --count leaves the rest to the other members', async () => {
  const first = await subscribe(server, ['group', '--queue', 'q', '--raw', '--count', '3'])
  const second = await subscribe(server, ['group', '--queue', 'q', '--raw'])
  await subscribed(server, 'group', 2)
  const bodies = Array.from({length: 50}, (_, i) => String(i))
  await client.publish(...bodies.map((data) => ({subject: 'group', data})))
  await second.waitFor('stdout', /^(\d+\n){47}/)
  second.kill()

  const results = await Promise.all([first.done, second.done])
  const [taken, rest] = results.map(({stdout}) => stdout.trimEnd().split('\n'))
  expect(taken).toHaveLength(3)
  expect([...taken!, ...rest!].sort()).toEqual(bodies.sort())
})

test('--count 0 sets no limit', async () => {
  const running = await subscribe(server, ['zero', '--count', '0', '--raw'])
  await client.publish({subject: 'zero', data: 'x'}, {subject: 'zero', data: 'y'})
  await running.waitFor('stdout', /y\n/)
  running.kill()
  expect(await running.done).toMatchObject({stdout: 'x\ny\n', code: 0})
})

test('--timeout is for the connection, and suggests --wait', async () => {
  const running = await subscribe(server, ['quiet', '--timeout', '9s'])
  running.kill()
  expect((await running.done).stderr).toContain('to end after 9s without a message, use --wait 9s')
})

test('ignored messages do not prolong --wait', async () => {
  const running = await subscribe(server, ['mute.>', '-I', 'mute.x', '--wait', '300ms'])
  const timer = setInterval(() => client.nc.publish('mute.x'), 50)
  const {code, stdout} = await running.done
  clearInterval(timer)
  expect({code, stdout}).toEqual({code: 0, stdout: ''})
})

test('--translate handles many large bodies at once', async () => {
  const running = await subscribe(server, [
    'tr-many',
    '--count',
    '30',
    '--raw',
    '--translate',
    'sh -c "wc -c | xargs"',
  ])
  await client.publish(
    ...Array.from({length: 30}, () => ({subject: 'tr-many', data: new Uint8Array(900_000)})),
  )
  expect((await running.done).stdout.trim().split(/\s+/)).toEqual(Array(30).fill('900000'))
})

test('a translated message that cannot be saved ends the command with an error', async () => {
  const folder = join(temporaryFolder(), 'dump')
  const args = ['tr-unsaved', '--translate', 'cat', '--dump', folder]
  const running = await subscribe(server, args, {alone: true})
  rmSync(folder, {recursive: true})
  await client.publish({subject: 'tr-unsaved', data: 'x'})

  const {stderr, code} = await running.done
  expect(stderr).toMatch(/^nats: error: --dump: cannot write .*1\.json/)
  expect(code).toBe(1)
})

test('an interruption prints the report', async () => {
  const running = await subscribe(server, ['ri.>', '--report-subjects'])
  await client.publish(...three('ri'))
  running.kill()
  const {stdout, code} = await running.done
  expect(stdout).toMatch(/│ Totals {2}│ {13}3 │ {3}6 B │\n╰.*╯\n\n$/)
  expect(code).toBe(0)
})

test('a terminal updates the report each second', async () => {
  const running = await subscribeInTerminal(server, ['rl.>', '--report-subjects'])
  await client.publish(...three('rl'))
  await running.waitFor('stdout', /│ rl\.a +│ +2 /)
  await client.publish(...three('rl'))
  await running.waitFor('stdout', /\u001b\[H\u001b\[K╭[\s\S]*│ rl\.a +│ +4 /)
  running.write('\u0003')
  expect((await running.done).code).toBe(130)
})

test('--graph plots the rate of each subscription', async () => {
  const running = await subscribeInTerminal(server, ['g.a', 'g.b', '--graph'], {rows: 24, cols: 80})
  const timer = setInterval(() => client.nc.publish('g.a'), 20)
  await running.waitFor(
    'stdout',
    /\u001b\[H[\s\S]*╭[\s\S]*g\.a \/ second[\s\S]*┼─+[\s\S]*g\.b \/ second/,
  )
  clearInterval(timer)
  running.write('\u0003')

  const {stdout, code} = await running.done
  const screen = stdout.split('\u001b[H')[1]!.split(/\r?\n/)
  expect(screen.length).toBeLessThanOrEqual(24)
  expect(Math.max(...screen.map((line) => line.length))).toBeLessThanOrEqual(80)
  expect(code).toBe(130)
})

describe.each(['2.9', '2.10', 'newest'] as const)('server %s', (version) => {
  test('sends messages with and without headers, which are shown raw and as JSON', async () => {
    const own = await startServer({version})
    const raw = await subscribe(own, ['old.>', '--raw', '--count', '3'])
    const json = await subscribe(own, ['old.>', '--json', '--count', '3'])
    await subscribed(own, 'old.>', 2)
    await (await connectTo(own.url)).publish(...three('old'))
    expect((await raw.done).stdout).toBe('one\ntwo\n\n')
    expect(
      (await json.done).stdout.match(/"headers":\{"K":\["v","v2"\],"X":\["y"\]\}/g),
    ).toHaveLength(1)
  })
})

test('receives messages over a websocket', async () => {
  const own = await startServer({
    config: 'websocket { host: "127.0.0.1", port: -1, no_tls: true }',
  })
  const running = nats.start(['sub', 'ws.>', '--raw', '--count', '3', '-s', own.websocketUrl!])
  await subscribed(own, 'ws.>')
  await (await connectTo(own.url)).publish(...three('ws'))
  expect(await running.done).toMatchObject({stdout: 'one\ntwo\n\n', stderr: '', code: 0})
})
