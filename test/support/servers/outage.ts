import {expect} from 'vitest'
import {connectTo, until} from './client.ts'
import {findMetaLeader, startSystem, stopAndAnnounce} from './system.ts'
import type {ServerVersion} from './versions.ts'

/**
 * Starts three servers with the stream THREE on all of them. `victim` leads neither the cluster nor
 * that stream, so its failure needs no election. `app` and `sys` use another server.
 */
export async function prepareOutage(version: ServerVersion = 'newest') {
  const system = await startSystem({versions: {N1: version, N2: version, N3: version}})
  const leader = await findMetaLeader(system)
  const as = (user: string) => leader.url.replace('://', `://${user}:p@`)
  const client = await connectTo(as('app'))
  await client.createStream('THREE', {num_replicas: 3})
  const leaders = [leader.name, await client.leaderOf('THREE')]
  const victim = system.servers.find(({name}) => !leaders.includes(name))!

  /** Servers choose the place of a consumer at random. */
  async function addConsumer(durable?: string): Promise<string> {
    const config = {durable_name: durable, num_replicas: 1, inactive_threshold: 3600e9}
    const subject = durable ? `CONSUMER.DURABLE.CREATE.THREE.${durable}` : 'CONSUMER.CREATE.THREE'
    for (;;) {
      const {name, cluster} = await client.api(subject, {stream_name: 'THREE', config})
      if (cluster.leader === victim.name) return name
      await client.api(`CONSUMER.DELETE.THREE.${name}`)
    }
  }

  async function fail(how: 'stop' | 'crash'): Promise<void> {
    expect(await client.leaderOf('THREE')).not.toBe(victim.name)
    if (how === 'crash') return victim.kill()
    await stopAndAnnounce(system, victim)
    await until(async () => {
      const {cluster} = await client.api('STREAM.INFO.THREE')
      return cluster.replicas.some(({offline}: {offline?: boolean}) => offline)
    })
  }

  return {
    servers: system.servers,
    leader,
    victim,
    client,
    addConsumer,
    fail,
    onVictim: {placement: {tags: [`az:${victim.name}`]}},
    app: system.app.on(() => as('app')),
    sys: system.nats.on(() => as('sys')),
  }
}
