import {expect, test} from 'vitest'
import {until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

test('a pipe keeps the lines of ten restarts, once and in order', async () => {
  const shaky = await startServer({jetstream: true})
  await shaky.nats('stream add LOGS --subjects logs --defaults')
  const running = shaky.nats.start('pub logs --send-on newline --timeout 30s', {stdin: '0\n'})
  const waitForTimes = (text: string, times: number) =>
    until(() => running.stderr().split(text).length > times)
  const waitForStored = (count: number) =>
    until(async () => (await shaky.nats.json('stream info LOGS')).state.messages >= count)

  for (let line = 1; line <= 10; line++) {
    await waitForTimes('Published', line)
    await waitForStored(line)
    await shaky.stop()
    await waitForTimes('Disconnected', line)
    running.write(`${line}\n`)
    await shaky.restart()
  }
  running.end()

  expect((await running.done).code).toBe(0)
  await waitForStored(11)
  const {stdout} = await shaky.nats('stream cat LOGS --raw')
  expect(stdout).toBe('0\n1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n')
})

test.each(['', '--jetstream'])(
  'a pipe waits for longer than the default timeout %s',
  async (flag) => {
    const shaky = await startServer({jetstream: true})
    await shaky.nats('stream add LOGS --subjects logs --defaults')
    const running = shaky.nats.start(`pub logs --send-on newline ${flag}`, {stdin: 'before\n'})
    await running.waitFor('stderr', /Published/)
    await until(async () => (await shaky.nats.json('stream info LOGS')).state.messages === 1)
    await shaky.stop()
    await running.waitFor('stderr', /Disconnected/)
    running.write('during\n')

    // The default timeout is 5 seconds.
    const end = Date.now() + 6000
    await until(() => Date.now() > end)
    await shaky.restart()
    running.end()
    expect((await running.done).code).toBe(0)
    await until(async () => (await shaky.nats.json('stream info LOGS')).state.messages === 2)
  },
)

test('publishing ends with exit code 5 if the server does not come back before --timeout', async () => {
  const shaky = await startServer()
  const running = shaky.nats.start('pub a --send-on newline --timeout 3s', {stdin: 'one\n'})
  await running.waitFor('stderr', /Published 3 bytes/)
  await shaky.kill()
  await running.waitFor('stderr', /Disconnected/)
  running.write('lost\n')

  const {stderr, code} = await running.done
  expect(stderr).toContain('Published 1 message before that\nnats: error: the connection was lost')
  expect(stderr).toContain('hint: raise --timeout')
  expect(code).toBe(5)
})

test('a hung server is reported after --timeout', async () => {
  const stuck = await startServer()
  const running = stuck.nats.start('pub a --send-on newline --timeout 1s', {stdin: 'one\n'})
  await running.waitFor('stderr', /Published 3 bytes/)
  await stuck.freeze()

  try {
    running.write('two\n')
    const {stderr, code} = await running.done
    expect(stderr).toContain('no answer from the server within 1s')
    expect(code).toBe(6)
  } finally {
    stuck.thaw()
  }
})
