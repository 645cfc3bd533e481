import {expect, test} from 'vitest'
import {nats as program} from '#support/run/cli.ts'
import {startServer} from '#support/servers/server.ts'

// An account limited to 100 KB, one stream and one consumer.

const limits = 'max_file: 100KB, max_mem: 100KB, max_streams: 1, max_consumers: 1'
const config = `accounts { A { users: [{user: a, password: p}], jetstream: {${limits}} } }`
const url = (await startServer({jetstream: true, config})).url.replace('://', '://a:p@')
const nats = program.on(() => url)

test('commands report the limits of an account', async () => {
  expect((await nats('stream add FULL --subjects full.> --defaults')).code).toBe(0)
  expect(await nats('stream add MORE --subjects more --defaults')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(
      'nats: error: could not create Stream: maximum number of streams reached (10027)',
    ),
  })

  expect((await nats('consumer add FULL ONE --pull --defaults')).code).toBe(0)
  expect(await nats('consumer add FULL TWO --pull --defaults')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(
      'nats: error: Consumer creation failed: maximum consumers limit reached (10026)\n' +
        'nats: hint: the account allows 1 consumer per stream',
    ),
  })

  const lines = `${'x'.repeat(30_000)}\n`.repeat(5)
  const published = await nats('pub -J full.a --send-on newline', {stdin: lines})
  expect(published.code).toBe(9)
  expect(published.stderr).toContain('Stored 3 messages')
  expect(published.stderr).toContain(
    'nats: error: line 4: resource limits exceeded for account (10002)',
  )
  const state = (await nats.json('stream info FULL')).state
  expect(state.messages).toBe(3)

  const {stdout, stderr} = await nats('account info')
  expect(stdout).toMatch(/Streams: 1 of 1\n/)
  expect(stderr).toContain('WARNING: streams: 1 of 1 are used or reserved')
})
