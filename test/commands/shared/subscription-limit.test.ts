import {existsSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true, config: 'max_subscriptions: 2'})
const client = await connectTo(url)

test.each(['subscribe a b c', 'subscribe a b --match-replies', 'events'])(
  '%s fails if the server refuses a subscription',
  async (line) => {
    const {stderr, code} = await nats(line)
    expect(stderr).toContain('nats: error: the server refused a subscription')
    expect(stderr).not.toMatch(/Subscribing on|Listening for/)
    expect(code).toBe(1)
  },
)

test('subscribe works at the limit', async () => {
  const running = nats.start('subscribe a b --count 1')
  await running.waitFor('stderr', /Subscribing on a, b/)
  client.nc.publish('b', 'hello')
  expect(await running.done).toMatchObject({stdout: expect.stringContaining('hello'), code: 0})
})

test('events goes on if only its optional request is refused', async () => {
  const running = nats.start('events --no-srv-advisory --subjects $SYS.a --subjects $SYS.b --json')
  await running.waitFor('stderr', /maximum subscriptions/i)
  client.nc.publish('$SYS.b', '{"a":1}')
  await running.waitFor('stdout', /"a":1/)
  running.kill()
  expect((await running.done).code).toBe(0)
})

test('account backup saves all streams at the limit', async () => {
  const names = ['A', 'B']
  for (const name of names) await client.createStream(`SAVED${name}`)
  const cwd = temporaryFolder()
  const {stderr, code} = await nats('account backup saved --force', {cwd})
  expect(code, stderr).toBe(0)
  for (const name of names) {
    expect(existsSync(join(cwd, 'saved', `SAVED${name}`, 'backup.json'))).toBe(true)
  }
})
