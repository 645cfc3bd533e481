import {expect, test} from 'vitest'
import {startSystem} from '#support/servers/system.ts'

// Other tests repeat the event with `stopAndAnnounce`, because a busy server can miss it.
test('the shutdown event of a server is enough to report it as down', async () => {
  const {servers, nats} = await startSystem()
  await servers[2]!.stop()

  const readPrompt = async () => (await nats('server cluster peer-remove N3')).stderr
  await expect.poll(readPrompt).toContain('N3: it is down')
  const {stdout} = await nats('server doctor --timeout 2s')
  expect(stdout).toMatch(/^CRITICAL N3 does not answer\n/)
})
