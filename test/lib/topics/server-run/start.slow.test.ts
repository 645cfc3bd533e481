import {jetstreamManager} from '@nats-io/jetstream'
import {connect} from '@nats-io/transport-node'
import {expect, test} from 'vitest'
import {systemAccountAuth} from '#support/fixtures/auth.ts'
import {startCluster, type TestServer} from '#support/servers/server.ts'
import {SERVERS, type ServerVersion} from '#support/servers/versions.ts'

/** Returns the names of the servers that answer a ping. */
async function answering({url}: TestServer): Promise<string[]> {
  const connection = await connect({servers: url, user: 'sys', pass: 'sys'})
  const replies = await connection.requestMany('$SYS.REQ.SERVER.PING', '', {
    strategy: 'count',
    maxMessages: 3,
    maxWait: 30_000,
  })

  const names: string[] = []
  for await (const reply of replies) names.push(reply.json<{server: {name: string}}>().server.name)
  await connection.close()
  return names.sort()
}

test.each(Object.keys(SERVERS) as ServerVersion[])(
  'the servers of a cluster are connected, and store replicas (%s)',
  async (version) => {
    const servers = await startCluster(3, {version, config: systemAccountAuth()})
    const names = servers.map(({name}) => name)
    expect(await Promise.all(servers.map(answering))).toEqual([names, names, names])
    const connection = await connect({servers: servers[0]!.url, user: 'app', pass: 'app'})
    const manager = await jetstreamManager(connection)

    // A busy server may appear to be offline for a moment.
    const add = () => manager.streams.add({name: 'R3', subjects: ['r3'], num_replicas: 3})
    await expect.poll(() => add().then(({cluster}) => cluster?.replicas, String)).toHaveLength(2)
    await connection.close()
  },
)
