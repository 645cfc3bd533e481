import {expect, test} from 'vitest'
import {startServer} from '#support/servers/server.ts'

const server = await startServer({jetstream: true})
const {nats} = server
await nats.each([
  'stream add JOBS --subjects jobs --defaults',
  'pub jobs hello --jetstream',
  'consumer add JOBS BUSY --pull --defaults',
  'consumer add JOBS UNUSED --pull --defaults',
  'consumer next JOBS BUSY',
])
await server.restart()

const WARNING = expect.stringContaining('leaves out 1 consumer whose last delivery is unknown')

test.each([
  ['--idle 1ms', 'UNUSED\n', WARNING],
  ['--idle 1ms --invert', '', WARNING],
  ['--idle 1ms --push', '', ''],
  ['--idle 1h', '', ''],
  ['--idle 1h --invert', 'BUSY\nUNUSED\n', ''],
])('after a restart, consumer find %s lists only what is known', async (flags, stdout, stderr) => {
  expect(await nats(`consumer find JOBS ${flags}`)).toMatchObject({stdout, stderr, code: 0})
})

test('after a restart, --sort idle does not rank an unknown time highest', async () => {
  expect((await nats('consumer ls JOBS --sort idle --top 1 --names')).stdout).toBe('UNUSED\n')
})
