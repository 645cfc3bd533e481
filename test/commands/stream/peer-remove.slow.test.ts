import {expect, test} from 'vitest'
import {startVersionProxy} from '#support/proxies/version.ts'
import {prepareOutage} from '#support/servers/outage.ts'

const {app, sys, client, leader: entry, victim, addConsumer} = await prepareOutage()
await client.storeNumbers('three.a', 50)
await addConsumer('WORKER')
const leader = await client.leaderOf('THREE')

/** Runs a line. Each response has the next list for the `current` of the followers, or the last. */
async function runWithFollowers(line: string, ...samples: boolean[][]) {
  const {url} = await startVersionProxy(entry, '2.15.0', (text) => {
    if (!text.includes('stream_info_response')) return text
    const info = JSON.parse(text)
    const sample = samples.length > 1 ? samples.shift()! : samples[0]!
    for (const [i, current] of sample.entries()) info.cluster.replicas[i].current = current
    return JSON.stringify(info)
  })
  const env = {NATS_URL: url.replace('://', '://app:p@')}
  return app(`stream cluster peer-remove THREE ${line}`, {env})
}

test.each([
  ['are behind', [false, false]],
  ['are current only at first', [true, true]],
])('keeps the leader if its followers %s', async (_, first) => {
  const {code, stderr} = await runWithFollowers(`${leader} --yes`, first, [false, false])
  expect(stderr).toMatch(/only current copy of Stream THREE, with 50 messages\n.*wait until/)
  expect(code).toBe(1)
})

test('the loss is an upper bound if followers are behind', async () => {
  const {stderr} = await runWithFollowers(`${leader} --dry-run`, [false, false])
  expect(stderr).toContain('deletes messages, at most 50')
})

test('one current follower is enough, and so is the leader', async () => {
  for (const {code, stderr} of [
    await runWithFollowers(`${leader} --dry-run`, [true, false], [false, true]),
    await runWithFollowers(`${victim.name} --dry-run`, [false, false]),
  ]) {
    expect(stderr).not.toContain('deletes')
    expect(code).toBe(10)
  }
})

test('a script needs a yes if a consumer loses its position', async () => {
  const {code, stderr} = await app(`stream cluster peer-remove THREE ${victim.name}`)
  expect([code, stderr]).toEqual([
    2,
    expect.stringMatching(/1 consumer loses its position.*--yes/s),
  ])
})

test('server cluster peer-remove names a consumer only on its own server', async () => {
  const preview = (name: string) => sys(`server cluster peer-remove ${name} --dry-run`)
  expect((await preview(victim.name)).stderr).toContain('can lose their position: WORKER')
  expect((await preview(leader)).stderr).not.toContain('THREE')
})

test('keeps the leader just after its only follower has crashed', async () => {
  const {app, client, servers} = await prepareOutage()
  await client.createStream('PAIR', {num_replicas: 2})
  const {cluster} = await client.api('STREAM.INFO.PAIR')
  const find = (wanted: string) => servers.find(({name}) => name === wanted)!
  await find(cluster.replicas[0].name).kill()
  const nats = app.on(() => find(cluster.leader).url.replace('://', '://app:p@'))
  await nats.fails(`stream cluster peer-remove PAIR ${cluster.leader}`, 1, 'copy of Stream PAIR')
})
