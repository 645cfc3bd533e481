import {describe, expect, test} from 'vitest'
import {readHint} from '#support/run/hints.ts'
import {until} from '#support/servers/client.ts'
import {startCluster} from '#support/servers/server.ts'

const VERSIONS = ['newest', '2.10', '2.9'] as const

describe.each(VERSIONS)('a cluster of servers %s', (version) => {
  test.each(['stop', 'kill'] as const)('names an offline stream after a %s', async (end) => {
    const cluster = await startCluster(3, {version})
    const {cluster: placed} = await cluster.nats.json('stream add ONE --subjects one.a --defaults')
    await cluster.nats('consumer add ONE C --pull --defaults')
    const host = cluster.find(({name}) => name === placed.leader)!
    const {nats} = cluster.find((server) => server !== host)!
    await host[end]()
    await until(async () => (await nats('stream ls --names --timeout 1s')).code === 0)

    const lines = ['stream get ONE 1', 'pub -J one.a text', 'consumer add ONE D --pull --defaults']
    // The hints are others while the cluster elects a new leader.
    const offline = /hint: .*(stream ONE is offline|servers of stream ONE do not)/
    await until(async () => {
      const results = await Promise.all(lines.map((line) => nats(`${line} --timeout 2s`)))
      return results.every(({stderr}) => offline.test(stderr))
    })

    await host.restart()
    await until(async () => (await nats('pub -J one.a text')).code === 0)
  })
})

test('a cluster without most of its servers has no leader', async () => {
  const [first, ...others] = await startCluster(3)
  await Promise.all(others.map((server) => server.stop()))
  await until(async () => (await first!.nats('stream ls --timeout 2s')).stderr.includes('(10008)'))

  const hint = await readHint(first!.nats, 'stream add A --subjects a --defaults --timeout 2s')
  expect(hint).toMatch(/^the cluster has no JetStream leader/)
})
