import {expect, test} from 'vitest'
import {until} from '#support/servers/client.ts'
import {startServer} from '#support/servers/server.ts'

const {nats, httpUrl} = await startServer()

async function countConnections(): Promise<number> {
  const answer = await fetch(`${httpUrl}/connz`)
  return ((await answer.json()) as {connections: unknown[]}).connections.length
}

test('an agent closes the connection of a client that cannot start its work', async () => {
  const agent = nats.start('bench agent --name a1')
  await agent.waitFor('stderr', /is ready for/)

  const {stderr} = await nats('bench pub bench.large --size 2MiB --msgs 1 --agents 1 --timeout 30s')
  expect(stderr).toContain('exceeds the maximum payload')
  // Only the control connection of the agent is left.
  await until(async () => (await countConnections()) === 1, 10_000)

  agent.kill('SIGINT')
  await agent.done
})
