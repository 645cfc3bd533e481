import {expect, test} from 'vitest'
import {connectTo} from '#support/servers/client.ts'
import {startCluster} from '#support/servers/server.ts'

test('every move of an interest stream can lose what a consumer gave up on', async () => {
  const {nats, url} = await startCluster(3)
  const client = await connectTo(url)
  const warningsOf = async (line: string) => (await nats.fails(`${line} --dry-run`, 10, '')).stderr

  await client.createStream('I', {retention: 'interest'})
  await nats('consumer add I C --pull --max-deliver 1 --defaults')
  await client.storeNumbers('i.a', 2)
  const leader = await client.leaderOf('I')
  const lines = [`stream cluster evacuate I ${leader}`, 'stream edit I --replicas 3']
  for (const line of lines) expect(await warningsOf(line)).not.toContain('gave up on')

  await nats('consumer next I C --count 2 --nak')
  for (const line of lines) {
    expect(await warningsOf(line)).toContain('messages that consumers gave up on, at most 2')
  }
})
