import {existsSync, readdirSync} from 'node:fs'
import {join} from 'node:path'
import {beforeAll, describe, expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
const client = await connectTo(server.url)

beforeAll(async () => {
  await client.createStream('ONE')
  await client.storeNumbers('one.a', 1)
  const script = `nats kv add KEYS && nats kv put KEYS a 1 && nats object add FILES &&
    echo text | nats object put FILES --name a`
  expect((await nats.shell(script)).code).toBe(0)
})

const subscribed = (subject: string) =>
  until(async () =>
    (await (await fetch(`${server.httpUrl}/subsz?subs=1`)).text()).includes(`"${subject}"`),
  )

/** Starts a command whose stdout is a pipe to `reader`. The exit code is that of the command. */
function startPipe(command: string, reader: string) {
  const cwd = temporaryFolder()
  const script = `nats ${command} | { ${reader}; exec <&-; : > gone; }; exit "\${PIPESTATUS[0]}"`
  const running = nats.startShell(script, {cwd})
  return {running, cwd, readerGone: () => until(() => existsSync(join(cwd, 'gone')))}
}

// Other systems report the exit of a reader only to a write.
describe.runIf(process.platform === 'linux')('an idle command ends with its reader', () => {
  test.each([
    'kv watch KEYS',
    'object watch FILES',
    'subscribe --stream ONE --raw',
    'subscribe --stream ONE --dump=-',
    'stream cat ONE --follow',
    'stream grep ONE . --follow',
    'events --stream ONE --json',
  ])('%s', async (command) => {
    const {stdout, stderr, code} = await startPipe(command, 'head -c 1').running.done
    expect(code, stderr).toBe(0)
    expect(stdout).toHaveLength(1)
  })

  test.each([
    ['subscribe idle.sub --raw', 'idle.sub'],
    ['events --subjects idle.events --json', 'idle.events'],
  ])('%s', async (command, subject) => {
    const {running} = startPipe(command, 'head -n 1')
    await subscribed(subject)
    client.nc.publish(subject, '{"a":1}')
    expect(await running.done).toMatchObject({stdout: '{"a":1}\n', code: 0})
  })
})

test.each([
  ['dump', '--dump saved --count 2', (cwd: string) => readdirSync(join(cwd, 'saved')).length === 2],
  ['backup', '--backup saved --count 2', (cwd: string) => existsSync(join(cwd, 'saved'))],
])('subscribe --%s goes on without a reader', async (name, flags, isSaved) => {
  const subject = `saved.${name}`
  const {running, cwd, readerGone} = startPipe(`subscribe ${subject} ${flags}`, ':')
  await readerGone()
  await subscribed(subject)
  for (const body of ['a', 'b']) client.nc.publish(subject, body)
  expect((await running.done).code).toBe(0)
  expect(isSaved(cwd)).toBe(true)
})

test.each([
  ['dump', 'saved'],
  ['backup', 'saved'],
  ['command', 'true'],
])('a durable consumer with --%s goes on without a reader', async (name, value) => {
  const stream = name.toUpperCase()
  await client.createStream(stream)
  const command = `subscribe --stream ${stream} --durable C --${name} ${value} --count 2`
  const {running, readerGone} = startPipe(command, ':')
  await readerGone()
  await client.storeNumbers(`${name}.a`, 2)
  expect((await running.done).code).toBe(0)
  expect((await client.api(`CONSUMER.INFO.${stream}.C`)).ack_floor.stream_seq).toBe(2)
})

test('subscribe --expect does not succeed because its reader has exited', async () => {
  const {running} = startPipe('subscribe silent --expect 1 --wait 200ms', ':')
  expect((await running.done).code).not.toBe(0)
})

test('a reader that is late gets all messages', async () => {
  const reader = 'until [ -e start ]; do sleep 0.05; done; wc -l | xargs'
  const {running, cwd} = startPipe('subscribe late --raw --count 2000', reader)
  await subscribed('late')
  for (let i = 0; i < 2000; i++) client.nc.publish('late', 'x'.repeat(100))
  await client.nc.flush()
  await nats.shell(': > start', {cwd})
  const {stdout, code} = await running.done
  expect([stdout.trim(), code]).toEqual(['2000', 0])
})
