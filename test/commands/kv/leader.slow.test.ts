import {expect, test} from 'vitest'
import {startCountingProxy} from '#support/proxies/round-trips.ts'
import {connectTo, until} from '#support/servers/client.ts'
import {startCluster} from '#support/servers/server.ts'

const cluster = await startCluster(3)
const client = await connectTo(cluster.url)
const replicated = (history: number) => ({max_msgs_per_subject: history, num_replicas: 3})
const leaderOf = async (bucket: string) => {
  const info = await client.api(`STREAM.INFO.KV_${bucket}`)
  return cluster.find(({name}) => name === info.cluster.leader)!
}
const revisions = (text: string): number[] =>
  text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line).revision)

test('kv get asks the leader in its first round trip after the login', async () => {
  await client.createStream('KV_GET', {
    subjects: ['$KV.GET.>'],
    allow_direct: true,
    ...replicated(1),
  })
  await client.store([{subject: '$KV.GET.k', body: 'value'}])
  const {url, requests} = await startCountingProxy(await leaderOf('GET'))
  expect((await cluster.nats('kv get GET k --raw', {env: {NATS_URL: url}})).stdout).toBe('value')
  expect(requests[1]).toContain('$JS.API.STREAM.MSG.GET.KV_GET')
  expect(requests).toHaveLength(2)
})

test('kv ls lists each key once while all are overwritten', async () => {
  await client.createStream('KV_LIST', {subjects: ['$KV.LIST.>'], ...replicated(1)})
  const subjects = Array.from({length: 2000}, (_, i) => `$KV.LIST.k${i}`)
  await client.store(subjects.map((subject) => ({subject, body: '0'})))

  const listing = cluster.nats.start('kv ls LIST')
  while (!listing.hasEnded) {
    await client.store(subjects.slice(0, 500).map((subject) => ({subject, body: '1'})))
  }

  const {stdout} = await listing.done
  const keys = subjects.map((subject) => subject.slice('$KV.LIST.'.length))
  expect(stdout.trim().split('\n').sort()).toEqual(keys.sort())
})

test('kv import continues with another leader', async () => {
  await client.createStream('KV_IMPORT', {subjects: ['$KV.IMPORT.>'], ...replicated(1)})
  const stdin = Array.from({length: 8000}, (_, i) => `{"key":"k${i}","value":"v"}\n`).join('')
  const importing = cluster.nats.start('kv import IMPORT', {stdin, timeout: 100_000})
  importing.end()
  await until(async () => (await client.api('STREAM.INFO.KV_IMPORT')).state.messages > 100)

  const leader = await leaderOf('IMPORT')
  await leader.kill()
  const {stdout, stderr, code} = await importing.done
  expect({stdout, code}, stderr).toEqual({stdout: 'Stored 8,000 entries in IMPORT\n', code: 0})

  const state = () => client.api('STREAM.INFO.KV_IMPORT').then((info) => info.state.num_subjects)
  await until(async () => (await state()) === 8000)
  await leader.restart()
})

test('kv watch continues with another leader', async () => {
  await client.createStream('KV_WATCH', {subjects: ['$KV.WATCH.>'], ...replicated(64)})
  await client.store([{subject: '$KV.WATCH.k', body: '0'}])
  const watching = cluster.nats.start('kv watch WATCH --json', {timeout: 90_000})
  await watching.waitFor('stdout', /\n/)
  await (await leaderOf('WATCH')).kill()

  let last = 0
  await until(async () => {
    const answer = await client.nc
      .request('$KV.WATCH.k', 'after', {timeout: 2000})
      .catch(() => undefined)
    last = answer?.json<{seq?: number}>().seq ?? last
    return last > 10
  })
  await watching.waitFor('stdout', new RegExp(`"revision":${last},`))
  watching.kill('SIGINT')
  expect((await watching.done).code).toBe(0)

  const all = revisions((await cluster.nats('kv export WATCH --history')).stdout)
  expect(revisions(watching.stdout())).toEqual(all)
})
