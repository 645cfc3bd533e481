import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

test('publishing continues when the server is back, and reports what may be lost', async () => {
  const shaky = await startServer()
  const running = shaky.nats.start('pub a --send-on newline --timeout 10s', {stdin: 'one\n'})
  await running.waitFor('stderr', /Published 3 bytes/)
  await shaky.stop()
  await running.waitFor('stderr', /Disconnected/)
  running.write('lost\n')
  await shaky.restart()
  await running.waitFor('stderr', /The connection broke; 1 message may not have arrived/)

  const inbox = await (await connectTo(shaky.url)).listen('a')
  running.write('three\n')
  running.end()
  await inbox.until(1)

  const {stderr, code} = await running.done
  expect(inbox.bodies()).toEqual(['three'])
  expect(stderr).toContain('nats: error: 1 message may not have arrived')
  expect(code).toBe(9)
})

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
