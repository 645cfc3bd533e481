import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {findMismatches} from '#support/program/shapes.ts'
import {testRefusals} from '#support/run/refusals.ts'
import {startServer} from '#support/servers/server.ts'
import {ACCOUNTS} from '#support/servers/system.ts'

testRefusals('server report connections', [
  [['--filter', '('], '--filter: unexpected'],
  [['--filter', 'in_msgs == "many"'], '--filter: in_msgs is a number and "many" is a string'],
  ['--subject a', '--subject needs --account'],
  ['--closed-reason x --state open', '--closed-reason needs --state closed or all'],
  ['--sort bogus', 'in-bytes, out-bytes, in-msgs, out-msgs, uptime, cid, subs'],
  ['--watch 0', 'a number of seconds above 0'],
  ['--csv --json', '--csv and --json contradict each other'],
])
testRefusals('server report health', [
  ['--stream S', '--stream needs --account'],
  ['--account A --consumer C', '--consumer needs --stream'],
])

test('the report of JetStream has no meta group for a single server', async () => {
  const {nats, url} = await startServer({name: 'S1', jetstream: true, config: ACCOUNTS})
  const {stdout, stderr} = await nats(
    `server report jetstream -s ${url.replace('://', '://sys:p@')}`,
  )
  expect(stdout).toMatch(/JetStream Summary.* S1 /s)
  expect({stdout, stderr}).toEqual({
    stdout: expect.not.stringContaining('Meta Group'),
    stderr: '',
  })

  await nats(`stream add S --subjects s --defaults -s ${url.replace('://', '://app:p@')}`)
  const leaders = await nats(
    `server report jetstream --leaders -s ${url.replace('://', '://sys:p@')}`,
  )
  expect(leaders.stdout).toMatch(/Stream Leaders .* S1 +│[^│]*│ +1 /s)

  await nats(`stream info NONE -s ${url.replace('://', '://app:p@')}`)
  const failed = await nats(`server report jetstream -s ${url.replace('://', '://sys:p@')}`)
  expect(failed.stdout).toMatch(/API Req │ Pending │.* API Err │$/m)
})

test('the declared JSON of JetStream has the duplicate window by its real name', async () => {
  const {nats, url} = await startServer({
    config: `jetstream {store_dir: "${temporaryFolder()}", limits {duplicate_window: 60s}}\n${ACCOUNTS}`,
  })
  const {stdout} = await nats(`server request jetstream -s ${url.replace('://', '://sys:p@')}`)
  expect(JSON.parse(stdout).data.limits).toMatchObject({max_duplicate_window: 60e9})
  expect(findMismatches('server:request:jetstream', stdout)).toEqual([])
})
