import {describe, expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, url} = await startServer({jetstream: true})
const client = await connectTo(url)
await client.createStream('ORDERS')

describe('--count=-1', () => {
  test.each([
    ['ticks.fixed', 'tick'],
    ['ticks.counted', '{{Count}}'],
    ['ticks.slow', 'tick --sleep 1ms'],
    ['orders.slow', 'tick --sleep 1ms --jetstream'],
  ])('publishes on %s until it is interrupted', async (subject, words) => {
    const running = nats.start(`pub ${subject} ${words} --count=-1`)
    expect((await nats(`sub ${subject} --count 30`)).code).toBe(0)
    running.kill()

    const {stderr, code} = await running.done
    expect(stderr).toMatch(/(Published|Stored) [\d,]+ messages in /)
    expect(code).toBe(0)
  })

  test('ends when its output is closed', async () => {
    const line = 'nats pub orders.piped x -J --json --count=-1 --sleep 1ms | head -1'
    expect(await nats.shell(`set -o pipefail; ${line}`)).toMatchObject({stderr: '', code: 0})
  })

  test.each([
    ['--send-on newline', 'would repeat the first message'],
    ['--ndjson --atomic', 'would repeat the first message'],
    ['x --jetstream --keep-going', 'needs --sleep'],
  ])('refuses %s', async (words, error) => {
    await nats.fails(`pub orders.new ${words} --count=-1`, 2, error)
  })
})

describe('in a terminal', () => {
  test.each(['pub orders.new', 'pub orders.new -J --json', 'request orders.new --raw'])(
    '%s says how to end the body',
    async (line) => {
      const running = nats.inTerminal(line)
      await running.waitFor('stdout', /type it and press Ctrl-D/)
      running.write('typed\n\u0004')
      expect((await running.done).code).toBe(0)
    },
  )
})

test.each(['reply a* x', 'traffic a*', 'events --subjects a*'])(
  '%s warns of its subject',
  async (line) => {
    await nats.start(line).waitFor('stderr', /WARNING: subject "a\*" is taken literally/)
  },
)

test.each(['reply a', 'service serve a', 'service request b c', 'trace a', 'schema request b'])(
  '%s refuses @FILE',
  async (line) => {
    await nats.fails([...line.split(' '), `@${import.meta.filename}`], 2, 'would be sent as text')
  },
)

test('a user who may not list streams gets the usual error for no responders', async () => {
  const config = 'authorization {users: [{user: u, password: p, permissions: {publish: ORDERS}}]}'
  const {nats} = await startServer({jetstream: true, config})
  const {stderr} = await nats.fails('request ORDERS x --user u --password p', 7, 'no subscriber')
  expect(stderr).not.toContain('$JS.API')
})
