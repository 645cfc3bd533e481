import {writeFileSync} from 'node:fs'
import {join} from 'node:path'
import {expect, test} from 'vitest'
import {temporaryFolder} from '#support/lifetime.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startDivisibleCluster} from '#support/servers/partition.ts'
import {startCluster} from '#support/servers/server.ts'
import type {ServerVersion} from '#support/servers/versions.ts'

/**
 * The streams ORDERS, KV_CONFIG and OBJ_FILES lose one of their two replicas in a crash, and LOST
 * its only one. The cluster keeps its quorum, and the stream HEALTHY is on the third server.
 */
async function crash(version: ServerVersion) {
  const tagsOf = (index: number) => [['pair', 'first'], ['pair'], ['third']][index]!
  const cluster = await startDivisibleCluster(3, {tagsOf, version})
  const victim = cluster[0]!
  const {nats, url} = cluster[1]!
  const client = await connectTo(url)
  await client.createStream('HEALTHY', {placement: {tags: ['third']}})

  const subjects = {ORDERS: 'orders', KV_CONFIG: '$KV.CONFIG.>', OBJ_FILES: '$O.FILES.>'}
  const onPair = {num_replicas: 2, placement: {tags: ['pair']}, max_msgs_per_subject: 10}
  for (const [name, subject] of Object.entries(subjects)) {
    await client.createStream(name, {...onPair, subjects: [subject]})
  }
  await client.createStream('LOST', {placement: {tags: ['first']}})
  await client.storeNumbers('orders', 5)

  await victim.kill()
  for (const name of Object.keys(subjects)) {
    await until(async () => {
      const {stdout} = await nats(`stream info ${name} --json --timeout 1s`)
      const {cluster} = JSON.parse(stdout || '{}')
      return cluster && !cluster.leader
    })
  }
  await client.api('STREAM.NAMES')
  return {nats, client, victim}
}

const QUICK = '--timeout 2s'

test('a stream without a leader stops only what needs that leader', async () => {
  const {nats, client, victim} = await crash('newest')
  const apply = (orders: string, age: string) =>
    nats(`apply -f - --yes ${QUICK}`, {
      stdin: `streams: [{name: ORDERS, ${orders}}, {name: HEALTHY, max_age: ${age}}]`,
    })
  const readAge = async () => (await client.api('STREAM.INFO.HEALTHY')).config.max_age / 3600e9

  const unchanged = await apply('replicas: 2', '1h')
  expect(unchanged.stderr).toContain('stream ORDERS has no leader, and is left as it is')
  expect([unchanged.code, await readAge()]).toEqual([0, 1])

  for (const [i, orders] of ['max_msgs: 1', 'consumers: [{name: C}]', 'replicas: 1'].entries()) {
    const {code, stderr} = await apply(orders, `${i + 2}h`)
    expect([code, await readAge()]).toEqual([9, i + 2])
    expect(stderr).toContain('it has no leader')
    expect(stderr.includes('nats stream edit ORDERS --replicas 1')).toBe(orders === 'replicas: 1')
  }
  const stdin = 'streams: [{name: LOST}, {name: HEALTHY, max_age: 9h}]'
  await nats.fails(`apply -f - --yes ${QUICK}`, 9, 'LOST: it does not answer', {stdin})
  expect(await readAge()).toBe(9)

  const file = join(temporaryFolder(), 'orders.json')
  writeFileSync(file, '{"num_replicas": 1}')
  await nats.fails(`stream edit ORDERS --config ${file} -f ${QUICK}`, 6, '--replicas 1')

  // A reader would report its wait after 5 seconds.
  for (const line of ['stream purge ORDERS --subject orders', 'kv compact CONFIG']) {
    const {code, stderr} = await nats(`${line} --dry-run ${QUICK}`)
    expect([code, stderr]).toEqual([6, expect.not.stringContaining('WARNING')])
  }

  const {config, state} = await nats.json(`stream info ORDERS ${QUICK}`)
  expect([config.num_replicas, config.max_msgs, state.messages]).toEqual([2, -1, 5])

  await nats(`stream edit ORDERS --replicas 1 --force ${QUICK}`)
  await nats(`stream cluster peer-remove ORDERS ${victim.name} --force`)
  expect((await client.api('STREAM.INFO.ORDERS')).state.messages).toBe(5)
})

test('before 2.15, fewer replicas without a leader need --allow-delete', async () => {
  const {nats, client, victim} = await crash('2.10')
  for (const line of ['stream edit ORDERS', 'kv edit CONFIG', 'object edit FILES']) {
    const edit = `${line} --replicas 1 --force ${QUICK}`
    await nats.fails(`${edit} --allow-delete HEALTHY`, 8, 'start the missing server first')
  }
  const allowed = `kv edit CONFIG --replicas 1 --allow-delete KV_CONFIG --dry-run ${QUICK}`
  await nats.fails(allowed, 10, 'delete the one that runs')

  await victim.restart()
  await client.leaderOf('ORDERS')
  expect((await nats('stream edit ORDERS --replicas 1 --force')).code).toBe(0)
  expect((await client.api('STREAM.INFO.ORDERS')).state.messages).toBe(5)
})

test('kv get prints the value of the only server that is left, and never that of a mirror', async () => {
  const cluster = await startCluster(3)
  const [left, ...others] = cluster
  const client = await connectTo(left!.url)
  await client.create('KV_CONFIG', () => left!.nats.each(['kv add CONFIG --replicas 3']))
  await left!.nats.each(['kv put CONFIG theme dark', 'kv put CONFIG old secret'])
  await client.create('KV_NEAR', () =>
    left!.nats.each(['kv add NEAR --mirror CONFIG --replicas 3']),
  )
  const count = async (stream: string) => {
    const response = await fetch(`${left!.httpUrl}/jsz?accounts=true&streams=true`)
    const report = JSON.parse(await response.text())
    const {stream_detail: streams} = report.account_details[0]
    return streams.find(({name}: {name: string}) => name === stream).state.messages
  }
  await expect.poll(() => count('KV_NEAR')).toBe(2)
  await client.api('STREAM.PURGE.KV_CONFIG', {filter: '$KV.CONFIG.old'})
  await expect.poll(() => count('KV_CONFIG')).toBe(1)

  for (const server of others) await server.stop()
  const get = (key: string) => left!.nats(`kv get CONFIG ${key} --raw --timeout 1s`)
  await expect.poll(() => get('theme')).toMatchObject({code: 9, stdout: 'dark'})
  expect((await get('missing')).code).not.toBeOneOf([0, 3])
  for (let i = 0; i < 5; i++) expect((await get('old')).code).not.toBe(0)
})
